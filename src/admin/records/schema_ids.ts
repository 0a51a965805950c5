/**
 * Checks the schema ids of imported records. Their bytes keep the id of the original, which may name another schema in
 * this cluster. An export lacks the schema, but has the decoded JSON. So the bytes are decoded as a consumer of the
 * target topic would decode them, and compared with that JSON. A difference can also mean that the JSON was edited.
 */

import type { FetchedRecord } from "../../client/consumer/fetched.ts";
import { decodeUtf8 } from "../../core/bytes/utf8.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import type { Decoded, ReadableRecords, Reading } from "../../registry/reading/readable_records.ts";
import type { RecordPart } from "../../schemas/wire_format.ts";
import { isSameJson } from "./same_json.ts";

/** A key or value that is stored as the bytes of its original, which name a schema. */
interface CopiedBytes {
  readonly part: RecordPart;
  readonly bytes: Uint8Array;
  readonly headers: FetchedRecord["headers"];
  /** The field `decodedKey` or `decodedValue` of the export. */
  readonly json: string;
}

/** Why the bytes could not be compared, or the schema that decodes them to other JSON or not at all. */
type Misreading =
  | { readonly kind: "unchecked"; readonly text: string }
  | { readonly kind: "different" | "unreadable"; readonly schema: FoundSchema };

/** Bytes that name no schema are not decoded at all. */
const NO_SCHEMA: Decoded = { json: null, schema: null, problem: "no schema has this id" };

/** Returns the problem of each copy, or null if consumers of `topic` read it as the export shows it. */
export async function misreadings(
  copies: readonly CopiedBytes[],
  topic: string,
  { readable, ...reading }: Pick<Reading<FoundSchema>, "maySee"> & { readonly readable: ReadableRecords },
): Promise<(Misreading | null)[]> {
  const found: (Misreading | null)[] = [];
  const forEachWaiting = async (visit: (record: FetchedRecord) => boolean | Promise<boolean>) => {
    for (const [offset, { part, bytes, headers }] of copies.entries()) {
      await visit({ offset, timestamp: -1, key: null, value: null, [part]: bytes, headers });
    }
  };
  await readable.forEach({ topic, partition: -1, forEachWaiting }, ({ offset, decodedKey, decodedValue }) => {
    const copy = copies[offset]!;
    found.push(misreading(copy, (copy.part === "key" ? decodedKey : decodedValue) ?? NO_SCHEMA));
    return true;
  }, reading);
  return found;
}

function misreading(
  { part, json: exported }: CopiedBytes,
  { json, schema, problem, isAtLimit }: Decoded,
): Misreading | null {
  if (schema === null || isAtLimit) {
    return {
      text: `the schema id of the ${part} could not be checked in this cluster (${problem})`,
      kind: "unchecked",
    };
  }
  if (json !== null && isSameJson(decodeUtf8(json, 0, json.length), exported)) return null;
  return { kind: json === null ? "unreadable" : "different", schema };
}
