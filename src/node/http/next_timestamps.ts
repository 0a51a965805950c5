/**
 * Caches the timestamp of the next record that each lagging consumer group will read, for the time lag in metrics.
 * `find` never waits: it registers a missing timestamp, which `look` reads in the background, or `readMissing` reads
 * for a metrics scrape.
 */

import { type NextTimestamp, nextTimestamp } from "../../admin/groups/next_timestamp.ts";
import { messageOf } from "../../core/errors.ts";
import type { Uuid } from "../../core/ids.ts";
import type { RemoteEndsParts } from "./remote_ends.ts";

const READS_PER_LOOK = 20;
const READS_PER_SCRAPE = 100;
/** A timestamp is forgotten if nobody has asked for it for this many milliseconds. */
const UNUSED_MS = 120_000;
/** A read that has failed, as during an outage of remote storage, is repeated after this many milliseconds. */
const RETRY_MS = 15_000;

interface PartitionOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly endOffset: number;
}

interface Entry {
  place: PartitionOffset;
  askedMs: number;
  /** The last result, with the partition's end offset at the time of the read. */
  read?: NextTimestamp & { readonly endOffset: number; readonly atMs: number };
}

/**
 * Whether to read: there is no result yet, or it is provisional and a record or transaction marker has arrived since,
 * or the last read failed a while ago.
 */
function isDue({ place, read, askedMs }: Entry): boolean {
  if (read === undefined) return true;
  if (read.isFinal) return false;
  return place.endOffset > read.endOffset || (read.timestamp === null && askedMs - read.atMs > RETRY_MS);
}

export class NextTimestamps {
  readonly #parts: RemoteEndsParts;
  readonly #entries = new Map<string, Entry>();
  #reading: Promise<void> | null = null;

  constructor(parts: RemoteEndsParts) {
    this.#parts = parts;
  }

  /**
   * Returns the timestamp if it has been read, and otherwise returns null and schedules the read. Infinity means that
   * there is no record to read. `topicId` distinguishes a recreated topic from its predecessor.
   */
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

  /** The newest come first, because a group that keeps consuming has passed the older offsets. */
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
        entry.read = { ...found, endOffset: place.endOffset, atMs: this.#parts.clock.monotonicMs() };
      }
    }
  }
}
