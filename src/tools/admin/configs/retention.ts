/** Finds out what a lower retention does to the records that exist, and to the groups that read them. */

import { type ConfigResource, ResourceType } from "../../../client/admin/configs.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { type ConfigEdit, inheritedEdit, loweredLimits } from "../../../common/config/changes/losses.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { type Cut, deletionExtents, extentDetails } from "../topics/deletion_preview.ts";
import { type KeptOffsets, keptOffsets, overtakenGroups } from "../topics/readers.ts";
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
  /** How many bytes and which time range are deleted, if that is known. */
  readonly details: readonly string[];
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
  const isTopic = resource.type === ResourceType.TOPIC;
  const limitsOf = async (name: string) => {
    if (isTopic) return loweredLimits(edit, known.effective[0] ?? []);
    const replicas = cluster.known(name)?.partitions.flatMap((one) => one.replicas) ?? [];
    const id = replicas.find((one) => cluster.brokers.has(one) && ["", String(one)].includes(resource.name));
    const now = id === undefined ? [] : await configsOn(cluster, { type: ResourceType.TOPIC, name }, id);
    return now.length === 0 ? null : loweredLimits(inheritedEdit(edit), now);
  };
  const names = isTopic ? [resource.name] : (await listTopics(cluster)).map(({ name }) => name);
  const limits = await mapConcurrently(names, limitsOf);
  const kept = new Map<string, KeptOffsets>();
  const cuts = await mapConcurrently([...names.entries()], async ([at, topic]): Promise<Cut[]> => {
    const lowered = limits[at];
    if (!lowered) return [];
    const offsets = await keptOffsets(cluster, topic, lowered);
    kept.set(topic, offsets);
    // The offsets for a size limit are estimates, so the brokers get the limit itself.
    const byTime = lowered.bytes === Infinity
      ? offsets
      : await keptOffsets(cluster, topic, { ...lowered, bytes: Infinity });
    const keptBytes = lowered.bytes === Infinity ? -1 : lowered.bytes;
    return (cluster.known(topic)?.partitions ?? []).map(({ index: partition }) => (
      { topic, partition, offset: byTime.get(keyOf({ topic, partition })) ?? 0, keptBytes }
    ));
  });
  const percent = Number(
    edit.changes.find(({ name }) => name.endsWith("retention.disk.percent"))?.value ?? -1,
  );
  const extents = await deletionExtents(cluster, {
    cuts: cuts.flat(),
    diskLimit: percent >= 0 ? { topic: isTopic ? resource.name : "", percent } : null,
    brokerId: isTopic || resource.name === "" ? undefined : Number(resource.name),
  });
  const deletesRecords = [...kept.values()].some(({ size }) => size > 0);
  const unknown = [...kept.values()].flatMap((offsets) => [...offsets.values()]).filter((one) =>
    one === null
  );
  const retentionMs = isTopic ? limits[0]?.ms ?? Infinity : Infinity;
  return {
    isHarmless: !deletesRecords && retentionMs >= PLAUSIBLE_MS && retentionMs < Infinity,
    overtaken: deletesRecords
      ? await overtakenGroups(cluster, (name) => Promise.resolve(kept.get(name) ?? null))
      : null,
    details: [
      ...extentDetails([...extents.values()].flat()),
      ...unknown.length === 0
        ? []
        : [`an unknown amount goes from ${counted(unknown.length, "unavailable partition")}`],
    ],
  };
}
