/** Compiles the regular expressions in JSON Schemas. */

import { RE2JS } from "re2js";
import { SchemaError } from "../schema.ts";
import { quoted } from "./text.ts";

/** Rewrites a pattern for JavaScript's `u` flag, which JSON Schema requires. Returns null if that is impossible. */
function unicodeSource(pattern: string): string | null {
  // The `u` flag rejects escapes such as `\-`, which other regex dialects allow. Replaces them with hex escapes.
  const inHex = (whole: string, next: string) =>
    /[ !"#%&',\-:;<=>@_`~]/.test(next) ? `\\x${next.charCodeAt(0).toString(16)}` : whole;
  const source = pattern.replace(/\\(.)/gs, inHex);
  return attempt(() => new RegExp(source, "u")) === null ? null : source;
}

/**
 * Returns a matcher, or null for an invalid pattern. RE2 handles Java and Go syntax. The matcher throws if the engine
 * gives up on excessive backtracking, as JavaScriptCore does.
 */
export function finderOf(pattern: string): ((text: string) => boolean) | null {
  const source = unicodeSource(pattern);
  const foreign = source === null ? attempt(() => RE2JS.compile(pattern)) : null;
  if (foreign !== null) return (text) => foreign.matcher(text).find();
  const own = source === null ? attempt(() => new RegExp(pattern)) : new RegExp(source, "u");
  if (own === null) return null;
  // `orEnd` matches every text. So a failed match means that JavaScriptCore gave up after too much backtracking.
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
