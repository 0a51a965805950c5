/**
 * Keeps partitions writable while a follower cannot connect to a leader that is alive. Followers name such leaders in
 * their heartbeats; a follower that is only slow names none. Kafka instead lets the leader remove its followers after
 * `replica.lag.time.max.ms`, even if that leaves too few replicas for writes.
 *
 * The reports are kept in memory only. Followers repeat them until they can connect again, so leadership does not return
 * while the fault lasts, even under another controller.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { DETECTION, patienceMsOf } from "../../../common/core/failure_detection.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import {
  isAlive,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { partitionChange } from "../partitions/partition_change.ts";

export interface PartitionOfTopic {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
}

export class BrokenLinks {
  readonly #config: BrokerConfig;
  readonly #image: () => MetadataImage;
  /** The brokers that each follower cannot reach. Followers without any have no entry. */
  readonly #reports = new Map<NodeId, readonly number[]>();
  /** Each broker's last heartbeat, and since when none was late. Real time, because a broker may share our pauses. */
  readonly #heartbeats = new Map<NodeId, { readonly lastMs: number; readonly steadySinceMs: number }>();

  constructor(config: BrokerConfig, image: () => MetadataImage) {
    this.#config = config;
    this.#image = image;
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

  /**
   * Whether a broken link would hinder the broker `id` as the leader of a partition. A coordinator also sends requests to
   * the leaders of other partitions, and gets theirs, so for an internal topic any broken link of the broker counts.
   */
  hinders(view: ClusterView, id: NodeId, { topic, partition }: PartitionOfTopic): boolean {
    if (this.#reports.size === 0) return false;
    const isCoordinator = isInternalTopic(topic.name);
    const peers = isCoordinator ? [...view.image.brokers.keys()] : partition.replicas;
    return peers.some((other) =>
      (this.isBroken(other, id) || isCoordinator && this.isBroken(id, other)) && view.isActive(other)
    );
  }

  /** Whether a broker is at either end of a link that is broken although both ends are responsive. */
  involves(id: NodeId): boolean {
    return this.#cutOffFrom(id).length > 0 ||
      this.#reports.get(id)?.some((other) => this.#isResponsive(other as NodeId)) === true;
  }

  /** The reports that name a broker, or that it has made, as text. */
  describe(id: NodeId): string {
    const outgoing = (this.#reports.get(id) ?? []).map((other) => `${id} to ${other}`);
    return [...this.#cutOffFrom(id).map((other) => `${other} to ${id}`), ...outgoing].join(", ");
  }

  /** Returns the followers that cannot reach a broker although it is responsive. A fenced follower's report is void. */
  #cutOffFrom(id: NodeId): NodeId[] {
    if (!this.#isResponsive(id)) return [];
    return [...this.#reports.keys()].filter((follower) =>
      this.isBroken(follower, id) && isAlive(this.#image(), follower)
    );
  }

  /**
   * Returns the records that remove the followers that cannot reach `leader` from its ISRs. Where that would leave fewer
   * than min.insync.replicas, a replica that more of them can reach becomes the leader instead. Coordinators move to a
   * broker whose links all work, if there is one.
   *
   * Call it only for a heartbeat of `leader`. The followers of a dead leader must stay in the ISR, to replace it.
   */
  changes(view: ClusterView, leader: NodeId): MetadataRecordDraft[] {
    if (!this.involves(leader)) return [];
    const cutOff = this.#cutOffFrom(leader);
    return view.changes((partition, topic, partitionId) => {
      if (partition.leader !== leader) return null;
      const change = (successor: NodeId, isr: readonly NodeId[]) =>
        partitionChange(partition, { isr }, view.partition(topic, partitionId, (id) => id === successor));
      const remaining = partition.isr.filter((id) => !cutOff.includes(id));
      const isShrunk = remaining.length < partition.isr.length;
      if (!isShrunk || remaining.length >= Math.min(view.minIsr(topic.name), partition.replicas.length)) {
        const isFree = (id: NodeId) =>
          view.isOnline(id, partition) && !this.hinders(view, id, { topic, partition });
        const successor = isInternalTopic(topic.name) && !isFree(leader) ? remaining.find(isFree) : undefined;
        return isShrunk || successor !== undefined ? change(successor ?? leader, remaining) : null;
      }
      const successor = this.#mostReachable(view, partition);
      if (successor === leader) return null;
      // A successor waits to copy the last records of a leader that stays in the ISR. Without a link, it would wait in
      // vain. The old leader then joins the ISR again as any follower does.
      const stays = (id: NodeId) =>
        !this.isBroken(id, successor) && (id !== leader || !cutOff.includes(successor));
      return change(successor, partition.isr.filter(stays));
    });
  }

  /** A broker that has just started or paused has not had the time to accept connections. */
  #isResponsive(id: NodeId): boolean {
    const heard = this.#heartbeats.get(id);
    return heard !== undefined && heard.lastMs - heard.steadySinceMs >= patienceMsOf(this.#config);
  }

  /** Replicas outside the ISR count too, because they can catch up with a leader that they reach. A tie keeps the leader. */
  #mostReachable(view: ClusterView, partition: PartitionImage): NodeId {
    const online = partition.replicas.filter((id) => view.isOnline(id, partition));
    const reachOf = (id: NodeId) => online.filter((other) => !this.isBroken(other, id)).length;
    return online.filter((id) => partition.isr.includes(id))
      .reduce((best, id) => reachOf(id) > reachOf(best) ? id : best, partition.leader);
  }
}
