/**
 * The `KStream` API. Its methods only add operators to the application's graph; tasks run them later. Each operator
 * lists `roles`, the rules by which graph/proof checks whether its results are deterministic.
 */

import { UsageError } from "../../common/core/errors.ts";
import type { Node } from "../graph/node.ts";
import { serdeAt } from "../serdes/application_schemas.ts";
import { serdeAfter } from "../../common/serdes/serde.ts";
import { type AsyncOptions, mappingLater } from "../steps/asynchronous.ts";
import type { Joiner } from "../steps/joins/stream_joins.ts";
import { stepOfProcessor } from "../steps/processors.ts";
import {
  filtering,
  flatMapping,
  flatMappingValues,
  mapping,
  mappingValues,
  passing,
  peeking,
  selectingKeys,
  splitting,
} from "../steps/stateless.ts";
import { checkedTopic, type Partitioner, writing } from "../steps/topics.ts";
import { classes } from "./classes.ts";
import type { GlobalKTable } from "./sources.ts";
import type { GroupedStream } from "./groups/grouped_stream.ts";
import { joinStreams, type JoinWindows } from "./joins/stream_join.ts";
import { joinTable, tableOf } from "./joins/table_of.ts";
import type { KTable } from "./ktable.ts";
import { checked, HISTORY_OPTIONS, SERDE_OPTIONS } from "./options.ts";
import {
  chosenSerdes,
  type HistoryOptions,
  mergedSerdes,
  parts,
  type SerdeOptions,
  type StreamParts,
} from "./parts.ts";
import {
  type Processor,
  type ProcessorOptions,
  type ProcessorStores,
  roleOfStores,
  storesOf,
  type ValueProcessor,
  type Yielded,
} from "./processor.ts";
import { partitionedByKey, repartition } from "./repartition.ts";

/** How records are written to a repartition topic. */
export interface GroupOptions<K, V> extends SerdeOptions<K, V> {
  /**
   * The NAME part of the repartition topic `APPLICATION-NAME-repartition`. By default, NAME consists of the stream's
   * first topic and the operator's name. A number is added if that operator is used more than once.
   */
  readonly name?: string;
}

export interface PartitionerOptions<K, V> {
  /**
   * Returns the partition of a record, from 0 to `count - 1`. By default, a hash of the key selects the partition:
   * murmur2, unless a repartition topic follows `key.partitioner` or a joined source.
   */
  readonly partitioner?: (value: V, key: K, count: number) => number;
}

const ASYNC_OPTIONS = ["concurrency", "timeout"];

export interface RepartitionOptions<K, V> extends GroupOptions<K, V>, PartitionerOptions<K, V> {
  /** The number of partitions of the repartition topic. Defaults to that of the source topics. */
  readonly partitions?: number;
}

/**
 * A stream of records. The callbacks of its operators receive null for a missing key or value, even if their declared
 * types exclude null. The callbacks may also return null as a key or value.
 */
export class KStream<K, V> {
  readonly [parts]: StreamParts;

  constructor(made: StreamParts) {
    this[parts] = made;
  }

  /**
   * Keeps the records for which `predicate` returns true. The predicate should not modify them, because a sink may write
   * their original bytes.
   */
  filter<W extends V>(predicate: (value: V, key: K) => value is W): KStream<K, W>;
  filter(predicate: (value: V, key: K) => boolean): KStream<K, V>;
  filter(predicate: (value: V, key: K) => boolean): KStream<K, V> {
    return this.#addOperator({
      kind: "filter",
      roles: ["select"],
      code: predicate,
      make: filtering(predicate, true),
    });
  }

  /** Drops the records for which `predicate` returns true. */
  filterNot(predicate: (value: V, key: K) => boolean): KStream<K, V> {
    return this.#addOperator({
      kind: "filterNot",
      roles: ["select"],
      code: predicate,
      make: filtering(predicate, false),
    });
  }

  /** Replaces each record. A later aggregate or join sends the records through a repartition topic. */
  map<K2, V2>(mapper: (value: V, key: K) => readonly [K2, V2]): KStream<K2, V2> {
    return this.#addOperator(
      { kind: "map", roles: ["rekey"], code: mapper, make: mapping(mapper) },
      "key",
      "value",
    );
  }

  /** Replaces each value. Keys stay, so this step causes no repartitioning. */
  mapValues<V2>(mapper: (value: V, key: K) => V2): KStream<K, V2> {
    return this.#addOperator(
      { kind: "mapValues", roles: ["pass"], code: mapper, make: mappingValues(mapper) },
      "value",
    );
  }

  /**
   * Replaces each record with the result of an asynchronous call, such as a request to a service. Up to `concurrency`
   * calls run at a time, and their results keep the order of the records. After a crash, the most recent calls are
   * repeated.
   */
  mapAsync<K2, V2>(
    mapper: (value: V, key: K) => Promise<readonly [K2, V2]>,
    options: AsyncOptions = {},
  ): KStream<K2, V2> {
    return this.#addOperator(
      {
        kind: "mapAsync",
        roles: ["wait", "rekey"],
        waits: true,
        code: mapper,
        make: mappingLater(mapper, checked("mapAsync", options, ASYNC_OPTIONS)),
      },
      "key",
      "value",
    );
  }

  /** Like {@link mapAsync}, but replaces only the value of each record. */
  mapValuesAsync<V2>(mapper: (value: V, key: K) => Promise<V2>, options: AsyncOptions = {}): KStream<K, V2> {
    const mapped = async (value: V, key: K) => [key, await mapper(value, key)] as const;
    return this.#addOperator(
      {
        kind: "mapValuesAsync",
        roles: ["wait"],
        waits: true,
        code: mapper,
        make: mappingLater(mapped, checked("mapValuesAsync", options, ASYNC_OPTIONS)),
      },
      "value",
      "content",
    );
  }

  /** Replaces each record with any number of records. */
  flatMap<K2, V2>(mapper: (value: V, key: K) => Iterable<readonly [K2, V2]>): KStream<K2, V2> {
    return this.#addOperator(
      {
        kind: "flatMap",
        roles: ["expand", "rekey"],
        code: mapper,
        make: flatMapping(mapper),
      },
      "key",
      "value",
    );
  }

  /** Replaces each value with any number of values, all with the same key. */
  flatMapValues<V2>(mapper: (value: V, key: K) => Iterable<V2>): KStream<K, V2> {
    return this.#addOperator({
      kind: "flatMapValues",
      roles: ["expand"],
      code: mapper,
      make: flatMappingValues(mapper),
    }, "value");
  }

  /** Replaces each key. A later aggregate or join sends the records through a repartition topic. */
  selectKey<K2>(mapper: (value: V, key: K) => K2): KStream<K2, V> {
    return this.#addOperator(
      { kind: "selectKey", roles: ["rekey"], code: mapper, make: selectingKeys(mapper) },
      "key",
    );
  }

  /** Calls `look` with each record, and passes the record on, with any changes that `look` has made to it. */
  peek(look: (value: V, key: K) => void): KStream<K, V> {
    return this.#addOperator({ kind: "peek", roles: ["pass"], code: look, make: peeking(look) }, "content");
  }

  /** Calls `look` with each record. After a crash, it may be called again for the most recently processed records. */
  foreach(look: (value: V, key: K) => void): void {
    this.peek(look);
  }

  /** Sends each record to the first of several branches that accepts it. */
  split(): Branches<K, V> {
    return new Branches(this[parts]);
  }

  /** The records of both streams. A task interleaves the records of different topics by their times. */
  merge(other: KStream<K, V>): KStream<K, V> {
    const one = this[parts];
    const two = other[parts];
    const hasSameKeys = one.keySerde === two.keySerde;
    const hasSame = hasSameKeys && one.valueSerde === two.valueSerde;
    const node = one.application.add([one.node, two.node], {
      kind: "merge",
      roles: ["merge"],
      make: passing,
    });
    return new KStream({
      ...one,
      ...mergedSerdes(one, two),
      node,
      readKeys: two.readKeys && one.readKeys,
      topics: [...one.topics, ...two.topics],
      // If the two streams serialize keys differently, equal keys may be in different partitions. The merged stream
      // then needs repartitioning.
      isRekeyed: one.isRekeyed || two.isRekeyed || !hasSameKeys,
      hasSourceKey: hasSame && one.hasSourceKey && two.hasSourceKey,
      hasSourceValue: hasSame && one.hasSourceValue && two.hasSourceValue,
    });
  }

  /**
   * Sends the records through a repartition topic, so that equal keys are in the same partition. Drops records without
   * a key.
   */
  repartition(options: RepartitionOptions<K, V> = {}): KStream<K, V> {
    const { name, partitions, partitioner } = checked("repartition", options, [
      ...SERDE_OPTIONS,
      "name",
      "partitions",
      "partitioner",
    ]);
    return new KStream(repartition(this[parts], {
      name,
      purpose: "repartitioned",
      partitioner: partitioner as Partitioner | undefined,
      ...(partitions === undefined ? {} : { partitions }),
      ...chosenSerdes(options, this[parts]),
    }));
  }

  /**
   * Groups the records by another key, for an aggregate. They go through a repartition topic, so that equal keys are in
   * the same partition. Drops records for which `mapper` returns null.
   */
  groupBy<K2>(
    mapper: (value: V, key: K) => K2,
    options: GroupOptions<NoInfer<K2>, V> = {},
  ): GroupedStream<K2, V> {
    return this.selectKey(mapper).groupByKey(checked("groupBy", options, [...SERDE_OPTIONS, "name"]));
  }

  /** Groups the records by their key, for an aggregate. Drops records without a key. */
  groupByKey(options: GroupOptions<K, V> = {}): GroupedStream<K, V> {
    checked("groupByKey", options, [...SERDE_OPTIONS, "name"]);
    return new classes.GroupedStream({ ...this[parts], ...chosenSerdes(options, this[parts]) }, options.name);
  }

  /**
   * Converts the stream to a table that holds the last value of each key. The rows are kept in a store with a
   * changelog.
   * - "Last" means the highest offset, not the latest timestamp.
   * - A record without a value removes the row.
   * - A record without a key is dropped.
   */
  toTable(options: HistoryOptions<K, V> = {}): KTable<K, V> {
    checked("toTable", options, HISTORY_OPTIONS);
    const placed = partitionedByKey(this[parts], { purpose: "toTable" });
    return new classes.KTable(tableOf(placed, { ...options, kind: "toTable", isKept: true }));
  }

  /**
   * Joins each record by key with another stream or with a table. Drops records that have no key, no value or no match.
   * - With a table, a record matches the table's current row, or the row at the record's timestamp if the table has a
   *   `history`. A later change of the row does not update the result.
   * - With a stream, a record matches the other stream's records within the join window.
   *
   * A join of two streams keeps their records in stores with a changelog. A record can be matched until its join window
   * and the grace period have passed.
   */
  join<V2, R>(
    other: KStream<K, V2>,
    joiner: (value: V, other: V2, key: K) => R,
    windows: JoinWindows,
  ): KStream<K, R>;
  join<V2, R>(other: KTable<K, V2>, joiner: (value: V, other: V2, key: K) => R): KStream<K, R>;
  join<K2, V2, R>(
    other: GlobalKTable<K2, V2>,
    keySelector: (value: V, key: K) => K2 | null,
    joiner: (value: V, other: V2, key: K) => R,
  ): KStream<K, R>;
  // deno-lint-ignore no-explicit-any -- The signatures above say more than one for all of them can.
  join(other: unknown, ...how: unknown[]): KStream<K, any> {
    return this.#join("inner", other, how);
  }

  /**
   * Like {@link join}, but also emits records that have no match or no key. For them, `joiner` gets null as the other
   * value.
   *
   * In a join of two streams, an unmatched record is emitted when stream time passes the end of its join window plus
   * the grace period. A record that arrives after its window has closed is emitted immediately.
   */
  leftJoin<V2, R>(
    other: KStream<K, V2>,
    joiner: (value: V, other: V2 | null, key: K) => R,
    windows: JoinWindows,
  ): KStream<K, R>;
  leftJoin<V2, R>(other: KTable<K, V2>, joiner: (value: V, other: V2 | null, key: K) => R): KStream<K, R>;
  leftJoin<K2, V2, R>(
    other: GlobalKTable<K2, V2>,
    keySelector: (value: V, key: K) => K2 | null,
    joiner: (value: V, other: V2 | null, key: K) => R,
  ): KStream<K, R>;
  // deno-lint-ignore no-explicit-any -- As above.
  leftJoin(other: unknown, ...how: unknown[]): KStream<K, any> {
    return this.#join("left", other, how);
  }

  /**
   * Like {@link leftJoin} of two streams, but emits the unmatched records of both streams, with null for the missing
   * side.
   */
  outerJoin<V2, R>(
    other: KStream<K, V2>,
    joiner: (value: V | null, other: V2 | null, key: K) => R,
    windows: JoinWindows,
  ): KStream<K, R> {
    return this.#join("outer", other, [joiner, windows]);
  }

  /**
   * Runs a custom processor with its own stores and timers. Each store has a changelog.
   *
   * The processor's record handler may be a generator. Each record that it yields goes to the resulting stream, and
   * TypeScript infers the stream's key and value types from these records.
   */
  process<K2 = K, V2 = V, S extends ProcessorStores = Record<never, never>, R = void>(
    processor: Processor<K, V, K2, V2, S, R>,
    options: ProcessorOptions<S> = {},
  ): KStream<Yielded<R, "key", K2>, Yielded<R, "value", V2>> {
    return this.#streamFrom(this.#process(processor, options, false), "key", "value");
  }

  /**
   * Like {@link process}, but the processor cannot change keys. So a later aggregate or join needs no repartition
   * topic.
   */
  processValues<V2 = V, S extends ProcessorStores = Record<never, never>, R = void>(
    processor: ValueProcessor<K, V, V2, S, R>,
    options: ProcessorOptions<S> = {},
  ): KStream<K, Yielded<R, "value", V2>> {
    return this.#streamFrom(this.#process(processor, options, true), "value", "content");
  }

  /**
   * Writes the records to `topic`, which is a name or a function that returns the topic for each record. A record with
   * a null value is written as a tombstone.
   */
  to(
    topic: string | ((value: V, key: K) => string),
    options: SerdeOptions<K, V> & PartitionerOptions<K, V> = {},
  ): void {
    const { partitioner } = checked("to", options, [...SERDE_OPTIONS, "partitioner"]);
    const { application, node, keySerde, valueSerde, hasSourceKey, hasSourceValue } = this[parts];
    const place = { schemas: application.schemas, topic: typeof topic === "string" ? topic : null };
    const given = chosenSerdes(options, this[parts]);
    const serdes = {
      keySerde: serdeAt({ ...place, part: "key" }, given.keySerde),
      valueSerde: serdeAt({ ...place, part: "value" }, given.valueSerde),
    };
    const copiesKeys = hasSourceKey && serdes.keySerde === keySerde;
    const make = writing(typeof topic === "string" ? { name: topic } : topic as never, {
      ...serdes,
      isTest: () => application.schemas.isTest,
      partitioner: partitioner as Partitioner | undefined,
      inheritsKeySerde: serdes.keySerde === keySerde,
      inheritsValueSerde: options.value === undefined,
      hasSourceKey: copiesKeys,
      hasSourceValue: hasSourceValue && serdes.valueSerde === valueSerde,
    });
    application.add([node], {
      kind: "to topics that the records name",
      // A function drops each record from all topics but one.
      roles: typeof topic === "string" ? ["sink"] : ["select", "sink"],
      make,
      serdes,
      ...(typeof topic === "string"
        ? {
          sink: { name: checkedTopic(topic), partitioner, ...!copiesKeys && { keySerde: serdes.keySerde } },
        }
        : {}),
      // The schemas of a topic that a record names are loaded when that record arrives.
      ...typeof topic !== "string" && (serdes.keySerde.beforeWriting ?? serdes.valueSerde.beforeWriting) &&
        { waits: true },
    });
  }

  #process(
    processor: unknown,
    options: ProcessorOptions<ProcessorStores>,
    keepsKeys: boolean,
  ): StreamParts["node"] {
    const { application, node } = this[parts];
    const stores = storesOf(this[parts], checked("process", options, ["stores"]).stores ?? {});
    const make = stepOfProcessor(
      processor as Parameters<typeof stepOfProcessor>[0],
      stores,
      keepsKeys,
    );
    return application.add([node], {
      kind: keepsKeys ? "processValues" : "process",
      roles: [roleOfStores(stores), "stamped", "expand", keepsKeys ? "select" : "rekey"],
      hasTimers: true,
      stores: Object.values(stores),
      make,
    });
  }

  /**
   * Adds an operator. `changed` lists what the operator changes in a record:
   * - "key" or "value": it replaces the key or the value.
   * - "content": it may modify the key or value object in place.
   */
  #addOperator<K2, V2>(
    { code, ...operator }: Pick<Node, "make" | "roles" | "waits"> & {
      readonly kind: string;
      /** The user function that the operator runs. */
      readonly code: unknown;
    },
    ...changed: ("key" | "value" | "content")[]
  ): KStream<K2, V2> {
    if (typeof code !== "function") {
      throw new UsageError(`${operator.kind}: invalid argument of type ${typeof code}; expected a function`);
    }
    return this.#streamFrom(this[parts].application.add([this[parts].node], operator), ...changed);
  }

  #streamFrom<K2, V2>(
    node: StreamParts["node"],
    ...changed: ("key" | "value" | "content")[]
  ): KStream<K2, V2> {
    const former = this[parts];
    const [key, value, content] = (["key", "value", "content"] as const).map((one) => changed.includes(one));
    return new KStream<K2, V2>({
      ...former,
      node,
      keySerde: key ? serdeAfter(former.keySerde) : former.keySerde,
      readKeys: key ? undefined : former.readKeys,
      valueSerde: value ? serdeAfter(former.valueSerde) : former.valueSerde,
      isRekeyed: former.isRekeyed || key!,
      hasSourceKey: former.hasSourceKey && !key && !content,
      hasSourceValue: former.hasSourceValue && !value && !content,
    });
  }

  #join<R>(kind: "inner" | "left" | "outer", other: unknown, how: readonly unknown[]): KStream<K, R> {
    const joined = other instanceof KStream
      ? joinStreams(this[parts], other[parts], {
        kind,
        join: how[0] as Joiner,
        ...checked("join", how[1] as JoinWindows, ["within", "before", "after", "grace", "store"]),
      })
      : joinTable(this[parts], other as KTable<K, unknown>, {
        isLeft: kind === "left",
        how: how as Joiner[],
      });
    return new KStream(joined);
  }
}

// Splits a stream into several branches by predicates.

type Predicate = Parameters<typeof splitting>[0][number];

/** Sends each record to the first branch whose predicate accepts it. Drops a record that no branch accepts. */
export class Branches<K, V> {
  readonly #made: StreamParts;
  readonly #node: Node;
  readonly #predicates: Predicate[] = [];

  constructor(made: StreamParts) {
    this.#made = made;
    this.#node = made.application.add([made.node], {
      roles: ["pass"],
      make: splitting(this.#predicates),
    });
  }

  /** The records that `predicate` accepts and no earlier branch has accepted. */
  branch<W extends V>(predicate: (value: V, key: K) => value is W): KStream<K, W>;
  branch(predicate: (value: V, key: K) => boolean): KStream<K, V>;
  branch(predicate: (value: V, key: K) => boolean): KStream<K, V> {
    return this.#add(predicate);
  }

  /** The records that no earlier branch accepts. */
  defaultBranch(): KStream<K, V> {
    return this.#add(null);
  }

  #add(predicate: Predicate): KStream<K, V> {
    if (this.#predicates.includes(null)) {
      throw new UsageError("cannot add a branch after the default branch, because it would get no records");
    }
    this.#predicates.push(predicate);
    const node = this.#made.application.add([this.#node], {
      kind: "branch",
      roles: ["select"],
      make: passing,
    });
    return new classes.KStream({ ...this.#made, node });
  }
}
