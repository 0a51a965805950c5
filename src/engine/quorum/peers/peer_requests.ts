/**
 * Converts Raft requests to Kafka protocol messages and sends them to other controllers. It chooses each peer's
 * address: after a network error or a response from the wrong node, the next request switches between the configured
 * address and the address in the metadata log.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { METADATA_TOPIC_ID } from "../../../common/core/bytes/uuid.ts";
import type { LeaderEpoch, NodeId, Offset } from "../../../common/core/ids.ts";
import type { GossipKeys } from "../../gossip/keys.ts";
import { type Address, NetworkError } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { vote } from "../../../common/protocol/messages/52_vote.ts";
import { beginQuorumEpoch } from "../../../common/protocol/messages/53_begin_quorum_epoch.ts";
import { endQuorumEpoch } from "../../../common/protocol/messages/54_end_quorum_epoch.ts";
import { fetchSnapshot } from "../../../common/protocol/messages/59_fetch_snapshot.ts";
import { addRaftVoter } from "../../../common/protocol/messages/80_add_raft_voter.ts";
import { removeRaftVoter } from "../../../common/protocol/messages/81_remove_raft_voter.ts";
import { updateRaftVoter } from "../../../common/protocol/messages/82_update_raft_voter.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import type { EffectOf } from "../../raft/step.ts";
import type { LeaderInfo, RaftRequest, RaftResponse } from "../../raft/messages.ts";
import type { Endpoint, OffsetAndEpoch } from "../../raft/types.ts";
import { METADATA_TOPIC } from "../files/metadata_log.ts";
import type { QuorumOptions } from "../options.ts";
import { bootstrapEndpoint, controllerListener, quorumVoters } from "../raft_config.ts";

/**
 * The first id for controllers that are discovered at run time. Further ids count down from here, so that they do not
 * collide with configured ids.
 */
const FIRST_DISCOVERED_ID = -1_000_000;

export class PeerRequests {
  readonly #options: QuorumOptions;
  /** The addresses of controllers according to `controller.quorum.voters`. */
  readonly #configured: ReadonlyMap<NodeId, readonly Endpoint[]>;
  /**
   * Controllers that were unreachable at their configured address; the addresses from the metadata log are used
   * instead.
   */
  readonly #usesLogAddress = new Set<NodeId>();
  /** The endpoints of the controllers that were discovered at run time, by their temporary ids. */
  readonly #discovered = new Map<NodeId, Endpoint>();

  constructor(options: QuorumOptions) {
    this.#options = options;
    this.#configured = new Map(quorumVoters(options.config).map(({ id, endpoints }) => [id, endpoints]));
  }

  /**
   * Replaces the list of controllers that were discovered at run time. Returns the temporary ids by which raft
   * addresses them.
   */
  take(controllers: readonly Address[]): readonly NodeId[] {
    const name = controllerListener(this.#options.config);
    this.#discovered.clear();
    controllers.forEach(({ host, port }, index) =>
      this.#discovered.set(FIRST_DISCOVERED_ID - index as NodeId, { name, host, port })
    );
    return [...this.#discovered.keys()];
  }

  /**
   * Sends a raft request to a peer. Resolves with the response, or with null if the response is invalid. Rejects with
   * `NetworkError`.
   */
  async ask({ to, endpoints, request, timeoutMs }: EffectOf<"send">): Promise<PeerResponse | null> {
    const { config, meta, transport, gossipKeys } = this.#options;
    const targets = this.#targets(to, endpoints);
    if (targets.length === 0) {
      throw new NetworkError("unresolved", `cannot reach node ${to}: its address is unknown`);
    }
    try {
      const reply = await askPeer(request, (api, body) => transport.send(targets, api, body, timeoutMs), {
        clusterId: meta.clusterId,
        listenerName: controllerListener(config),
        ...fetchSizes(config, transport.fetchSize?.bytes),
        gossipKeys,
      });
      if (reply !== null && WRONG_NODE_ERRORS.includes(reply.response.errorCode)) {
        this.#toggleAddressSource(to);
      }
      return reply;
    } catch (error) {
      if (error instanceof NetworkError) this.#toggleAddressSource(to);
      throw error;
    }
  }

  /**
   * Returns the endpoints of a peer. Prefers the configured addresses, because the addresses in the metadata log may be
   * outdated.
   *
   * For example, suppose that all controllers get new addresses at once. With the old addresses from the log they could
   * not elect a leader, and without a leader they could not update the log.
   */
  #targets(to: NodeId, endpoints: readonly Endpoint[]): readonly Endpoint[] {
    const bootstrap = this.#discovered.get(to) ??
      (to < 0 ? bootstrapEndpoint(this.#options.config, to) : undefined);
    if (bootstrap !== undefined) return [bootstrap];
    const listed = this.#configured.get(to);
    return listed === undefined || (this.#usesLogAddress.has(to) && endpoints.length > 0)
      ? endpoints
      : listed;
  }

  #toggleAddressSource(to: NodeId): void {
    if (!this.#usesLogAddress.delete(to)) this.#usesLogAddress.add(to);
  }
}

/** The errors that a node returns for a request meant for another node. */
const WRONG_NODE_ERRORS: readonly number[] = [ErrorCode.INVALID_VOTER_KEY, ErrorCode.INCONSISTENT_CLUSTER_ID];

/** Returns the maximum response sizes, in bytes, for fetches of the metadata log and of snapshots. */
export function fetchSizes(config: BrokerConfig, limitBytes = Infinity) {
  return {
    fetchMaxBytes: Math.min(limitBytes, config.get("controller.quorum.fetch.max.bytes")),
    snapshotMaxBytes: Math.min(limitBytes, config.get("controller.quorum.fetch.snapshot.max.bytes")),
  };
}

// Converts raft's requests to Kafka's messages, and the responses back. A Fetch also requests the cluster's gossip keys
// and stores those that it receives. The receiving side is in controller/handlers/.

/** The values that Kafka's messages need but raft's own requests do not contain. */
interface WireContext {
  readonly clusterId: string;
  /**
   * The name of the controller listener. It is added to the node endpoints in responses, because those endpoints have
   * no listener name.
   */
  readonly listenerName: string;
  readonly fetchMaxBytes: number;
  readonly snapshotMaxBytes: number;
  readonly gossipKeys?: GossipKeys | undefined;
}

/**
 * A peer's response, converted for the raft state machine. `bytes` holds the fetched data, which the state machine does
 * not read.
 */
export interface PeerResponse {
  readonly response: RaftResponse;
  readonly bytes: Uint8Array | null;
}

/** Sends a request of the given API to a peer. Rejects if no response arrives. */
type Send = <A extends Api>(
  api: A,
  request: Encodable<A["request"]>,
) => Promise<Decoded<A["response"]>>;

type Nodes = readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];

function leaderInfo(
  of: { readonly errorCode: number; readonly leaderId: number; readonly leaderEpoch: number },
  nodes: Nodes,
  listenerName: string,
): LeaderInfo {
  const endpoints: Endpoint[] = nodes
    .filter((node) => node.nodeId === of.leaderId)
    .map(({ host, port }) => ({ name: listenerName, host, port }));
  return {
    errorCode: of.errorCode,
    leaderId: of.leaderId as NodeId,
    leaderEpoch: of.leaderEpoch as LeaderEpoch,
    leaderEndpoints: endpoints,
  };
}

const NO_LEADER = { leaderId: -1, leaderEpoch: -1 };

/** Extracts the leader from a response. Returns null if the response has no entry for the metadata partition. */
function leaderIn(
  response: { readonly errorCode: number; readonly nodeEndpoints: Nodes },
  partition: Parameters<typeof leaderInfo>[0] | undefined,
  { listenerName }: WireContext,
): LeaderInfo | null {
  // A response with a top-level error has no partitions.
  const told = response.errorCode === ErrorCode.NONE
    ? partition
    : { ...NO_LEADER, errorCode: response.errorCode };
  return told === undefined ? null : leaderInfo(told, response.nodeEndpoints, listenerName);
}

/** Sends a request to a peer. Resolves with null when the response is not about the metadata partition. */
async function askPeer(
  request: RaftRequest,
  send: Send,
  context: WireContext,
): Promise<PeerResponse | null> {
  switch (request.type) {
    case "vote":
      return await askVote(request, send, context);
    case "beginQuorumEpoch":
    case "endQuorumEpoch":
      return await tellEpoch(request, send, context);
    case "fetch":
      return await askFetch(request, send, context);
    case "fetchSnapshot":
      return await askSnapshot(request, send, context);
    case "updateVoter":
      return await askUpdate(request, send, context);
    case "addVoter":
    case "removeVoter":
      return await askChange(request, send, context);
  }
}

type Of<T extends RaftRequest["type"]> = Extract<RaftRequest, { type: T }>;

async function askVote(request: Of<"vote">, send: Send, context: WireContext): Promise<PeerResponse | null> {
  const response = await send(vote, {
    clusterId: context.clusterId,
    voterId: request.voterKey.id,
    topics: [{
      topicName: METADATA_TOPIC,
      partitions: [{
        partitionIndex: 0,
        replicaEpoch: request.replicaEpoch,
        replicaId: request.replicaKey.id,
        replicaDirectoryId: request.replicaKey.directoryId,
        voterDirectoryId: request.voterKey.directoryId,
        lastOffsetEpoch: request.lastOffsetEpoch,
        lastOffset: request.lastOffset,
        preVote: request.preVote,
      }],
    }],
  });
  const partition = response.topics[0]?.partitions[0];
  const info = leaderIn(response, partition, context);
  if (info === null) return null;
  return { response: { type: "vote", ...info, voteGranted: partition?.voteGranted ?? false }, bytes: null };
}

async function tellEpoch(
  request: Of<"beginQuorumEpoch"> | Of<"endQuorumEpoch">,
  send: Send,
  context: WireContext,
): Promise<PeerResponse | null> {
  const { clusterId } = context;
  const { leaderId, leaderEpoch, leaderEndpoints } = request;
  const partition = { partitionIndex: 0, leaderId, leaderEpoch };
  const response = request.type === "beginQuorumEpoch"
    ? await send(beginQuorumEpoch, {
      clusterId,
      voterId: request.voterKey.id,
      topics: [{
        topicName: METADATA_TOPIC,
        partitions: [{ ...partition, voterDirectoryId: request.voterKey.directoryId }],
      }],
      leaderEndpoints,
    })
    : await send(endQuorumEpoch, {
      clusterId,
      topics: [{
        topicName: METADATA_TOPIC,
        partitions: [{
          ...partition,
          preferredSuccessors: request.preferredCandidates.map((key) => key.id),
          preferredCandidates: request.preferredCandidates
            .map((key) => ({ candidateId: key.id, candidateDirectoryId: key.directoryId })),
        }],
      }],
      leaderEndpoints,
    });
  const info = leaderIn(response, response.topics[0]?.partitions[0], context);
  return info === null ? null : { response: { type: request.type, ...info }, bytes: null };
}

async function askFetch(
  request: Of<"fetch">,
  send: Send,
  context: WireContext,
): Promise<PeerResponse | null> {
  const response = await send(fetch, {
    clusterId: context.clusterId,
    replicaId: request.replicaKey.id,
    replicaState: { replicaId: request.replicaKey.id, replicaEpoch: -1 },
    maxWaitMs: request.maxWaitMs,
    minBytes: 0,
    maxBytes: context.fetchMaxBytes,
    topics: [{
      topic: METADATA_TOPIC,
      topicId: METADATA_TOPIC_ID,
      partitions: [{
        partition: 0,
        currentLeaderEpoch: request.currentLeaderEpoch,
        fetchOffset: request.fetchOffset,
        lastFetchedEpoch: request.lastFetchedEpoch,
        partitionMaxBytes: context.fetchMaxBytes,
        replicaDirectoryId: request.replicaKey.directoryId,
        highWatermark: request.highWatermark,
      }],
    }],
    wantsGossipKeys: context.gossipKeys !== undefined,
  });
  if (response.gossipKeys.length > 0) context.gossipKeys?.receive(response.gossipKeys);
  const partition = response.responses[0]?.partitions[0];
  const info = leaderIn(response, partition && { ...partition, ...partition.currentLeader }, context);
  if (info === null) return null;
  return {
    response: {
      type: "fetch",
      ...info,
      highWatermark: (partition?.highWatermark ?? -1) as Offset,
      logStartOffset: (partition?.logStartOffset ?? -1) as Offset,
      divergingEpoch: idOrNull(partition?.divergingEpoch),
      snapshotId: idOrNull(partition?.snapshotId),
      records: null,
    },
    // Copies the records, because the response's buffer is reused.
    bytes: partition?.records?.slice() ?? null,
  };
}

/**
 * Converts an end offset and epoch from a response to raft's type. Returns null if they are absent or have the default
 * of -1.
 */
function idOrNull(
  id: { readonly endOffset: number; readonly epoch: number } | undefined,
): OffsetAndEpoch | null {
  if (id === undefined || id.endOffset < 0) return null;
  return { offset: id.endOffset as Offset, epoch: id.epoch as LeaderEpoch };
}

async function askSnapshot(
  request: Of<"fetchSnapshot">,
  send: Send,
  context: WireContext,
): Promise<PeerResponse | null> {
  const { snapshotId, position } = request;
  const response = await send(fetchSnapshot, {
    clusterId: context.clusterId,
    replicaId: request.replicaKey.id,
    maxBytes: context.snapshotMaxBytes,
    topics: [{
      name: METADATA_TOPIC,
      partitions: [{
        partition: 0,
        currentLeaderEpoch: request.currentLeaderEpoch,
        snapshotId: { endOffset: snapshotId.offset, epoch: snapshotId.epoch },
        position,
        replicaDirectoryId: request.replicaKey.directoryId,
      }],
    }],
  });
  const partition = response.topics[0]?.partitions[0];
  const info = leaderIn(response, partition && { ...partition, ...partition.currentLeader }, context);
  if (info === null) return null;
  const bytes = partition?.unalignedRecords.slice() ?? new Uint8Array(0);
  return {
    response: {
      type: "fetchSnapshot",
      ...info,
      snapshotId,
      position: partition?.position ?? position,
      length: bytes.length,
      size: partition?.size ?? 0,
    },
    bytes,
  };
}

async function askUpdate(
  request: Of<"updateVoter">,
  send: Send,
  context: WireContext,
): Promise<PeerResponse> {
  const { voter, currentLeaderEpoch } = request;
  const response = await send(updateRaftVoter, {
    clusterId: context.clusterId,
    currentLeaderEpoch,
    voterId: voter.id,
    voterDirectoryId: voter.directoryId,
    listeners: voter.endpoints,
    kRaftVersionFeature: {
      minSupportedVersion: voter.minKRaftVersion,
      maxSupportedVersion: voter.maxKRaftVersion,
    },
  });
  const { leaderId, leaderEpoch, host, port } = response.currentLeader;
  const info = leaderInfo(
    { errorCode: response.errorCode, leaderId, leaderEpoch },
    host === "" ? [] : [{ nodeId: leaderId, host, port }],
    context.listenerName,
  );
  return { response: { type: "updateVoter", ...info, errorMessage: null }, bytes: null };
}

async function askChange(
  request: Of<"addVoter"> | Of<"removeVoter">,
  send: Send,
  { clusterId }: WireContext,
): Promise<PeerResponse> {
  const { errorCode, errorMessage } = request.type === "addVoter"
    ? await send(addRaftVoter, {
      clusterId,
      timeoutMs: request.timeoutMs,
      voterId: request.voter.id,
      voterDirectoryId: request.voter.directoryId,
      listeners: request.voter.endpoints,
      ackWhenCommitted: request.ackWhenCommitted,
    })
    : await send(removeRaftVoter, {
      clusterId,
      voterId: request.voterKey.id,
      voterDirectoryId: request.voterKey.directoryId,
    });
  const info = leaderInfo({ ...NO_LEADER, errorCode }, [], "");
  return { response: { type: request.type, ...info, errorMessage }, bytes: null };
}
