/** Serializes a list of values, so that it fits into one store row or one record of an internal topic. */

import { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import type { Change } from "../graph/node.ts";
import type { AnySerde, Serde } from "../../common/serdes/serde.ts";

/** Writes each value after its length, which is -1 for null. */
export function listSerde<V>(serde: AnySerde): Serde<(V | null)[]> {
  return {
    serialize(values, topic) {
      const writer = new ByteWriter();
      for (const value of values) {
        writer.writeNullableBytes(value === null ? null : serde.serialize(value, topic));
      }
      return writer.toBytes();
    },
    deserialize(bytes, topic) {
      const reader = new ByteReader(bytes);
      const values: (V | null)[] = [];
      while (reader.remaining > 0) {
        const value = reader.readNullableBytes();
        values.push(value === null ? null : serde.deserialize(value, topic));
      }
      return values;
    },
  };
}

export function changeSerde<V>(serde: AnySerde): Serde<Change<V>> {
  const list = listSerde<V>(serde);
  return {
    serialize: ({ next, previous }, topic) => list.serialize([next, previous], topic),
    deserialize(bytes, topic) {
      const [next, previous] = list.deserialize(bytes, topic);
      return { next: next ?? null, previous: previous ?? null };
    },
  };
}
