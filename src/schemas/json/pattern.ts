/** Compiles the regular expressions in JSON Schemas. */

import { RE2JS } from "re2js";

/** Rewrites a pattern for JavaScript's `u` flag, which JSON Schema requires. Returns null if that is impossible. */
export function unicodeSource(pattern: string): string | null {
  // Rewrites escaped punctuation as hex escapes. Other languages allow a backslash before any punctuation, but
  // JavaScript's `u` mode does not.
  const source = pattern.replace(
    /\\(.)/gs,
    (whole, next: string) =>
      /[ !"#%&',\-:;<=>@_`~]/.test(next) ? `\\x${next.charCodeAt(0).toString(16)}` : whole,
  );
  return attempt(() => new RegExp(source, "u")) === null ? null : source;
}

/** Returns a matcher for a pattern, or null if it is invalid. RE2 handles Java and Go syntax, such as `(?i)`. */
export function finderOf(pattern: string): ((text: string) => boolean) | null {
  const source = unicodeSource(pattern);
  const foreign = source === null ? attempt(() => RE2JS.compile(pattern)) : null;
  if (foreign !== null) return (text) => foreign.matcher(text).find();
  const own = source === null ? attempt(() => new RegExp(pattern)) : new RegExp(source, "u");
  return own === null ? null : (text) => own.test(text);
}

function attempt<T>(compile: () => T): T | null {
  try {
    return compile();
  } catch {
    return null;
  }
}
