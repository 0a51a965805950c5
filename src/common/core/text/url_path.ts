/** Builds the paths of URLs from names. */

import { UsageError } from "../errors.ts";

/**
 * Joins `segments` to a path, and escapes each. Throws `UsageError` for an empty segment, `.` and `..`: parsers of URLs
 * drop these even if they are escaped, so the path would name another resource.
 */
export function urlPath(...segments: readonly (string | number)[]): string {
  return segments.map((segment) => {
    if (/^\.{0,2}$/.test(String(segment))) {
      throw new UsageError(`invalid name "${segment}": the path of a URL cannot contain it`);
    }
    return `/${encodeURIComponent(segment)}`;
  }).join("");
}
