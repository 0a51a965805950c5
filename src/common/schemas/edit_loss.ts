/**
 * Checks whether a record's key or value survives a round trip through JSON. Records are edited as JSON, so an edit
 * would drop whatever the JSON lacks, such as unknown Protobuf fields.
 */

import { isDeepStrictEqual } from "node:util";
import { ByteReader } from "../core/bytes/byte_reader.ts";
import { isSameList } from "../core/collections/lists.ts";
import { JsonOutput } from "./json_output.ts";
import type { Schema } from "./schema.ts";
import { dataEncoderOf } from "./wire_format.ts";

/**
 * Returns the reason why decoding `data` to JSON and encoding it again loses content; null if nothing is lost. A
 * different encoding of the same content, such as another field order, is no loss. Throws `SchemaError` if `data`
 * cannot be decoded.
 */
export function editLossOf(schema: Schema, data: Uint8Array): string | null {
  if (schema.type === "JSON") return null;
  const output = new JsonOutput();
  const remark = output.append(schema, new ByteReader(data));
  const loss = remark?.text ?? "its JSON does not hold all of its data";
  try {
    const again = dataEncoderOf(schema, schema.recordNameIn?.(data))(output.textFrom(0));
    const isKept = isSameList(again, data) ||
      (remark === null && isDeepStrictEqual(schema.readTyped(again), schema.readTyped(data)));
    return isKept ? null : loss;
  } catch {
    return loss;
  }
}
