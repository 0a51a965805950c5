/**
 * Finds the current controllers when none of the known controllers is reachable. The controllers may have been replaced
 * while this node was down. This node then asks the other nodes that it knows.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { peerEndpoint } from "../../common/metadata/machines.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { formatAddress, parsePeerAddress } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { type ClusterSearchOptions, findCluster } from "./cluster_search.ts";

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
