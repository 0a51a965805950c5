/**
 * The state of a task: its stores and its saved times (`Marks`). A standby replica holds the same state, but updates it
 * from the changelogs instead of processing records.
 */

import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Database } from "../../common/platform/database.ts";
import { type StatedType, statedTypeIn } from "../../common/schemas/wire_format.ts";
import { KeyForm } from "../../common/serdes/key_form.ts";
import { Journal } from "./journal.ts";
import { Marks } from "./marks.ts";
import type { SourceRecord } from "../records.ts";
import { bytesOfHeld, type Held } from "../stores/rows/cell.ts";
import { bytesOfId } from "../stores/rows/key_codec.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { StateMemory } from "../stores/rows/memory.ts";
import { type LogRow, Rows } from "../stores/rows/rows.ts";
import type { Store, StoreParts } from "../stores/store.ts";
import { endsTask } from "./task_error.ts";
import type { StoreDescription } from "../graph/topology.ts";

/** A callback that writes the change of a row to the changelog `topic`. */
export type OnChange = (
  topic: string,
  key: Uint8Array,
  value: Uint8Array | null,
  timestamp: number,
  keyType?: StatedType | null,
) => void;

/**
 * The minimum time between two records of `#protectHistory`. It must be far below one day, the margin by which
 * `min.compaction.lag.ms` of a versioned store's changelog exceeds the history.
 */
const PROTECTION_INTERVAL_MS = 3_600_000;

type Row = Pick<SourceRecord, "key" | "value" | "timestamp">;

export interface StateOptions {
  readonly keyForm?: KeyForm;
  /** Whether the task's stream time is limited by the progress of the tasks that write its repartition topics. */
  readonly isTimeHeld?: boolean;
  /** Returns the maximum size of a row (key plus value) that the changelog `topic` accepts, in bytes. */
  readonly maxRowBytes?: (topic: string) => number;
  /** Says why the changelog `topic` would refuse a timestamp; null if it would not. */
  readonly timeProblem?: (topic: string, timestamp: number) => string | null;
}

/** The data that a task saves in its database besides the rows of its stores. */
export interface StateSummary {
  readonly totals: Readonly<Record<string, object>>;
  readonly marks: Readonly<Record<string, string>>;
}

export class TaskState {
  readonly journal: Journal = new Journal();
  readonly marks: Marks;
  readonly isTimeHeld: boolean;
  /** Called when a row of a store changes, to write the change to the state store's changelog topic. */
  onChange: OnChange = () => {};
  /** Returns the time of the task's clock. */
  wallMs: () => number = () => 0;
  /** For each store with a history, when its changelog last got a no-op record with the wall-clock time. */
  readonly #protectedMs = new Map<string, number>();
  readonly #stores = new Map<string, Store>();
  readonly #changelogs: ReadonlyMap<string, string>;
  /** The rows of all stores, by the name of their database table. */
  readonly #rows = new Map<string, Rows>();
  readonly #totals: Record<string, object> = Object.create(null);

  constructor(stores: readonly StoreDescription[], memory: StateMemory, options: StateOptions = {}) {
    this.#changelogs = new Map(stores.map(({ name, changelog }) => [name, changelog.topic]));
    this.marks = new Marks(new Set(this.#changelogs.keys()));
    this.isTimeHeld = options.isTimeHeld ?? false;
    for (const store of stores) {
      this.#stores.set(store.name, store.spec.open(this.#partsOf(store, memory, options)));
    }
  }

  /** The upper limit for the task's stream time; Infinity if there is none. */
  get timeLimitMs(): number {
    return this.isTimeHeld ? this.marks.of("limit").ms : Infinity;
  }

  store(name: string): Store | undefined {
    return this.#stores.get(name);
  }

  /**
   * Makes `database` the storage for the rows. The database's existing rows become the initial content. Call it before
   * the first change.
   */
  attach(database: Database, summary: StateSummary | null): void {
    for (const [name, rows] of this.#rows) rows.attach(database.table(name));
    for (const [name, totals] of Object.entries(this.#totals)) Object.assign(totals, summary?.totals[name]);
    for (const [store, text] of Object.entries(summary?.marks ?? {})) this.marks.takeLogged(store, text);
  }

  /** Applies a record of a store's changelog; records come oldest first. */
  restore(store: string, { key, value, timestamp, headers }: Row & Pick<SourceRecord, "headers">): void {
    const found = this.#stores.get(store);
    if (found === undefined) throw new UsageError(`the task has no store "${store}"`);
    if (key === null) return;
    try {
      if (this.marks.restore(store, key, value)) return;
      found.restore(key, value, Number(timestamp), statedTypeIn("key", headers));
    } catch (error) {
      if (endsTask(error)) throw error;
      throw new UsageError(
        `cannot restore store "${store}", because another application wrote its rows: ${messageOf(error)}; ` +
          "rename the store to start with an empty one, or run the application that wrote the rows",
      );
    }
  }

  /**
   * Restores a row from a record of the table's source topic. This is needed if the task has already processed the
   * record but the changelog does not contain the row.
   */
  takeOver(store: string, { key, value, timestamp }: Row): void {
    // Skips a record without a key or a valid timestamp, as the task did when it first processed the record.
    if (key === null || Number(timestamp) < 0) return;
    try {
      (this.#stores.get(store) as KeyValueStore<unknown, unknown>).takeOver(key, value, Number(timestamp));
    } catch (error) {
      if (endsTask(error)) throw error;
    }
  }

  /**
   * Writes the changed rows to the changelogs.
   *
   * Also writes the task's saved times (`Marks`), such as stream time, if they are too large for their usual place: the
   * metadata of the committed offsets.
   */
  log(nowMs: number): void {
    for (const rows of this.#rows.values()) rows.log();
    for (const [store, key, value] of this.marks.changes()) {
      this.onChange(this.#changelogs.get(store)!, key, value, nowMs);
    }
  }

  /** Writes the changed rows to the database. Returns the rest of the task's state, for the caller to save. */
  save(): StateSummary {
    for (const rows of this.#rows.values()) rows.save();
    return { totals: this.#totals, marks: this.marks.logged };
  }

  /** Frees the memory of the state stores. */
  close(): void {
    for (const rows of this.#rows.values()) rows.close();
  }

  /**
   * Keeps the brokers from compacting the history of a backlog. `min.compaction.lag.ms` goes by the timestamps of the
   * records, and spares everything from the first recent record on. So a no-op record with the wall-clock time is
   * written before versions with old timestamps.
   */
  #protectHistory(store: string, timestamp: number): void {
    const nowMs = this.wallMs();
    if (Math.max(timestamp, this.#protectedMs.get(store) ?? 0) > nowMs - PROTECTION_INTERVAL_MS) return;
    this.#protectedMs.set(store, nowMs);
    this.onChange(this.#changelogs.get(store)!, ...this.marks.lastRecordOf(store), nowMs);
  }

  #partsOf(
    { name, changelog: { topic } }: StoreDescription,
    memory: StateMemory,
    { keyForm = new KeyForm(), maxRowBytes, timeProblem = () => null }: StateOptions,
  ): StoreParts {
    const maxBytes = maxRowBytes?.(topic) ?? Infinity;
    const { journal } = this;
    return {
      keyForm,
      changed: (key, value, timestamp) =>
        journal.afterwards(() => {
          this.#protectHistory(name, timestamp);
          this.onChange(topic, key, value, timestamp);
        }),
      rows: (keyOf = bytesOfId) => {
        const log: LogRow = (id, value, timestamp, keyType) => {
          // The removal of an expired row has the time of its window, which no check has seen.
          const isRefused = value === null && timeProblem(topic, timestamp) !== null;
          this.onChange(topic, keyOf(id), value, isRefused ? this.wallMs() : timestamp, keyType);
        };
        const rows = new Rows(name, memory, log, journal);
        this.#rows.set(`${this.#rows.size} ${name}`, rows);
        return rows;
      },
      totals: (first) => this.#totals[name] = journal.watch(first),
      timeLimitMs: () => this.timeLimitMs,
      checkRow(id: string, held: Held | null, timestamp: number) {
        const problem = timeProblem(topic, timestamp);
        if (problem !== null) throw new UsageError(problem);
        const length = held === null || typeof held === "number" ? 0 : held.length;
        // Skips the exact size check if the row fits even at three UTF-8 bytes per character.
        if (id.length + 3 * length <= maxBytes) return;
        const bytes = id.length + (held === null ? 0 : bytesOfHeld(held).length);
        if (bytes <= maxBytes) return;
        throw new UsageError(
          `a row of ${bytes} bytes is too large for store "${name}"; the limit is ${maxBytes} bytes. ` +
            `The limit depends on max.request.size and on max.message.bytes of topic "${topic}"`,
        );
      },
    };
  }
}
