/** Reads what a node's own metadata log says about addresses, before the node opens its listeners. */

import type { MetadataImage } from "../../common/metadata/image.ts";
import { peerEndpoint } from "../../common/metadata/machines.ts";
import { isLoopback } from "../../common/platform/network/address.ts";
import { readCommitMark } from "../../engine/quorum/files/commit_mark.ts";
import { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../../engine/quorum/options.ts";
import { interBrokerListener } from "../login/peer_login.ts";

export type StoredNode = Pick<
  QuorumOptions,
  "config" | "directory" | "platform" | "logger" | "meta" | "joins"
>;

/** Throws the errors of {@link MetadataQuorum.open}. */
export async function storedImage(node: StoredNode): Promise<MetadataImage> {
  const transport = { send: () => Promise.reject(new Error("the quorum is not started")) };
  const quorum = await MetadataQuorum.open({ ...node, canBeVoter: true, endpoints: [], transport });
  return await quorum.readAll().finally(() => quorum.shutdown(0));
}

/** Whether other machines use the node's controller. The configs of the node that created a cluster do not tell. */
export function isKnownToPeers(node: StoredNode, { brokers, controllers }: MetadataImage): boolean {
  const { config, meta: { nodeId }, platform, directory } = node;
  if (controllers.get(nodeId)?.endpoints.some(({ host }) => isLoopback(host))) return false;
  // Additional brokers on this machine (`broker.cores`) share its host and are not controllers, so they do not count.
  const hosts = new Set(
    [...brokers.values()].map((one) => peerEndpoint(one, interBrokerListener(config))?.host),
  );
  return hosts.size > 1 || [...controllers.keys()].some((id) => id !== nodeId) ||
    // The log may have lost the records that name them.
    (readCommitMark(platform.disk, directory)?.voters ?? 1) > 1;
}
