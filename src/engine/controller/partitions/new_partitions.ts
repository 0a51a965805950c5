/**
 * Creates new partitions: chooses their brokers or validates the client's assignment, and builds the metadata records.
 */

import { assert } from "../../../common/core/assert.ts";
import type { LeaderEpoch, NodeId, Uuid } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { partitionRecord } from "../../../common/metadata/replay/image_snapshot.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import type { ClusterView } from "./cluster_view.ts";
import { type Refusal, refuse } from "../outcome.ts";
import { machineOf } from "../../../common/metadata/machines.ts";
import { directoryFor, isCordoned } from "../../../common/metadata/directories.ts";
import { placeReplicas, type RandomBelow } from "../../../common/placement/striped_placement.ts";

/**
 * Chooses replicas for `count` new partitions among the registered brokers. The result is computed lazily, one
 * partition at a time.
 */
export function place(
  view: ClusterView,
  want: { readonly count: number; readonly replicationFactor: number },
  random: RandomBelow,
): Iterable<readonly NodeId[]> | Refusal {
  const brokers = [...view.image.brokers.values()].filter((broker) => !isCordoned(broker))
    .map((broker) => ({
      id: broker.id,
      rack: broker.rack,
      machine: machineOf(broker, view.listener),
      fenced: !view.isActive(broker.id),
    }));
  const placement = placeReplicas(brokers, want, random);
  return placement.ok
    ? placement.partitions
    : refuse(ErrorCode.INVALID_REPLICATION_FACTOR, placement.problem);
}

/**
 * Builds the records of new partitions, numbered from `first`, and yields after each one. The first active replica of
 * each partition becomes its leader. Returns an error if a partition has no active replica.
 */
export function* newPartitions(
  view: ClusterView,
  topicId: Uuid,
  partitions: { readonly first: number; readonly replicas: Iterable<readonly NodeId[]> },
): Generator<void, ReturnType<typeof partitionRecord>[] | Refusal> {
  const records: ReturnType<typeof partitionRecord>[] = [];
  const directories = new Map<NodeId, Uuid>();
  for (const [id, broker] of view.image.brokers) directories.set(id, directoryFor(broker));
  for (const replicas of partitions.replicas) {
    const partitionId = partitions.first + records.length;
    assert(
      new Set(replicas).size === replicas.length && replicas.every((id) => directories.has(id)),
      "the replicas of a new partition are on different registered brokers",
    );
    const isr = replicas.filter((id) => view.isActive(id));
    if (isr.length === 0) {
      return refuse(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `All brokers specified in the manual partition assignment for partition ${partitionId} are fenced or in ` +
          "controlled shutdown.",
      );
    }
    const partition: PartitionImage = {
      replicas,
      directories: replicas.map((id) => directories.get(id)!),
      isr,
      removingReplicas: [],
      addingReplicas: [],
      elr: [],
      lastKnownElr: [],
      leader: isr[0]!,
      leaderRecoveryState: 0,
      leaderEpoch: 0 as LeaderEpoch,
      partitionEpoch: 0,
    };
    records.push(partitionRecord({ id: topicId }, partitionId, partition));
    yield;
  }
  return records;
}

/** The rules for validating a partition's chosen replicas. */
interface AssignmentRules {
  /** The required number of replicas, which is the number that the topic's other partitions have. */
  readonly replicationFactor?: number;
  /**
   * The partition's current replicas. Unlike Kafka, Sluice lets the new assignment keep these replicas even if their
   * broker is cordoned (KIP-1066).
   */
  readonly current?: readonly number[];
}

/** Validates a manual replica assignment for one partition. Returns the error, or null. */
export function assignmentProblem(
  view: ClusterView,
  replicas: readonly number[],
  { replicationFactor, current = [] }: AssignmentRules,
): Refusal | null {
  const refuseAssignment = (why: string) =>
    refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, `The manual partition assignment includes ${why}`);
  if (replicas.length === 0) return refuseAssignment("an empty replica list.");
  const seen = new Set<number>();
  for (const id of replicas) {
    if (seen.has(id)) return refuseAssignment(`the broker ${id} more than once.`);
    seen.add(id);
    const broker = view.image.brokers.get(id as NodeId);
    if (broker === undefined) return refuseAssignment(`broker ${id}, but no such broker is registered.`);
    if (isCordoned(broker) && !current.includes(id)) {
      return refuseAssignment(`broker ${id}, but all its log directories are cordoned.`);
    }
  }
  if (replicationFactor !== undefined && replicas.length !== replicationFactor) {
    return refuseAssignment(
      `a partition with ${replicas.length} replica(s), but this is not consistent with previous partitions, ` +
        `which have ${replicationFactor} replica(s).`,
    );
  }
  return null;
}
