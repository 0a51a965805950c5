/**
 * Determines the node's id and its cluster. On the first start, they come from the configs, or else from the cluster
 * that the node joins. Later starts read them from the data directory.
 */

import { type Registrant, registrationRequest } from "../../engine/broker/controller_link/lifecycle.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { ClientConnection } from "../../client/connection/connection.ts";
import { UnreachableError } from "../../client/errors.ts";
import { hasFormatMark, hasMetadata } from "../../engine/data_dir/format_mark.ts";
import { type MetaProperties, readMetaProperties } from "../../engine/quorum/files/meta_properties.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { formatAddress, parsePeerAddress } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { brokerRegistration } from "../../common/protocol/messages/62_broker_registration.ts";
import { type ClusterFacts, type ClusterSearchOptions, findCluster, waitingLog } from "./cluster_search.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { type NodeNotes, readNotes } from "../../engine/data_dir/node_notes.ts";
import { clusterIdOfVoters, derivedClusterId, isFounder } from "./formation.ts";

/** What a node knows about its cluster and its roles before it opens its listeners. */
export interface Membership {
  /** The `meta.properties` of the data directory; null on the first start. */
  readonly existing: MetaProperties | null;
  /** Whether the metadata log has no records. */
  readonly isEmpty: boolean;
  /** Whether the node forms a new cluster, because its empty directory was formatted. */
  readonly isFormatted: boolean;
  /** The id of the node's cluster; undefined if the node chooses one. */
  readonly clusterId: string | undefined;
  /**
   * The cluster that the node joins on its first start. Null if the node creates a cluster, or if this is not its first
   * start.
   */
  readonly joining: ClusterFacts | null;
  readonly roles: readonly string[];
  readonly notes: NodeNotes;
  /** Whether the node is new. It may then take the id of a removed node. */
  readonly joins: boolean;
  /** The addresses at which the node looks for controllers until it learns a controller from its metadata log. */
  readonly controllers: readonly Address[];
}

export type MembershipSearch = ClusterSearchOptions & Parameters<typeof readMetaProperties>[0];

/** How long a node waits for the cluster that it joins, in milliseconds. */
const FIRST_JOIN_TIMEOUT_MS = 30_000;
/** A new node without configured roles does not become a controller if the quorum already has this many voters. */
const MAX_AUTOMATIC_VOTERS = 5;

/**
 * Determines the node's cluster, roles and controllers. Throws `UsageError` if its directory or `cluster.id` belongs to
 * another cluster than the one it joins.
 *
 * A node with metadata starts from its own log, and ignores `cluster.join`. The exception is an additional broker of a
 * machine (`isAdditional`), because the controller of the first broker may have got another port.
 */
export async function findMembership(
  config: BrokerConfig,
  { directory, isAdditional }: { readonly directory: string; readonly isAdditional: boolean },
  search: MembershipSearch,
): Promise<Membership> {
  const existing = readMetaProperties(search, directory);
  const isEmpty = !hasMetadata(search.disk, directory);
  const setting = memberSetting(config, existing);
  const members = config.get(setting).map((one) => parsePeerAddress(one, setting));
  const isFormatted = isEmpty && hasFormatMark(search.disk, directory) &&
    await isFounder(config, members, search);
  const written = readNotes(search.disk, directory);
  // Ignores the saved controllers if there is no `meta.properties`. A missing file means that the first start failed
  // before the node joined.
  const notes = existing === null || isFormatted ? { ...written, controllers: [] } : written;
  const looks = members.length > 0 && (isEmpty && !isFormatted || isAdditional);
  if (members.length > 0 && !isEmpty && !looks) {
    search.logger.info("ignoring cluster.join, because this node has metadata", {
      clusterId: existing?.clusterId,
    });
  }
  const knowsControllers = notes.controllers.length > 0 ||
    quorumVoters(config).length > 0 && existing !== null;
  const found = looks ? await lookFor(members, { ...search, setting }, { knowsControllers }) : null;
  if (existing !== null && found !== null && existing.clusterId !== found.clusterId) {
    throw new UsageError(
      `cluster.join: ${
        members.map(formatAddress).join()
      } is in cluster ${found.clusterId}, but ${directory} ` +
        `belongs to node ${existing.nodeId} of cluster ${existing.clusterId}: give this node another data ` +
        `directory, or start it without joining`,
    );
  }
  const wantedId = config.get("cluster.id");
  if (existing === null && found !== null && wantedId !== null && wantedId !== found.clusterId) {
    throw new UsageError(
      `cluster.id is "${wantedId}", but the cluster at ${members.map(formatAddress).join()} has the id ` +
        `${found.clusterId}; set cluster.id to that id, or remove the config`,
    );
  }
  const controllers = found?.controllers ?? notes.controllers;
  const joining = existing === null ? found : null;
  const derivedId = derivedClusterId(config);
  const storedId = found?.clusterId ?? existing?.clusterId;
  // A derived id is provisional until the node has metadata.
  const isProvisional = wantedId === null && isEmpty && (storedId ?? derivedId) === derivedId;
  const clusterId = wantedId ??
    (isProvisional ? await clusterIdOfVoters(config, search) ?? derivedId : storedId);
  const roles = rolesOf(config, joining);
  return {
    existing,
    isEmpty,
    isFormatted,
    clusterId,
    joining,
    joins: existing === null,
    notes,
    controllers,
    roles,
  };
}

/**
 * Returns the name of the config that lists the nodes to contact at startup. This is normally `cluster.join`. It is
 * `controller.quorum.bootstrap.servers` if a new node has no other way to learn the cluster id.
 */
function memberSetting(config: BrokerConfig, existing: MetaProperties | null) {
  const hasClusterIdSource = existing !== null || config.get("cluster.id") !== null ||
    config.get("cluster.join").length > 0 || config.get("controller.quorum.voters").length > 0;
  return hasClusterIdSource ? "cluster.join" : "controller.quorum.bootstrap.servers";
}

/**
 * Asks the nodes in `members` about their cluster. A node that knows controllers tries once, and returns null if no
 * node responds. Any other node retries, and throws after a timeout.
 */
async function lookFor(
  members: readonly Address[],
  search: ClusterSearchOptions,
  { knowsControllers }: { readonly knowsControllers: boolean },
): Promise<ClusterFacts | null> {
  if (!knowsControllers) {
    return await findCluster(members, FIRST_JOIN_TIMEOUT_MS, search).catch((error) => {
      if (!(error instanceof UnreachableError)) throw error;
      throw new UnreachableError(
        `${error.message}. To form a new cluster, run "sluice cluster format DIR" once, on the first of these nodes`,
      );
    });
  }
  try {
    return await findCluster(members, 0, search);
  } catch (error) {
    if (!(error instanceof UnreachableError)) throw error;
    search.logger.info(
      "the cluster is unreachable; this node starts with the addresses that it saved earlier",
      { reason: messageOf(error) },
    );
    return null;
  }
}

/**
 * Returns the node's roles. If no roles are configured, the node is both broker and controller. In two cases it is only
 * a broker:
 * - A voter list is configured, and the node is not in it.
 * - No voter list is configured, and the cluster already has enough other voters. This applies only to the first start.
 */
function rolesOf(config: BrokerConfig, joining: ClusterFacts | null): readonly string[] {
  const roles = config.get("process.roles");
  if (config.statics.has("process.roles")) return roles;
  const voters = quorumVoters(config);
  const isNamed = voters.some(({ id }) => id === config.get("node.id"));
  const replacesVoter = config.statics.has("node.id") && joining?.voterIds.has(config.get("node.id"));
  const hasEnough = (joining?.controllers.length ?? 0) >= MAX_AUTOMATIC_VOTERS && !replacesVoter;
  const isSpare = voters.length > 0 ? !isNamed : hasEnough;
  return isSpare ? roles.filter((role) => role !== "controller") : roles;
}

/**
 * Returns the id of this node. If no id is configured or stored, the node takes the highest id in the cluster plus one.
 *
 * Two brokers that join at the same time may choose the same id. To detect this, a new broker registers with the
 * controller immediately. If the id is taken, it tries the next one.
 *
 * With `broker.cores`, the ids of a machine's brokers cannot be configured. After a disk loss, each of them takes the
 * id that is registered with its address, and so gets its replicas back. Any other node only warns of that id.
 */
export async function nodeIdOf(
  config: BrokerConfig,
  { existing, joining, roles }: Membership,
  newcomer: Registrant,
  search: MembershipSearch,
): Promise<number> {
  if (config.statics.has("node.id")) {
    const id = config.get("node.id");
    if (id !== joining?.leaderId) return id;
    throw new UsageError(
      `node.id: "${id}" is in use by the active controller of the cluster; set another id, or leave ` +
        "node.id unset",
    );
  }
  if (joining === null) return existing?.nodeId ?? config.get("node.id");
  const free = Math.max(0, ...joining.takenIds) + 1;
  const takesFormerId = config.get("broker.cores") !== "1";
  return roles.includes("broker")
    ? await registerAs({ brokerId: free, takesFormerId }, joining, newcomer, search)
    : free;
}

/** Nodes that join together choose the same id, and the jitter of the back-off separates their next attempts. */
const BACKOFF = { backoffMs: 200, maxBackoffMs: 200 };
const MAX_ATTEMPTS = 50;

/** The id that a new broker asks for. */
interface WantedId {
  readonly brokerId: number;
  readonly wantsFormerId: boolean;
}

async function registerAs(
  first: { readonly brokerId: number; readonly takesFormerId: boolean },
  cluster: ClusterFacts,
  newcomer: Registrant,
  search: MembershipSearch,
): Promise<number> {
  let facts = cluster;
  let { brokerId } = first;
  let wantsFormerId = true;
  let reason = "no controller is active";
  const logWaiting = waitingLog(search, "waiting for a node id from the controller");
  const retries = new Retries(search, BACKOFF);
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    if (facts.leader !== null) {
      try {
        const { errorCode: code, formerId } = await tryId(
          { brokerId, wantsFormerId },
          facts,
          facts.leader,
          newcomer,
          search,
        );
        if (code === ErrorCode.NONE) return brokerId;
        reason = errorInfo(code).name;
        if (formerId >= 0 && first.takesFormerId) brokerId = formerId;
        else if (formerId >= 0) {
          wantsFormerId = false;
          search.logger.warn("this node joins with a new id at the address of a registered node", {
            formerId,
            remedy:
              `run "sluice cluster remove ${formerId}" to move that node's replicas and remove it from the voters; ` +
              `with --node-id ${formerId}, an empty node takes its place instead`,
          });
        } else if (code === ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
          brokerId = Math.max(brokerId + 1, first.brokerId);
        }
      } catch (error) {
        reason = messageOf(error);
      }
    }
    logWaiting(reason);
    await retries.next();
    facts = await findCluster(facts.controllers, FIRST_JOIN_TIMEOUT_MS, search);
  }
  throw new UnreachableError(`cluster.join: failed to get a node id: ${reason}`);
}

async function tryId(
  wanted: WantedId,
  { clusterId }: ClusterFacts,
  leader: Address,
  newcomer: Registrant,
  search: MembershipSearch,
): Promise<{ readonly errorCode: number; readonly formerId: number }> {
  const connection = await ClientConnection.open(leader, search);
  try {
    // The real log directory ids are assigned only after the node has its node id. So this registration uses a
    // temporary directory id, and the broker registers again later.
    const logDirs = [uuidFromRandom((length) => search.random.bytes(length))];
    return await connection.send(
      brokerRegistration,
      registrationRequest(newcomer, { ...wanted, clusterId, logDirs, previousBrokerEpoch: -1, joins: true }),
    );
  } finally {
    connection.close();
  }
}

/** Returns `config` with the node's id, roles and controllers filled in. All components of the node use this config. */
export function settledConfig(
  config: BrokerConfig,
  nodeId: number,
  membership: Membership,
): BrokerConfig {
  const { roles, controllers, isFormatted } = membership;
  const statics = new Map(config.statics);
  if (isFormatted) statics.delete("controller.quorum.bootstrap.servers");
  const settle = (name: string, text: string) => statics.set(name, { text, origin: "node" });
  if (!statics.has("node.id")) settle("node.id", String(nodeId));
  if (!statics.has("broker.id")) settle("broker.id", String(nodeId));
  if (!statics.has("process.roles")) settle("process.roles", roles.join());
  if (statics.has("security.inter.broker.protocol") && !statics.has("inter.broker.listener.name")) {
    settle("inter.broker.listener.name", interBrokerListener(config));
  }
  if (controllers.length > 0) {
    const key = "controller.quorum.bootstrap.servers";
    if (!statics.has(key)) settle(key, controllers.map(formatAddress).join());
  }
  if (controllers.length > 0 && !statics.has("controller.quorum.auto.join.enable")) {
    settle("controller.quorum.auto.join.enable", "true");
  }
  return new BrokerConfig(statics);
}
