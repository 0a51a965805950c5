/**
 * Parses a large JSON text in steps, so that other work can run in between. Large arrays and objects are split at
 * their commas, and each part is parsed separately.
 */

import { checkNesting, endOfString, type Member, membersOf, objectOf, parseGiven } from "./exact_json.ts";

/** The approximate number of characters parsed in one step. Parsing them takes a millisecond or two. */
const STEP_CHARACTERS = 65_536;
/**
 * The maximum nesting depth at which text is split. It is limited because each level of splitting scans the text again.
 */
const CUT_LEVELS = 4;

/** Parses like `parseGiven`, with the same errors. */
export function* jsonSteps(text: string): Generator<void, unknown> {
  checkNesting(text);
  return yield* valueIn(text, 0);
}

function* valueIn(text: string, level: number): Generator<void, unknown> {
  yield;
  const ends = text.length <= STEP_CHARACTERS || level === CUT_LEVELS ? null : bracketsOf(text);
  if (ends === null) return parseGiven(text);
  const values: unknown[] = [];
  const members: Member[] = [];
  let pieces = 0;
  let isBlank = false;
  for (const piece of piecesOf(text.slice(ends.from, ends.to))) {
    // Rejects a blank item next to a comma. Blank content is valid only in an empty array or object.
    isBlank ||= /^[ \t\n\r]*$/.test(piece);
    if (++pieces > 1 && isBlank) throw new SyntaxError("missing value next to a comma");
    if (isBlank) continue;
    if (ends.isList) yield* addValues(values, piece, level + 1);
    else yield* addMembers(members, piece, level + 1);
    yield;
  }
  return ends.isList ? values : objectOf(members);
}

function* addValues(list: unknown[], piece: string, level: number): Generator<void> {
  if (isSingle(piece)) list.push(yield* valueIn(piece, level));
  else for (const value of parseGiven(`[${piece}]`) as unknown[]) list.push(value);
}

function* addMembers(members: Member[], piece: string, level: number): Generator<void> {
  if (!isSingle(piece)) {
    for (const member of membersOf(parseGiven(`{${piece}}`) as object)) members.push(member);
    return;
  }
  const colon = piece.indexOf(":", endOfString(piece, piece.indexOf('"') + 1));
  const name = parseGiven(piece.slice(0, Math.max(0, colon)));
  if (typeof name !== "string") throw new SyntaxError("a field name is not a string");
  members.push([name, yield* valueIn(piece.slice(colon + 1), level)]);
}

/**
 * Whether a piece of the JSON text is a single large array element or object field. Other pieces are groups of small
 * items, and {@link piecesOf} limits such a group to twice `STEP_CHARACTERS`.
 */
function isSingle(piece: string): boolean {
  return piece.length > 2 * STEP_CHARACTERS;
}

/** The kind of the outermost brackets and the range of the text between them; null when there are none. */
function bracketsOf(
  text: string,
): { readonly isList: boolean; readonly from: number; readonly to: number } | null {
  let from = 0;
  let to = text.length - 1;
  while (from < to && isSpace(text.charCodeAt(from))) from++;
  while (from < to && isSpace(text.charCodeAt(to))) to--;
  const isList = text[from] === "[" && text[to] === "]";
  if (from === to || (!isList && (text[from] !== "{" || text[to] !== "}"))) return null;
  return { isList, from: from + 1, to };
}

/** The white space of JSON (RFC 8259). */
function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
}

/**
 * Splits the text between brackets at commas. Small items are grouped into one piece, and each large item is its own
 * piece.
 */
function* piecesOf(text: string): Generator<string> {
  /** Positions in `text`: `start` is where the next piece begins, and `item` is where the current item begins. */
  let start = 0;
  let item = 0;
  let depth = 0;
  for (let at = 0; at <= text.length; at++) {
    // Treats the end of the text as a final comma.
    const code = at === text.length ? 0x2c : text.charCodeAt(at);
    if (code === 0x22) at = endOfString(text, at + 1);
    else if (code === 0x5b || code === 0x7b) depth++;
    else if ((code === 0x5d || code === 0x7d) && --depth < 0) {
      throw new SyntaxError("unexpected closing bracket");
    }
    if (code !== 0x2c || (depth > 0 && at < text.length)) continue;
    if (at - item > STEP_CHARACTERS && item > start) {
      yield text.slice(start, item - 1);
      start = item;
    }
    item = at + 1;
    if (at - start <= STEP_CHARACTERS && at < text.length) continue;
    yield text.slice(start, at);
    start = item;
  }
  // The loop yields the last piece only if it stops exactly at the end of the text. A string without a closing quote
  // makes it jump past the end.
  if (start <= text.length) throw new SyntaxError("unterminated string");
}
