/** The search terms for records. */

import { decodeUtf8, encodeUtf8 } from "../../../core/bytes.ts";
import { indexOfBytes } from "../../../core/lists.ts";
import type { Decoded, ReadableRecord } from "../../../registry/readable_records.ts";
import { optional, string } from "../../../admin/schema.ts";

const MAX_TERM_LENGTH = 1_000;

/** The search parameters of a query. */
export const searchParams = {
  key: optional(
    string({
      description: "Only records whose key, or what a schema makes of it, has this text in it.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
  value: optional(
    string({
      description: "Only records whose value, or what a schema makes of it, has this text in it.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
  header: optional(
    string({
      description: "Only records with this header, as `NAME`, or with this text in it, as `NAME=TEXT`.",
      maxLength: MAX_TERM_LENGTH,
    }),
  ),
};

export interface SearchTerms {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
  readonly header?: string | undefined;
}

/** Whether a record matches. */
export type RecordTest = (record: ReadableRecord) => boolean;

/** The test for some terms, all of which must hold. */
export function recordFilter({ key, value, header }: SearchTerms): RecordTest {
  const tests: RecordTest[] = [];
  if (key !== undefined) tests.push(holds(key, (record) => record.key, (record) => record.decodedKey));
  if (value !== undefined) {
    tests.push(holds(value, (record) => record.value, (record) => record.decodedValue));
  }
  if (header !== undefined) tests.push(hasHeader(header));
  return (record) => tests.every((test) => test(record));
}

function holds(
  term: string,
  bytesOf: (record: ReadableRecord) => Uint8Array | null,
  decodedOf: (record: ReadableRecord) => Decoded | undefined,
): RecordTest {
  const wanted = encodeUtf8(term);
  return (record) => {
    const bytes = bytesOf(record);
    if (bytes === null) return false;
    const json = decodedOf(record)?.json ?? null;
    return indexOfBytes(bytes, wanted) >= 0 || (json !== null && indexOfBytes(json, wanted) >= 0);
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
