/**
 * Shared code of the handlers of the quorum's APIs. All of these APIs address one cluster, one topic and one partition.
 */

import type { NodeId, Uuid } from "../../common/core/ids.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { LeaderInfo } from "../raft/messages.ts";
import type { ReplicaKey } from "../raft/types.ts";
import type { ControllerContext } from "./context.ts";
import { METADATA_TOPIC } from "../quorum/files/metadata_log.ts";

/** Returns INCONSISTENT_CLUSTER_ID if a request names another cluster. Returns null if the id matches or is absent. */
export function clusterProblem({ meta }: ControllerContext, clusterId: string | null): number | null {
  return clusterId === null || clusterId === meta.clusterId ? null : ErrorCode.INCONSISTENT_CLUSTER_ID;
}

interface Numbered {
  readonly partitionIndex: number;
}

/**
 * Returns the request's entry for the metadata partition. Returns undefined if the request contains any other topic or
 * partition.
 */
export function onlyPartition<P extends Numbered>(
  topics: readonly { readonly topicName: string; readonly partitions: readonly P[] }[],
): P | undefined {
  const [topic, ...more] = topics;
  const [partition, ...others] = topic?.partitions ?? [];
  const isOnly = topic?.topicName === METADATA_TOPIC && more.length === 0 && others.length === 0;
  return isOnly && partition?.partitionIndex === 0 ? partition : undefined;
}

/**
 * Returns the entry for the metadata partition in a quorum request. Returns an error code if the request is for another
 * cluster or partition.
 */
export function partitionIn<P extends Numbered>(
  controller: ControllerContext,
  clusterId: string | null,
  topics: Parameters<typeof onlyPartition<P>>[0],
): P | number {
  return clusterProblem(controller, clusterId) ?? onlyPartition(topics) ??
    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Returns the leader id and epoch as response fields. */
export function leaderOf({ leaderId, leaderEpoch }: LeaderInfo): { leaderId: number; leaderEpoch: number } {
  return { leaderId, leaderEpoch };
}

/** The leader's addresses in the format of responses; empty when there is no leader. */
export function nodeEndpoints(info: LeaderInfo): { nodeId: number; host: string; port: number }[] {
  return info.leaderEndpoints.slice(0, 1).map(({ host, port }) => ({ nodeId: info.leaderId, host, port }));
}

/** Builds the response to a BeginQuorumEpoch or EndQuorumEpoch request. */
export function epochResponse(reply: LeaderInfo & { readonly errorCode: number }) {
  const partition = { partitionIndex: 0, errorCode: reply.errorCode, ...leaderOf(reply) };
  return {
    errorCode: ErrorCode.NONE,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    nodeEndpoints: nodeEndpoints(reply),
  };
}

/** Builds a {@link ReplicaKey} from the replica id and directory id in a request. */
export function keyOf(id: number, directoryId: Uuid): ReplicaKey {
  return { id: id as NodeId, directoryId };
}
