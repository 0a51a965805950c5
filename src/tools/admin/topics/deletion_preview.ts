/** Asks the brokers what a deletion, a trim or retention would free now, and which jobs keep records from retention. */

import { describeLogDirs as logDirsOf } from "../../../client/admin/cluster.ts";
import { describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { partitionsByTopic, type TopicPartition } from "../../../client/leaders.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { firstOf, humanBytes } from "../../../common/core/text/amounts.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { describeLogDirs } from "../../../common/protocol/messages/35_describe_log_dirs.ts";
import { type Effect, effect } from "../effects.ts";

const MAX_NAMED_TOPICS = 5;

/** A job that keeps the records from `offset` on, although the config `limit` would delete some of them. */
export interface Hold {
  readonly offset: number;
  /** Null for a delayed job that no group holds, and empty if the user may not describe the group. */
  readonly groupId: string | null;
  readonly limit: string;
  readonly isUnknown: boolean;
}

/** What one replica loses: the records before `offset`. */
export interface Extent extends TopicPartition {
  readonly offset: number;
  readonly sizeBytes: number;
  /** -1 if no record goes. */
  readonly firstMs: number;
  readonly newestMs: number;
  readonly isUnsearched: boolean;
  readonly held: Hold | null;
}

interface PlannedRetention {
  /** The lowered limits of topics, where -1 is no limit. Without any, the present configs apply. */
  readonly limits: readonly {
    readonly topic: string;
    readonly retentionMs: number;
    readonly retentionBytes: number;
  }[];
  /** A new percentage of the disk for a topic, or with an empty name for the brokers. */
  readonly diskLimit?: { readonly topic: string; readonly percent: number } | null;
  /** The partitions to report on; all by default. */
  readonly partitions?: readonly TopicPartition[] | undefined;
  /** The only broker that the change affects. */
  readonly brokerId?: number | undefined;
}

interface PlannedTrim {
  readonly trims: readonly (TopicPartition & { readonly offset: number })[];
}

/**
 * Returns what each replica would lose, by `keyOf` its partition. Kafka's brokers do not tell, nor does any broker to a
 * user who may not describe the cluster.
 */
export async function deletionExtents(
  cluster: Cluster,
  planned: PlannedRetention | PlannedTrim,
): Promise<Map<string, Extent[]>> {
  const { partitions, brokerId } = "trims" in planned
    ? { partitions: planned.trims, brokerId: undefined }
    : planned;
  if (partitions?.length === 0) return new Map();
  const request = { ...planned, topics: partitions ? partitionsByTopic(partitions) : null, isOptional: true };
  const ids = [...cluster.brokers.keys()].filter((id) => (brokerId ?? id) === id);
  const results = await Promise.all(
    ids.map((id) =>
      cluster.send(id, describeLogDirs, request).then(({ results }) => results, (error) => {
        if (isConnectionError(error)) return [];
        throw error;
      })
    ),
  );
  const extents = results.flat().flatMap(({ topics }) => topics).flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, deletion }) => {
      if (deletion === null) return [];
      const extent = { topic, partition, ...deletion };
      // Followers delete what their leader deletes, although their own configs stay.
      const state = cluster.known(topic)?.partitions[partition];
      return state !== undefined && state.leaderId === brokerId ? state.isr.map(() => extent) : [extent];
    })
  );
  return Map.groupBy(extents, keyOf);
}

/** Names the jobs that keep records, as the subject of a sentence. */
export function holderText({ groupId, isUnknown }: Hold): string {
  if (groupId === null) return "delayed jobs that no worker has received";
  const group = groupId === "" ? "a share group" : `group "${groupId}"`;
  return isUnknown ? `the jobs of ${group}, whose state is unavailable,` : `unfinished jobs of ${group}`;
}

/** Describes the extents of some replicas as a detail of a change; none if they are unknown or empty. */
export function extentDetails(replicas: readonly Extent[] = []): string[] {
  const extents = replicas.filter(({ firstMs }) => firstMs >= 0);
  if (extents.length === 0) return [];
  const timeOf = (ms: number) => new Date(Math.min(ms, 8.64e15)).toISOString();
  const firstMs = extents.reduce((least, one) => Math.min(least, one.firstMs), Infinity);
  const newestMs = extents.reduce((most, one) => Math.max(most, one.newestMs), 0);
  const bytes = humanBytes(sum(extents.map(({ sizeBytes }) => sizeBytes)));
  const where = extents.length > 1 ? ` in ${extents.length} replicas` : "";
  const caveat = extents.some((one) => one.isUnsearched)
    ? ", unless delayed jobs are among these records"
    : "";
  return [`frees about ${bytes}${where}, from ${timeOf(firstMs)} to ${timeOf(newestMs)}${caveat}`];
}

/** The bytes that the extents of some replicas free; no effect if they are unknown or empty. */
export function freedBy(replicas: readonly Extent[] = []): Effect[] {
  return effect(
    "bytes-freed",
    sum(replicas.filter(({ firstMs }) => firstMs >= 0).map(({ sizeBytes }) => sizeBytes)),
  );
}

/**
 * Returns a function that tells how many bytes the deletion of a topic frees, and how many the brokers keep for an
 * undelete and for how long. It leaves out the brokers that do not tell this user. The caller has fetched the metadata of `topics`.
 */
export async function spaceOfDeleted(
  cluster: Cluster,
  topics: readonly string[],
  { isPurged }: { readonly isPurged: boolean },
): Promise<(topic: string) => { readonly effects: Effect[]; readonly keepMs: number }> {
  const places = topics.flatMap((topic) =>
    cluster.known(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? []
  );
  const directories = await logDirsOf(cluster, places, { isOptional: true }).catch(nullIfUntold);
  const replicas = directories?.flatMap((one) => one.replicas) ?? [];
  const keepTimes = new Map(
    await mapConcurrently(
      new Set(replicas.map(({ brokerId }) => brokerId)),
      async (id) => [id, isPurged ? 0 : await keepMsOf(cluster, id)] as const,
    ),
  );
  const byTopic = Map.groupBy(replicas, ({ topic }) => topic);
  return (topic) => {
    const told = (byTopic.get(topic) ?? []).flatMap(({ brokerId, sizeBytes }) => {
      const keepMs = isInternalTopic(topic) ? 0 : keepTimes.get(brokerId) ?? null;
      return keepMs === null ? [] : { keepMs, sizeBytes };
    });
    const byFate = Map.groupBy(told, ({ keepMs }) => keepMs > 0 ? "bytes-kept" as const : "bytes-freed");
    return {
      effects: [...byFate].flatMap(([fate, same]) => effect(fate, sum(same.map((one) => one.sizeBytes)))),
      keepMs: told.reduce((least, { keepMs }) => Math.min(least, keepMs), told[0]?.keepMs ?? 0),
    };
  };
}

/** A user may delete a topic without the permission to describe the brokers, and while some of them are down. */
function nullIfUntold(error: unknown): null {
  if (error instanceof BrokerError || isConnectionError(error)) return null;
  throw error;
}

/** How long a broker keeps the replicas of a deleted topic; null if it does not tell. */
async function keepMsOf(cluster: Cluster, brokerId: number): Promise<number | null> {
  const resource = { type: ConfigResourceType.BROKER, name: String(brokerId) };
  const configs = await describeConfigs(cluster, resource, { isOptional: true }).catch(nullIfUntold);
  if (configs === null) return null;
  const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)?.value;
  return valueOf("test.controls.enable") === "true" ? 0 : Number(valueOf("delete.topic.keep.ms") ?? 0);
}

/** Warns of the jobs that keep records beyond a planned limit. The texts have no offsets, so that a plan stays the same. */
export function holdWarnings(extents: readonly Extent[]): string[] {
  const byHolder = Map.groupBy(extents.filter(({ held }) => held !== null), ({ held }) => holderText(held!));
  return Array.from(byHolder, ([holder, held]) => {
    const topics = [...new Set(held.map(({ topic }) => `"${topic}"`))].sort();
    return `${holder} keep records of ${firstOf(topics, MAX_NAMED_TOPICS)} beyond the limit`;
  }).sort();
}
