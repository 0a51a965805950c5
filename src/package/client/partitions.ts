/**
 * Keeps a client's partition counts current, so that all clients send a key to the same partition.
 *
 * Each `send` calls `refresh`; there is no timer. The counts themselves are in the cluster's metadata cache.
 */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../common/core/errors.ts";
import { within } from "../../common/platform/time/within.ts";

const MAX_AGE_MS = 10_000;
/**
 * How long a send waits for a metadata refresh. Without this limit, one unresponsive broker would also delay the
 * records for other brokers.
 */
const LOOKUP_WAIT_MS = 2_000;

export class PartitionCounts {
  readonly #cluster: Cluster;
  readonly #revalidate: (topic: string) => Promise<void>;
  /** By topic, the time of the last lookup. */
  readonly #lookedUpMs = new Map<string, number>();

  /** `revalidate` checks what else the partition of a key depends on. It must not reject. */
  constructor(cluster: Cluster, revalidate: (topic: string) => Promise<void>) {
    this.#cluster = cluster;
    this.#revalidate = revalidate;
  }

  /**
   * Refreshes the topic's metadata if the metadata is old or does not include `partition`. Returns undefined if no
   * refresh is needed. Never rejects.
   */
  refresh(topic: string, partition: number): Promise<unknown> | undefined {
    const { clock, timers, logger } = this.#cluster.options;
    const nowMs = clock.monotonicMs();
    const lookedUpMs = this.#lookedUpMs.get(topic);
    // On the first use of a topic, only records the time, because the producer fetches the metadata itself.
    if (lookedUpMs === undefined) return void this.#lookedUpMs.set(topic, nowMs);
    const isMissing = partition > 0 && this.#cluster.known(topic)?.partitions[partition] === undefined;
    if (!isMissing && nowMs - lookedUpMs < MAX_AGE_MS) return undefined;
    this.#lookedUpMs.set(topic, nowMs);
    const lookup = this.#cluster.refresh([topic])
      .then(() => this.#revalidate(topic))
      .catch((error) =>
        logger.warn("failed to look up the partitions of the topics", { reason: messageOf(error) })
      );
    return within(timers, LOOKUP_WAIT_MS, lookup);
  }

  forget(topic: string): void {
    this.#lookedUpMs.delete(topic);
  }

  /** Expires the cached partition counts, so that the next send to each topic refreshes its metadata first. */
  expire(): void {
    for (const topic of this.#lookedUpMs.keys()) this.#lookedUpMs.set(topic, -Infinity);
  }
}
