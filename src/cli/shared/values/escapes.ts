/** Parses backslash escapes, such as `\t`, in command-line arguments. */

import { UsageError } from "../../../common/core/errors.ts";

const escapes: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  0: "\0",
  "\\": "\\",
};

/** Replaces the escapes \n, \r, \t, \0, \\ and \xHH in `text`. Throws {@link UsageError} for other escapes. */
export function parseEscapes(text: string): string {
  return text.replaceAll(/\\(x[0-9a-fA-F]{2}|[^]|$)/g, (whole, name: string) => {
    if (/^x../.test(name)) return String.fromCharCode(parseInt(name.slice(1), 16));
    const replaced = escapes[name];
    if (replaced === undefined) {
      throw new UsageError(
        `invalid escape "${whole}" in "${text}"; expected \\n, \\r, \\t, \\0, \\\\ or \\xHH`,
      );
    }
    return replaced;
  });
}
