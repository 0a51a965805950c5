/**
 * Defines `Lines`, the input of commands that read records, and `LineReader`, which splits bytes into lines without
 * copying each line. A caller awaits `fill`, calls `next` until it returns undefined, and repeats.
 */

import { UsageError } from "../../../common/core/errors.ts";
import type { ValueRanges } from "../../../client/producer/batch.ts";

/** Where bytes come from: standard input or a file. */
export interface ByteSource {
  /** Reads at least one byte into `target`; returns how many, or 0 at the end. */
  read(target: Uint8Array): Promise<number>;
}

const INITIAL_BYTES = 256 * 1024;
const NEWLINE = 10;
const RETURN = 13;

/** Stands in for a line that was skipped because it is too long. */
export const TOO_LONG = Symbol("a line that is too long");

/** One input item: the text of a record, {@link TOO_LONG}, or an error that explains why the item is invalid. */
export type Line = Uint8Array | typeof TOO_LONG | UsageError;

/** A sequence of input items, one for each record. {@link LineReader} documents the methods. */
export interface Lines {
  /** The name of one input item in error messages, such as "line" or "row". */
  readonly unit: string;
  next(): Line | undefined;
  fill(): Promise<boolean>;
  /** Only lines of text have this method. */
  readonly takeWhile?: ValueRanges["takeWhile"];
}

/** Adapts an iterator of batches to {@link Lines}. Each `fill` takes the next batch. */
export function generatedLines(unit: string, batches: AsyncIterator<Line[]> | Iterator<Line[]>): Lines {
  let batch: Iterator<Line, undefined> = [].values();
  return {
    unit,
    next: () => batch.next().value,
    async fill() {
      const { done, value } = await batches.next();
      if (!done) batch = value.values();
      return done !== true;
    },
  };
}

/** An error after which the rest of the input cannot be read. It is always the last item of the input. */
export class UnreadableRest extends UsageError {}

/** The chunks of a source. Each is valid until the next one is read. */
export async function* chunksOf(source: ByteSource): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(INITIAL_BYTES);
  for (let count = await source.read(buffer); count > 0; count = await source.read(buffer)) {
    yield buffer.subarray(0, count);
  }
}

/** The end of a line without its line break. */
function lineEnd(buffer: Uint8Array, from: number, newlineAt: number): number {
  return newlineAt > from && buffer[newlineAt - 1] === RETURN ? newlineAt - 1 : newlineAt;
}

export class LineReader implements Lines {
  readonly unit = "line";
  readonly #source: ByteSource;
  readonly maxLineBytes: number;
  #buffer = new Uint8Array(INITIAL_BYTES);
  /** The filled part of the buffer. Searches use this view, so that they do not find stale bytes. */
  #filled = this.#buffer.subarray(0, 0);
  #from = 0;
  #to = 0;
  /** The position up to which the buffer has been searched: there is no line break between {@link #from} and here. */
  #searched = 0;
  #atEnd = false;
  #skipping = false;

  constructor(source: ByteSource, maxLineBytes: number) {
    this.#source = source;
    this.maxLineBytes = maxLineBytes;
  }

  /**
   * Returns the next buffered line without its line break (\n or \r\n). The result is a view that {@link fill}
   * overwrites. Returns undefined if more input must be read first, and {@link TOO_LONG} for a skipped line.
   */
  next(): Uint8Array | typeof TOO_LONG | undefined {
    const buffer = this.#buffer;
    const at = this.#filled.indexOf(NEWLINE, this.#searched);
    if (at < 0) {
      this.#searched = this.#to;
      return this.#atEnd ? this.#last() : undefined;
    }
    const from = this.#from;
    this.#from = this.#searched = at + 1;
    if (this.#skipping || at - from > this.maxLineBytes) {
      this.#skipping = false;
      return TOO_LONG;
    }
    return buffer.subarray(from, lineEnd(buffer, from, at));
  }

  /** Consumes complete lines while `take` returns true, without a view for each. Leaves a long line to {@link next}. */
  takeWhile(take: (buffer: DataView, from: number, to: number) => boolean): void {
    if (this.#skipping) return;
    const filled = this.#filled;
    const view = new DataView(filled.buffer);
    for (;;) {
      const from = this.#from;
      const at = filled.indexOf(NEWLINE, this.#searched);
      if (at < 0 || at - from > this.maxLineBytes || !take(view, from, lineEnd(filled, from, at))) return;
      this.#from = this.#searched = at + 1;
    }
  }

  /** Returns the last line of an input that does not end with a line break. */
  #last(): Uint8Array | typeof TOO_LONG | undefined {
    const line = this.#buffer.subarray(this.#from, this.#to);
    this.#from = this.#to;
    if (this.#skipping || line.length > this.maxLineBytes) {
      this.#skipping = false;
      return TOO_LONG;
    }
    return line.length === 0 ? undefined : line;
  }

  /** Reads more input into the buffer. Resolves with false if the input has ended and no last line is left. */
  async fill(): Promise<boolean> {
    if (this.#atEnd) return false;
    this.#makeRoom();
    const count = await this.#source.read(this.#buffer.subarray(this.#to));
    this.#to += count;
    this.#filled = this.#buffer.subarray(0, this.#to);
    if (count > 0) return true;
    this.#atEnd = true;
    return this.#from < this.#to || this.#skipping;
  }

  #makeRoom(): void {
    const held = this.#to - this.#from;
    if (held > this.maxLineBytes) {
      // The line is already too long, so all of it is skipped.
      this.#skipping = true;
      this.#from = this.#to = 0;
    } else if (held * 2 > this.#buffer.length) {
      const larger = new Uint8Array(this.#buffer.length * 2);
      larger.set(this.#buffer.subarray(this.#from, this.#to));
      this.#buffer = larger;
      this.#from = 0;
      this.#to = held;
    } else {
      this.#buffer.copyWithin(0, this.#from, this.#to);
      this.#from = 0;
      this.#to = held;
    }
    this.#searched = this.#to;
  }
}
