/**
 * Makes the processing of a record all or nothing. The journal notes how to undo each change of a store, and holds back
 * what cannot be undone, such as records for topics, until the processing has succeeded.
 */

/** The point to which a failed attempt returns. */
export interface Savepoint {
  readonly undoCount: number;
  readonly effectCount: number;
  readonly numbers: readonly number[];
}

export class Journal {
  readonly #undos: (() => void)[] = [];
  readonly #effects: (() => void)[] = [];
  readonly #watched: (readonly [holder: Record<string, number>, name: string])[] = [];
  #depth = 0;

  /** Whether an attempt is in progress, so that changes must be noted with {@link onUndo}. */
  get isOpen(): boolean {
    return this.#depth > 0;
  }

  /** Makes each failed attempt put back the numbers of `holder`. Returns `holder`. */
  watch<T extends Record<string, number>>(holder: T): T {
    if (this.#watched.some(([known]) => known === holder)) return holder;
    for (const name of Object.keys(holder)) this.#watched.push([holder, name]);
    return holder;
  }

  onUndo(undo: () => void): void {
    this.#undos.push(undo);
  }

  /** Runs `effect` when the outermost attempt has succeeded, or at once if there is no attempt. */
  afterwards(effect: () => void): void {
    if (this.isOpen) this.#effects.push(effect);
    else effect();
  }

  /** Begins an attempt, which may be a part of another one. End it with {@link commit} or {@link rollBack}. */
  begin(): Savepoint {
    this.#depth++;
    return {
      undoCount: this.#undos.length,
      effectCount: this.#effects.length,
      numbers: this.#watched.map(([holder, name]) => holder[name]!),
    };
  }

  commit(): void {
    if (--this.#depth > 0) return;
    this.#undos.length = 0;
    for (const effect of this.#effects.splice(0)) effect();
  }

  rollBack({ undoCount, effectCount, numbers }: Savepoint): void {
    const depth = this.#depth - 1;
    // The journal is closed meanwhile, because the state stores would otherwise note the undoing as new changes.
    this.#depth = 0;
    for (const undo of this.#undos.splice(undoCount).reverse()) undo();
    numbers.forEach((number, index) => this.#watched[index]![0][this.#watched[index]![1]] = number);
    this.#effects.length = effectCount;
    this.#depth = depth;
  }
}
