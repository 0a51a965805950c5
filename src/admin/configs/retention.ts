/** Finds out what a lower retention does to the records that exist, and to the groups that read them. */

import { type ConfigResource, ResourceType } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { type ConfigEdit, inheritedEdit, loweredLimits } from "../../config/changes/losses.ts";
import { keptOffsets, overtakenGroups } from "../topics/readers.ts";
import { configsOn, type KnownConfigs } from "./known_configs.ts";

/** A shorter time may have been meant as seconds, so it is always worth a warning. */
const PLAUSIBLE_MS = 86_400_000;

interface RetentionEffects {
  /**
   * Whether the plan may omit its warning: the new retention time is at least a day, and the new limits delete no
   * existing record. Always false for broker defaults.
   */
  readonly isHarmless: boolean;
  /** The warning about groups that lose unread records; null if none is known. */
  readonly overtaken: string | null;
}

/** Called while a config change of a topic, a broker or all brokers is planned, if `edit` can delete records. */
export async function retentionEffects(
  cluster: Cluster,
  { resource, edit, known }: {
    readonly resource: ConfigResource;
    readonly edit: ConfigEdit;
    readonly known: KnownConfigs;
  },
): Promise<RetentionEffects> {
  if (resource.type !== ResourceType.TOPIC) {
    const keptOf = async (name: string) => {
      const replicas = cluster.known(name)?.partitions.flatMap((one) => one.replicas) ?? [];
      const id = replicas.find((one) =>
        cluster.brokers.has(one) && ["", String(one)].includes(resource.name)
      );
      const now = id === undefined ? [] : await configsOn(cluster, { type: ResourceType.TOPIC, name }, id);
      const limits = now.length === 0 ? null : loweredLimits(inheritedEdit(edit), now);
      return limits && await keptOffsets(cluster, name, limits);
    };
    return { isHarmless: false, overtaken: await overtakenGroups(cluster, keptOf) };
  }
  const limits = loweredLimits(edit, known.effective[0] ?? []);
  if (limits === null) return { isHarmless: false, overtaken: null };
  const kept = await keptOffsets(cluster, resource.name, limits);
  if (kept.size === 0) {
    return { isHarmless: limits.ms >= PLAUSIBLE_MS && limits.ms < Infinity, overtaken: null };
  }
  const keptOf = (name: string) => Promise.resolve(name === resource.name ? kept : null);
  return { isHarmless: false, overtaken: await overtakenGroups(cluster, keptOf) };
}
