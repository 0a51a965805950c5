/**
 * A directory: its current names and its names on the disk. Names change in the cache first, and a sync of the
 * directory makes them durable. A power cut keeps any prefix of the unsynced changes.
 */

import { compareTexts } from "../../../src/common/core/collections/lists.ts";
import { FileContent, type Luck } from "./file_content.ts";

/** A file or a directory, whatever its names are. */
export type Entry = FileContent | Directory;

/** One atomic step, in one directory or two. */
export interface NameChange {
  readonly parts: readonly (readonly [directory: Directory, name: string, entry: Entry | null])[];
  durable: boolean;
}

export class Directory {
  readonly #names = new Map<string, Entry>();
  readonly #durable = new Map<string, Entry>();
  /** The current entries sorted by name, cached until one of them changes. */
  #sorted: readonly [string, Entry][] | null = null;
  #changes: NameChange[] = [];
  #firstChange = 0;

  get(name: string): Entry | undefined {
    return this.#names.get(name);
  }

  /** The entries by name, sorted. */
  entries(): readonly [string, Entry][] {
    return this.#sorted ??= sorted(this.#names);
  }

  /** The entries that would certainly survive a power cut, sorted by name. */
  durableEntries(): [string, Entry][] {
    return sorted(this.#durable);
  }

  /** The entry that a name refers to after a power cut that loses all unsynced changes. */
  durable(name: string): Entry | undefined {
    return this.#durable.get(name);
  }

  get changeCount(): number {
    return this.#firstChange + this.#changes.length;
  }

  /** Makes everything up to change number `count` durable. */
  sync(count: number): void {
    const done = Math.max(0, count - this.#firstChange);
    for (const change of this.#changes.slice(0, done)) makeDurable(change);
    this.#changes = this.#changes.slice(done);
    this.#firstChange += done;
  }

  /** Applies a power cut to this directory and everything below it. Without order, any of the changes may survive. */
  powerCut(prng: Luck, keepsOrder = true): void {
    if (keepsOrder) {
      const some = prng.below(this.#changes.length + 1);
      this.sync(this.#firstChange + prng.pick([0, some, some, this.#changes.length]));
    } else this.#changes.filter(() => !prng.chance(0.5)).forEach(makeDurable);
    for (const change of this.#changes) change.durable = true;
    this.#firstChange += this.#changes.length;
    this.#changes = [];
    this.#names.clear();
    this.#sorted = null;
    for (const [name, entry] of this.#durable) this.#names.set(name, entry);
    for (const [, entry] of this.entries()) {
      if (entry instanceof Directory) entry.powerCut(prng, keepsOrder);
      else entry.powerCut(prng);
    }
  }

  /** All files in this directory and below it, with their paths. */
  *files(path: string): Generator<[string, FileContent]> {
    for (const [name, entry] of this.entries()) {
      const below = `${path}/${name}`;
      if (entry instanceof FileContent) yield [below, entry];
      else yield* entry.files(below);
    }
  }

  /** Applies a part of a change to the current names or to the names on the disk. */
  set(name: string, entry: Entry | null, where: "now" | "disk"): void {
    if (where === "now") this.#sorted = null;
    const names = where === "now" ? this.#names : this.#durable;
    if (entry === null) names.delete(name);
    else names.set(name, entry);
  }

  note(change: NameChange): void {
    this.#changes.push(change);
  }
}

function sorted(names: ReadonlyMap<string, Entry>): [string, Entry][] {
  return [...names].sort(([a], [b]) => compareTexts(a, b));
}

/** Changes names, in the cache for the time being. */
export function changeNames(...parts: NameChange["parts"]): void {
  const change: NameChange = { parts, durable: false };
  for (const [directory, name, entry] of parts) directory.set(name, entry, "now");
  for (const directory of new Set(parts.map(([each]) => each))) directory.note(change);
}

function makeDurable(change: NameChange): void {
  if (change.durable) return;
  change.durable = true;
  for (const [directory, name, entry] of change.parts) directory.set(name, entry, "disk");
}
