/** The metadata quorum: its leader, the progress of voters and observers, and changes of voters (KIP-595, KIP-853). */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeQuorum as describeQuorumApi } from "../../common/protocol/messages/55_describe_quorum.ts";
import { addRaftVoter as addVoterApi } from "../../common/protocol/messages/80_add_raft_voter.ts";
import { removeRaftVoter as removeVoterApi } from "../../common/protocol/messages/81_remove_raft_voter.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { callController } from "./call.ts";

const METADATA_TOPIC = "__cluster_metadata";

/** Where a controller listens. */
export interface ControllerEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

/** A voter or an observer of the quorum, as its leader sees it. */
export interface QuorumReplica {
  readonly id: number;
  readonly directoryId: string;
  readonly isVoter: boolean;
  /** Null if the replica has not fetched from this leader. */
  readonly logEndOffset: number | null;
  /** How many records this replica is behind the leader; null if that is unknown. */
  readonly lag: number | null;
  /**
   * The time of this replica's last fetch, and the time at which it was last caught up. Both are in Unix milliseconds,
   * or -1 for never.
   */
  readonly lastFetchMs: number;
  readonly lastCaughtUpMs: number;
  /**
   * Whether the node was removed from the cluster but is still running. Such a node waits until it is admitted again.
   */
  readonly isRemoved: boolean;
  /** The controller's listener; null if the leader does not report it. */
  readonly endpoint: ControllerEndpoint | null;
}

export interface QuorumDescription {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  /** The voters, then the observers, each sorted by id. */
  readonly replicas: readonly QuorumReplica[];
}

/** The quorum as its leader sees it. Throws `BrokerError` when there is no leader to ask. */
export async function describeQuorum(cluster: Cluster): Promise<QuorumDescription> {
  const request = { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
  const response = await callController(cluster, describeQuorumApi, request);
  const partition = response.topics[0]?.partitions[0];
  const errorCode = response.errorCode || (partition?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
  if (partition === undefined || errorCode !== ErrorCode.NONE) {
    throw new BrokerError(
      "cannot describe the quorum",
      errorCode,
      response.errorMessage || partition?.errorMessage,
    );
  }
  return quorumOf(partition, response.nodes);
}

type DescribedQuorum = Decoded<typeof describeQuorumApi.response>["topics"][number]["partitions"][number];
type QuorumNodes = Decoded<typeof describeQuorumApi.response>["nodes"];

/** Converts the leader's response to the result of {@link describeQuorum}. */
function quorumOf(partition: DescribedQuorum, nodes: QuorumNodes): QuorumDescription {
  const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = partition;
  const offsetOf = ({ logEndOffset }: { readonly logEndOffset: number }) =>
    logEndOffset < 0 ? null : logEndOffset;
  const endOffset = offsetOf(
    currentVoters.find((one) => one.replicaId === leaderId) ?? { logEndOffset: highWatermark },
  );
  const lagOf = (offset: number | null) =>
    offset === null || endOffset === null ? null : Math.max(0, endOffset - offset);
  const endpoints = new Map((nodes ?? []).map(({ nodeId, listeners }) => [nodeId, listeners[0] ?? null]));
  const replica = (isVoter: boolean) => (one: DescribedQuorum["currentVoters"][number]): QuorumReplica => ({
    id: one.replicaId,
    directoryId: one.replicaDirectoryId,
    isVoter,
    logEndOffset: offsetOf(one),
    lag: lagOf(offsetOf(one)),
    lastFetchMs: one.lastFetchTimestamp,
    lastCaughtUpMs: one.lastCaughtUpTimestamp,
    isRemoved: one.isRemoved,
    endpoint: endpoints.get(one.replicaId) ?? null,
  });
  const byId = (a: QuorumReplica, b: QuorumReplica) => a.id - b.id;
  return {
    leaderId,
    leaderEpoch,
    highWatermark,
    replicas: [
      ...currentVoters.map(replica(true)).sort(byId),
      ...observers.map(replica(false)).sort(byId),
    ],
  };
}

/**
 * A controller, identified by its node id and the id of its metadata directory. The same node with a new disk is a
 * different voter.
 */
export interface VoterKey {
  readonly id: number;
  readonly directoryId: string;
}

/** Makes an observing controller a voter. Resolves after the commit. Throws `BrokerError`. */
export async function addVoter(
  cluster: Cluster,
  voter: VoterKey,
  endpoints: readonly ControllerEndpoint[],
): Promise<void> {
  const response = await callController(cluster, addVoterApi, {
    clusterId: cluster.clusterId,
    timeoutMs: cluster.options.requestTimeoutMs,
    voterId: voter.id,
    voterDirectoryId: voter.directoryId,
    listeners: endpoints,
  });
  if (!await isDone(cluster, voter, response, true)) mustSucceed(`cannot add voter ${voter.id}`, response);
}

/** Removes a controller from the voters. Resolves after the commit. Throws `BrokerError`. */
export async function removeVoter(cluster: Cluster, voter: VoterKey): Promise<void> {
  const response = await callController(cluster, removeVoterApi, {
    clusterId: cluster.clusterId,
    voterId: voter.id,
    voterDirectoryId: voter.directoryId,
  });
  if (!await isDone(cluster, voter, response, false)) {
    mustSucceed(`cannot remove voter ${voter.id}`, response);
  }
}

/** The error codes which mean that the voter was already added or already removed. */
const UNCHANGED: ReadonlySet<number> = new Set([ErrorCode.DUPLICATE_VOTER, ErrorCode.VOTER_NOT_FOUND]);

/**
 * Returns true if the voter change succeeded although the response has an error. If the quorum leader changes during
 * the request, the client retries. The new leader then rejects the retry, because the change was already made.
 */
async function isDone(
  cluster: Cluster,
  voter: VoterKey,
  { errorCode }: { readonly errorCode: number },
  isVoter: boolean,
): Promise<boolean> {
  if (!UNCHANGED.has(errorCode)) return false;
  const { replicas } = await describeQuorum(cluster);
  const votes = replicas.some((one) =>
    one.isVoter && one.id === voter.id && one.directoryId === voter.directoryId
  );
  return votes === isVoter;
}
