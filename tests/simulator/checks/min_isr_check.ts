/**
 * While fewer replicas are in sync than `min.insync.replicas`, no more records are committed (KIP-966). The high
 * watermark may still follow the log start offset: an earlier leader has deleted those records, which were committed.
 * Also, a leader that recovers its lost log tail from another replica adopts that replica's high watermark.
 */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { Findings } from "../findings.ts";

/** The last observed state of a leader with too few in-sync replicas. */
interface Seen {
  readonly partitionEpoch: number;
  readonly highWatermark: number;
  readonly repairs: number;
}

export class MinIsrCheck {
  readonly #findings: Findings;
  readonly #seen = new WeakMap<Partition, Seen>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  look(partition: Partition, host: string): void {
    const { state: { isr, replicas, partitionEpoch }, settings, highWatermark, log, topic, index } =
      partition;
    if (!partition.isLeader || isr.length >= Math.min(settings.minInSyncReplicas, replicas.length)) {
      return void this.#seen.delete(partition);
    }
    const before = this.#seen.get(partition);
    const { repairs } = log.integrity;
    this.#seen.set(partition, { partitionEpoch, highWatermark, repairs });
    this.#findings.require(
      before?.partitionEpoch !== partitionEpoch || before.repairs !== repairs ||
        highWatermark <= Math.max(before.highWatermark, log.logStartOffset),
      "nothing is committed with too few in sync",
      () =>
        `${topic}-${index} on ${host}: ${before?.highWatermark} was committed, now ${highWatermark} is, in sync are ${isr}`,
    );
  }
}
