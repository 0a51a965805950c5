/**
 * Checks that all nodes agree on the leader of the quorum in each epoch, and on every partition at each partition
 * epoch.
 */

import type { MetadataChange } from "../../../../src/common/metadata/change.ts";
import { directoryOf, LOST_DIRECTORY } from "../../../../src/common/metadata/directories.ts";
import { ELIGIBLE_LEADER_REPLICAS_VERSION } from "../../../../src/common/metadata/features.ts";
import {
  type MetadataImage,
  type PartitionImage,
  topicConfigs,
} from "../../../../src/common/metadata/image.ts";
import type { Findings } from "../../findings.ts";
import type { SimNode } from "../../cluster/sim_node.ts";
import { differenceOf } from "./image_differences.ts";
import { isAlike } from "../likeness.ts";

export class MetadataCheck {
  readonly #findings: Findings;
  /** By epoch. */
  readonly #quorumLeaders = new Map<number, number>();
  /** The first observed state of each partition at each partition epoch, and its leader in each leader epoch. */
  readonly #partitions = new Map<string, PartitionImage>();
  readonly #leaders = new Map<string, number>();

  readonly #remark: (text: string) => void;

  /** `remark` reports changes to readers of the transcript. */
  constructor(findings: Findings, remark: (text: string) => void) {
    this.#findings = findings;
    this.#remark = remark;
  }

  /** A node believes that `leaderId` leads the quorum in an epoch. */
  onQuorumLeader(host: string, leaderId: number, epoch: number): void {
    if (leaderId < 0) return;
    const known = this.#quorumLeaders.get(epoch);
    this.#quorumLeaders.set(epoch, known ?? leaderId);
    this.#findings.require(
      known === undefined || known === leaderId,
      "one node leads the quorum in an epoch",
      () => `epoch ${epoch}: ${known}, and ${host} says ${leaderId}`,
    );
  }

  onImage(host: string, image: MetadataImage, change: MetadataChange): void {
    for (const { id, name, before, after, partitions } of change.topics.values()) {
      for (const index of partitions) {
        const state = after?.partitions[index];
        if (state === undefined) continue;
        this.#onPartition(host, `${name}-${index} (${id})`, state, before?.partitions[index]);
        this.#findings.require(
          state.leader < 0 || state.isr.every((member) => image.brokers.get(member)?.fenced !== true),
          "who is in sync is not fenced",
          () => `${name}-${index} on ${host} at ${image.offset}: ${JSON.stringify(state)}`,
        );
        this.#findings.require(
          // A snapshot does not show which brokers were stopping at the time of the change (seed 131).
          change.isFromSnapshot === true ||
            !dropsEligibleReplica(image, name, { before: before?.partitions[index], after: state }),
          "a replica that stops below min.insync.replicas stays eligible",
          () => `${name}-${index} on ${host} at ${image.offset}: ${JSON.stringify(state)}`,
        );
      }
    }
    this.#findings.require(
      image.offset >= 0,
      "an image comes from a record",
      () => `${host} has one at ${image.offset}`,
    );
  }

  #onPartition(host: string, name: string, state: PartitionImage, before: PartitionImage | undefined): void {
    const key = `${name}@${state.partitionEpoch}`;
    const known = this.#partitions.get(key);
    if (known === undefined) {
      this.#remark(`${key} is ${JSON.stringify(state)}`);
      this.#partitions.set(key, state);
    }
    this.#findings.require(
      known === undefined || isAlike(known, state),
      "a partition is the same at the same epoch",
      () => `${key}: ${JSON.stringify(known)}, and ${host} has ${JSON.stringify(state)}`,
    );
    const { leader, leaderEpoch, isr, replicas } = state;
    if (leader >= 0) this.#onLeader(host, `${name}@${leaderEpoch}`, leader);
    this.#findings.require(
      leader < 0 || isr.includes(leader),
      "a leader is in sync",
      () => `${key}: ${JSON.stringify(state)}`,
    );
    this.#findings.require(
      isr.every((id) => replicas.includes(id)) && new Set(isr).size === isr.length,
      "who is in sync is a replica",
      () => `${key}: ${JSON.stringify(state)}`,
    );
    this.#findings.require(
      before === undefined || before.leaderEpoch <= leaderEpoch,
      "a leader epoch does not move back",
      () => `${key}: it was ${before?.leaderEpoch} and is ${leaderEpoch}`,
    );
    this.#findings.require(
      before?.partitionEpoch !== state.partitionEpoch - 1 || !isMovedEarly(before, state),
      "a move ends only when its new replicas are in sync",
      () => `${key}: ${JSON.stringify(before)} became ${JSON.stringify(state)}`,
    );
  }

  #onLeader(host: string, key: string, leader: number): void {
    const known = this.#leaders.get(key);
    this.#leaders.set(key, known ?? leader);
    this.#findings.require(
      known === undefined || known === leader,
      "one broker leads a partition in an epoch",
      () => `${key}: ${known}, and ${host} has ${leader}`,
    );
  }

  /** Nodes whose images end at the same record have the same image. */
  compareImages(nodes: readonly SimNode[]): void {
    const seen = new Map<number, { readonly host: string; readonly image: MetadataImage }>();
    for (const { image, machine: { host } } of nodes) {
      if (image === null || image.offset < 0) continue;
      const other = seen.get(image.offset);
      if (other === undefined) seen.set(image.offset, { host, image });
      else if (other.image !== image) {
        const difference = differenceOf(other.image, image);
        this.#findings.require(
          difference === null,
          "images at the same offset are the same",
          () => `${image.offset}: ${other.host} ${difference![0]} and ${host} ${difference![1]}`,
        );
      }
    }
  }
}

/** Whether one change has ended a move and removed an old replica, although a new replica is not in sync. */
function isMovedEarly(before: PartitionImage, after: PartitionImage): boolean {
  const old = before.replicas.filter((id) => !before.addingReplicas.includes(id));
  return after.addingReplicas.length === 0 && after.removingReplicas.length === 0 &&
    old.some((id) => !after.replicas.includes(id)) &&
    after.replicas.some((id) => !old.includes(id) && !after.isr.includes(id));
}

/**
 * Whether a stopping replica has left an ISR that is now too small, without becoming eligible (KIP-966). No record
 * would be lost to such a bug here, because faults spare the last eligible replica.
 */
function dropsEligibleReplica(
  image: MetadataImage,
  topic: string,
  { before, after }: { readonly before: PartitionImage | undefined; readonly after: PartitionImage },
): boolean {
  if (before?.partitionEpoch !== after.partitionEpoch - 1 || after.leaderRecoveryState !== 0) return false;
  if (image.features.get(ELIGIBLE_LEADER_REPLICAS_VERSION) !== 1) return false;
  const minInSync = Number(topicConfigs(image, topic).get("min.insync.replicas") ?? 1);
  if (after.isr.length >= Math.min(minInSync, after.replicas.length)) return false;
  const stopping = before.isr.filter((id) =>
    image.brokers.get(id)?.inControlledShutdown && after.replicas.includes(id) &&
    directoryOf(after, id) !== LOST_DIRECTORY
  );
  return stopping.some((id) => !after.isr.includes(id) && !after.elr.includes(id));
}
