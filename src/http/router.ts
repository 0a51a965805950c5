/** Finds the route of a request. Routing and the permission check both use this code, so they cannot disagree. */

/** An entry with a path such as `/topics/{topic}`. */
interface Routed {
  readonly method: string;
  readonly path: string;
}

export interface Match<Entry> {
  /** The matching route; null if the path exists but does not support this method. */
  readonly entry: Entry | null;
  /** The decoded parameters of the entry's path. */
  readonly params: Readonly<Record<string, string>>;
  /** The methods that the path supports. */
  readonly methods: readonly string[];
}

/**
 * Returns a function that finds the route for a method and a path, or null for an unknown path. The percent-escapes in
 * the path must be valid.
 */
export function matcherOf<Entry extends Routed>(
  entries: readonly Entry[],
): (method: string, path: string) => Match<Entry> | null {
  const patterns = entries.map((entry) => ({ entry, parts: entry.path.split("/") }));
  const byLength = Map.groupBy(patterns, ({ parts }) => parts.length);
  return (method, path) => {
    const given = path.split("/").map(decodeURIComponent);
    const found =
      byLength.get(given.length)?.filter(({ parts }) =>
        parts.every((part, at) => part.startsWith("{") ? given[at] !== "" : part === given[at])
      ) ?? [];
    if (found.length === 0) return null;
    const { entry = null, parts = [] } =
      found.find(({ entry }) => entry.method === (method === "HEAD" ? "GET" : method)) ?? {};
    const params = parts.flatMap((part, at) => part.startsWith("{") ? [[part.slice(1, -1), given[at]!]] : []);
    return { entry, params: Object.fromEntries(params), methods: found.map(({ entry }) => entry.method) };
  };
}
