/** Steps that read and write topics. */

import { Deque } from "../../common/core/collections/deque.ts";
import { UsageError } from "../../common/core/errors.ts";
import { topicNameProblem } from "../../common/core/topic_names.ts";
import { ownValueOf } from "../../common/schemas/json/values.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import { hasTypeHeader, SCHEMA_HEADERS, TYPE_HEADERS } from "../../common/schemas/wire_format.ts";
import type { MakeStep, Node, Step, TopicName } from "../graph/node.ts";
import { copyOfHeaders, type SourceRecord } from "../records.ts";
import {
  type AnySerde,
  isBytes,
  isOfJson,
  jsonSerde,
  missingFor,
  plainSerde,
  serdeOf,
  type Serdes,
  textSerde,
} from "../../common/serdes/serde.ts";
import { typeHeaderOf } from "../../common/serdes/default_formats.ts";
import { textOfBytes } from "../../common/serdes/small_bytes.ts";
import { isJson } from "../../common/serdes/values.ts";
import type { Windowed } from "../dsl/groups/windows.ts";
import { isWindowedSerde } from "../dsl/groups/windowed_serde.ts";
import { keyTypeIn, sinkKeyType, typedWindow, withKeyType } from "./key_types.ts";
import type { Origin, TaskParts } from "../task/task_parts.ts";

/**
 * Validates a topic name, and throws if it is invalid. The broker would reject the name too, but its error would arrive
 * too late to tell which record caused it.
 */
export function checkedTopic(name: string): string {
  const problem = typeof name === "string" ? topicNameProblem(name) : `invalid topic name ${name}`;
  if (problem !== null) throw new UsageError(problem);
  return name;
}

export interface ReadingOptions extends Serdes {
  /** Extracts the event time of a record, which replaces the record's own timestamp. */
  readonly timestampOf?: ((value: unknown, key: unknown, timestamp: number) => number | Date) | undefined;
}

function checkedTime(time: unknown): number {
  const ms = typeOf(time) === "Date" ? (time as Date).getTime() : time;
  if (typeof ms === "number" && ms >= 0 && ms <= Number.MAX_SAFE_INTEGER) return Math.floor(ms);
  const given = time === undefined || time === null ? time : `the ${typeof time} ${time}`;
  throw new UsageError(
    `the "timestamp" function returned ${given}; expected a Date, or milliseconds ` +
      "since 1970",
  );
}

/** Returns the function that extracts the time of a record for {@link Node.timeOf}. */
export const extracting =
  ({ keySerde, valueSerde }: Serdes, timestampOf: NonNullable<ReadingOptions["timestampOf"]>) =>
  (topic: string, { key, value, timestamp, headers }: SourceRecord): number =>
    value === null ? Number(timestamp) : checkedTime(timestampOf(
      valueSerde.deserialize(value, topic, headers),
      key === null ? null : keySerde.deserialize(key, topic, headers),
      Number(timestamp),
    ));

/** Returns the parts of a source operator. */
export const reading = (serdes: ReadingOptions): Pick<Node, "make" | "missingFor"> => ({
  make: deserializing(serdes),
  ...(serdes.keySerde.beforeReading ?? serdes.valueSerde.beforeReading) &&
    { missingFor: (topic, record) => missingFor(serdes, topic, record) },
});

const deserializing = (serdes: ReadingOptions): MakeStep => (task, next) => {
  const { keySerde, valueSerde, timestampOf } = serdes;
  return (keyBytes, valueBytes, ownTimestamp, headers) => {
    if (timestampOf === undefined) task.see(ownTimestamp);
    const key = keyBytes === null
      ? null
      : keySerde.deserialize(keyBytes as Uint8Array, task.sourceTopic, headers);
    const value = valueBytes === null
      ? null
      : valueSerde.deserialize(valueBytes as Uint8Array, task.sourceTopic, headers);
    if (timestampOf === undefined) return next(key, value, ownTimestamp, headers);
    const timestamp = value === null ? ownTimestamp : checkedTime(timestampOf(value, key, ownTimestamp));
    // A tombstone does not advance stream time. The event time is extracted from the value, and a tombstone has no
    // value. Its record timestamp is no substitute: that timestamp may be much later than the event times, and would
    // close windows too early.
    if (value !== null) task.see(timestamp);
    next(key, value, value === null ? Math.max(0, task.streamTimeMs) : timestamp, headers);
  };
};

export type Partitioner = (value: unknown, key: unknown, count: number) => number;

export interface WritingOptions extends Serdes {
  /**
   * `hasSourceKey` and `hasSourceValue` say that the key or the value is unchanged from the source record. The source
   * record's bytes are then copied instead of serialized again.
   */
  readonly hasSourceKey?: boolean;
  readonly hasSourceValue?: boolean;
  /** Whether the sink has the key format of its input, in which the type of a key still holds. */
  readonly inheritsKeySerde?: boolean;
  /** Whether the sink names no format for values, and so has that of its input. */
  readonly inheritsValueSerde?: boolean;
  /** Whether the application runs in a test, which reads the records back. */
  readonly isTest?: () => boolean;
  /** Returns an explicit partition for a record. If it is absent, the key determines the partition. */
  readonly partitionOf?: (value: unknown) => number;
  /** The application's partitioner, which also gets the number of partitions. */
  readonly partitioner?: Partitioner | undefined;
}

/** Returns the function that chooses the partition of one record. */
const placing = (partitioner: Partitioner, value: unknown, key: unknown) => (count: number): number => {
  const partition = partitioner(value, key, count);
  if (Number.isInteger(partition) && partition >= 0 && partition < count) return partition;
  throw new UsageError(
    `the "partitioner" function returned ${partition}; expected a number from 0 to ${count - 1}`,
  );
};

export const writing =
  (
    name: TopicName | ((value: unknown, key: unknown) => string),
    {
      keySerde,
      valueSerde,
      hasSourceKey = false,
      hasSourceValue = false,
      inheritsKeySerde = false,
      inheritsValueSerde = false,
      partitionOf,
      partitioner,
      isTest,
    }: WritingOptions,
  ): MakeStep =>
  (task) => {
    const fixed = typeof name === "function" ? null : task.topic(name);
    const topicFor = typeof name === "function" ? name : null;
    const topicOf = (value: unknown, key: unknown) => fixed ?? checkedTopic(topicFor!(value, key));
    const isInternal = typeof name !== "function" && name.repartition !== undefined;
    // The names of the headers to drop. Each header names the schema of the source record's key or value, or the type of
    // its value, and becomes wrong when an operator changes that part. An internal topic passes the type on to the sink.
    const outdated: readonly string[] = [
      ...hasSourceKey ? [] : [SCHEMA_HEADERS.key],
      ...hasSourceValue ? [] : [SCHEMA_HEADERS.value],
      ...hasSourceValue || isInternal ? [] : [TYPE_HEADERS.value],
    ];
    const inForm = isInternal ? task.keyFor(fixed!, keySerde) : null;
    // The producers of a source hash the JSON of a large integer, which differs from its form in an internal topic.
    const hashesJson = isInternal && isOfJson(keySerde) && task.isJoinedWithSource(fixed!);
    // Tracks the largest timestamp sent to a repartition topic, so that downstream tasks may advance their stream time
    // that far. This task's own stream time is not enough for that, because a processor can give a record a later
    // timestamp.
    const sent = isInternal ? task.mark("sent") : { ms: Infinity };
    const isRead = isTest?.() ?? false;
    const statesType = !isInternal && !hasSourceValue;
    // A source reads a value with a type header as that type, and JSON alone would not give it back.
    const followsHeader = statesType && inheritsValueSerde && valueSerde === jsonSerde;
    const writesWindows = isWindowedSerde(keySerde);
    const statesKeyType = !isInternal && !hasSourceKey;
    const write: Step = (given, value, timestamp, headers) => {
      const key = inForm === null ? given : inForm(given);
      if (timestamp > sent.ms) sent.ms = timestamp;
      const topic = topicOf(value, key);
      const keyType = inheritsKeySerde ? keyTypeIn(headers) : null;
      const written = writesWindows && key !== null ? typedWindow(key as Windowed<unknown>, keyType) : key;
      const keyBytes = hasSourceKey
        ? task.source.key
        : key === null
        ? null
        : keySerde.serialize(written, topic);
      const valid = headers.length === 0 ? headers : headers.filter(({ key }) => !outdated.includes(key));
      const kept = statesKeyType
        ? withKeyType(valid, writesWindows ? null : sinkKeyType(keySerde, key, keyType))
        : valid;
      const isTyped = followsHeader && typeof value !== "string" && hasTypeHeader(headers, "value");
      const serde = isTyped ? plainSerde : valueSerde;
      const typeHeader = statesType && serde === plainSerde && value !== null
        ? typeHeaderOf("value", value)
        : null;
      task.send(topic, {
        key: keyBytes,
        value: hasSourceValue ? task.source.value : value === null ? null : serde.serialize(value, topic),
        timestamp,
        headers: typeHeader === null ? kept : [...kept, typeHeader],
        partition: partitionOf?.(value),
        partitioner: partitioner && placing(partitioner, value, key),
        partitionKey: key === null || partitionOf || partitioner
          ? undefined
          : keySerde.partitionKey?.(key, topic) ??
            (hashesJson && !isJson(key) ? jsonSerde.serialize(key, topic) : undefined),
        exactSerdes: isRead
          ? { keySerde: exactSerdeOf(keySerde, written), valueSerde: exactSerdeOf(serde, value) }
          : undefined,
      });
    };
    if (!keySerde.beforeWriting && !valueSerde.beforeWriting) return write;
    if (fixed !== null && !hasSourceKey) task.preload(() => keySerde.beforeWriting?.(fixed));
    if (fixed !== null && !hasSourceValue) task.preload(() => valueSerde.beforeWriting?.(fixed));
    return whenReady(task, write, (key, value) => {
      const topic = topicOf(value, key);
      const ofKey = hasSourceKey || key === null ? null : keySerde.beforeWriting?.(topic) ?? null;
      return ofKey ?? (hasSourceValue || value === null ? null : valueSerde.beforeWriting?.(topic) ?? null);
    });
  };

// Delays the records of a step until something that they need has been loaded, such as their schema.

interface Held {
  readonly origin: Origin;
  readonly record: Parameters<Step>;
}

/**
 * Wraps `step`, so that a record waits until required data, such as its schema, is loaded. `before` returns a promise
 * if the record must wait, and null if the record is ready.
 *
 * While a record waits, the task reads no new input. Records that are already on their way to this step are queued in
 * order.
 */
function whenReady(
  task: TaskParts,
  step: Step,
  before: (...record: Parameters<Step>) => Promise<void> | null,
): Step {
  const held = new Deque<Held>();
  const goOn = async (firstMissing: Promise<void>) => {
    let missing: Promise<void> | null = firstMissing;
    for (let first = held.first(); first !== undefined; first = held.first()) {
      const { origin, record } = first;
      let failure: { readonly error: unknown } | null = null;
      try {
        while (missing !== null) {
          await missing;
          missing = before(...record);
        }
      } catch (error) {
        failure = { error };
      }
      task.resume(origin, () => {
        if (failure !== null) throw failure.error;
        step(...record);
      });
      held.takeFirst();
      task.work.change(-1, -1);
      missing = Promise.resolve();
    }
  };
  return (key, value, timestamp, headers) => {
    const missing = held.size > 0 ? null : before(key, value, timestamp, headers);
    if (held.size === 0 && missing === null) return step(key, value, timestamp, headers);
    const origin = task.origin();
    const { source } = origin;
    // The key and value may point into the source record's buffer, which is valid only during this call. In that case
    // they are copied before they are queued.
    const owned = (one: unknown) =>
      one === null
        ? null
        : one === task.source.key
        ? source.key
        : one === task.source.value
        ? source.value
        : one;
    const record: Held["record"] = [owned(key), owned(value), timestamp, copyOfHeaders(headers)];
    // Nobody waits for the promise if the record fails. Otherwise `goOn` gets its error.
    missing?.catch(() => {});
    task.afterwards(() => {
      held.pushLast({ origin, record });
      task.work.change(1, 1);
      if (held.size === 1) void goOn(missing ?? Promise.resolve());
    });
  };
}

// Chooses the serde with which a test reads an output record back. The bytes alone are ambiguous: `42` may be a string
// or a number. So the choice depends on the value that the application wrote.

const doubleJsonSerde: AnySerde = { ...jsonSerde, deserialize: (bytes) => JSON.parse(textOfBytes(bytes)) };
const ownJsonSerde: AnySerde = { ...jsonSerde, deserialize: (bytes) => ownValueOf(textOfBytes(bytes)) };

/** Returns the serde that reads the bytes that `serde` has made of `value`, without a guess and with all digits. */
function exactSerdeOf(serde: AnySerde, value: unknown): AnySerde {
  if (serde !== plainSerde && serde.serialize !== jsonSerde.serialize) return serde;
  if (serde === plainSerde && typeof value === "string") return textSerde;
  if (serde === plainSerde && isBytes(value)) return serdeOf("bytes");
  // A plain number stays one, however large it is.
  return isJson(value) ? doubleJsonSerde : ownJsonSerde;
}
