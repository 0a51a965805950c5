/**
 * Finds the cluster of a new node, so that nobody has to type a cluster id. Any live node can return the cluster id,
 * the brokers and the voters of the quorum (DescribeCluster, DescribeQuorum).
 */

import { isItself } from "../../client/admin/brokers.ts";
import { ClientConnection, type ClientConnectionOptions } from "../../client/connection/connection.ts";
import { BrokerError, UnreachableError } from "../../client/errors.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { peerEndpoint } from "../../common/metadata/machines.ts";
import { formatAddress, isLoopback, parsePeerAddress } from "../../common/platform/network/address.ts";
import { MEMORY_HOST } from "../../common/platform/network/compose_networks.ts";
import { type Address, type Network, NetworkError } from "../../common/platform/network/network.ts";
import type { Clock, Random } from "../../common/platform/platform.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { metadata } from "../../common/protocol/messages/03_metadata.ts";
import { describeQuorum } from "../../common/protocol/messages/55_describe_quorum.ts";
import { describeCluster } from "../../common/protocol/messages/60_describe_cluster.ts";
import { METADATA_TOPIC } from "../../engine/quorum/files/metadata_log.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { interBrokerListener } from "../login/peer_login.ts";

/** What a new node needs to know about a cluster. */
export interface ClusterFacts {
  readonly clusterId: string;
  /** The controllers that vote. */
  readonly controllers: readonly Address[];
  /** The address of the active controller; null while there is none. */
  readonly leader: Address | null;
  /**
   * The id of the active controller, or -1 if there is none. The id is never stale, because it comes from the active
   * controller's own DescribeQuorum response.
   */
  readonly leaderId: number;
  readonly voterIds: ReadonlySet<number>;
  /** The end of the committed metadata. */
  readonly highWatermark: number;
  /** Every known node id in use. */
  readonly takenIds: ReadonlySet<number>;
}

/** The options of the search. */
export interface ClusterSearchOptions extends ClientConnectionOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The name of the config that lists the nodes to contact, for error messages. Default: `cluster.join`. */
  readonly setting?: string;
  /**
   * The network and login for contacting a broker. By default, brokers are contacted in the same way as controllers.
   */
  readonly brokers?: PeerAccess;
}

/** The network and login for connections to either brokers or controllers. */
export interface PeerAccess {
  readonly network: Network;
  /** The credentials for logging in to the brokers or controllers; null if they require no authentication. */
  readonly login: ClientLogin | null;
}

const FIRST_BACKOFF_MS = 50;
/** How often the waiting message is repeated during startup, in milliseconds. */
const REPEAT_MS = 5_000;

/**
 * Returns a function that logs why startup is waiting. It logs a new reason at once, and repeats an unchanged reason
 * only every few seconds.
 */
export function waitingLog(
  { clock, logger }: Pick<ClusterSearchOptions, "clock" | "logger">,
  message: string,
) {
  let last = "";
  let lastMs = 0;
  return (reason: string): void => {
    const nowMs = clock.monotonicMs();
    if (reason === last && nowMs - lastMs < REPEAT_MS) return;
    last = reason;
    lastMs = nowMs;
    logger.info(message, { reason });
  };
}

/** Queries `members` in turn until one responds. Throws `UnreachableError` if none responds within `timeoutMs`. */
export async function findCluster(
  members: readonly Address[],
  timeoutMs: number,
  options: ClusterSearchOptions,
): Promise<ClusterFacts> {
  const retries = new Retries(options, { backoffMs: FIRST_BACKOFF_MS });
  const logWaiting = waitingLog(options, "waiting for a cluster node to respond before joining");
  while (true) {
    const reasons: string[] = [];
    for (const member of members) {
      try {
        return await queryNode(member, options);
      } catch (error) {
        if (error instanceof UsageError) throw error;
        reasons.push(`${formatAddress(member)}: ${messageOf(error)}`);
      }
    }
    if (!retries.isWithin(timeoutMs)) {
      const { setting = "cluster.join" } = options;
      throw new UnreachableError(`${setting}: no node of the cluster responds (${reasons.join("; ")})`);
    }
    logWaiting(reasons.join("; "));
    await retries.next();
  }
}

/** How long a starting node waits for a node that it can do without. */
const IDENTIFY_MS = 1_000;

/** Whether one of `members` responds as a node of a cluster. */
export async function isAnyInCluster(
  members: readonly Address[],
  options: ClusterSearchOptions,
): Promise<boolean> {
  const ids = await Promise.all(members.map((address) => identify(address, null, options)));
  return ids.some((id) => id !== null);
}

/** Returns the cluster id of the node `id` (null for any) if that node responds at `address`; otherwise null. */
export function identify(
  address: Address,
  id: number | null,
  options: ClusterSearchOptions,
): Promise<string | null> {
  const query = async () => {
    const connection = await openAny(address, { ...options, connectTimeoutMs: IDENTIFY_MS });
    try {
      const { clusterId } = await clusterOf(connection);
      return id === null || await isItself({ send: (_, api, request) => connection.send(api, request) }, id)
        ? clusterId
        : null;
    } finally {
      connection.close();
    }
  };
  // Whatever else is at that address, it is not the node.
  return within(options.timers, 2 * IDENTIFY_MS, query().catch(() => null));
}

async function clusterOf(connection: ClientConnection) {
  const isBroker = connection.versionsOf(metadata) !== undefined;
  const cluster = await connection.send(describeCluster, {
    includeClusterAuthorizedOperations: false,
    endpointType: isBroker ? 1 : 2,
    includeFencedBrokers: isBroker,
  });
  checkError("describe the cluster", cluster.errorCode);
  return cluster;
}

async function queryNode(member: Address, options: ClusterSearchOptions): Promise<ClusterFacts> {
  const connection = await openAny(member, options);
  try {
    const cluster = await clusterOf(connection);
    const quorum = await connection.send(describeQuorum, {
      topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }],
    });
    const partition = quorum.topics[0]?.partitions[0];
    checkError("describe the quorum", quorum.errorCode || (partition?.errorCode ?? 0));
    const endpoints = new Map(
      (quorum.nodes ?? []).map(({ nodeId, listeners }) => [nodeId, listeners[0]] as const),
    );
    const controllers = [...endpoints.values()].filter((one) => one !== undefined);
    if (controllers.length === 0 || controllers.some(({ host }) => host === MEMORY_HOST)) {
      throw new UsageError(
        `${options.setting ?? "cluster.join"}: ${formatAddress(member)} did not report the addresses of ` +
          "its controllers; is it a Sluice node?",
      );
    }
    if (!isLoopback(member.host) && controllers.every(({ host }) => isLoopback(host))) {
      await mustReach(controllers, options);
    }
    const known = [...partition?.currentVoters ?? [], ...partition?.observers ?? []];
    return {
      clusterId: cluster.clusterId,
      controllers: controllers.map(({ host, port }) => ({ host, port })),
      leader: endpoints.get(partition?.leaderId ?? -1) ?? null,
      leaderId: partition?.leaderId ?? -1,
      voterIds: new Set(partition?.currentVoters.map(({ replicaId }) => replicaId)),
      highWatermark: partition?.highWatermark ?? 0,
      takenIds: new Set([
        ...cluster.brokers.map(({ brokerId }) => brokerId),
        ...known.map(({ replicaId }) => replicaId),
      ]),
    };
  } finally {
    connection.close();
  }
}

/** Throws unless one of these controllers, which listen on loopback, is on this machine. */
async function mustReach(controllers: readonly Address[], options: ClusterSearchOptions): Promise<void> {
  for (const controller of controllers) {
    try {
      return (await ClientConnection.open(controller, options)).close();
    } catch (error) {
      if (!(error instanceof NetworkError && UNREACHABLE_CODES.has(error.code))) throw error;
    }
  }
  throw new UnreachableError(
    `its controller listens only on its own machine, at ${
      controllers.map(formatAddress).join()
    }; start that ` +
      "node with --controller-listen HOST:PORT, in a trusted network or with authentication on the controller " +
      "listener of all nodes (listener.security.protocol.map)",
  );
}

/** Connects to a node that may be a broker or a controller. */
async function openAny(member: Address, options: ClusterSearchOptions): Promise<ClientConnection> {
  const open = (access: PeerAccess) => ClientConnection.open(member, { ...options, ...access });
  const controllers = { network: options.network, login: options.login ?? null };
  const { brokers = controllers } = options;
  const isSame = brokers.network === controllers.network && (brokers.login ?? controllers.login) === null;
  let failure: unknown;
  for (const access of isSame ? [controllers] : [brokers, controllers]) {
    try {
      return await open(access);
    } catch (error) {
      if (error instanceof NetworkError && UNREACHABLE_CODES.has(error.code)) throw error;
      const hasNoSasl = error instanceof BrokerError && error.code === ErrorCode.ILLEGAL_SASL_STATE;
      if (hasNoSasl) return await open({ ...access, login: null });
      failure ??= error;
    }
  }
  throw failure;
}

/**
 * Network errors that mean that the node is unreachable. Trying again with other TLS or login settings would fail too.
 */
const UNREACHABLE_CODES: ReadonlySet<string> = new Set(["refused", "unresolved", "timeout"]);

function checkError(what: string, code: number): void {
  if (code === ErrorCode.NONE) return;
  const reason = code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
    ? "add this node's user to super.users of the cluster; the log of the other node shows the user name"
    : null;
  throw new BrokerError(`cannot ${what}`, code, reason);
}

// Finds the current controllers when none of the known controllers is reachable. The controllers may have been replaced
// while this node was down. This node then asks the other nodes that it knows.

export interface ClusterRecallOptions {
  readonly quorum: MetadataQuorum;
  readonly nodeId: number;
  readonly config: BrokerConfig;
  readonly search: ClusterSearchOptions;
}

/**
 * When the controllers are down or overloaded, every broker searches. Asking all others would open a connection for
 * each pair of brokers, so each search asks only a few, chosen at random.
 */
const MAX_ASKED_BROKERS = 4;

/**
 * Queries some brokers in the local metadata, and then the nodes in `cluster.join`, for the current controllers. Passes
 * those to the quorum if they belong to this node's cluster.
 */
export async function recallCluster(options: ClusterRecallOptions): Promise<void> {
  const { quorum, search } = options;
  try {
    const image = await quorum.readAll();
    const met = othersIn(image, options);
    while (met.length > MAX_ASKED_BROKERS) met.splice(search.random.below(met.length), 1);
    met.push(...options.config.get("cluster.join").map((one) => parsePeerAddress(one)));
    if (met.length === 0) return;
    const { clusterId, controllers, leader } = await findCluster(met, 0, search);
    if (clusterId !== image.clusterId || leader === null || quorum.leadership.leaderId >= 0) return;
    search.logger.info("received the addresses of the controllers from another node", {
      controllers: controllers.map(formatAddress).join(),
    });
    quorum.setBootstrapServers(controllers);
  } catch (error) {
    search.logger.debug("no other node knows the controllers", { reason: messageOf(error) });
  }
}

function othersIn({ brokers }: MetadataImage, { nodeId, config }: ClusterRecallOptions): Address[] {
  const listener = interBrokerListener(config);
  return [...brokers.values()].flatMap((broker) => {
    const endpoint = broker.id === nodeId ? undefined : peerEndpoint(broker, listener);
    return endpoint === undefined ? [] : [{ host: endpoint.host, port: endpoint.port }];
  });
}
