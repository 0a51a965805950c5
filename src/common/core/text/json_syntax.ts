/** Finds the position of a JSON syntax error, because the error messages of some runtimes omit it. */

import { endOfString } from "./exact_json.ts";

/**
 * Returns the error position, such as " at line 3, column 7", if the text has several lines; otherwise an empty string.
 */
export function placeOfError(text: string): string {
  const at = text.trim().includes("\n") ? errorAt(text) : null;
  if (at === null) return "";
  const lines = text.slice(0, at).split("\n");
  return ` at line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
}

/** Returns the index of the first syntax error in `text`, or null if it is valid JSON. */
function errorAt(text: string): number | null {
  const tokens = /[[\]{}:,"]|[^[\]{}:,"\s]+/g;
  const open: string[] = [];
  // The tokens that may come next: `v` is a value, `k` the name of a field.
  let allowed = "v";
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const [token] = match;
    if (token === '"') tokens.lastIndex = Math.min(text.length, endOfString(text, tokens.lastIndex) + 1);
    const isMark = "]}:,".includes(token);
    const kind = isMark ? token : token === '"' && allowed.includes("k") ? "k" : "v";
    const opens = token === "[" || token === "{";
    if (!allowed.includes(kind)) return match.index;
    if (!isMark && !opens && !isValue(text.slice(match.index, tokens.lastIndex))) return match.index;
    if (opens) open.push(token === "[" ? "]" : "}");
    else if (token === open.at(-1)) open.pop();
    allowed = allowedAfter(opens ? token : kind, open.at(-1));
  }
  return allowed === "" ? null : text.trimEnd().length;
}

/**
 * Returns the token kinds that may follow `kind`, which is punctuation, `k` or `v`. `closingBracket` ends the innermost
 * open array or object, and is undefined at the top level.
 */
function allowedAfter(kind: string, closingBracket: string | undefined): string {
  if (kind === "[") return "v]";
  if (kind === "{") return "k}";
  if (kind === ",") return closingBracket === "]" ? "v" : "k";
  if (kind === "k") return ":";
  if (kind === ":") return "v";
  // A value has ended.
  return closingBracket === undefined ? "" : `,${closingBracket}`;
}

function isValue(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
