/**
 * Marks are named times, such as stream time, that a task saves so that another instance can continue the task.
 *
 * A few marks hold an offset instead of a time. The value -1 means that a mark is not set.
 */

import { decodeUtf8, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import type { Mark } from "./task_parts.ts";

/** The maximum length of the metadata that brokers store with an offset (`offset.metadata.max.bytes`). */
const MAX_TEXT_LENGTH = 4_096;

/**
 * The key of the changelog record that holds a task's saved timestamps (`Marks`). It cannot collide with the key of a
 * row, because it is neither valid UTF-8 nor a windowed key.
 */
const KEY = new Uint8Array([0xff, ...encodeUtf8("sluice.marks")]);

/** Returns the state store that a mark belongs to, which is the part of the mark's name before the last dot. */
const storeOf = (name: string) => name.slice(0, Math.max(0, name.lastIndexOf(".")));

function textOf(marks: Iterable<readonly [string, Mark]>): string {
  return JSON.stringify(Object.fromEntries([...marks].map(([name, { ms }]) => [name, ms])));
}

/**
 * Parses the marks that {@link textOf} wrote. Returns an empty list for any other text, because other clients may
 * commit arbitrary metadata for the group.
 */
function marksIn(text: string): [name: string, ms: number][] {
  let found: unknown = null;
  try {
    found = JSON.parse(text);
  } catch {
    // Invalid JSON is treated as an empty list of saved timestamps.
  }
  return Object.entries(found ?? {}).filter((entry) => Number.isFinite(entry[1]));
}

/**
 * The marks of a task: named timestamps, such as its stream time, that must survive a restart.
 *
 * They are normally saved in the metadata of the task's offset commits. If they are too large for that, the marks that
 * belong to a store are written to its changelog instead.
 */
export class Marks {
  readonly #marks = new Map<string, Mark>();
  readonly #stores: ReadonlySet<string>;
  /**
   * The names of the saved timestamps that were loaded from an offset commit. Changelog records must not overwrite
   * these timestamps, because the changelog may hold older values.
   */
  readonly #committed = new Set<string>();
  /** For each store, the text of the saved timestamps (marks) that were last written to the state store's changelog. */
  readonly #logged = new Map<string, string>();

  constructor(stores: ReadonlySet<string>) {
    this.#stores = stores;
  }

  of(name: string): Mark {
    const known = this.#marks.get(name);
    if (known !== undefined) return known;
    const mark = { ms: -1 };
    this.#marks.set(name, mark);
    return mark;
  }

  /** The task's saved timestamps (marks) as JSON text, to be stored in the metadata of an offset commit. */
  get text(): string {
    const all = textOf(this.#marks);
    return all.length <= MAX_TEXT_LENGTH
      ? all
      : textOf([...this.#marks].filter(([name]) => !this.#stores.has(storeOf(name))));
  }

  /** Loads the task's saved timestamps (marks) from the metadata of the last offset commit. See {@link text}. */
  takeCommitted(text: string): void {
    for (const [name, ms] of marksIn(text)) {
      this.of(name).ms = ms;
      this.#committed.add(name);
    }
  }

  /**
   * Yields changelog records that save the task's timestamps (marks). Each store whose marks have changed gets one
   * record.
   *
   * Yields nothing if all marks fit into the metadata of an offset commit, because they are then saved there instead.
   */
  *changes(): Generator<readonly [store: string, key: Uint8Array, value: Uint8Array]> {
    if (textOf(this.#marks).length <= MAX_TEXT_LENGTH) return;
    for (const [store, marks] of Map.groupBy(this.#marks, ([name]) => storeOf(name))) {
      const text = textOf(marks);
      if (!this.#stores.has(store) || this.#logged.get(store) === text) continue;
      this.#logged.set(store, text);
      yield [store, KEY, encodeUtf8(text)];
    }
  }

  /** Returns a record for the changelog of `store` that changes nothing. */
  lastRecordOf(store: string): readonly [key: Uint8Array, value: Uint8Array] {
    return [KEY, encodeUtf8(this.#logged.get(store) ?? "{}")];
  }

  /** For each store name, the saved timestamps (marks) that are in the state store's changelog, as JSON text. */
  get logged(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#logged);
  }

  /**
   * Switches to standby mode. From now on, saved timestamps (marks) that are read from a changelog overwrite the
   * timestamps from the last offset commit.
   */
  follow(): void {
    this.#committed.clear();
  }

  /** Loads the task's saved timestamps (marks) from `text`, which was read from the changelog of `store`. */
  takeLogged(store: string, text: string): void {
    this.#logged.set(store, text);
    for (const [name, ms] of marksIn(text)) if (!this.#committed.has(name)) this.of(name).ms = ms;
  }

  /**
   * Loads the task's saved timestamps (marks) from a changelog record. Returns false if the record is an ordinary row
   * of the state store instead.
   */
  restore(store: string, key: Uint8Array, value: Uint8Array | null): boolean {
    if (key.length !== KEY.length || key.some((byte, index) => byte !== KEY[index])) return false;
    if (value !== null) this.takeLogged(store, decodeUtf8(value, 0, value.length));
    return true;
  }
}

/** Returns the timestamp called `name` from `text`, the metadata of a committed offset. Returns -1 if it is missing. */
export function markIn(text: string, name: string): number {
  return marksIn(text).find(([found]) => found === name)?.[1] ?? -1;
}
