/**
 * Chooses the serde with which a test reads an output record back. The bytes alone are ambiguous: `42` may be a string
 * or a number. So the choice depends on the value that the application wrote.
 */

import { type AnySerde, isBytes, jsonSerde, plainSerde, serdeOf, textSerde } from "./serde.ts";
import { textOfBytes } from "./small_bytes.ts";
import { isJson } from "./values.ts";

const doubleJsonSerde: AnySerde = { ...jsonSerde, deserialize: (bytes) => JSON.parse(textOfBytes(bytes)) };

/** Returns the serde that reads the bytes that `serde` has made of `value`, without a guess and with all digits. */
export function exactSerdeOf(serde: AnySerde, value: unknown): AnySerde {
  if (serde !== plainSerde && serde.serialize !== jsonSerde.serialize) return serde;
  if (serde === plainSerde && typeof value === "string") return textSerde;
  if (serde === plainSerde && isBytes(value)) return serdeOf("bytes");
  // A plain number stays one, however large it is.
  return isJson(value) ? doubleJsonSerde : jsonSerde;
}
