/** Keeps a client's partition counts current, so that all clients send a key to the same partition. */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import { within } from "../../platform/time/within.ts";

const MAX_AGE_MS = 10_000;
/** A broker that does not respond delays records for other brokers by at most this time. */
const LOOKUP_WAIT_MS = 2_000;

export class PartitionCounts {
  readonly #cluster: Cluster;
  /** By topic, the time of the last lookup. */
  readonly #lookedUpMs = new Map<string, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Looks the topic up again if its metadata is old or lacks `partition`; otherwise undefined. Never rejects. */
  refresh(topic: string, partition: number): Promise<unknown> | undefined {
    const { clock, timers, logger } = this.#cluster.options;
    const nowMs = clock.monotonicMs();
    const lookedUpMs = this.#lookedUpMs.get(topic);
    // The producer does the first lookup.
    if (lookedUpMs === undefined) return void this.#lookedUpMs.set(topic, nowMs);
    const isMissing = partition > 0 && this.#cluster.known(topic)?.partitions[partition] === undefined;
    if (!isMissing && nowMs - lookedUpMs < MAX_AGE_MS) return undefined;
    this.#lookedUpMs.set(topic, nowMs);
    const lookup = this.#cluster.refresh([topic])
      .catch((error) => logger.warn("cannot look up the partitions", { reason: messageOf(error) }));
    return within(timers, LOOKUP_WAIT_MS, lookup);
  }

  /** Makes the next record of each topic wait for a lookup. */
  expire(): void {
    for (const topic of this.#lookedUpMs.keys()) this.#lookedUpMs.set(topic, -Infinity);
  }
}
