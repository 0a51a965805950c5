/**
 * Gives a controller the dynamic security configs of its listeners. They must serve before the node can learn the newest
 * metadata, so they begin with the configs in its own log.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import { brokerConfigs, type MetadataImage } from "../../common/metadata/image.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import type { PortPlans } from "./plan.ts";

/** Returns a copy of `config` whose dynamic configs follow the metadata log, as far as they concern controllers. */
export async function withControllerConfigs(
  config: BrokerConfig,
  { quorum, plans }: { readonly quorum: MetadataQuorum; readonly plans: PortPlans },
): Promise<BrokerConfig> {
  const names = [plans.peers.controllers, ...plans.listeners.filter(({ role }) => role === "controller")]
    .map(({ name }) => `listener.name.${name.toLowerCase()}.`);
  const settingsIn = (image: MetadataImage) =>
    new Map(
      [...brokerConfigs(image, config.get("node.id"))].filter(([name]) =>
        /^(ssl|sasl)\./.test(baseName(name)) &&
        (name === baseName(name) || names.some((prefix) => name.startsWith(prefix)))
      ),
    );
  const stored = await quorum.readAll();
  const copy = config.withOverrides(settingsIn(stored));
  // The node applies its log again from the last snapshot, which must not bring back older configs.
  quorum.onImage((image) => {
    if (image.offset >= stored.offset) copy.setOverrides(settingsIn(image));
  });
  return copy;
}
