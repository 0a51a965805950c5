/** Builds a record filter from search terms for the key, the value and the headers, and from a filter expression. */

import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import type { Filter } from "./filter.ts";
import { boolean, optional, string, withDefault } from "../schema.ts";
import { Span } from "../../registry/reading/span.ts";

const MAX_TERM_LENGTH = 1_000;
const BACKSLASH = 0x5c;

/** The search parameters of a query. */
export const searchParams = {
  key: optional(
    string({
      description: "Only records whose key, as stored or decoded, contains this text.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
  value: optional(
    string({
      description: "Only records whose value, as stored or decoded, contains this text.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
  header: optional(
    string({
      description:
        "Only records with this header, as `NAME`, or with this text in its value, as `NAME=TEXT`.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
  ignoreCase: withDefault(
    boolean({ description: "Whether `key` and `value` match in upper and lower case." }),
    false,
  ),
  filter: optional(string({
    description:
      "Only records for which this expression is true: a subset of JavaScript over `key`, `value`, " +
      "`headers`, `timestamp`, `partition` and `offset`.",
    examples: ['value.total > 100 && key.startsWith("eu-")'],
  })),
};

export interface SearchTerms {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
  readonly header?: string | undefined;
  readonly ignoreCase?: boolean;
  readonly filter?: string | undefined;
}

type RecordTest = Filter["matches"];

/**
 * A function that tests whether a range of bytes contains the search text. The range lets the caller search a record
 * directly inside its batch. Creating a separate `Uint8Array` for each record would cost as much as the search itself.
 */
type Finder = (bytes: Uint8Array, from: number, to: number) => boolean;

const isIn = (contains: Finder, bytes: Uint8Array) => contains(bytes, 0, bytes.length);

/** Searches the stored and the decoded form. A miss is unknown if the key or value could not be decoded. */
function hasText(part: RecordPart, contains: Finder): RecordTest {
  const reused = new Span();
  return (record) => {
    const span = reused.select(record, part);
    if (span !== null && contains(span.bytes, span.from, span.to)) return true;
    const decoded = part === "key" ? record.decodedKey : record.decodedValue;
    return decoded !== undefined && decoded.json && isIn(contains, decoded.json);
  };
}

/**
 * Builds a filter that matches a record only if all given search terms match. Throws `UsageError` for an invalid filter
 * expression.
 */
export async function recordFilter(
  { key, value, header, filter, ignoreCase = false }: SearchTerms,
): Promise<Filter> {
  const tests: RecordTest[] = [];
  if (key !== undefined) tests.push(hasText("key", textFinder(key, ignoreCase)));
  if (value !== undefined) tests.push(hasText("value", textFinder(value, ignoreCase)));
  if (header !== undefined) tests.push(hasHeader(header));
  const expression = filter === undefined ? null : await (await import("./filter.ts")).parseFilter(filter);
  if (expression !== null) tests.push(expression.matches);
  return {
    matches: tests.length === 1 ? tests[0]! : (record, partition) => {
      let result: true | null = true;
      for (const test of tests) {
        const isMatch = test(record, partition);
        if (isMatch === false) return false;
        result &&= isMatch;
      }
      return result;
    },
    exactKey: expression?.exactKey ?? null,
    hasExpression: expression !== null,
  };
}

/** Returns a finder for `term` that also matches characters in their JSON-escaped form, such as `\u00e9` and `\/`. */
function textFinder(term: string, ignoreCase: boolean): Finder {
  const contains = finderOf(term, ignoreCase);
  if (!/[^ -~]|[<>&'=+`"/\\]/.test(term)) return contains;
  return (bytes, from, to) => {
    if (contains(bytes, from, to)) return true;
    const part = bytes.subarray(from, to);
    return part.includes(BACKSLASH) && isIn(contains, unescaped(part));
  };
}

function unescaped(bytes: Uint8Array): Uint8Array {
  const text = decodeUtf8(bytes, 0, bytes.length);
  return encodeUtf8(
    text.replaceAll(/(?:\\(?:u[\da-fA-F]{4}|["\\/bfnrt])){1,100}/g, (run) => JSON.parse(`"${run}"`)),
  );
}

const lowerAscii = (byte: number) => byte >= 65 && byte <= 90 ? byte + 32 : byte;

function finderOf(term: string, ignoreCase: boolean): Finder {
  const text = ignoreCase ? term.toLowerCase() : term;
  const wanted = encodeUtf8(text);
  if (ignoreCase && wanted.length !== text.length) {
    return (bytes, from, to) => decodeUtf8(bytes, from, to).toLowerCase().includes(text);
  }
  // Horspool's algorithm: the last byte at the current position determines how far the search may skip ahead.
  const fold = Uint8Array.from({ length: 256 }, (_, byte) => ignoreCase ? lowerAscii(byte) : byte);
  const last = wanted.length - 1;
  const jumps = Int32Array.from(fold, (byte) => last - wanted.subarray(0, last).lastIndexOf(byte));
  if (last < 0) return () => true;
  return (bytes, from, to) => {
    for (let end = from + last; end < to; end += jumps[bytes[end]!]!) {
      let back = 0;
      while (back <= last && fold[bytes[end - back]!] === wanted[last - back]) back++;
      if (back > last) return true;
    }
    return false;
  };
}

function hasHeader(term: string): RecordTest {
  const at = term.indexOf("=");
  const name = at < 0 ? term : term.slice(0, at);
  const text = at < 0 ? "" : term.slice(at + 1);
  return (record) =>
    record.headers.some(({ key, value }) => {
      if (key !== name) return false;
      return text === "" || (value !== null && decodeUtf8(value, 0, value.length).includes(text));
    });
}
