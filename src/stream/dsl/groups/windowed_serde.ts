/** Serdes for windowed keys, which consist of a record key and a time window. */

import { checkArguments } from "../../../common/core/input/options.ts";
import { UsageError } from "../../../common/core/errors.ts";
import {
  type AnySerde,
  innerKeyOf,
  jsonSerde,
  partitionKeyOf,
  type Serde,
  type SerdeName,
  type SerdeOf,
  serdeOf,
} from "../../../common/serdes/serde.ts";
import { type Duration, msOf, type Windowed } from "./windows.ts";

/**
 * Builds a serde for windowed keys. The format is the serialized key, followed by the window's timestamps as 8-byte
 * integers.
 */
function keyWithTimes(
  keySerde: AnySerde,
  timesOf: (window: Windowed<unknown>) => readonly number[],
  windowOf: (times: readonly number[]) => Omit<Windowed<unknown>, "key">,
): Serde<Windowed<unknown>> {
  const count = timesOf({ key: null, start: 0, end: 0 }).length;
  return {
    serialize(window, topic) {
      const key = keySerde.serialize(window.key, topic);
      const bytes = new Uint8Array(key.length + 8 * count);
      bytes.set(key);
      const view = new DataView(bytes.buffer, key.length);
      timesOf(window).forEach((time, index) => view.setBigInt64(8 * index, BigInt(time)));
      return bytes;
    },
    deserialize(bytes, topic) {
      const at = bytes.length - 8 * count;
      if (at < 0) throw new UsageError(`invalid window key of ${bytes.length} bytes`);
      const view = new DataView(bytes.buffer, bytes.byteOffset + at);
      const times = Array.from({ length: count }, (_, index) => Number(view.getBigInt64(8 * index)));
      return { key: keySerde.deserialize(bytes.subarray(0, at), topic), ...windowOf(times) };
    },
    partitionKey: ({ key }, topic) => partitionKeyOf(keySerde, key, topic),
    beforeWriting: keySerde.beforeWriting,
  };
}

const windowedSerdes = new WeakSet<AnySerde>();

/** Whether `serde` comes from {@link windowedSerde}. */
export const isWindowedSerde = (serde: AnySerde): boolean => windowedSerdes.has(serde);

/**
 * Returns the default serde for windowed keys in output topics, which writes readable JSON. It partitions by the plain
 * key, so all windows of a key go to the same partition.
 */
export function windowedSerde(keySerde: AnySerde): AnySerde {
  const inner = keyWithTimes(
    innerKeyOf(keySerde),
    ({ start, end }) => [start, end],
    ([start, end]) => ({ start: start!, end: end! }),
  );
  const { partitionKey, beforeWriting } = inner;
  const serde = { ...jsonSerde, inner, partitionKey: partitionKey!, beforeWriting };
  windowedSerdes.add(serde);
  return serde;
}

/**
 * Returns a serde for the keys of time windows, in the format of Kafka Streams' `TimeWindowedSerde`. That format omits
 * the window size, so `size` must be given.
 */
export function timeWindowed<K>(key: SerdeOf<K>, size: Duration): Serde<Windowed<K>> {
  checkArguments("timeWindowed", arguments, 2);
  const sizeMs = msOf(size, "window", 1);
  return keyWithTimes(
    serdeOf(key as AnySerde | SerdeName),
    ({ start }) => [start],
    ([start]) => ({ start: start!, end: start! + sizeMs }),
  ) as Serde<Windowed<K>>;
}

/** Returns a serde for the keys of session windows, in the format of Kafka Streams' `SessionWindowedSerde`. */
export function sessionWindowed<K>(key: SerdeOf<K>): Serde<Windowed<K>> {
  checkArguments("sessionWindowed", arguments, 1);
  return keyWithTimes(
    serdeOf(key as AnySerde | SerdeName),
    ({ start, end }) => [end, start],
    ([end, start]) => ({ start: start!, end: end! }),
  ) as Serde<Windowed<K>>;
}
