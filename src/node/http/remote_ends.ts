/**
 * Fetches the end offsets of partitions that have no replica on this broker, in order to compute consumer lag. The
 * partition leaders are queried only while somebody is viewing the lag.
 */

import { EndOffsetHistory, type Followed } from "../../broker/metrics/end_offset_history.ts";
import type { RemoteEnd } from "../../broker/metrics/broker_metrics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { EARLIEST, findOffsets, LATEST } from "../../client/offsets.ts";
import { messageOf } from "../../core/errors.ts";
import type { Logger } from "../../core/logger.ts";
import type { Clock } from "../../platform/platform.ts";

export interface RemoteEndsParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: () => Cluster;
}

const INTERVAL_MS = 5_000;
const TIMEOUT_MS = 3_000;
/** A partition's end offset is no longer refreshed if nobody has viewed its lag for this many milliseconds. */
const UNUSED_MS = 120_000;

class Wanted implements Followed, RemoteEnd {
  readonly topic: string;
  readonly partition: number;
  /** -1 while not known. */
  highWatermark = -1;
  startOffset = 0;
  lookedMs = 0;
  readonly #history: EndOffsetHistory;

  constructor(topic: string, partition: number, history: EndOffsetHistory) {
    this.topic = topic;
    this.partition = partition;
    this.#history = history;
  }

  readableSince(offset: number): number | null {
    return this.#history.readableSince(this, offset);
  }
}

export class RemoteEnds {
  readonly #parts: RemoteEndsParts;
  readonly #wanted = new Map<string, Wanted>();
  readonly #history: EndOffsetHistory;
  #askedMs = -Infinity;
  #isAsking = false;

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
      wanted = new Wanted(topic, partition, this.#history);
      this.#wanted.set(key, wanted);
      this.#askedMs = -Infinity;
    }
    wanted.lookedMs = this.#parts.clock.monotonicMs();
    return wanted.highWatermark < 0 ? undefined : wanted;
  }

  /** Requests the end offsets when they are due. Call it about once a second. */
  look(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#isAsking || this.#wanted.size === 0 || nowMs - this.#askedMs < INTERVAL_MS) return;
    for (const [key, { lookedMs }] of this.#wanted) {
      if (nowMs - lookedMs > UNUSED_MS) this.#wanted.delete(key);
    }
    this.#askedMs = nowMs;
    this.#isAsking = true;
    void this.#askAll().finally(() => this.#isAsking = false);
  }

  async #askAll(): Promise<void> {
    const byTopic = Map.groupBy(this.#wanted.values(), ({ topic }) => topic);
    for (const [topic, wanted] of byTopic) {
      try {
        const find = (timestamp: number) =>
          findOffsets(this.#parts.cluster(), wanted, { timestamp, timeoutMs: TIMEOUT_MS });
        const [starts, ends] = await Promise.all([find(EARLIEST), find(LATEST)]);
        for (const [index, one] of wanted.entries()) {
          [one.startOffset, one.highWatermark] = [starts[index]!, ends[index]!];
        }
      } catch (error) {
        for (const one of wanted) one.highWatermark = -1;
        this.#parts.logger.debug("failed to list the end offsets of partitions", {
          topic,
          reason: messageOf(error),
        });
      }
    }
    const known = [...this.#wanted.values()].filter((one) => one.highWatermark >= 0);
    this.#history.look(known, this.#parts.clock.wallMs());
  }
}
