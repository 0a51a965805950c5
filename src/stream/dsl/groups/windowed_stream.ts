/**
 * Declares the windowed aggregates of a grouped stream, with their stores and retention. Also has `Aggregates`, the
 * base class that gives `count`, `reduce` and `aggregate` to grouped streams with and without windows.
 */

import { UsageError } from "../../../common/core/errors.ts";
import type { MakeStep } from "../../graph/node.ts";
import { innerOf } from "../../../common/serdes/serde.ts";
import { type Aggregation, checkedInitializer, firstOf } from "../../steps/aggregates.ts";
import {
  aggregatingSessions,
  aggregatingSlidingWindows,
  aggregatingWindows,
  type SessionAggregation,
  type WindowState,
} from "../../steps/windows.ts";
import { passing } from "../../steps/stateless.ts";
import { timeStore, type TimeStoreOptions } from "../../stores/time_store.ts";
import { classes } from "../classes.ts";
import type { KTable } from "../ktable.ts";
import { checked, STORE_OPTIONS } from "../options.ts";
import { aggregateSerdes, chosenSerdes, type StoreOptions, type StreamParts, type View } from "../parts.ts";
import { windowedSerde } from "./windowed_serde.ts";
import type { SessionWindows, Windowed, Windows } from "./windows.ts";

interface WindowAggregate<K, A> {
  readonly kind: string;
  readonly windows: Windows;
  readonly aggregation: Aggregation | SessionAggregation;
  readonly options: StoreOptions<K, NoInfer<A>>;
}

/** Returns how long after its end a window still accepts late records, in milliseconds. */
function closesAfter(windows: Windows): number {
  // The last millisecond of the gap belongs to the session. That of a grace does not, as in Kafka Streams.
  if (windows.kind === "session") return windows.gapMs + Math.max(1, windows.graceMs);
  // A sliding window includes its end.
  return windows.kind === "sliding" ? windows.graceMs + 1 : windows.graceMs;
}

/** Returns how far the timestamp of a result can be before the end of its window. That of a session is its end. */
function lengthOf(windows: Windows): number {
  return windows.kind === "session" ? 0 : windows.kind === "time" ? windows.sizeMs : windows.differenceMs;
}

function retentionOf(windows: Windows): number {
  if (windows.kind === "time") return windows.sizeMs + windows.graceMs + (windows.onClose ? 1 : 0);
  if (windows.kind === "session") return windows.gapMs + windows.graceMs;
  return 2 * windows.differenceMs + windows.graceMs + 1;
}

function layoutOf(windows: Windows): Pick<TimeStoreOptions, "layout" | "windowMs"> {
  if (windows.kind === "session") return { layout: "sessions" };
  const windowMs = lengthOf(windows);
  return { layout: `${windows.kind} windows of ${windowMs} ms`, windowMs };
}

/** Describes when the windows close and emit. The text is saved, to warn if a later version changes these settings. */
function closingOf(windows: Windows): string {
  const spacing = windows.kind === "session"
    ? `, gap ${windows.gapMs} ms`
    : windows.kind === "time"
    ? `, advance ${windows.advanceMs} ms`
    : "";
  return `grace ${windows.graceMs} ms${spacing}, emit ${windows.onClose ? "onClose" : "onUpdate"}`;
}

function windowView({ store }: WindowState, isSession: boolean): View {
  return {
    stores: [store],
    open: (task) => {
      const rows = task.store(store);
      return (window) => {
        const { key, start, end } = window as Windowed<unknown>;
        return isSession ? rows.get(key, end, start) : rows.get(key, start);
      };
    },
  };
}

function stepOf(state: WindowState, windows: Windows, aggregation: Aggregation): MakeStep {
  if (windows.kind === "time") return aggregatingWindows(state, windows, aggregation);
  if (windows.kind === "sliding") return aggregatingSlidingWindows(state, windows, aggregation);
  return aggregatingSessions(state, windows, aggregation as SessionAggregation);
}

function aggregate<K, A>(made: StreamParts, of: WindowAggregate<K, A>): KTable<Windowed<K>, A> {
  const { application, label } = made;
  const { kind, windows, aggregation, options } = of;
  const usual = aggregateSerdes(made, aggregation);
  const { keySerde, valueSerde } = chosenSerdes(checked(kind, options, STORE_OPTIONS), usual);
  const isSession = windows.kind === "session";
  // A session is open in the last millisecond of its gap (KAFKA-12718). But `suppress` emits it in the last millisecond
  // of a grace, as in Kafka Streams, so a session that grew then would be emitted twice.
  let isSuppressed = false;
  const state = {
    store: {
      readKeys: made.readKeys,
      ...timeStore({
        name: application.nameOf(options.store, `${label}-${kind}`),
        keySerde: innerOf(keySerde),
        valueSerde: innerOf(valueSerde),
        ...layoutOf(windows),
        closing: closingOf(windows),
        retentionMs: retentionOf(windows),
        includesLimit: () => isSession && !(isSuppressed && windows.graceMs > 0),
        secondBytes: isSession ? 8 : 4,
      }),
    },
    sendsPrevious: false,
  };
  const members = made.members ?? [made.node];
  const nodes = members.map((one, member) => {
    const own: WindowState = {
      store: state.store,
      member,
      get sendsPrevious() {
        return state.sendsPrevious;
      },
    };
    return application.add([one], {
      kind,
      roles: [kind === "count" ? "pass" : "fold", "window", windows.onClose ? "close" : "pass"],
      meets: members.filter((other) => other !== one),
      stores: [state.store],
      ...windows.onClose && { delayMs: lengthOf(windows) + closesAfter(windows) },
      make: stepOf(own, windows, aggregation),
    });
  });
  return new classes.KTable({
    ...made,
    node: nodes.length === 1 ? nodes[0]! : application.add(nodes, { roles: ["sides"], make: passing }),
    keySerde: windowedSerde(keySerde),
    readKeys: undefined,
    valueSerde,
    closesAfterMs: closesAfter(windows),
    onSuppress: () => isSuppressed = true,
    windowMs: lengthOf(windows),
    sendPrevious: () => state.sendsPrevious = true,
    view: () => windowView(state, isSession),
  });
}

/** The aggregates that a grouped stream has with and without windows. `R` is the key of their results. */
export abstract class Aggregates<K, V, R> {
  /** Counts the records of each key, or of each key and window. */
  count(options: StoreOptions<K, number> = {}): KTable<R, number> {
    return this.aggregateWith("count", { initial: () => 0, add: (count: number) => count + 1 }, options);
  }

  /**
   * Combines all values of a key. Starts with `initial`, or with the first value if `initial` is omitted. When
   * `reducer` returns null, the row is removed and the next record starts a new aggregate.
   */
  reduce(
    reducer: (all: V, value: V, key: K) => V,
    initial?: undefined,
    options?: StoreOptions<K, V>,
  ): KTable<R, V>;
  reduce<A>(
    reducer: (all: A, value: V, key: K) => A,
    initial: A,
    options?: StoreOptions<K, NoInfer<A>>,
  ): KTable<R, A>;
  reduce<A>(
    add: (all: A, value: V, key: K) => A,
    initial?: A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<R, A> {
    return this.aggregateWith("reduce", { add, initial: firstOf(initial) }, options);
  }

  /** Like {@link reduce}, but `initializer` creates the initial aggregate. */
  aggregate<A>(
    initializer: () => A,
    aggregator: (aggregate: A, value: V, key: K) => A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<R, A> {
    return this.aggregateWith(
      "aggregate",
      { initial: checkedInitializer(initializer), add: aggregator },
      options,
    );
  }

  protected abstract aggregateWith<A>(
    kind: string,
    aggregation: Aggregation,
    options: StoreOptions<K, NoInfer<A>>,
  ): KTable<R, A>;
}

/**
 * The records of a stream, grouped by key and window. A window's result stays in a store with a changelog until the
 * window's `grace` period is over.
 *
 * Aggregates skip:
 * - records without a key
 * - records that arrive after the grace period of their window
 * - records without a value, in sliding windows only
 */
export class WindowedStream<K, V> extends Aggregates<K, V, Windowed<K>> {
  readonly #made: StreamParts;
  readonly #windows: Exclude<Windows, SessionWindows>;

  constructor(made: StreamParts, windows: Exclude<Windows, SessionWindows>) {
    super();
    this.#made = made;
    this.#windows = windows;
  }

  protected aggregateWith<A>(
    kind: string,
    aggregation: Aggregation,
    options: StoreOptions<K, NoInfer<A>>,
  ): KTable<Windowed<K>, A> {
    return aggregate(this.#made, { kind, windows: this.#windows, aggregation, options });
  }
}

/**
 * The records of a stream, grouped by key and session window.
 *
 * A new record can connect two sessions, which then become one session. Aggregates therefore need a merge function.
 *
 * A session closes when the inactivity gap plus `grace` has passed since its last record. Until then, its result stays
 * in a store with a changelog. Aggregates skip records for closed sessions, and records without a key.
 */
export class SessionWindowedStream<K, V> {
  readonly #made: StreamParts;
  readonly #windows: SessionWindows;

  constructor(made: StreamParts, windows: SessionWindows) {
    this.#made = made;
    this.#windows = windows;
  }

  /** Counts the records of each session. */
  count(options: StoreOptions<K, number> = {}): KTable<Windowed<K>, number> {
    const add = (count: number) => count + 1;
    const merge = (one: number, other: number) => one + other;
    return this.#aggregate("count", { initial: () => 0, add, merge }, options);
  }

  /** Combines the values of each key and session with `reducer`. The first value is the initial result. */
  reduce(reducer: (all: V, value: V, key: K) => V, options: StoreOptions<K, V> = {}): KTable<Windowed<K>, V> {
    return this.#aggregate("reduce", { initial: null, add: reducer, merge: reducer }, options);
  }

  /**
   * Like {@link reduce}, but `initializer` creates the first value, and `merger` combines the aggregates of two
   * sessions.
   */
  aggregate<A>(
    initializer: () => A,
    aggregator: (aggregate: A, value: V, key: K) => A,
    merger: (one: A, other: A, key: K) => A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<Windowed<K>, A> {
    if (typeof merger !== "function") {
      throw new UsageError(
        "aggregate: sessions need a merger after the aggregator; pass a function that combines the aggregates " +
          "of two sessions, such as (one, other) => one + other",
      );
    }
    return this.#aggregate("aggregate", {
      initial: checkedInitializer(initializer),
      add: aggregator,
      merge: merger,
    }, options);
  }

  #aggregate<A>(
    kind: string,
    aggregation: SessionAggregation,
    options: StoreOptions<K, NoInfer<A>>,
  ): KTable<Windowed<K>, A> {
    return aggregate(this.#made, { kind, windows: this.#windows, aggregation, options });
  }
}
