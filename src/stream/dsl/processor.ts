/** Custom code with its own stores and timers, for tasks that no operator covers. */

import type { Program } from "../graph/program.ts";
import { innerOf, jsonSerde, textSerde } from "../serdes/serde.ts";
import type { Header } from "../records.ts";
import type { TableStore } from "../steps/tables.ts";
import type { StoreSpec } from "../stores/store.ts";
import { type TimeStore, timeStore } from "../stores/time_store.ts";
import { checked, HISTORY_OPTIONS, STORE_OPTIONS } from "./options.ts";
import {
  type AnyOptions,
  chosenSerdes,
  type HistoryOptions,
  type Parts,
  type StoreOptions,
} from "./parts.ts";
import { storeFor } from "./joins/table_of.ts";
import { type Duration, msOf } from "./groups/windows.ts";

export interface ProcessorRecord<K, V> {
  readonly key: K;
  readonly value: V;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  readonly headers: readonly Header[];
}

/** The rows that a processor stores. They survive restarts, as those of tables do. */
export interface StateStore<K, V> {
  get(key: K): V | null;
  /** Null removes the row. */
  put(key: K, value: V | null): void;
  delete(key: K): void;
  /** All rows, in the order of the bytes of their keys. */
  all(): Iterable<[K, V]>;
  /** The rows from one key to another, both included. */
  range(from: K, to: K): Iterable<[K, V]>;
}

/** The rows of a processor with their history (KIP-889). A change has the timestamp of the current record. */
export interface VersionedStateStore<K, V> extends Pick<StateStore<K, V>, "put" | "delete"> {
  /** The last value, or the value at `asOfMs`; null for times before the history. */
  get(key: K, asOfMs?: number): V | null;
}

/** The rows of a processor that have a key and a time. They expire when they are older than the retention. */
export interface WindowStateStore<K, V> {
  get(key: K, timeMs: number): V | null;
  /** Null removes the row. If the row has already expired, the current record counts as late. */
  put(key: K, timeMs: number, value: V | null): void;
  delete(key: K, timeMs: number): void;
  /** The rows of a key from one time to another, both included, the oldest first. */
  fetch(key: K, fromMs: number, toMs: number): Iterable<[timeMs: number, value: V]>;
  /** The rows of all keys from one time to another, both included. */
  fetchAll(fromMs: number, toMs: number): Iterable<[key: K, timeMs: number, value: V]>;
}

/** A store that a processor declares. */
export interface StoreOf<K, V> extends HistoryOptions<K, V> {
  /** Only carries the types for the compiler: no object has this field. */
  readonly types?: readonly [K, V];
}

/** A store with a history. */
export interface VersionedStoreOf<K, V> extends StoreOf<K, V> {
  readonly history: Duration;
}

export interface WindowStoreOf<K, V> extends StoreOf<K, V> {
  /** How long a row stays, counted back from the latest time of all rows. */
  readonly retention: Duration;
}

/** Declares a store for a processor whose rows have a key and a time. */
export function windowStore<V, K = string>(
  options: StoreOptions<K, V> & { readonly retention: Duration },
): WindowStoreOf<K, V> {
  msOf(checked("windowStore", options, [...STORE_OPTIONS, "retention"]).retention, "retention", 1);
  return options;
}

/** Declares a store for a processor, with values and keys of these types. */
export function store<V, K = string>(
  options: HistoryOptions<K, V> & { readonly history: Duration },
): VersionedStoreOf<K, V>;
export function store<V, K = string>(options?: StoreOptions<K, V>): StoreOf<K, V>;
export function store<V, K = string>(options: HistoryOptions<K, V> = {}): StoreOf<K, V> {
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
   * Calls `act` whenever `every` has passed on a clock; returns a function that cancels the timer. Stream time is the
   * largest timestamp so far: it does not advance without records.
   */
  schedule(every: Duration, clock: "stream" | "wall", act: (nowMs: number) => void): () => void;
  readonly streamTimeMs: number;
  readonly wallMs: number;
  /** The source of the current record: empty and -1 in timers of the wall clock. */
  readonly topic: string;
  readonly offset: number;
  readonly partition: number;
}

/** If `R` is a generator, the type of `Field` in the records that it yields; else `Otherwise`. */
export type Yielded<R, Field extends string, Otherwise> = [R] extends
  [Generator<{ readonly [Name in Field]: infer T }, unknown, never>] ? T : Otherwise;

/** Called once for each task; returns the function for its records. */
export type Processor<K, V, K2, V2, S extends ProcessorStores, R = void> = (
  context: ProcessorContext<K2, V2, S>,
) => (record: ProcessorRecord<K, V>) => R;

/** As {@link Processor}, but forwarded records have the key of the current record; null in timers. */
export type ValueProcessor<K, V, V2, S extends ProcessorStores, R = void> = (
  context: Omit<ProcessorContext<K, V2, S>, "forward"> & {
    forward(record: { value: V2; timestamp?: number; headers?: readonly Header[] }): void;
  },
) => (record: ProcessorRecord<K, V>) => R;

/** Called once for each task and each look-up. Returns the function that computes the new value for each change. */
export type ValueTransformer<K, V, V2, S extends ProcessorStores> = (
  context: Omit<ProcessorContext<K, V, S>, "forward">,
) => (record: ProcessorRecord<K, V | null>) => V2 | null;

export interface ProcessorOptions<S extends ProcessorStores> {
  /** Its stores, each with the topic `APPLICATION-STORE-changelog`. Equal `store()` objects share their rows. */
  readonly stores?: S;
}

export type DeclaredStores = Readonly<Record<string, TableStore | StoreSpec<TimeStore<unknown, unknown>>>>;

/** The stores of a program by the objects that declare them. */
const declaredBy = new WeakMap<Program, Map<object, DeclaredStores[string]>>();

export function storesOf({ program, label }: Parts, stores: ProcessorStores): DeclaredStores {
  const known = declaredBy.get(program) ?? new Map<object, DeclaredStores[string]>();
  declaredBy.set(program, known);
  const declare = (name: string, options: AnyOptions & { readonly retention?: Duration }) => {
    const serdes = chosenSerdes(options, { keySerde: textSerde, valueSerde: jsonSerde });
    const declared = known.get(options) ??
      (options.retention === undefined
        ? storeFor({ program, label, ...serdes }, `process-${name}`, options)
        : timeStore<unknown, unknown>({
          name: program.nameOf(options.store, `${label}-process-${name}`),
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
