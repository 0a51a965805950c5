/**
 * Estimates the worst-case cost of validating JSON data, from the schema alone. Data that cost at most `CHEAP_COST` (a
 * millisecond or two) are "cheap": they need no sandboxed helper process. One unit of cost is about the work of writing
 * one byte of JSON.
 */

import { CHEAP_COST } from "../schema.ts";

/** The longest text that is cheap to parse. A record with very large numbers has it parsed again. */
const MAX_LENGTH = 4_096;
/** The cost of applying one keyword to one byte of data. */
const KEYWORD_COST = 4;
/** The keywords that can repeat work, run a pattern, or compare items with each other. */
const COSTLY = /"(?:\$\w*[rR]ef|pattern\w*|format|uniqueItems|unevaluated\w+)":/;

/**
 * Returns the size up to which all data are cheap to validate; negative if there is none. Without references, a schema
 * is a tree, so each keyword meets each value at most once.
 */
export function maxCheapBytes(canonical: string, references: ReadonlyMap<string, string>): number {
  if (references.size > 0 || canonical.length > MAX_LENGTH || COSTLY.test(canonical)) return -1;
  return Math.floor(CHEAP_COST / (KEYWORD_COST * canonical.split(/[,:[]/).length));
}
