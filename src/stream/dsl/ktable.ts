/**
 * The `KTable` API. A table has the last value of each key; a record without a value removes its row. The methods only
 * add operators to the application's graph; tasks run them later.
 */

import { UsageError } from "../../common/core/errors.ts";
import { nodesFrom } from "../graph/flow.ts";
import type { Node } from "../graph/node.ts";
import { settled } from "../../common/serdes/promises.ts";
import { innerOf, innerValueOf, serdeAfter } from "../../common/serdes/serde.ts";
import type { ForeignKeyJoin } from "../steps/joins/foreign_keys.ts";
import type { Joiner } from "../steps/joins/stream_joins.ts";
import { joinedView, joiningTables, merging, type TableJoin } from "../steps/joins/table_joins.ts";
import { transforming } from "../steps/processors.ts";
import { type Suppressed, suppressedView, suppressing } from "../steps/suppress.ts";
import {
  type Derivation,
  derivedView,
  deriving,
  ofRows,
  storeView,
  streaming,
  type TableState,
} from "../steps/tables.ts";
import { listSerde } from "../stores/list_serde.ts";
import { timeStore } from "../stores/time_store.ts";
import { classes } from "./classes.ts";
import type { GroupedTable } from "./groups/grouped_table.ts";
import { type Duration, msOf } from "./groups/windows.ts";
import { joinByForeignKey } from "./joins/foreign_key_join.ts";
import type { GroupOptions, KStream } from "./kstream.ts";
import { storeFor } from "./operator_store.ts";
import { checked, HISTORY_OPTIONS, SERDE_OPTIONS, STORE_OPTIONS } from "./options.ts";
import { checkArguments } from "../../common/core/input/options.ts";
import { type AnyOptions, chosenSerdes, parts, type StoreOptions, type TableParts } from "./parts.ts";
import {
  type ProcessorOptions,
  type ProcessorStores,
  roleOfStores,
  storesOf,
  type ValueTransformer,
} from "./processor.ts";

type Mapper = (value: unknown, key: unknown) => unknown;

/**
 * A table with the last value of each key. The callbacks of its operators are called for existing rows, but not for
 * removals, except in `transformValues` and `toStream`. A derived table has a store only if the `store` option is set.
 * Without a store, each look-up computes the row again.
 */
export class KTable<K, V> {
  readonly [parts]: TableParts;

  constructor(made: TableParts) {
    this[parts] = made;
  }

  /** The rows for which `predicate` returns true. */
  filter(predicate: (value: V, key: K) => boolean, options: StoreOptions<K, V> = {}): KTable<K, V> {
    return this.#filter(predicate, options, "filter");
  }

  /** The rows for which `predicate` returns false. */
  filterNot(predicate: (value: V, key: K) => boolean, options: StoreOptions<K, V> = {}): KTable<K, V> {
    return this.#filter(predicate, options, "filterNot");
  }

  /** Replaces the value of each row; null removes the row. */
  mapValues<V2>(
    mapper: (value: V, key: K) => V2 | null,
    options: StoreOptions<K, NoInfer<V2>> = {},
  ): KTable<K, V2> {
    return this.#derive(
      "mapValues",
      { open: ofRows(mapper as Mapper), isFilter: false },
      options,
    );
  }

  /**
   * Like {@link mapValues}, but the transformer has its own stores and timers. When a row is removed, the transformer
   * is called with a null value.
   *
   * The results are stored only if the `store` option is set. Otherwise the transformer runs again whenever a later
   * operator needs a row's value, for a look-up or to update an aggregate.
   */
  transformValues<V2, S extends ProcessorStores = Record<never, never>>(
    transformer: ValueTransformer<K, V, V2, S>,
    options: StoreOptions<K, NoInfer<V2>> & ProcessorOptions<S> = {},
  ): KTable<K, V2> {
    const stores = storesOf(this[parts], options.stores ?? {});
    const open = transforming(transformer as Parameters<typeof transforming>[0], stores);
    const own = Object.values(stores);
    return this.#derive(
      "transformValues",
      { open, isFilter: false, isStateful: own.length > 0 },
      options,
      { stores: own, roles: [roleOfStores(stores)] },
    );
  }

  /** Converts the table to a stream with one record for each change. The value is null when a row was removed. */
  toStream(): KStream<K, V | null>;
  toStream<K2>(keySelector: (value: V | null, key: K) => K2): KStream<K2, V | null>;
  // deno-lint-ignore no-explicit-any -- The signatures above say what keys there are.
  toStream(keySelector: ((value: V | null, key: K) => unknown) | null = null): KStream<any, V | null> {
    const { application, node, label, topics, keySerde, valueSerde, readKeys } = this[parts];
    const keyOf = keySelector as ((value: unknown, key: unknown) => unknown) | null;
    return new classes.KStream({
      application,
      label,
      topics,
      node: application.add([node], {
        roles: [keyOf === null ? "pass" : "rekey"],
        make: streaming(keyOf),
      }),
      keySerde: keySelector === null ? keySerde : serdeAfter(keySerde),
      valueSerde,
      readKeys: keySelector === null ? readKeys : undefined,
      isRekeyed: keySelector !== null,
      hasSourceKey: false,
      hasSourceValue: false,
    });
  }

  /** Writes each change to a topic. The removal of a row is written as a tombstone, so the topic can be compacted. */
  to(topic: string, options: Parameters<KStream<K, V | null>["to"]>[1] = {}): void {
    this.toStream().to(topic, options);
  }

  /**
   * Groups the rows by a new key, for an aggregate that is updated when rows change. The changes go through a
   * repartition topic. A row is left out if `mapper` returns a null key or value for it.
   */
  groupBy<K2, V2>(
    mapper: (value: V, key: K) => readonly [K2, V2],
    options: GroupOptions<NoInfer<K2>, NoInfer<V2>> = {},
  ): GroupedTable<K2, V2> {
    return new classes.GroupedTable(
      this[parts],
      mapper,
      checked("groupBy", options, [...SERDE_OPTIONS, "name"]),
    );
  }

  /**
   * Delays changes, and emits only the last change of each key. Pass `untilWindowCloses()` or `untilTimeLimit("1m")`.
   *
   * The delay is measured with record timestamps, so a change is emitted only when a later record or the idle timeout
   * advances stream time. Until then, the change waits in a store with a changelog.
   */
  suppress(suppressed: Suppressed | ((closesAfterMs: number | undefined) => Suppressed)): KTable<K, V> {
    const made = this[parts];
    if (made.hasVersions) {
      throw new UsageError(
        "suppress: a versioned table is not supported, because it also forwards out-of-order updates",
      );
    }
    const options = typeof suppressed === "function" ? suppressed(made.closesAfterMs) : suppressed;
    if (options.until === "windowCloses") made.onSuppress?.();
    // While a row's change is suppressed, look-ups must return the row's previous value. So the upstream table must
    // include the previous value in each change.
    made.sendPrevious(true);
    const state = {
      store: timeStore<unknown, readonly unknown[]>({
        name: made.application.nameOf(undefined, `${made.label}-suppress`),
        keySerde: innerOf(made.keySerde),
        valueSerde: listSerde(innerValueOf(made.valueSerde)),
        layout: "suppressed changes",
        retentionMs: null,
        secondBytes: 4,
      }),
    };
    const node = made.application.add([made.node], {
      kind: "suppress",
      roles: [options.until === "windowCloses" ? "close" : "throttle"],
      delayMs: options.ms + (options.until === "windowCloses" ? made.windowMs ?? 0 : 0),
      stores: [state.store],
      make: suppressing(state, options),
    });
    return new KTable({
      ...made,
      node,
      view() {
        const of = made.view();
        node.stores.push(...of.stores);
        return suppressedView(state, of);
      },
    });
  }

  /**
   * Joins the rows of this table with the rows of `other`. A change in either table produces a new result.
   *
   * By default, rows with the same key are joined. If `foreignKey` is given, it takes a row of this table and returns
   * the key to look up in `other`.
   *
   * A foreign-key join allows tables with different numbers of partitions. It sends its look-ups through two internal
   * topics, which delays the results slightly.
   */
  join<V2, R>(
    other: KTable<K, V2>,
    joiner: (value: V, other: V2, key: K) => R,
    options?: StoreOptions<K, NoInfer<R>>,
  ): KTable<K, R>;
  join<K2, V2, R>(
    other: KTable<K2, V2>,
    foreignKey: (value: V, key: K) => K2 | null,
    joiner: (value: V, other: V2, key: K) => R,
    options?: StoreOptions<K, NoInfer<R>>,
  ): KTable<K, R>;
  // deno-lint-ignore no-explicit-any -- The signatures above say more than one for all of them can.
  join(other: KTable<any, unknown>, ...how: unknown[]): KTable<K, any> {
    return this.#joinBy(other[parts], how, false);
  }

  /**
   * Like {@link join}, but the joiner gets null if the other table has no matching row, or if `foreignKey` returns
   * null.
   */
  leftJoin<V2, R>(
    other: KTable<K, V2>,
    joiner: (value: V, other: V2 | null, key: K) => R,
    options?: StoreOptions<K, NoInfer<R>>,
  ): KTable<K, R>;
  leftJoin<K2, V2, R>(
    other: KTable<K2, V2>,
    foreignKey: (value: V, key: K) => K2 | null,
    joiner: (value: V, other: V2 | null, key: K) => R,
    options?: StoreOptions<K, NoInfer<R>>,
  ): KTable<K, R>;
  // deno-lint-ignore no-explicit-any -- The signatures above say more than one for all of them can.
  leftJoin(other: KTable<any, unknown>, ...how: unknown[]): KTable<K, any> {
    return this.#joinBy(other[parts], how, true);
  }

  /** Like {@link join}, but includes the keys that only one table has. The joiner gets null for the missing row. */
  outerJoin<V2, R>(
    other: KTable<K, V2>,
    joiner: (value: V | null, other: V2 | null, key: K) => R,
    options?: StoreOptions<K, NoInfer<R>>,
  ): KTable<K, R> {
    return this.#join(other[parts], { join: joiner, mayLack: "both" }, options);
  }

  #derive<V2>(
    kind: string,
    derivation: Derivation,
    options: StoreOptions<K, NoInfer<V2>>,
    { stores, ...operator }: Pick<Node, "stores" | "roles"> = { stores: [], roles: ["pass"] },
  ): KTable<K, V2> {
    checked(kind, options, kind === "transformValues" ? [...STORE_OPTIONS, "stores"] : STORE_OPTIONS);
    const former = this[parts];
    const usual = derivation.isFilter ? former : { ...former, valueSerde: serdeAfter(former.valueSerde) };
    const serdes = chosenSerdes(options, usual);
    const state = this.#state(kind, serdes, options);
    // If a filter rejects both the previous and the new value of a row, it need not emit a tombstone. To detect that
    // case, the filter asks the upstream table for previous values. The upstream table sends them only if it needs no
    // extra store for that.
    const isFilter = derivation.isFilter && former.hasVersions !== true;
    if (isFilter) state.sendsPrevious = former.sendPrevious(false);
    const node = former.application.add([former.node], {
      kind,
      ...operator,
      ...kind === "transformValues" && { hasTimers: true },
      stores: state.store === null ? [...stores] : [state.store, ...stores],
      make: deriving(state, { ...derivation, isFilter }),
    });
    return new KTable({
      ...former,
      ...serdes,
      node,
      hasVersions: former.hasVersions === true && state.store === null,
      sendPrevious(mayKeep) {
        if (state.store !== null || former.sendPrevious(mayKeep)) state.sendsPrevious = true;
        return state.sendsPrevious;
      },
      view: () =>
        state.store === null ? derivedView(former.view(), derivation, stores) : storeView(state.store),
    });
  }

  /** Implements `filter` and `filterNot`. A rejected row becomes null, which removes it from the result. */
  #filter(
    predicate: (value: V, key: K) => boolean,
    options: StoreOptions<K, V>,
    name: "filter" | "filterNot",
  ): KTable<K, V> {
    const isNot = name === "filterNot";
    const derive = (value: V, key: K) => !settled(predicate(value, key), name) === isNot ? value : null;
    return this.#derive("filter", { open: ofRows(derive as Mapper), isFilter: true }, options);
  }

  /** Creates the state of a derived table. It gets a store only if the `store` option is set. */
  #state(
    kind: string,
    serdes: Pick<TableParts, "keySerde" | "valueSerde">,
    { store }: { store?: string },
  ): TableState {
    return {
      store: store === undefined ? null : storeFor({ ...this[parts], ...serdes }, kind, { store }),
      sendsPrevious: false,
    };
  }

  /**
   * Chooses the kind of table join from the functions in `how`. A key selector and a joiner mean a foreign-key join. A
   * joiner alone means a join by key.
   */
  #joinBy<R>(other: TableParts, how: readonly unknown[], isLeft: boolean): KTable<K, R> {
    const [first, second, third] = how;
    if (typeof second !== "function") {
      const join = { join: first as Joiner, mayLack: isLeft ? "right" : "none" } as const;
      return this.#join(other, join, second as StoreOptions<K, NoInfer<R>> | undefined);
    }
    return new KTable(joinByForeignKey(this[parts], other, {
      foreignKeyOf: first as ForeignKeyJoin["foreignKeyOf"],
      join: second as Joiner,
      isLeft,
      options: checked("join", third as AnyOptions | undefined ?? {}, HISTORY_OPTIONS),
    }));
  }

  #join<R>(
    right: TableParts,
    { join, mayLack }: Omit<TableJoin, "join"> & { join: Joiner },
    options: StoreOptions<K, NoInfer<R>> = {},
  ): KTable<K, R> {
    const left = this[parts];
    const { application } = left;
    const label = `${left.label}-${right.label}`;
    const serdes = chosenSerdes(checked("join", options, STORE_OPTIONS), {
      ...left,
      valueSerde: serdeAfter(left.valueSerde),
    });
    if (mayLack !== "none") left.sendPrevious(true);
    if (mayLack === "both") right.sendPrevious(true);
    const state = this.#state("join", serdes, options);
    const ofLeft = left.view();
    const ofRight = right.view();
    const viewed = [...ofLeft.stores, ...ofRight.stores];
    const isRelated = application.nodes.some((node) =>
      node.stores.some((store) => viewed.includes(store) && !node.reads?.includes(store)) &&
      [left.node, right.node].every((side) => nodesFrom([node]).includes(side))
    );
    const sides = [{ isLeft: true, other: ofRight }, { isLeft: false, other: ofLeft }].map((side) =>
      application.add([side.isLeft ? left.node : right.node], {
        kind: mayLack === "none" ? "join" : mayLack === "both" ? "outerJoin" : "leftJoin",
        roles: ["joinTables"],
        meets: [side.isLeft ? right.node : left.node],
        stores: [...side.other.stores],
        reads: side.other.stores,
        make: joiningTables(state, { join, mayLack }, { ...side, isRelated }),
      })
    );
    application.copartitioned.push([...left.topics, ...right.topics]);
    const node = application.add(sides, {
      roles: ["sides"],
      stores: state.store === null ? [] : [state.store],
      make: merging(state, isRelated),
    });
    return new KTable({
      ...left,
      ...serdes,
      node,
      hasVersions: false,
      label,
      topics: [...left.topics, ...right.topics],
      sendPrevious(mayKeep) {
        if (isRelated && state.store === null && !mayKeep) return false;
        for (const table of [left, right]) table.sendPrevious(true);
        return state.sendsPrevious = true;
      },
      view: () =>
        state.store === null ? joinedView(ofLeft, ofRight, { join, mayLack }) : storeView(state.store),
    });
  }
}

// The options of `suppress`, which delays the changes of a table.

/** Limits for the buffer of suppressed changes. An omitted limit means unlimited. */
export interface BufferOptions {
  readonly maxRecords?: number;
  readonly maxBytes?: number;
}

/** Passes on only the final result of each window. The task fails when the buffer has no room for more windows. */
export function untilWindowCloses(
  options: BufferOptions = {},
): (closesAfterMs: number | undefined) => Suppressed {
  checkArguments("untilWindowCloses", arguments, 1);
  return (closesAfterMs) => {
    if (closesAfterMs === undefined) {
      throw new UsageError(
        "suppress: untilWindowCloses() requires a windowed table; call windowedBy() before the aggregation",
      );
    }
    return { until: "windowCloses", ms: closesAfterMs, ...limits(options), emitsEarly: false };
  };
}

/**
 * Passes on at most one change per key in each period of length `limit`. When the buffer is full, the oldest changes
 * are passed on early.
 */
export function untilTimeLimit(limit: Duration, options: BufferOptions = {}): Suppressed {
  checkArguments("untilTimeLimit", arguments, 2);
  return { until: "timeLimit", ms: msOf(limit, "suppress"), ...limits(options), emitsEarly: true };
}

function limits(options: BufferOptions) {
  const { maxRecords = Infinity, maxBytes = Infinity } = checked("suppress", options, [
    "maxRecords",
    "maxBytes",
  ]);
  return { maxRecords, maxBytes };
}
