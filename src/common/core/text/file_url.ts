/** Converts the `file:` URLs in configs to paths. */

import { sep } from "node:path";

/** Returns the file path of a `file:` URL. On Windows, `file:///C:/x` becomes `C:/x`. */
export function pathOfFileUrl(url: string, isWindows = sep === "\\"): string {
  const path = decodeURIComponent(new URL(url).pathname);
  return isWindows ? path.replace(/^\/(?=[A-Za-z]:)/, "") : path;
}
