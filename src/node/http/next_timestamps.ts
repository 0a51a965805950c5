/**
 * Reads the timestamps of the records at which lagging groups stand, so that metrics give the lag in time as commands
 * do. Sampling never waits for a disk: it notes the timestamps that it lacks, and a later sample has them.
 */

import { type NextTimestamp, nextTimestamp } from "../../admin/groups/next_timestamp.ts";
import { messageOf } from "../../core/errors.ts";
import type { Uuid } from "../../core/ids.ts";
import type { RemoteEndsParts } from "./remote_ends.ts";

const READS_PER_LOOK = 20;
const READS_PER_SCRAPE = 100;
/** A timestamp is forgotten if nobody has asked for it for this many milliseconds. */
const UNUSED_MS = 120_000;

interface PartitionOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly endOffset: number;
}

interface Entry {
  place: PartitionOffset;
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
  #reading: Promise<void> | null = null;

  constructor(parts: RemoteEndsParts) {
    this.#parts = parts;
  }

  /** Returns the timestamp if it has been read, and otherwise has it read. The id tells a topic from a deleted one. */
  find(place: PartitionOffset, topicId: Uuid | undefined): number | null {
    const key = `${topicId ?? place.topic}/${place.partition}/${place.offset}`;
    const entry = this.#entries.get(key) ?? { place, askedMs: 0 };
    this.#entries.set(key, Object.assign(entry, { place, askedMs: this.#parts.clock.monotonicMs() }));
    const timestamp = entry.read?.timestamp ?? null;
    return timestamp === Infinity && isDue(entry) ? null : timestamp;
  }

  /** Reads some of the missing timestamps. Call this method about once a second. */
  look(): void {
    if (this.#reading !== null || this.#entries.size === 0) return;
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [key, { askedMs }] of this.#entries) {
      if (nowMs - askedMs > UNUSED_MS) this.#entries.delete(key);
    }
    void this.#read(this.#missing(-Infinity).slice(0, READS_PER_LOOK));
  }

  /** Reads the missing timestamps that were asked for since a monotonic time; null if there are none. */
  readMissing(sinceMs: number): Promise<void> | null {
    if (this.#missing(sinceMs).length === 0) return null;
    const read = () => this.#read(this.#missing(sinceMs).slice(0, READS_PER_SCRAPE));
    return this.#reading?.then(read) ?? read();
  }

  /** The newest come first, because a group that reads on has left the older offsets. */
  #missing(sinceMs: number): Entry[] {
    return [...this.#entries.values()].filter((one) => one.askedMs >= sinceMs && isDue(one))
      .sort((a, b) => b.askedMs - a.askedMs);
  }

  #read(entries: readonly Entry[]): Promise<void> {
    return this.#reading ??= this.#readEach(entries).catch((error) => {
      this.#parts.logger.debug("failed to read the timestamp of a record", { reason: messageOf(error) });
    }).finally(() => this.#reading = null);
  }

  async #readEach(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      const { place } = entry;
      let found: NextTimestamp = { timestamp: null, isFinal: false };
      try {
        found = await nextTimestamp(this.#parts.cluster(), place, place);
      } finally {
        entry.read = { ...found, endOffset: place.endOffset };
      }
    }
  }
}
