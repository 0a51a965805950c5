/** Watches the calls by which a replica gives records up. */

import { commonEnd, historyOf } from "../../../src/engine/broker/repair/log_comparison.ts";
import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { PartitionLog } from "../../../src/engine/log/partition_log.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { Findings } from "../findings.ts";

export class GivenUpCheck {
  readonly #findings: Findings;
  readonly #cluster: SimCluster;
  readonly #watched = new WeakSet<PartitionLog>();
  /** By topic id and index: the offset below which the retention of some replica has deleted the records. */
  readonly #expired = new Map<string, number>();
  readonly #restarts = new WeakMap<object, { readonly startBefore: number; isComplete: boolean }>();

  constructor(findings: Findings, cluster: SimCluster) {
    this.#findings = findings;
    this.#cluster = cluster;
  }

  expiredBelow({ topicId, index }: Partition): number {
    return this.#expired.get(`${topicId}-${index}`) ?? 0;
  }

  /** If a log was restarted at another offset since the last call, the start offset that it had before; otherwise 0. */
  takeStartBeforeRestart(log: object): number {
    const restart = this.#restarts.get(log);
    if (restart?.isComplete) this.#restarts.delete(log);
    return restart?.startBefore ?? 0;
  }

  /** Begins to watch the log of a replica, unless it is watched already. */
  watch(node: SimNode, replica: Partition): void {
    const { log } = replica;
    if (this.#watched.has(log)) return;
    this.#watched.add(log);
    const { expireTo, truncateTo, truncateFullyAndStartAt } = log;
    log.expireTo = (offset, delayMs) => {
      expireTo.call(log, offset, delayMs);
      const below = Math.max(this.expiredBelow(replica), Math.min(offset, log.logStartOffset));
      this.#expired.set(`${replica.topicId}-${replica.index}`, below);
    };
    log.truncateTo = (offset) => {
      this.#checkCut(node, replica, offset);
      return truncateTo.call(log, offset);
    };
    log.truncateFullyAndStartAt = (offset, producers) => {
      this.#checkCut(node, replica, 0);
      const restart = { startBefore: log.logStartOffset, isComplete: false };
      this.#restarts.set(log, restart);
      const truncation = truncateFullyAndStartAt.call(log, offset, producers);
      const onComplete = () => restart.isComplete = true;
      void truncation.then(onComplete, onComplete);
      return truncation;
    };
    const { onCompacted } = log.cleaning;
    log.cleaning.onCompacted = (offset) => {
      // An uncommitted record may be truncated later, so it must not replace an earlier value of its key.
      this.#findings.require(
        offset <= Math.max(log.highWatermark, log.firstDirtyOffset),
        "compaction stays below the high watermark",
        () =>
          `${log.name} on ${node.machine.host}: compacted to ${offset}, committed to ${log.highWatermark}`,
      );
      onCompacted.call(log.cleaning, offset);
    };
  }

  /** A follower gives up only what follows the point where its log diverges from the leader's, whatever the election. */
  #checkCut({ machine }: SimNode, replica: Partition, offset: number): void {
    const { topicId, index, leaderEpoch, state, log } = replica;
    const leader = this.#cluster.node(state.leader)?.partitions
      .find((one) => one.topicId === topicId && one.index === index && one.leaderEpoch === leaderEpoch);
    // Corruption may have changed the offsets or the epochs.
    if (leader?.isLeader !== true || leader === replica || machine.wasCorrupt) return;
    const from = Math.max(offset, log.logStartOffset, leader.log.logStartOffset);
    const to = commonEnd(historyOf(replica), historyOf(leader));
    this.#findings.require(
      from >= to,
      "a follower gives up only records that its leader lacks",
      () => `${log.name} on ${machine.host} gives up ${from} to ${to}`,
    );
  }
}
