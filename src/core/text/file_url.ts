/** The `file:` URLs of configs. */

import { sep } from "node:path";

/** The path of such a URL. On Windows `file:///C:/x` is `C:/x`. */
export function pathOfFileUrl(url: string, isWindows = sep === "\\"): string {
  const path = decodeURIComponent(new URL(url).pathname);
  return isWindows ? path.replace(/^\/(?=[A-Za-z]:)/, "") : path;
}
