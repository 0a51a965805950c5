/** The sources of an application: the topics that it reads. */

import { types } from "node:util";
import { UsageError } from "../../common/core/errors.ts";
import { type Application, currentApplication } from "../graph/application.ts";
import type { TopicName } from "../graph/node.ts";
import { serdeAt } from "../serdes/application_schemas.ts";
import { withStatedTypes } from "../../common/serdes/default_formats.ts";
import {
  type AnySerde,
  jsonSerde,
  type NamedTypes,
  type SerdeName,
  serdeOf,
  sourceInnerOf,
} from "../../common/serdes/serde.ts";
import { checkedTopic, extracting, reading, type ReadingOptions } from "../steps/topics.ts";
import { keyValueStore } from "../stores/key_value_store.ts";
import { tableOf } from "./joins/table_of.ts";
import { KStream } from "./kstream.ts";
import { KTable } from "./ktable.ts";
import { checked, HISTORY_OPTIONS, SERDE_OPTIONS, STORE_OPTIONS } from "./options.ts";
import { checkArguments } from "../../common/core/input/options.ts";
import {
  type AnyOptions,
  type HistoryOptions,
  parts,
  type SerdeOptions,
  type StoreOptions,
  type StreamParts,
  type TableParts,
} from "./parts.ts";

/** The names of the serdes of a topic, which determine the types of its records. */
interface Named<Key extends SerdeName, Value extends SerdeName> {
  readonly key?: Key;
  readonly value: Value;
}

export interface TimestampOptions<K, V> {
  /**
   * Returns the time of a record, as a Date or in milliseconds since 1970. By default, the record's timestamp is used.
   */
  readonly timestamp?: (value: V, key: K, timestamp: number) => number | Date;
}

/** One topic, several, or all whose names match a pattern. */
export type Topics = string | RegExp | readonly string[];

type SourceOptions = AnyOptions & TimestampOptions<never, never>;

function serdesFor(
  { schemas }: Application,
  topic: string | null,
  { key = "text", value = "json" }: AnyOptions,
) {
  return {
    keySerde: serdeAt({ schemas, topic, part: "key" }, serdeOf(key as AnySerde)),
    valueSerde: serdeAt({ schemas, topic, part: "value" }, serdeOf(value as AnySerde)),
  };
}

/** Reads the values of a stream that names no format. A table is restored without headers, so it reads only JSON. */
const UNNAMED_VALUES = withStatedTypes("value", jsonSerde.deserialize);

function read(topic: string | RegExp, options: SourceOptions, { isTable = false } = {}): StreamParts {
  const application = currentApplication();
  const isPattern = types.isRegExp(topic);
  const name: TopicName = isPattern ? { name: String(topic), pattern: topic } : { name: checkedTopic(topic) };
  const serdes = serdesFor(application, isPattern ? null : topic, options);
  const reader = isTable || options.value !== undefined ? serdes : { ...serdes, valueSerde: UNNAMED_VALUES };
  const timestampOf = options.timestamp as ReadingOptions["timestampOf"];
  if (timestampOf !== undefined && typeof timestampOf !== "function") {
    throw new UsageError(
      `the option "timestamp" has the type ${typeof timestampOf}; expected a function that takes a record's value`,
    );
  }
  return {
    ...serdes,
    readKeys: serdes.keySerde.readKeys,
    application,
    label: isPattern ? topic.source.replace(/[^\w-]+/g, "") || "pattern" : topic,
    node: application.add([], {
      roles: ["pass"],
      source: name,
      serdes,
      ...reading({ ...reader, timestampOf }),
      ...timestampOf && { timeOf: extracting(reader, timestampOf) },
    }),
    topics: [name],
    // Marks a pattern source for repartitioning. A pattern may match several topics, so equal keys may be in different
    // partitions.
    isRekeyed: isPattern,
    hasSourceKey: true,
    hasSourceValue: true,
  };
}

/**
 * The records of a topic. A new application reads the topic from its beginning. Keys are text and values are JSON
 * unless `options` say otherwise. A record that cannot be parsed stops the application or goes to the dead-letter
 * topic.
 */
export function stream<Value extends SerdeName, Key extends SerdeName = "text">(
  topics: Topics,
  options: Named<Key, Value> & TimestampOptions<NamedTypes[Key], NamedTypes[Value]>,
): KStream<NamedTypes[Key], NamedTypes[Value]>;
export function stream<V, K = string>(
  topics: Topics,
  options?: SerdeOptions<K, V> & TimestampOptions<K, V>,
): KStream<K, V>;
export function stream(topics: Topics, options: object = {}): KStream<unknown, unknown> {
  checkArguments("stream", arguments, 2);
  checked("stream", options, [...SERDE_OPTIONS, "timestamp"]);
  if (!Array.isArray(topics)) return new KStream(read(topics as string | RegExp, options));
  const [first, ...others] = [...new Set<string>(topics)].map((topic) => read(checkedTopic(topic), options));
  if (first === undefined) throw new UsageError("stream: the list of topics is empty");
  const merged = others.reduce((all, one) => all.merge(new KStream(one)), new KStream(first));
  return new KStream({ ...merged[parts], isRekeyed: others.length > 0 });
}

/**
 * Reads a topic as a table that holds the last value of each key. A record without a value removes the row. A record
 * without a key is dropped. If an operator looks up rows, they are kept in a store with a changelog.
 */
export function table<Value extends SerdeName, Key extends SerdeName = "text">(
  topic: string,
  options:
    & Named<Key, Value>
    & Pick<HistoryOptions<unknown, unknown>, "store" | "history">
    & TimestampOptions<NamedTypes[Key], NamedTypes[Value]>,
): KTable<NamedTypes[Key], NamedTypes[Value]>;
export function table<V, K = string>(
  topic: string,
  options?: HistoryOptions<K, V> & TimestampOptions<K, V>,
): KTable<K, V>;
export function table(topic: string, options: SourceOptions = {}): KTable<unknown, unknown> {
  checkArguments("table", arguments, 2);
  const made = read(checkedTopic(topic), checked("table", options, [...HISTORY_OPTIONS, "timestamp"]), {
    isTable: true,
  });
  const { store, history } = options;
  // The state store encodes its rows with a serde's `inner` serde, if there is one. In that case the bytes in the state
  // store may differ from the bytes in the topic.
  const hasSameBytes = made.keySerde.inner === undefined && made.valueSerde.inner === undefined;
  return new KTable(tableOf(made, {
    ...(store === undefined ? {} : { store }),
    ...(history === undefined ? {} : { history }),
    kind: "table",
    isKept: store !== undefined,
    ...(hasSameBytes ? { source: made.topics[0]! } : {}),
  }));
}

/**
 * Reads a topic as a global table. Every instance has a full copy of the table, so records of any partition can be
 * joined with it.
 *
 * The topic is read from its beginning before the application starts. After that, new records are read independently of
 * the streams.
 */
export function globalTable<Value extends SerdeName, Key extends SerdeName = "text">(
  topic: string,
  options: Named<Key, Value>,
): GlobalKTable<NamedTypes[Key], NamedTypes[Value]>;
export function globalTable<V, K = string>(topic: string, options?: StoreOptions<K, V>): GlobalKTable<K, V>;
export function globalTable(
  topic: string,
  options: AnyOptions = {},
): GlobalKTable<unknown, unknown> {
  checkArguments("globalTable", arguments, 2);
  const application = currentApplication();
  const serdes = serdesFor(application, topic, checked("globalTable", options, STORE_OPTIONS));
  const spec = keyValueStore<unknown, unknown>({
    name: application.nameOf(options.store, `${topic}-global`),
    keySerde: sourceInnerOf(serdes.keySerde),
    valueSerde: sourceInnerOf(serdes.valueSerde),
  });
  const { readKeys } = serdes.keySerde;
  application.globals.push({ topic: checkedTopic(topic), spec: { ...spec, readKeys }, ...serdes });
  return new GlobalKTable({
    topics: [],
    readKeys,
    view: () => ({
      stores: [],
      open: (task) => {
        const rows = task.global(spec.name);
        return (key) => rows.get(key);
      },
    }),
  });
}

// A table that is fully copied to every instance, so that records of any partition can look up its rows.

export class GlobalKTable<K, V> {
  readonly [parts]: Pick<TableParts, "view" | "topics" | "readKeys">;
  /** A type-only field that lets the compiler infer the key and value types. It does not exist at run time. */
  declare readonly types?: readonly [K, V];

  constructor(made: Pick<TableParts, "view" | "topics" | "readKeys">) {
    this[parts] = made;
  }
}
