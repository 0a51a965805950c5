/** Compiles the regular expressions in JSON Schemas. */

import { RE2JS } from "re2js";
import { SchemaError } from "../schema.ts";
import { quoted } from "./text.ts";

/** Rewrites a pattern for JavaScript's `u` flag, which JSON Schema requires. Returns null if that is impossible. */
export function unicodeSource(pattern: string): string | null {
  // Other regex dialects allow a backslash before any punctuation, but the `u` flag does not. Uses hex escapes.
  const inHex = (whole: string, next: string) =>
    /[ !"#%&',\-:;<=>@_`~]/.test(next) ? `\\x${next.charCodeAt(0).toString(16)}` : whole;
  const source = pattern.replace(/\\(.)/gs, inHex);
  return attempt(() => new RegExp(source, "u")) === null ? null : source;
}

/** Returns a matcher, which throws on too much backtracking, or null if invalid. Java and Go patterns use RE2. */
export function finderOf(pattern: string): ((text: string) => boolean) | null {
  const source = unicodeSource(pattern);
  const foreign = source === null ? attempt(() => RE2JS.compile(pattern)) : null;
  if (foreign !== null) return (text) => foreign.matcher(text).find();
  const own = source === null ? attempt(() => new RegExp(pattern)) : new RegExp(source, "u");
  if (own === null) return null;
  // JavaScriptCore reports "no match" after too much backtracking. That is the only case in which `orEnd` fails.
  const orEnd = new RegExp(`${own.source}|$`, own.flags);
  return (text) => {
    const at = text.search(orEnd);
    if (at < 0) throw new SchemaError(`cannot match pattern ${quoted(pattern)}: too much backtracking`);
    return at < text.length || own.test(text);
  };
}

function attempt<T>(compile: () => T): T | null {
  try {
    return compile();
  } catch {
    return null;
  }
}
