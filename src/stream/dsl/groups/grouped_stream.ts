/** The records of a stream, grouped by key for aggregates. */

import { UsageError } from "../../../common/core/errors.ts";
import { aggregating, type Aggregation } from "../../steps/aggregates.ts";
import { classes } from "../classes.ts";
import { CogroupedStream } from "./cogrouped_stream.ts";
import type { KTable } from "../ktable.ts";
import { checked } from "../options.ts";
import type { StoreOptions, StreamParts } from "../parts.ts";
import { partitionedByKey } from "../repartition.ts";
import { aggregateOf } from "../joins/table_of.ts";
import { type Duration, hopping, type SessionWindows, type WindowOptions, type Windows } from "./windows.ts";
import { Aggregates, SessionWindowedStream, WindowedStream } from "./windowed_stream.ts";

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
