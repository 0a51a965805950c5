/**
 * Fetches the end offsets of partitions whose offsets this broker does not know, to compute consumer lag. The
 * partition leaders are queried only while somebody is viewing the lag.
 */

import { EndOffsetHistory, type Followed } from "../../engine/broker/metrics/end_offset_history.ts";
import type { RemoteEnd } from "../../engine/broker/metrics/broker_metrics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Clock } from "../../common/platform/platform.ts";

export interface RemoteEndsParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: () => Cluster;
}

const INTERVAL_MS = 5_000;
/** A partition's end offset is no longer refreshed if nobody has viewed its lag for this many milliseconds. */
const UNUSED_MS = 120_000;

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
  readonly #parts: RemoteEndsParts;
  readonly #wanted = new Map<string, TrackedPartition>();
  readonly #history: EndOffsetHistory;
  #refreshedMs = -Infinity;
  #refreshing: Promise<void> | null = null;

  constructor(parts: RemoteEndsParts) {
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
      if (nowMs - usedMs > UNUSED_MS) this.#wanted.delete(key);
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
