/** The addresses of all pages. The browser tests must visit each of them. */

/** The address patterns of the pages. `*` stands for a name. The first matching pattern is used. */
export const PAGES = [
  "",
  "brokers",
  "brokers/connections",
  "brokers/*",
  "topics",
  "topics/*",
  "topics/*/records",
  "topics/*/partitions",
  "topics/*/clients",
  "topics/*/configs",
  "mirrors",
  "groups",
  "groups/*",
  "schemas",
  "schemas/*",
  "programs",
  "programs/*",
  "access",
  "access/acls",
  "access/quotas",
  "access/check",
  "flow",
  "quorum",
  "manual",
  "manual/*",
  "manual/*/*",
  "laboratory",
] as const;

export type PageName = (typeof PAGES)[number];

/** Returns the page that matches the path segments of a URL; undefined if no page matches. */
export function pageAt(path: readonly string[]): PageName | undefined {
  return PAGES.find((page) => {
    const parts = page === "" ? [] : page.split("/");
    return parts.length === path.length && parts.every((part, index) => part === "*" || part === path[index]);
  });
}
