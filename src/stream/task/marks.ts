/** Times that a task needs again when it continues elsewhere, such as its stream time. */

import { decodeUtf8, encodeUtf8 } from "../../core/bytes/bytes.ts";
import type { Mark } from "./task_parts.ts";

/** The maximum length of the metadata that brokers store with an offset (`offset.metadata.max.bytes`). */
const MAX_TEXT_LENGTH = 4_096;

/**
 * The key of marks in a changelog. No row has this key, because it is neither valid UTF-8 nor the start of a window.
 */
const KEY = new Uint8Array([0xff, ...encodeUtf8("sluice.marks")]);

/** A mark of a store begins with the store's name and a dot. */
const storeOf = (name: string) => name.slice(0, Math.max(0, name.lastIndexOf(".")));

function textOf(marks: Iterable<readonly [string, Mark]>): string {
  return JSON.stringify(Object.fromEntries([...marks].map(([name, { ms }]) => [name, ms])));
}

/**
 * Parses the text of {@link textOf}. Other clients may commit arbitrary text for the group; such text yields no marks.
 */
function marksIn(text: string): [name: string, ms: number][] {
  let found: unknown = null;
  try {
    found = JSON.parse(text);
  } catch {
    // No marks.
  }
  return Object.entries(found ?? {}).filter((entry) => Number.isFinite(entry[1]));
}

/**
 * The marks of a task by name. They are committed as the metadata of its offsets. When that text is too long, the marks
 * of stores are written to the changelogs of the stores instead.
 */
export class Marks {
  readonly #marks = new Map<string, Mark>();
  readonly #stores: ReadonlySet<string>;
  /** The marks that came with the offsets, which are newer than those in changelogs. */
  readonly #committed = new Set<string>();
  /** The marks that were last written to the changelog of each store. */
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

  /** The text to commit with the offsets. */
  get text(): string {
    const all = textOf(this.#marks);
    return all.length <= MAX_TEXT_LENGTH
      ? all
      : textOf([...this.#marks].filter(([name]) => !this.#stores.has(storeOf(name))));
  }

  /** Loads the marks from the {@link text} of the last commit. */
  takeCommitted(text: string): void {
    for (const [name, ms] of marksIn(text)) {
      this.of(name).ms = ms;
      this.#committed.add(name);
    }
  }

  /**
   * Yields changelog records, by store, for the marks that changed since the last call and do not fit into
   * {@link text}.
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

  /** The marks that the changelogs have, by store. */
  get logged(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#logged);
  }

  /** Another task writes the marks from now on; this task reads them from the changelogs. */
  follow(): void {
    this.#committed.clear();
  }

  /** Loads the marks from the changelog of a store. */
  takeLogged(store: string, text: string): void {
    this.#logged.set(store, text);
    for (const [name, ms] of marksIn(text)) if (!this.#committed.has(name)) this.of(name).ms = ms;
  }

  /** Applies a changelog record of a store if it holds marks. Returns false if the record is a row. */
  restore(store: string, key: Uint8Array, value: Uint8Array | null): boolean {
    if (key.length !== KEY.length || key.some((byte, index) => byte !== KEY[index])) return false;
    if (value !== null) this.takeLogged(store, decodeUtf8(value, 0, value.length));
    return true;
  }
}

/** A mark in the metadata of a committed offset; -1 when it is not there. */
export function markIn(text: string, name: string): number {
  return marksIn(text).find(([found]) => found === name)?.[1] ?? -1;
}
