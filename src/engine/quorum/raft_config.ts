/**
 * Makes raft's configuration from the node's configs. It parses the voters and bootstrap servers, and decides when a
 * controller may become a voter automatically. A controller with neither list starts as the only voter.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { observerWaitMs, silenceMs } from "../raft/rules/follower.ts";
import { type Endpoint, type RaftConfig, SUPPORTED_KRAFT_VERSIONS, type Voter } from "../raft/types.ts";
import { isAlive, type MetadataImage } from "../../common/metadata/image.ts";
import { isRemoved } from "../../common/metadata/removed_nodes.ts";
import type { QuorumOptions } from "./options.ts";

/** The id of the first bootstrap server in raft. Further ids count down from here; -1 is reserved for "no node". */
const FIRST_BOOTSTRAP_ID = -2;

/** The name of the listener on which controllers talk. */
export function controllerListener(config: BrokerConfig): string {
  return config.get("controller.listener.names")[0] ?? "CONTROLLER";
}

/** Builds raft's configuration. `image` returns the latest committed metadata. */
export function raftConfigOf(options: QuorumOptions, image: () => MetadataImage): RaftConfig {
  const { config, meta, endpoints, canBeVoter, platform } = options;
  const localKey = { id: meta.nodeId, directoryId: meta.directoryId };
  const named = quorumVoters(config);
  const isConfiguredVoter = named.some(({ id }) => id === meta.nodeId);
  const servers = bootstrapServers(config);
  const areRolesSet = (config.statics.get("process.roles")?.origin ?? "node") !== "node";
  const isAlone = named.length === 0 && servers.length === 0 && canBeVoter;
  const fetchTimeoutMs = config.get("controller.quorum.fetch.timeout.ms");
  const requestTimeoutMs = config.get("controller.quorum.request.timeout.ms");
  return {
    localKey,
    localEndpoints: endpoints,
    canBeVoter,
    bootstrapVoters: isAlone ? [{ ...localKey, endpoints, ...SUPPORTED_KRAFT_VERSIONS }] : named,
    bootstrapKRaftVersion: named.length > 0 ? 0 : 1,
    writesVoterDirectoryIds: named.length > 0,
    // By default, a controller that is in the configured voter list, or has formed the cluster, joins the quorum
    // automatically. This lets it become a voter again after it has lost its disk, or has run without it.
    autoJoin: config.get("controller.quorum.auto.join.enable") ||
      (isConfiguredVoter || isAlone) && !config.statics.has("controller.quorum.auto.join.enable"),
    // A controller that was removed from the cluster never joins automatically. The limits on the number of voters do
    // not apply to a controller in the configured voter list, or with an explicit `process.roles`. A former voter with
    // a new disk also rejoins if the number of voters is even without it.
    mayJoin: (voters, hasReplacedDisk) =>
      !isRemoved(image(), meta.nodeId) &&
      (isConfiguredVoter || areRolesSet || hasReplacedDisk && voters.length % 2 === 0 ||
        mayJoin(image(), voters, meta.nodeId)),
    nodeCount: () => image().brokers.size,
    bootstrapServerIds: servers.map((_, index) => (FIRST_BOOTSTRAP_ID - index) as NodeId),
    electionTimeoutMs: config.get("controller.quorum.election.timeout.ms"),
    fetchTimeoutMs,
    electionBackoffMaxMs: config.get("controller.quorum.election.backoff.max.ms"),
    requestTimeoutMs,
    maxObserverTimeoutMs: config.statics.has("controller.quorum.request.timeout.ms")
      ? requestTimeoutMs
      : DETECTION.maxObserverTimeoutMs,
    retryBackoffMs: config.get("controller.quorum.retry.backoff.ms"),
    fetchMaxWaitMs: fetchMaxWaitMs(config),
    random: (bound) => platform.random.below(bound),
  };
}

/** How long a leader may hold a fetch that has nothing to return. */
function fetchMaxWaitMs(config: BrokerConfig): number {
  const fetchTimeoutMs = config.get("controller.quorum.fetch.timeout.ms");
  return Math.min(DETECTION.maxFetchWaitMs, Math.floor(fetchTimeoutMs / 4));
}

/**
 * Returns the longest time between two fetches of a healthy follower of the metadata log. The result includes no margin
 * for short process pauses.
 */
export function livingSilenceMs(config: BrokerConfig): number {
  return silenceMs({ fetchMaxWaitMs: fetchMaxWaitMs(config) });
}

/** How long the leader holds an observer's fetch that has nothing to return. */
export function observerFetchWaitMs(config: BrokerConfig): number {
  return observerWaitMs({ fetchMaxWaitMs: fetchMaxWaitMs(config) });
}

/** Parses `controller.quorum.voters`. Throws {@link UsageError} if an entry does not have the form ID@HOST:PORT. */
export function quorumVoters(config: BrokerConfig): Voter[] {
  const name = controllerListener(config);
  return config.get("controller.quorum.voters").map((text) => {
    const at = text.indexOf("@");
    const id = Number(text.slice(0, at));
    if (at < 1 || !Number.isSafeInteger(id) || id < 0) {
      throw new UsageError(`cannot read controller.quorum.voters "${text}": expected ID@HOST:PORT`);
    }
    const endpoint = parseEndpoint("controller.quorum.voters", name, text.slice(at + 1));
    return { id: id as NodeId, directoryId: ZERO_UUID, endpoints: [endpoint], ...SUPPORTED_KRAFT_VERSIONS };
  });
}

function parseEndpoint(key: string, name: string, text: string): Endpoint {
  const match = /^\[?([^\]]+?)\]?:(\d+)$/.exec(text);
  const port = Number(match?.[2]);
  if (match === null || port > 65535) {
    throw new UsageError(`cannot read ${key} "${text}": expected host:port`);
  }
  return { name, host: match[1]!, port };
}

/** Parses `controller.quorum.bootstrap.servers`. A server's position in the list determines its id in raft. */
function bootstrapServers(config: BrokerConfig): Endpoint[] {
  const key = "controller.quorum.bootstrap.servers";
  return config.get(key).map((text) => parseEndpoint(key, controllerListener(config), text));
}

/** Returns the endpoint of the bootstrap server that raft knows as `id`. */
export function bootstrapEndpoint(config: BrokerConfig, id: NodeId): Endpoint | undefined {
  return bootstrapServers(config)[FIRST_BOOTSTRAP_ID - id];
}

/**
 * The maximum number of voters that join automatically. Five voters tolerate two failures; more voters would make every
 * commit wait for more nodes.
 */
const MAX_AUTOMATIC_VOTERS = 5;

/**
 * Whether controller `id` may now become a voter automatically (KIP-1186). Used only for a controller that is not in
 * `controller.quorum.voters` and has no explicit `process.roles`.
 * - Live controllers join in the order of their ids, until there are five voters. The rest stay observers.
 * - They join in pairs, because an even number of voters tolerates no more failures than the odd number below it.
 * - A controller counts as live if the broker on the same node is unfenced. The controller's own registration cannot
 *   show this, because it never expires. Every node has a broker unless it runs with `--roles controller`.
 */
function mayJoin(image: MetadataImage, voters: readonly Voter[], id: NodeId): boolean {
  const candidates = [...image.controllers.keys()]
    .filter((candidate) => candidate === id || isAlive(image, candidate))
    .filter((candidate) => !voters.some((voter) => voter.id === candidate))
    .sort((left, right) => left - right);
  const turn = candidates.indexOf(id);
  const most = Math.min(MAX_AUTOMATIC_VOTERS, voters.length + candidates.length);
  const target = most % 2 === 0 ? most - 1 : most;
  return turn >= 0 && turn < target - voters.length;
}
