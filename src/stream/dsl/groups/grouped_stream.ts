/** The records of a stream, grouped by key for aggregates. */

import { UsageError } from "../../../common/core/errors.ts";
import { aggregating, type Aggregation } from "../../steps/aggregates.ts";
import { mappingValues, passing } from "../../steps/stateless.ts";
import { classes } from "../classes.ts";
import { aggregateOf } from "../joins/table_of.ts";
import type { KTable } from "../ktable.ts";
import { checked } from "../options.ts";
import type { StoreOptions, StreamParts } from "../parts.ts";
import { partitionedByKey } from "../repartition.ts";
import { Aggregates, SessionWindowedStream, WindowedStream } from "./windowed_stream.ts";
import {
  type Duration,
  hopping,
  type SessionWindows,
  type Windowed,
  type WindowOptions,
  type Windows,
} from "./windows.ts";

/**
 * The records of a stream, grouped by key.
 *
 * An aggregate without windows skips records with a null key or value, but includes records that arrive late. It keeps
 * its results forever, in a store with a changelog.
 */
export class GroupedStream<K, V> extends Aggregates<K, V, K> {
  readonly #stream: StreamParts;
  readonly #name: string | undefined;
  #placed: StreamParts | null = null;

  constructor(stream: StreamParts, name: string | undefined) {
    super();
    this.#stream = stream;
    this.#name = name;
  }

  /**
   * Groups the records into fixed-size windows. If `advance` is shorter than `size`, the windows overlap and a record
   * belongs to several of them.
   */
  window(
    size: Duration,
    options: WindowOptions & { readonly advance?: Duration } = {},
  ): WindowedStream<K, V> {
    const { advance = size, ...others } = checked("window", options, ["grace", "emit", "advance"]);
    return this.windowedBy(hopping(size, advance, others));
  }

  /** Aggregates each window separately. */
  windowedBy(windows: SessionWindows): SessionWindowedStream<K, V>;
  windowedBy(windows: Exclude<Windows, SessionWindows>): WindowedStream<K, V>;
  windowedBy(windows: Windows): SessionWindowedStream<K, V> | WindowedStream<K, V> {
    if (!["time", "sliding", "session"].includes(windows?.kind)) {
      throw new UsageError(
        "windowedBy: invalid argument; pass the result of tumbling(), hopping(), sliding(), session() " +
          "or unlimited()",
      );
    }
    const placed = this.#partitioned();
    return windows.kind === "session"
      ? new SessionWindowedStream(placed, windows)
      : new WindowedStream(placed, windows);
  }

  /**
   * Starts a cogroup: one aggregate that several streams contribute to. `aggregator` adds the values of this stream.
   */
  cogroup<A>(aggregator: (aggregate: A, value: V, key: K) => A): CogroupedStream<K, A> {
    return new CogroupedStream([{ placed: this.#partitioned(), aggregator }]);
  }

  /**
   * Returns the stream partitioned by key. The result is cached, so that all aggregates of this group share one
   * repartition topic.
   */
  #partitioned(): StreamParts {
    return this.#placed ??= partitionedByKey(this.#stream, { name: this.#name, purpose: "grouped" });
  }

  protected aggregateWith<A>(
    kind: string,
    aggregation: Aggregation,
    options: StoreOptions<K, NoInfer<A>>,
  ): KTable<K, A> {
    return new classes.KTable(aggregateOf(this.#partitioned(), {
      kind,
      role: kind === "count" ? "count" : "fold",
      options,
      aggregation,
      make: (state) => aggregating(state, aggregation),
    }));
  }
}

// Cogroups: several streams that contribute to one aggregate for each key (KIP-150).

interface Member<A> {
  readonly placed: StreamParts;
  // deno-lint-ignore no-explicit-any -- The types are those of its stream.
  readonly aggregator: (aggregate: A, value: any, key: any) => A;
}

/** A record value, paired with the index of the cogrouped stream that it came from. */
type Tagged = readonly [member: number, value: unknown];

/** Streams with the same keys. Each has a function that adds its values to the common aggregate. */
export class CogroupedStream<K, A> {
  readonly #members: readonly Member<A>[];

  constructor(members: readonly Member<A>[]) {
    this.#members = members;
  }

  /** Adds another stream. */
  cogroup<V>(
    other: GroupedStream<K, V>,
    aggregator: (aggregate: A, value: V, key: K) => A,
  ): CogroupedStream<K, A> {
    return new CogroupedStream([...this.#members, ...other.cogroup(aggregator).#members]);
  }

  /** Aggregates all values of a key, starting with the result of `initializer`. */
  aggregate(initializer: () => A, options: StoreOptions<K, NoInfer<A>> = {}): KTable<K, A> {
    return this.#merged(false).aggregate(initializer, this.#add, options);
  }

  /** Aggregates each window separately. */
  windowedBy(windows: SessionWindows): CogroupedSessions<K, A>;
  windowedBy(windows: Exclude<Windows, SessionWindows>): CogroupedWindows<K, A>;
  windowedBy(windows: Windows): CogroupedSessions<K, A> & CogroupedWindows<K, A> {
    const merged = this.#merged(windows.kind !== "sliding");
    // deno-lint-ignore no-explicit-any -- The signatures above say what there is.
    const aggregate = (initializer: () => A, ...how: any[]): KTable<Windowed<K>, A> =>
      windows.kind === "session"
        ? merged.windowedBy(windows).aggregate(initializer, this.#add, how[0], ...how.slice(1))
        : merged.windowedBy(windows).aggregate(initializer, this.#add, ...how);
    return { aggregate };
  }

  readonly #add = (aggregate: A, [member, value]: Tagged, key: K): A =>
    this.#members[member]!.aggregator(aggregate, value, key);

  /**
   * Merges the cogrouped streams into one, and tags each value with the index of its stream.
   *
   * A null value stays null, so that the aggregate skips it. Time windows and sessions must not skip null values. They
   * pass `tagsNulls`, which tags null values too.
   */
  #merged(tagsNulls: boolean): GroupedStream<K, Tagged> {
    const { application, ...first } = this.#members[0]!.placed;
    const topics = this.#members.flatMap(({ placed }) => placed.topics);
    const nodes = this.#members.map(({ placed }, member) =>
      application.add([placed.node], {
        roles: ["pass"],
        make: mappingValues((value) => value === null && !tagsNulls ? null : [member, value]),
      })
    );
    application.copartitioned.push(topics);
    const node = application.add(nodes, { roles: ["merge"], make: passing });
    return new classes.GroupedStream({ ...first, application, node, topics, members: nodes }, undefined);
  }
}

export interface CogroupedWindows<K, A> {
  aggregate(initializer: () => A, options?: StoreOptions<K, NoInfer<A>>): KTable<Windowed<K>, A>;
}

export interface CogroupedSessions<K, A> {
  /** `merger` combines the aggregates of two sessions. */
  aggregate(
    initializer: () => A,
    merger: (one: A, other: A, key: K) => A,
    options?: StoreOptions<K, NoInfer<A>>,
  ): KTable<Windowed<K>, A>;
}
