/** Finds what data lose on the way to JSON and back, which is the way of every edit. */

import { isDeepStrictEqual } from "node:util";
import { ByteReader } from "../core/bytes/byte_reader.ts";
import { isSameList } from "../core/collections/lists.ts";
import { JsonOutput } from "./json_output.ts";
import type { Schema } from "./schema.ts";
import { dataEncoderOf } from "./wire_format.ts";

/**
 * Says why the JSON of `data` does not give their content again; null if it does. Other bytes for the same content, such
 * as another order of fields, are no loss. Throws `SchemaError` if the data have no JSON.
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
