/**
 * Caches the timestamp of the next record that each lagging consumer group will read, for the time lag in metrics.
 * `find` never waits: it registers a missing timestamp, which `look` reads in the background, or `readMissing` reads
 * for a metrics scrape.
 */

import type { NextTimestamp } from "../../tools/admin/groups/next_timestamp.ts";
import type { RemoteEnd, UnreadRange } from "../../engine/broker/metrics/broker_metrics.ts";
import { EndOffsetHistory, type Followed } from "../../engine/broker/metrics/end_offset_history.ts";
import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { LimitedRuns } from "../../common/core/work/limited_runs.ts";
import type { Clock } from "../../common/platform/platform.ts";

const READS_PER_LOOK = 20;
/** Beyond these, a scrape reads one timestamp for each group that has no estimate. */
const READS_PER_SCRAPE = 100;
const READS_AT_ONCE = 8;
/** A timestamp is forgotten if nobody has asked for it for this many milliseconds. */
const UNUSED_TIMESTAMP_MS = 120_000;
/** A read that has failed, as during an outage of tiered storage, is repeated after this many milliseconds. */
const RETRY_MS = 15_000;

interface LagSources {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: () => Cluster;
}

/** One partition of one group. */
interface Entry {
  place: UnreadRange;
  askedMs: number;
  /** The last result, with the offsets at the time of the read. */
  read?: NextTimestamp & { readonly offset: number; readonly endOffset: number; readonly atMs: number };
}

/**
 * Whether to read: the offset has no result yet, or that is provisional and a record or transaction marker has arrived
 * since, or the last read failed a while ago.
 */
function isDue({ place, read, askedMs }: Entry): boolean {
  if (read?.offset !== place.offset) return true;
  if (read.isFinal) return false;
  return place.endOffset > read.endOffset || (read.timestamp === null && askedMs - read.atMs > RETRY_MS);
}

export class NextTimestamps {
  readonly #parts: LagSources;
  readonly #entries = new Map<string, Entry>();
  /** The entries to read. The offset that has stood still longest is first, so that busy groups hide no stuck one. */
  readonly #due = new Set<Entry>();
  #sweptMs = 0;
  #reading: Promise<void> | null = null;

  constructor(parts: LagSources) {
    this.#parts = parts;
  }

  /**
   * Returns the timestamp if it has been read, and otherwise returns null and schedules the read. Infinity means that
   * there is no record to read. `topicId` distinguishes a recreated topic from its predecessor.
   */
  find(place: UnreadRange, topicId: Uuid | undefined): number | null {
    const key = `${topicId ?? place.topic}/${place.partition}/${place.groupId}`;
    const nowMs = this.#parts.clock.monotonicMs();
    const entry = this.#entries.get(key) ?? { place, askedMs: nowMs };
    if (entry.place.offset !== place.offset) this.#due.delete(entry);
    this.#entries.set(key, Object.assign(entry, { place, askedMs: nowMs }));
    const { read } = entry;
    if (!isDue(entry)) return read!.timestamp;
    this.#due.add(entry);
    if (read === undefined || read.timestamp === null || read.timestamp === Infinity) return null;
    if (read.offset === place.offset) return read.timestamp;
    // A group that keeps committing can outrun the reads. Its last measured lag stands in until the next read.
    const elapsedMs = nowMs - read.atMs;
    return place.hasEstimate || elapsedMs > UNUSED_TIMESTAMP_MS ? null : read.timestamp + elapsedMs;
  }

  /** Reads some of the missing timestamps. Call this method about once a second. */
  look(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#sweptMs > UNUSED_TIMESTAMP_MS) {
      this.#sweptMs = nowMs;
      for (const [key, entry] of this.#entries) {
        if (nowMs - entry.askedMs <= UNUSED_TIMESTAMP_MS) continue;
        this.#entries.delete(key);
        this.#due.delete(entry);
      }
    }
    if (this.#reading === null && this.#due.size > 0) {
      void this.#read([...this.#due].slice(0, READS_PER_LOOK));
    }
  }

  /** Reads missing timestamps that were asked for since a monotonic time; null if there are none. */
  readMissing(sinceMs: number): Promise<void> | null {
    const missing = () => [...this.#due].filter(({ askedMs }) => askedMs >= sinceMs);
    if (missing().length === 0) return null;
    const read = () => this.#read(mostUrgent(missing()));
    return this.#reading?.then(read) ?? read();
  }

  #read(entries: readonly Entry[]): Promise<void> {
    if (this.#reading !== null) return this.#reading;
    const runs = new LimitedRuns(READS_AT_ONCE);
    const byOffset = Map.groupBy(entries, ({ place }) => `${place.topic}/${place.partition}/${place.offset}`);
    const reads = Array.from(byOffset.values(), (same) => runs.run(() => this.#readFor(same)));
    return this.#reading = Promise.all(reads).then(() => void (this.#reading = null));
  }

  /** Reads one timestamp for the groups that are at the same offset. */
  async #readFor(entries: readonly Entry[]): Promise<void> {
    const { place, place: { offset, endOffset } } = entries[0]!;
    const same = entries.filter((one) => one.place.offset === offset);
    let found: NextTimestamp = { timestamp: null, isFinal: false };
    try {
      const { nextTimestamp } = await import("../../tools/admin/groups/next_timestamp.ts");
      found = await nextTimestamp(this.#parts.cluster(), place, place);
    } catch (error) {
      this.#parts.logger.debug("failed to read the timestamp of a record", { reason: messageOf(error) });
    }
    for (const entry of same) {
      entry.read = { ...found, offset, endOffset, atMs: this.#parts.clock.monotonicMs() };
      if (!isDue(entry)) this.#due.delete(entry);
    }
  }
}

/** The reads of one scrape. Each group's largest lag without an estimate is among them, so that alerts see every group. */
function mostUrgent(missing: readonly Entry[]): Entry[] {
  const lagOf = ({ place }: Entry) => place.endOffset - place.offset;
  const byGroup = Map.groupBy(
    missing.filter(({ place }) => !place.hasEstimate),
    ({ place }) => place.groupId,
  );
  const largest = Array.from(
    byGroup.values(),
    (all) => all.reduce((most, one) => lagOf(one) > lagOf(most) ? one : most),
  );
  return [...new Set([...largest, ...missing.slice(0, READS_PER_SCRAPE)])];
}

// Fetches the end offsets of partitions whose offsets this broker does not know, to compute consumer lag. The
// partition leaders are queried only while somebody is viewing the lag.

const INTERVAL_MS = 5_000;
/** A partition's end offset is no longer refreshed if nobody has viewed its lag for this many milliseconds. */
const UNUSED_END_MS = 120_000;

class TrackedPartition implements Followed, RemoteEnd {
  readonly topic: string;
  readonly partition: number;
  /** -1 while not known. */
  highWatermark = -1;
  startOffset = 0;
  usedMs = 0;
  wasQueried = false;
  readonly #history: EndOffsetHistory;

  constructor(topic: string, partition: number, history: EndOffsetHistory) {
    this.topic = topic;
    this.partition = partition;
    this.#history = history;
  }

  readableSince(offset: number): number | null {
    return this.#history.readableSince(this, offset) ?? this.#history.startMs(this);
  }

  predatesHistory(offset: number): boolean {
    return this.#history.readableSince(this, offset) === null;
  }
}

export class RemoteEnds {
  readonly #parts: LagSources;
  readonly #wanted = new Map<string, TrackedPartition>();
  readonly #history: EndOffsetHistory;
  #refreshedMs = -Infinity;
  #refreshing: Promise<void> | null = null;

  constructor(parts: LagSources) {
    this.#parts = parts;
    this.#history = new EndOffsetHistory(parts.clock.wallMs());
  }

  /**
   * Returns the last known end offset of a partition, and registers the partition for periodic refresh. Returns
   * undefined until the offset is known.
   */
  find(topic: string, partition: number): RemoteEnd | undefined {
    const key = `${topic}/${partition}`;
    let wanted = this.#wanted.get(key);
    if (wanted === undefined) {
      wanted = new TrackedPartition(topic, partition, this.#history);
      this.#wanted.set(key, wanted);
      this.#refreshedMs = -Infinity;
    }
    wanted.usedMs = this.#parts.clock.monotonicMs();
    return wanted.highWatermark < 0 ? undefined : wanted;
  }

  /** Refreshes the end offsets if the refresh interval has passed. Call this method about once a second. */
  look(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#refreshing !== null || this.#wanted.size === 0 || nowMs - this.#refreshedMs < INTERVAL_MS) {
      return;
    }
    for (const [key, { usedMs }] of this.#wanted) {
      if (nowMs - usedMs > UNUSED_END_MS) this.#wanted.delete(key);
    }
    this.#refreshedMs = nowMs;
    this.#refreshing = this.#refreshAll().finally(() => this.#refreshing = null);
  }

  /** Queries the partitions that have never been queried; null if there are none. */
  readMissing(): Promise<void> | null {
    if ([...this.#wanted.values()].every(({ wasQueried }) => wasQueried)) return null;
    return Promise.resolve(this.#refreshing).then(async () => {
      this.look();
      await this.#refreshing;
    });
  }

  async #refreshAll(): Promise<void> {
    const wanted = [...this.#wanted.values()];
    const listBounds = async () =>
      (await import("../../client/group/lag.ts")).boundsOf(this.#parts.cluster(), wanted);
    const boundsAt = await listBounds().catch((error) => {
      this.#parts.logger.debug("failed to list the end offsets of partitions", { reason: messageOf(error) });
      return () => undefined;
    });
    for (const one of wanted) {
      const { start = 0, end = -1 } = boundsAt(one) ?? {};
      one.startOffset = start;
      one.highWatermark = end;
      one.wasQueried = true;
    }
    const known = wanted.filter((one) => one.highWatermark >= 0);
    this.#history.look(known, this.#parts.clock.wallMs());
  }
}
