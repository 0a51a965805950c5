/** Processors: custom code with its own stores and timers, for logic that no built-in operator covers. */

import type { Application } from "../graph/application.ts";
import type { Role } from "../graph/proof/rules.ts";
import { type Header, innerOf, jsonSerde, textSerde } from "../../common/serdes/serde.ts";
import type { TableStore } from "../steps/tables.ts";
import type { StoreSpec } from "../stores/store.ts";
import { type TimeStore, timeStore } from "../stores/time_store.ts";
import { checked, HISTORY_OPTIONS, STORE_OPTIONS } from "./options.ts";
import { checkArguments } from "../../common/core/input/options.ts";
import {
  type AnyOptions,
  chosenSerdes,
  type HistoryOptions,
  type Parts,
  type StoreOptions,
} from "./parts.ts";
import { type Duration, msOf } from "./groups/windows.ts";
import { storeFor } from "./operator_store.ts";

export interface ProcessorRecord<K, V> {
  readonly key: K;
  readonly value: V;
  /** The record's timestamp, in Unix milliseconds. */
  readonly timestamp: number;
  readonly headers: readonly Header[];
}

/** A key-value store of a processor. Its rows survive restarts. */
export interface StateStore<K, V> {
  get(key: K): V | null;
  /** Stores a row. A null value removes the row. */
  put(key: K, value: V | null): void;
  delete(key: K): void;
  /** Iterates over all rows, sorted by the bytes of their keys. */
  all(): Iterable<[K, V]>;
  /** Returns the rows whose keys are from `from` to `to` (both inclusive). */
  range(from: K, to: K): Iterable<[K, V]>;
}

/**
 * A processor's store that also keeps earlier values of each row (KIP-889). Each change gets the timestamp of the
 * current record.
 */
export interface VersionedStateStore<K, V> extends Pick<StateStore<K, V>, "put" | "delete"> {
  /**
   * Returns the latest value of `key`, or its value at `asOfMs`. Returns null if `asOfMs` is older than both the
   * retained history and the latest value.
   */
  get(key: K, asOfMs?: number): V | null;
}

/**
 * A processor's store whose rows are identified by a key and a timestamp. Rows expire when they are older than the
 * retention.
 */
export interface WindowStateStore<K, V> {
  get(key: K, timeMs: number): V | null;
  /**
   * Stores a row; a null value removes it. If `timeMs` is older than the state store's retention, the record that is
   * being processed is reported as a late record.
   */
  put(key: K, timeMs: number, value: V | null): void;
  delete(key: K, timeMs: number): void;
  /** Returns the rows of `key` from `fromMs` to `toMs` (both inclusive), oldest first. */
  fetch(key: K, fromMs: number, toMs: number): Iterable<[timeMs: number, value: V]>;
  /** Returns the rows of all keys whose timestamps are from `fromMs` to `toMs` (both inclusive). */
  fetchAll(fromMs: number, toMs: number): Iterable<[key: K, timeMs: number, value: V]>;
}

/** A store that a processor declares. */
export interface StoreOf<K, V> extends HistoryOptions<K, V> {
  /** A type-only field that lets the compiler infer the key and value types. It does not exist at run time. */
  readonly types?: readonly [K, V];
}

/** A store with a history. */
export interface VersionedStoreOf<K, V> extends StoreOf<K, V> {
  readonly history: Duration;
}

export interface WindowStoreOf<K, V> extends StoreOf<K, V> {
  /** How long rows are kept, measured back from the latest timestamp in the state store. */
  readonly retention: Duration;
}

/** Declares a window store for a processor. Its rows are identified by a key and a timestamp. */
export function windowStore<V, K = string>(
  options: StoreOptions<K, V> & { readonly retention: Duration },
): WindowStoreOf<K, V> {
  checkArguments("windowStore", arguments, 1);
  msOf(checked("windowStore", options, [...STORE_OPTIONS, "retention"]).retention, "retention", 1);
  return options;
}

/** Declares a store for a processor, with values and keys of these types. */
export function store<V, K = string>(
  options: HistoryOptions<K, V> & { readonly history: Duration },
): VersionedStoreOf<K, V>;
export function store<V, K = string>(options?: StoreOptions<K, V>): StoreOf<K, V>;
export function store<V, K = string>(options: HistoryOptions<K, V> = {}): StoreOf<K, V> {
  checkArguments("store", arguments, 1);
  return checked("store", options, HISTORY_OPTIONS);
}

// deno-lint-ignore no-explicit-any -- Stores of any types.
export type ProcessorStores = Readonly<Record<string, StoreOf<any, any>>>;

export interface ProcessorContext<K, V, S extends ProcessorStores = Record<never, never>> {
  readonly stores: {
    readonly [Name in keyof S]: S[Name] extends WindowStoreOf<infer SK, infer SV> ? WindowStateStore<SK, SV>
      : S[Name] extends VersionedStoreOf<infer SK, infer SV> ? VersionedStateStore<SK, SV>
      : S[Name] extends StoreOf<infer SK, infer SV> ? StateStore<SK, SV>
      : never;
  };
  /** Passes a record on; the timestamp and headers are by default those of the current record. */
  forward(record: { key: K; value: V; timestamp?: number; headers?: readonly Header[] }): void;
  /**
   * Calls `act` at intervals of `every`, in stream time or wall-clock time. Returns a function that cancels the timer.
   * Stream time is the largest record timestamp so far, so it does not advance without records, unless an idle timeout
   * is set.
   */
  schedule(every: Duration, clock: "stream" | "wall", act: (nowMs: number) => void): () => void;
  readonly streamTimeMs: number;
  readonly wallMs: number;
  /**
   * The topic, offset and partition of the current record. In a wall-clock timer, the topic is empty and the offset is
   * -1.
   */
  readonly topic: string;
  readonly offset: number;
  readonly partition: number;
}

/** The type of `Field` in the records that the generator `R` yields, or `Otherwise` if `R` is not a generator. */
export type Yielded<R, Field extends string, Otherwise> = [R] extends
  [Generator<{ readonly [Name in Field]: infer T }, unknown, never>] ? T : Otherwise;

/** Creates a processor. It is called once for each task, and returns the function that handles the task's records. */
export type Processor<K, V, K2, V2, S extends ProcessorStores, R = void> = (
  context: ProcessorContext<K2, V2, S>,
) => (record: ProcessorRecord<K, V>) => R;

/**
 * Like {@link Processor}, but a forwarded record always has the key of the current record. In a timer, that key is
 * null.
 */
export type ValueProcessor<K, V, V2, S extends ProcessorStores, R = void> = (
  context: Omit<ProcessorContext<K, V2, S>, "forward"> & {
    forward(record: { value: V2; timestamp?: number; headers?: readonly Header[] }): void;
  },
) => (record: ProcessorRecord<K, V>) => R;

/**
 * A factory for the function that computes the new value when a table row changes. The factory is called once per task,
 * and once more for each operator that looks up rows in the resulting table.
 */
export type ValueTransformer<K, V, V2, S extends ProcessorStores> = (
  context: Omit<ProcessorContext<K, V, S>, "forward">,
) => (record: ProcessorRecord<K, V | null>) => V2 | null;

export interface ProcessorOptions<S extends ProcessorStores> {
  /**
   * The processor's stores, each with a changelog topic `APPLICATION-STORE-changelog`. Processors that use the same
   * `store()` object share its rows.
   */
  readonly stores?: S;
}

export type DeclaredStores = Readonly<Record<string, TableStore | StoreSpec<TimeStore<unknown, unknown>>>>;

/** Returns the rule by which graph/proof checks whether a processor with these stores is deterministic. */
export function roleOfStores(stores: DeclaredStores): Role {
  const all = Object.values(stores);
  return all.length === 0 ? "pass" : all.some(({ isTimed }) => isTimed) ? "foldInTime" : "fold";
}

/** The state stores of each application, keyed by the options object that declared them. */
const declaredBy = new WeakMap<Application, Map<object, DeclaredStores[string]>>();

export function storesOf({ application, label }: Parts, stores: ProcessorStores): DeclaredStores {
  const known = declaredBy.get(application) ?? new Map<object, DeclaredStores[string]>();
  declaredBy.set(application, known);
  const declare = (name: string, options: AnyOptions & { readonly retention?: Duration }) => {
    const serdes = chosenSerdes(options, { keySerde: textSerde, valueSerde: jsonSerde });
    const declared = known.get(options) ??
      (options.retention === undefined
        ? storeFor({ application, label, ...serdes }, `process-${name}`, options)
        : timeStore<unknown, unknown>({
          name: application.nameOf(options.store, `${label}-process-${name}`),
          layout: "rows by key and time",
          keySerde: innerOf(serdes.keySerde),
          valueSerde: innerOf(serdes.valueSerde),
          retentionMs: msOf(options.retention, "retention", 1),
          secondBytes: 4,
        }));
    known.set(options, declared);
    return declared;
  };
  return Object.fromEntries(Object.entries(stores).map(([name, options]) => [name, declare(name, options)]));
}
