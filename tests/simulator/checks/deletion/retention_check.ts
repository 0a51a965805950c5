/** Size-based retention leaves at least `retention.bytes` of a log. Time-based retention depends on the clocks. */

import type { Partition } from "../../../../src/engine/broker/replica/partition.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import type { Findings } from "../../findings.ts";
import { RETENTION_BYTES } from "../../cluster/node_config.ts";

/** The last observed state of a leader. */
interface Seen {
  readonly logStartOffset: number;
  readonly leaderEpoch: number;
}

export class RetentionCheck {
  readonly #findings: Findings;
  readonly #led = new WeakMap<PartitionLog, Seen>();
  /** The log start offsets that any leader has reported, by topic id and partition index. */
  readonly #starts = new Map<string, number>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  /** Checks a partition whose records expire; `askedBelow` is the highest requested deletion. */
  look(partition: Partition, askedBelow: number): void {
    const { log, tier, topic, index, isLeader, leaderEpoch, startOffset: logStartOffset } = partition;
    const before = this.#led.get(log);
    const sizeBytes = log.sizeBytes + (tier?.sample.sizeBytes ?? 0);
    const { retentionBytes } = log.config.tier ?? log.config;
    // A follower's log start offset follows its leader's. With remote storage, the start may depend on a store that has
    // not been queried yet.
    if (!isLeader || tier?.isLoaded === false) return void this.#led.delete(log);
    this.#led.set(log, { logStartOffset, leaderEpoch });
    const key = `${partition.topicId}-${index}`;
    const known = this.#starts.get(key) ?? 0;
    this.#starts.set(key, Math.max(known, logStartOffset));
    if (before?.leaderEpoch !== leaderEpoch || retentionBytes < 0) return;
    // A store may be late in listing what a former leader has deleted.
    const given = tier === null ? 0 : known;
    if (logStartOffset <= Math.max(before.logStartOffset, given, askedBelow)) return;
    this.#findings.require(
      sizeBytes >= RETENTION_BYTES,
      "retention leaves what is to be kept",
      () =>
        `${topic}-${index} begins at ${logStartOffset} and has ${sizeBytes} bytes, wanted ${RETENTION_BYTES}`,
    );
  }
}
