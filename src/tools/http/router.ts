/**
 * The router of all HTTP servers: nodes, the schema registry, `sluice dashboard` and `sluice demo`.
 *
 * The permission check finds a request's route with this same code, so it always checks the route that will run.
 */

import { Problem } from "../admin/problem.ts";
import type { Permission } from "../../common/security/acl/permissions.ts";
import { pathOf } from "./origin/url.ts";
import { anybody, type Sender, type SentHandler } from "./sender.ts";
import type { HttpRequestInfo } from "../../common/platform/http.ts";
import type { HttpRequest, HttpResponse } from "../../common/platform/http_messages.ts";

/** A request that matched an endpoint. */
export interface Call {
  readonly request: HttpRequest;
  /** The decoded parameters of the endpoint's path. */
  readonly params: Readonly<Record<string, string>>;
  readonly sender: Sender;
  readonly onDisconnect?: HttpRequestInfo["onDisconnect"];
}

/** One method and path, with its permissions and its handler. `Context` holds the handler's dependencies. */
export interface Endpoint<Context = void> extends Routed {
  /** The permissions that a sender needs. The node checks them before it calls any endpoint but a REST route. */
  readonly needs: readonly Permission[];
  /**
   * If set, DESCRIBE on any one topic is accepted in place of the permissions in `needs`. The handler must then filter
   * its response by the user's permissions.
   */
  readonly orAnyTopic?: true;
  handle(call: Call, context: Context): HttpResponse | Promise<HttpResponse>;
}

/** Declares a GET endpoint. */
export function get<Context>(
  path: string,
  needs: readonly Permission[],
  handle: Endpoint<Context>["handle"],
): Endpoint<Context> {
  return { method: "GET", path, needs, handle };
}

/** Supplies endpoints with their context, so that a router can call them. */
export function withContext<Context>(endpoints: readonly Endpoint<Context>[], context: Context): Endpoint[] {
  return endpoints.map((endpoint) => ({ ...endpoint, handle: (call) => endpoint.handle(call, context) }));
}

/**
 * Returns a handler that passes each request to its endpoint, or to `otherwise` if no endpoint has its path. The
 * handler throws a {@link Problem} for an unsupported method.
 */
export function routerOf(
  endpoints: readonly Endpoint[],
  otherwise: (request: HttpRequest, sender: Sender) => HttpResponse | Promise<HttpResponse>,
): SentHandler {
  const match = matcherOf(endpoints);
  return (request, { sender = anybody, onDisconnect }) => {
    const found = match(request.method, pathOf(request.url));
    if (found === null) return otherwise(request, sender);
    const { entry, params, methods } = found;
    if (entry !== null) return entry.handle({ request, params, sender, onDisconnect });
    const detail = `the method ${request.method} is not supported here; expected ${methods.join(" or ")}`;
    throw new Problem(405, detail, { headers: { allow: methods.join(", ") } });
  };
}

/** The HTTP method and the path pattern of a route, such as `GET /topics/{topic}`. */
interface Routed {
  readonly method: string;
  readonly path: string;
}

interface Match<Entry> {
  /** The matching route; null if the path exists but does not support this method. */
  readonly entry: Entry | null;
  /** The decoded parameters of the entry's path. */
  readonly params: Readonly<Record<string, string>>;
  /** Without an entry, the methods that the path supports. */
  readonly methods: readonly string[];
}

/**
 * Returns a function that finds the route for a method and a path, or null for an unknown path. The percent-escapes in
 * the path must be valid.
 */
export function matcherOf<Entry extends Routed>(
  entries: readonly Entry[],
): (method: string, path: string) => Match<Entry> | null {
  const patterns = entries.map((entry) => {
    const source = entry.path.replaceAll(".", "\\.").replaceAll(/\{(\w+)\}/g, "(?<$1>[^/]+)");
    return { entry, pattern: new RegExp(`^${source}$`) };
  });
  // No path begins with a parameter, so its first segment rules out most routes.
  const keyOf = (method: string, path: string) =>
    method + path.slice(0, path.indexOf("/", 1) + 1 || Infinity);
  const byStart = Map.groupBy(patterns, ({ entry }) => keyOf(entry.method, entry.path));
  return (method, sent) => {
    // One path has many spellings, and an escaped slash must not end a segment.
    const isEscaped = sent.includes("%");
    const path = isEscaped
      ? sent.replaceAll(/[^/]+/g, (one) => encodeURIComponent(decodeURIComponent(one)))
      : sent;
    for (const { entry, pattern } of byStart.get(keyOf(method === "HEAD" ? "GET" : method, path)) ?? []) {
      const match = pattern.exec(path);
      if (match === null) continue;
      const params = match.groups ?? {};
      if (isEscaped) { for (const name in params) params[name] = decodeURIComponent(params[name]!); }
      return { entry, params, methods: [] };
    }
    const methods = patterns.filter(({ pattern }) => pattern.test(path)).map(({ entry }) => entry.method);
    return methods.length === 0 ? null : { entry: null, params: {}, methods };
  };
}
