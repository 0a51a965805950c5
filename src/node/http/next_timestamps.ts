/**
 * Reads the timestamps of the records at which lagging groups stand, so that metrics give the lag in time as commands
 * do. A scrape must not wait for a disk, so it gets what an earlier one has asked for.
 */

import { type NextTimestamp, nextTimestamp } from "../../admin/groups/next_timestamp.ts";
import { messageOf } from "../../core/errors.ts";
import type { RemoteEndsParts } from "./remote_ends.ts";

const READS_PER_LOOK = 20;
/** A timestamp is forgotten if nobody has asked for it for this many milliseconds. */
const UNUSED_MS = 120_000;

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly endOffset: number;
}

interface Entry {
  place: Place;
  askedMs: number;
  /** The last answer, with the end that the partition had when it was asked for. */
  read?: NextTimestamp & { readonly endOffset: number };
}

/** Both a new record and the marker of a transaction move the end. */
function isDue({ place, read }: Entry): boolean {
  return read === undefined || (!read.isFinal && place.endOffset > read.endOffset);
}

export class NextTimestamps {
  readonly #parts: RemoteEndsParts;
  readonly #entries = new Map<string, Entry>();
  #isReading = false;

  constructor(parts: RemoteEndsParts) {
    this.#parts = parts;
  }

  /** Returns the timestamp if it has been read, and otherwise has it read. */
  find(place: Place): number | null {
    const key = `${place.topic}/${place.partition}/${place.offset}`;
    const entry = this.#entries.get(key) ?? { place, askedMs: 0 };
    this.#entries.set(key, Object.assign(entry, { place, askedMs: this.#parts.clock.monotonicMs() }));
    const timestamp = entry.read?.timestamp ?? null;
    return timestamp === Infinity && isDue(entry) ? null : timestamp;
  }

  /** Reads some of the missing timestamps. Call this method about once a second. */
  look(): void {
    if (this.#isReading || this.#entries.size === 0) return;
    this.#isReading = true;
    void this.#readSome().catch((error) => {
      this.#parts.logger.debug("failed to read the timestamp of a record", { reason: messageOf(error) });
    }).finally(() => this.#isReading = false);
  }

  async #readSome(): Promise<void> {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [key, { askedMs }] of this.#entries) {
      if (nowMs - askedMs > UNUSED_MS) this.#entries.delete(key);
    }
    const missing = [...this.#entries.values()].filter(isDue);
    for (const entry of missing.sort((a, b) => b.askedMs - a.askedMs).slice(0, READS_PER_LOOK)) {
      const { place } = entry;
      const { endOffset } = place;
      entry.read = { timestamp: null, isFinal: false, endOffset };
      entry.read = { ...await nextTimestamp(this.#parts.cluster(), place, place), endOffset };
    }
  }
}
