/** The records of a stream, grouped by key for aggregates. */

import { UsageError } from "../../../core/errors.ts";
import { aggregating, type Aggregation, checkedInitializer, firstOf } from "../../steps/aggregates.ts";
import { classes } from "../classes.ts";
import { CogroupedStream } from "./cogrouped_stream.ts";
import type { KTable } from "../ktable.ts";
import { checked } from "../options.ts";
import type { StoreOptions, StreamParts } from "../parts.ts";
import { partitionedByKey } from "../repartition.ts";
import { aggregateOf } from "../joins/table_of.ts";
import { type Duration, hopping, type SessionWindows, type WindowOptions, type Windows } from "./windows.ts";
import { SessionWindowedStream, WindowedStream } from "./windowed_stream.ts";

/**
 * The records of a stream, grouped by key.
 *
 * Aggregates skip records with a null key or value, but include records that arrive late. An aggregate without windows
 * keeps its results forever, in a store with a changelog.
 */
export class GroupedStream<K, V> {
  readonly #made: StreamParts;
  readonly #name: string | undefined;
  #placed: StreamParts | null = null;

  constructor(made: StreamParts, name: string | undefined) {
    this.#made = made;
    this.#name = name;
  }

  /** Counts the records of each key. */
  count(options: StoreOptions<K, number> = {}): KTable<K, number> {
    return this.#aggregate("count", { initial: () => 0, add: (count: number) => count + 1 }, options);
  }

  /**
   * Combines all values of a key. Starts with `initial`, or with the first value if `initial` is omitted. When
   * `reducer` returns null, the row is removed and the next record starts a new aggregate.
   */
  reduce(
    reducer: (all: V, value: V, key: K) => V,
    initial?: undefined,
    options?: StoreOptions<K, V>,
  ): KTable<K, V>;
  reduce<A>(
    reducer: (all: A, value: V, key: K) => A,
    initial: A,
    options?: StoreOptions<K, NoInfer<A>>,
  ): KTable<K, A>;
  reduce<A>(
    add: (all: A, value: V, key: K) => A,
    initial?: A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<K, A> {
    return this.#aggregate("reduce", { add, initial: firstOf(initial) }, options);
  }

  /** Like {@link reduce}, but `initializer` creates the initial aggregate. */
  aggregate<A>(
    initializer: () => A,
    aggregator: (aggregate: A, value: V, key: K) => A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<K, A> {
    return this.#aggregate(
      "aggregate",
      { initial: checkedInitializer(initializer), add: aggregator },
      options,
    );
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
    return this.#placed ??= partitionedByKey(this.#made, { name: this.#name, purpose: "grouped" });
  }

  #aggregate<A>(kind: string, aggregation: Aggregation, options: StoreOptions<K, NoInfer<A>>): KTable<K, A> {
    return new classes.KTable(aggregateOf(this.#partitioned(), {
      kind,
      role: kind === "count" ? "count" : "fold",
      options,
      isOfValues: aggregation.initial === null,
      code: aggregation.add,
      make: (state) => aggregating(state, aggregation),
    }));
  }
}
