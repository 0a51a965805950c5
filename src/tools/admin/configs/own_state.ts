/** Prevents a change of broker defaults, such as a short retention, from deleting records of internal topics. */

import { type ConfigResource, ResourceType } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { guardOwnState, OWN_STATE_TOPICS } from "../topics/own_state.ts";
import { configsOn } from "./known_configs.ts";
import { type ConfigEdit, delaysCompaction, inheritedEdit, lossesOf } from "../../../common/config/changes/losses.ts";

/** Size limits cause only a warning: clusters often set them for all topics, and internal topics rarely reach them. */
const SIZE_LIMIT = /\.(bytes|percent)$/;

/**
 * Checks a config change for one broker or for all brokers. Throws if an internal topic inherits the change and would
 * lose records, unless `force` is set or only a size limit causes the loss. Otherwise returns a warning for each
 * affected topic. Replicas on stopped brokers are not checked.
 */
export async function guardInheritors(
  cluster: Cluster,
  { resource, edit }: { readonly resource: ConfigResource; readonly edit: ConfigEdit },
  options: { readonly force?: boolean },
): Promise<string[]> {
  const changes = inheritedEdit(edit).changes.filter(({ name }) => !delaysCompaction(name));
  const withoutSizeLimits = changes.filter(({ name }) => !SIZE_LIMIT.test(name));
  const warnings = new Set<string>();
  await cluster.refresh(OWN_STATE_TOPICS);
  for (const name of OWN_STATE_TOPICS) {
    for (const id of new Set(cluster.known(name)?.partitions.flatMap(({ replicas }) => replicas))) {
      if (!cluster.brokers.has(id) || (resource.name !== "" && resource.name !== String(id))) continue;
      const now = await configsOn(cluster, { type: ResourceType.TOPIC, name }, id);
      if (now.length === 0 || lossesOf({ ...edit, changes }, now).length === 0) continue;
      if (lossesOf({ ...edit, changes: withoutSizeLimits }, now).length > 0) {
        guardOwnState("change a default that deletes records of", name, options);
      }
      warnings.add(`this also applies to the internal topic "${name}", which inherits it`);
    }
  }
  return [...warnings];
}
