/**
 * Detects data loss in an inherited custom serde. `merge` and `reduce` keep the serde of their input, but may give it
 * values that it was not written for. Another serde could not read the existing state. So each written value is
 * deserialized again and compared. Built-in serdes are not checked.
 */

import { type AnySerde, serdeNameOf } from "../../common/serdes/serde.ts";
import { jsonOf, shownValue, sortedKey } from "../../common/serdes/values.ts";
import { UsageError } from "../../common/core/errors.ts";
import { ownValueOf } from "../../common/schemas/json/values.ts";

const checked = new WeakSet<AnySerde>();

const isUncheckedCustomSerde = (serde: AnySerde): boolean =>
  serdeNameOf(serde) === undefined && !serde.inner && !serde.schema && !serde.beforeReading &&
  !serde.partitionKey &&
  typeof serde.serialize === "function" && typeof serde.deserialize === "function" && !checked.has(serde);

const textOf = (value: unknown): string => jsonOf(sortedKey(ownValueOf(jsonOf(value))));

/** Says how `value` comes back from `serde`; null if it is the same. */
function changeOf(serde: AnySerde, value: unknown, bytes: Uint8Array, topic: string): string | null {
  let text: string;
  try {
    text = textOf(value);
  } catch {
    // Only the serde knows a value without JSON.
    return null;
  }
  try {
    const read = serde.deserialize(bytes.slice(), topic);
    return textOf(read) === text ? null : `${shownValue(value)} comes back as ${shownValue(read)}`;
  } catch {
    return `${shownValue(value)} cannot be read again`;
  }
}

/** Returns a serde with the same bytes, which throws `refusal` for a value that does not come back as it was. */
export function readingBack(serde: AnySerde, refusal: (change: string) => string): AnySerde {
  if (!isUncheckedCustomSerde(serde)) return serde;
  const made: AnySerde = {
    serialize(value, topic) {
      const bytes = serde.serialize(value, topic);
      const change = changeOf(serde, value, bytes, topic);
      if (change !== null) throw new UsageError(refusal(change));
      return bytes;
    },
    deserialize: (bytes, topic, headers) => serde.deserialize(bytes, topic, headers),
  };
  checked.add(made);
  return made;
}
