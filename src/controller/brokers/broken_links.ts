/**
 * Keeps partitions writable while a follower cannot connect to a leader that is alive. Followers name such leaders in
 * their heartbeats; a follower that is only slow names none. Kafka instead lets the leader remove its followers after
 * `replica.lag.time.max.ms`, even if that leaves too few replicas for writes.
 *
 * The reports are kept in memory only. Followers repeat them until they can connect again, so leadership does not return
 * while the fault lasts, even under another controller.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { DETECTION, patienceMsOf } from "../../core/failure_detection.ts";
import type { NodeId } from "../../core/ids.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import type { MetadataRecordDraft } from "../../metadata/record_codec.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { partitionChange } from "../partitions/partition_change.ts";

export class BrokenLinks {
  readonly #config: BrokerConfig;
  /** The brokers that each follower cannot reach. Followers without any have no entry. */
  readonly #reports = new Map<NodeId, readonly number[]>();
  /** Each broker's last heartbeat, and since when none was late. Real time, because a broker may share our pauses. */
  readonly #heartbeats = new Map<NodeId, { readonly lastMs: number; readonly steadySinceMs: number }>();

  constructor(config: BrokerConfig) {
    this.#config = config;
  }

  clear(): void {
    this.#reports.clear();
    this.#heartbeats.clear();
  }

  onHeartbeat(id: NodeId, unreachable: readonly number[], nowMs: number): void {
    if (unreachable.length === 0) this.#reports.delete(id);
    else this.#reports.set(id, unreachable);
    const before = this.#heartbeats.get(id);
    const maxGapMs = DETECTION.lateFactor * this.#config.get("broker.heartbeat.interval.ms");
    const isOnTime = before !== undefined && nowMs - before.lastMs <= maxGapMs;
    this.#heartbeats.set(id, { lastMs: nowMs, steadySinceMs: isOnTime ? before.steadySinceMs : nowMs });
  }

  /** Whether `follower` has reported that it cannot connect to `leader`. */
  isBroken(follower: NodeId, leader: NodeId): boolean {
    return this.#reports.get(follower)?.includes(leader) === true;
  }

  /** Whether a running replica of the partition could not follow the broker `id`. */
  isOutOfReach(view: ClusterView, partition: PartitionImage, id: NodeId): boolean {
    return partition.replicas.some((other) => this.isBroken(other, id) && view.isActive(other));
  }

  /**
   * Returns the followers that cannot reach a broker although it is responsive. A broker that has just started or paused
   * has not had the time to accept their connections.
   */
  cutOffFrom(id: NodeId): NodeId[] {
    const heard = this.#heartbeats.get(id);
    if (heard === undefined || heard.lastMs - heard.steadySinceMs < patienceMsOf(this.#config)) return [];
    return [...this.#reports.keys()].filter((follower) => this.isBroken(follower, id));
  }

  /**
   * Returns the records that remove the followers that cannot reach `leader` from its ISRs. Where that would leave fewer
   * than min.insync.replicas, a replica that more of them can reach becomes the leader instead.
   *
   * Call it only for a heartbeat of `leader`. The followers of a dead leader must stay in the ISR, to replace it.
   */
  changes(view: ClusterView, leader: NodeId): MetadataRecordDraft[] {
    const cutOff = this.cutOffFrom(leader);
    if (cutOff.length === 0) return [];
    return view.changes((partition, topic, partitionId) => {
      if (partition.leader !== leader || !partition.isr.some((id) => cutOff.includes(id))) return null;
      const isrUnder = (id: NodeId) => partition.isr.filter((other) => !this.isBroken(other, id));
      const change = (successor: NodeId, isr: readonly NodeId[]) =>
        partitionChange(partition, { isr }, view.partition(topic, partitionId, (id) => id === successor));
      const remaining = isrUnder(leader);
      if (remaining.length >= Math.min(view.minIsr(topic.name), partition.replicas.length)) {
        return change(leader, remaining);
      }
      // Replicas outside the ISR count too, because they can catch up with a leader that they reach.
      const reachOf = (id: NodeId) =>
        partition.replicas.filter((other) => view.isOnline(other, partition) && !this.isBroken(other, id))
          .length;
      const [successor] = partition.isr
        .filter((id) => view.isOnline(id, partition) && reachOf(id) > reachOf(leader))
        .sort((one, other) => reachOf(other) - reachOf(one));
      if (successor === undefined) return null;
      // A successor waits to copy the last records of a leader that stays in the ISR. Without a link, it would wait in
      // vain. The old leader then joins the ISR again as any follower does.
      const isWaitedFor = (id: NodeId) => id !== leader || !cutOff.includes(successor);
      return change(successor, isrUnder(successor).filter(isWaitedFor));
    });
  }
}
