/**
 * Decides whether a node without metadata may form a new cluster. Such a node cannot know whether a cluster exists: its
 * disk may just not be mounted. So a cluster that other machines can join is formed only by an operator's decision.
 */

import { createHash } from "node:crypto";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { isFormattedByKafka } from "../../engine/data_dir/format_mark.ts";
import { formatAddress, isLoopback } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import { configuredListeners, controllerListener, voterAddress } from "../listeners/listeners.ts";
import type { NodeContext } from "../node_context.ts";
import { type ClusterSearchOptions, identify, isAnyInCluster } from "./cluster_search.ts";
import type { Membership } from "./membership.ts";

/**
 * Throws {@link UsageError} if the node would form a cluster by itself, and may not. `isLocal` says that its controller
 * listener stays on loopback, or that the bootstrap servers name it there.
 */
export function checkFormation(
  { config, platform, options }: NodeContext,
  { isEmpty, isFormatted, roles }: Membership,
  { directory, isLocal }: { readonly directory: string; readonly isLocal: boolean },
): void {
  if (!isEmpty || namesPeers(config)) return;
  if (!roles.includes("controller")) {
    throw new UsageError(
      `"${directory}" has no metadata, and a node without the controller role cannot form a cluster. If the node had ` +
        "data, mount its disk. To join a cluster, pass --join HOST:PORT or --controllers",
    );
  }
  if (isFormatted || isFormattedByKafka(platform.disk, directory) || config.get("ephemeral")) return;
  // Kafka's images format an empty volume at each start, and their Compose files for one node rely on that.
  if (options.isContained && (config.get("controller.listen") === null || quorumVoters(config).length > 0)) {
    return;
  }
  const listener = controllerListener(config, 0);
  const address = voterAddress(config) ?? listener.advertised ?? listener.address;
  if (isLocal || isLoopback(address.host) || isLoopback(listener.address.host)) return;
  throw new UsageError(
    `"${directory}" has no metadata, and a node that other machines can join does not form a cluster by itself ` +
      `(its controller is at ${
        address.port === 0 ? address.host || "all addresses" : formatAddress(address)
      }). ` +
      "If the node had data, mount its disk. To join a cluster, pass --join HOST:PORT. To form a new cluster, " +
      `run "sluice cluster format ${directory}" once`,
  );
}

/**
 * Whether a formatted node forms the cluster, and does not join `members`. Kafka's users format every node, so of the
 * nodes in a shared list only the first one does, and only if none of the others is in a cluster already.
 */
export async function isFounder(
  config: BrokerConfig,
  members: readonly Address[],
  search: ClusterSearchOptions,
): Promise<boolean> {
  const own = (["broker", "controller"] as const).flatMap((role) => configuredListeners(config, role))
    .map(({ advertised, address }) => formatAddress(advertised ?? address));
  const others = members.filter((one) => !own.includes(formatAddress(one)));
  const isListedLater = others.length < members.length && others[0] === members[0];
  if (!isListedLater && !await isAnyInCluster(others, search)) return true;
  search.logger.info("this node is formatted, but joins the others", {
    reason: isListedLater ? `only ${formatAddress(members[0]!)} may form the cluster` : "they have a cluster",
  });
  return false;
}

function namesPeers(config: BrokerConfig): boolean {
  const voters = quorumVoters(config);
  return voters.length > 0
    ? voters.some(({ id }) => id !== config.get("node.id"))
    : config.get("controller.quorum.bootstrap.servers").length > 0;
}

/**
 * Derives a cluster id from `controller.quorum.voters`; undefined if that config is not set. The voters of a new
 * cluster cannot ask a running node for the id, and this gives all of them the same one.
 */
export function derivedClusterId(config: BrokerConfig): Uuid | undefined {
  const voters = [...config.get("controller.quorum.voters")].sort().join();
  if (voters === "") return undefined;
  let attempt = 0;
  return uuidFromRandom((length) => {
    const digest = createHash("sha256").update(`${attempt++}:${voters}`).digest();
    return new Uint8Array(digest.subarray(0, length));
  });
}

/**
 * Asks the other listed voters for their cluster id, which is not the derived one if the list has changed since the
 * cluster was formed. Returns undefined if none of them responds with another id.
 */
export async function clusterIdOfVoters(
  config: BrokerConfig,
  search: ClusterSearchOptions,
): Promise<string | undefined> {
  const others = quorumVoters(config).filter(({ id }) => id !== config.get("node.id"));
  const found = await Promise.all(others.map(({ id, endpoints }) => identify(endpoints[0]!, id, search)));
  return found.find((clusterId) => clusterId !== null && clusterId !== derivedClusterId(config)) ?? undefined;
}

/**
 * Called while a node finds no controller. Throws {@link UsageError} if it has taken the derived cluster id, because no
 * voter was running at its start, and they have another one.
 */
export async function checkProvisionalId(
  { config, clusterId }: { readonly config: BrokerConfig; readonly clusterId: string },
  search: ClusterSearchOptions,
): Promise<void> {
  if (clusterId !== derivedClusterId(config) || config.get("cluster.id") !== null) return;
  const found = await clusterIdOfVoters(config, search);
  if (found === undefined) return;
  throw new UsageError(
    `this node has no metadata, and started before the other voters, which belong to cluster ${found}. If it had ` +
      "data, mount its disk. Then start it again, and it joins that cluster",
  );
}
