/** Checks that the result of DeleteRecords also holds for the replicas in sync (KIP-107). */

import type { PartitionImage } from "../../../../src/common/metadata/image.ts";
import type { SimCluster } from "../../cluster/sim_cluster.ts";
import type { Findings } from "../../findings.ts";
import type { Moment } from "../../model/partition_history.ts";

/** The partition whose records are deleted. */
export interface DeletionPlace {
  readonly topicId: string;
  readonly index: number;
  /** The node that the request goes to as the leader. */
  readonly nodeId: number;
}

/** The check of one request. Create it before the request is sent. */
export class DeletionCheck {
  readonly #cluster: SimCluster;
  readonly #place: DeletionPlace;
  readonly #before: PartitionImage | undefined;
  readonly #since: Moment;

  constructor(cluster: SimCluster, place: DeletionPlace) {
    this.#cluster = cluster;
    this.#place = place;
    this.#before = cluster.partition(place.topicId, place.index);
    this.#since = cluster.now();
  }

  /** The node has confirmed that all records below `offset` are deleted. */
  onDeletedBelow(offset: number, findings: Findings): void {
    const { topicId, index, nodeId } = this.#place;
    const state = this.#cluster.partition(topicId, index);
    // A deposed leader that still believes that it leads does not know the current replicas either.
    if (state === undefined || state.leaderEpoch !== this.#before?.leaderEpoch || state.leader !== nodeId) {
      return;
    }
    if (this.#since.ends !== this.#cluster.now().ends) return;
    const isr: readonly number[] = state.isr.filter((id) => this.#before!.isr.includes(id));
    for (const { plan, partitions, machine } of this.#cluster.nodes) {
      if (!isr.includes(plan.id)) continue;
      const replica = partitions.find((one) => one.topicId === topicId && one.index === index);
      if (replica === undefined || replica.role.isCutting || replica.log.offline !== null) continue;
      const { topic, log: { logStartOffset } } = replica;
      findings.require(
        logStartOffset >= offset,
        "records are deleted everywhere",
        () => `${topic}-${index}: below ${offset}, but not on ${machine.host}: ${logStartOffset}`,
      );
    }
  }
}
