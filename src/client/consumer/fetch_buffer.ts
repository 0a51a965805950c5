/**
 * The results that a fetcher holds for its caller. Partitions take turns, so that a backlog in one starves no other.
 *
 * Each partition's results are stored in its `Reading`. A result is either records or an offset reset. This class keeps
 * the round-robin order and counts bytes; the fetcher enforces the size limit.
 */

import { FetchedRecords } from "./fetched.ts";
import type { Reading, Reset } from "./reading.ts";

export class FetchBuffer {
  /** The size of all fetched records, in bytes. */
  sizeBytes = 0;
  /** The partitions that have results and are not paused. The one that has waited longest is first. */
  readonly #turns = new Set<Reading>();
  readonly #resultMaxBytes: number;

  constructor(resultMaxBytes: number) {
    this.#resultMaxBytes = resultMaxBytes;
  }

  /**
   * Adds a result. Records are merged into the partition's last buffered result, up to `resultMaxBytes`. A caller that
   * pays for each result, such as with a transaction, would otherwise get one small response at a time, and never catch
   * up.
   */
  add(reading: Reading, result: FetchedRecords | Reset): void {
    const last = reading.results.last();
    const isJoined = last instanceof FetchedRecords && result instanceof FetchedRecords &&
      last.sizeBytes + result.sizeBytes <= this.#resultMaxBytes && last.extend(result);
    if (!isJoined) reading.results.pushLast(result);
    this.#count(reading, result, 1);
    this.#turns.add(reading);
  }

  /** Returns records to the front of their partition, which then waits for its next turn. */
  putBack(reading: Reading, records: FetchedRecords): void {
    reading.results.pushFirst(records);
    this.#count(reading, records, 1);
    this.#turns.add(reading);
  }

  /** Removes the next result; null if there is none. */
  take(): { readonly reading: Reading; readonly result: FetchedRecords | Reset } | null {
    for (const reading of this.#turns) {
      const result = reading.results.takeFirst()!;
      this.#count(reading, result, -1);
      this.#turns.delete(reading);
      this.resume(reading);
      return { reading, result };
    }
    return null;
  }

  /**
   * Returns no results of a partition until {@link resume}, and discards its records back to the last reset. The fetch
   * offset is rewound, so they are fetched again.
   */
  pause(reading: Reading): void {
    this.sizeBytes -= reading.rewind();
    this.#turns.delete(reading);
  }

  resume(reading: Reading): void {
    if (reading.results.size > 0) this.#turns.add(reading);
  }

  remove(reading: Reading): void {
    this.sizeBytes -= reading.bufferedBytes;
    this.#turns.delete(reading);
  }

  #count(reading: Reading, result: FetchedRecords | Reset, sign: 1 | -1): void {
    if (!(result instanceof FetchedRecords)) return;
    reading.bufferedBytes += sign * result.sizeBytes;
    this.sizeBytes += sign * result.sizeBytes;
  }
}
