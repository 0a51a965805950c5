/**
 * Checks the schema ids of copied records. A copy keeps the id of its original, and in another cluster that id may name
 * another schema. An export does not have the schema, but it has the JSON that the schema gave. So the copy is read as a
 * consumer of its new topic would read it, and compared with that JSON.
 */

import type { FetchedRecord } from "../../client/consumer/fetched.ts";
import { decodeUtf8 } from "../../core/bytes/utf8.ts";
import { printExact } from "../../core/text/exact_json.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import type { Decoded, ReadableRecords, Reading } from "../../registry/reading/readable_records.ts";
import type { RecordPart } from "../../schemas/wire_format.ts";
import { isSameJson } from "./same_json.ts";

/** A key or value that is stored as the bytes of its original, which name a schema. */
export interface CopiedBytes {
  readonly part: RecordPart;
  readonly bytes: Uint8Array;
  readonly headers: FetchedRecord["headers"];
  /** The field `decodedKey` or `decodedValue` of the export. */
  readonly decoded: unknown;
}

/** Returns a warning for each copy, or null if consumers of `topic` read it as the export shows it. */
export async function misreadings(
  copies: readonly CopiedBytes[],
  topic: string,
  { readable, ...reading }: Pick<Reading<FoundSchema>, "maySee"> & { readonly readable: ReadableRecords },
): Promise<(string | null)[]> {
  const warnings: (string | null)[] = [];
  const forEachWaiting = async (visit: (record: FetchedRecord) => boolean | Promise<boolean>) => {
    for (const [offset, { part, bytes, headers }] of copies.entries()) {
      await visit({ offset, timestamp: -1, key: null, value: null, [part]: bytes, headers });
    }
  };
  await readable.forEach({ topic, partition: -1, forEachWaiting }, ({ offset, decodedKey, decodedValue }) => {
    const copy = copies[offset]!;
    warnings.push(misreading(copy, (copy.part === "key" ? decodedKey : decodedValue)!));
    return true;
  }, reading);
  return warnings;
}

function misreading({ part, decoded }: CopiedBytes, { json, schema, problem }: Decoded): string | null {
  if (schema === null) {
    return `the schema id of the ${part} could not be checked in this cluster (${problem})`;
  }
  if (json !== null && isSameJson(decodeUtf8(json, 0, json.length), printExact(decoded))) return null;
  return `schema id ${schema.id} reads the ${part} as other data than its decoded JSON; unless that was edited, ` +
    "the id names another schema in this cluster";
}
