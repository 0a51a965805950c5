/**
 * Finds the groups and stream applications ("programs") that are harmed when a topic is deleted, gets more partitions
 * or a lower retention, so that the plan can warn of them. Best effort: those that cannot be read are left out.
 */

import { describeLogDirs } from "../../../client/admin/cluster.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import { listTransactions } from "../../../client/admin/transactions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError, UnreachableError } from "../../../client/errors.ts";
import { describeGroups, listGroups } from "../../../client/group/group_admin.ts";
import { lagsOf } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { EARLIEST, LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { APPLICATION_ENTRY, readEntries } from "../../../client/stream_application.ts";
import type { RetentionLimits } from "../../../common/config/changes/losses.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import { APPLICATION_TOPIC, applicationOf, applicationsAmong } from "../../../common/core/topic_names.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { letterRanges, letterTopicOf } from "../groups/letters.ts";
import { listUserGroups } from "../groups/redrive_position.ts";
import type { Extent } from "./deletion_preview.ts";
import { listProducers } from "./describe.ts";

const MAX_NAMED = 5;

function named(kind: string, names: readonly string[]): string {
  return `${kind}${names.length > 1 ? "s" : ""} ${firstOf(names.map((name) => `"${name}"`), MAX_NAMED)}`;
}

/**
 * Turns a broker or connection error into an empty result. A user may change a topic without the permission to see its
 * readers, and while some brokers are down.
 */
function emptyIfUnavailable(error: unknown): never[] {
  if (error instanceof BrokerError || error instanceof UnreachableError || isConnectionError(error)) {
    return [];
  }
  throw error;
}

/**
 * The part of an application's entry that names the topics whose partitions matter. Older releases wrote only
 * `sources`.
 */
interface ApplicationEntry {
  readonly joined?: readonly string[];
  /** Empty until the application has run. */
  readonly ids?: Readonly<Record<string, string>>;
  readonly stores: readonly {
    readonly placements?: readonly { readonly topic: string }[];
    readonly sources?: readonly string[];
  }[];
}

async function hasStatePartitionedBy(cluster: Cluster, application: string, topic: string): Promise<boolean> {
  const text = (await readEntries(cluster, application)).get(APPLICATION_ENTRY);
  try {
    const { stores, joined = [], ids } = JSON.parse(text ?? "") as ApplicationEntry;
    if (ids !== undefined && Object.keys(ids).length === 0) return false;
    return joined.includes(topic) ||
      stores.some(({ placements, sources = [] }) =>
        (placements?.map((one) => one.topic) ?? sources).includes(topic)
      );
  } catch {
    // The application itself reports an entry that it cannot read.
    return false;
  }
}

/** The stream applications that have topics of their own. */
async function listPrograms(cluster: Cluster): Promise<string[]> {
  return applicationsAmong((await listTopics(cluster).catch(emptyIfUnavailable)).map(({ name }) => name));
}

/** Returns a function that names the stream application whose state is in one of `topics`; null for any other topic. */
export async function stateTexts(
  cluster: Cluster,
  topics: readonly string[],
): Promise<(topic: string) => string | null> {
  const applications = topics.some((name) => APPLICATION_TOPIC.test(name)) ? await listPrograms(cluster) : [];
  return (topic) => {
    const owner = applicationOf(topic, applications);
    return owner === undefined ? null : `part of the state of stream application "${owner}"`;
  };
}

/**
 * Warns of the stream applications whose state is divided like a topic that gets more partitions; null if there is
 * none.
 */
export async function endedApplications(cluster: Cluster, topic: string): Promise<string | null> {
  const applications = await listPrograms(cluster);
  const owner = applicationOf(topic, applications);
  const found = await Promise.all(
    applications.map((id) =>
      id === owner
        ? [id]
        : hasStatePartitionedBy(cluster, id, topic).then((keeps) => keeps ? [id] : [], emptyIfUnavailable)
    ),
  );
  const ended = found.flat().sort();
  if (ended.length === 0) return null;
  const moved = owner === undefined ? "; keys move, so it must then read this topic with repartition()" : "";
  return `this stops the ${named("stream application", ended)}, whose state is kept by partition; only ` +
    `"sluice stream reset", which deletes that state, lets it run again${moved}`;
}

/**
 * Returns a function that names the groups which read a topic now, and the stream applications which have written to
 * it. An application is known by its transactional ids, which are the name of its group and a UUID.
 */
export async function usesOf(cluster: Cluster): Promise<(topic: string) => Promise<string[]>> {
  const groups = await listGroups(cluster, { onUnreachable: () => {} }).catch(emptyIfUnavailable);
  const active = await describeGroups(cluster, groups.filter(({ state }) => state !== "Empty"))
    .then((described) => [...described.values()], emptyIfUnavailable);
  const ids = new Set(groups.map(({ groupId }) => groupId));
  const applications = new Map<string, string>();
  for (const { transactionalId, producerId } of await listTransactions(cluster).catch(emptyIfUnavailable)) {
    const id = /^(.+)-[\w-]{22}$/.exec(transactionalId)?.[1];
    if (id !== undefined && ids.has(id)) applications.set(String(producerId), id);
  }
  const phrase = (verb: string, kind: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${verb} by ${named(kind, [...new Set(names)].sort())}`];
  return async (topic) => {
    const producers = applications.size === 0
      ? []
      : await listProducers.run(cluster, { topic }).then((one) => one.producers, emptyIfUnavailable);
    const readers = active.filter(({ members }) => members.some(({ assigned }) => assigned?.has(topic)));
    return [
      ...phrase(
        "written",
        "stream application",
        producers.flatMap((one) => applications.get(String(one.producerId)) ?? []),
      ),
      ...phrase("read", "group", readers.map(({ groupId }) => groupId)),
    ];
  };
}

/** The first retained offset of each partition that loses records, by `keyOf`; null if its offsets are unknown. */
export type KeptOffsets = ReadonlyMap<string, number | null>;

/** Estimates which records of a topic are beyond `limits`, also on Kafka. The caller has fetched its metadata. */
export async function keptOffsets(
  cluster: Cluster,
  topic: string,
  { ms, bytes }: RetentionLimits,
): Promise<KeptOffsets> {
  const places = cluster.known(topic)?.partitions.map((_, partition) => ({ topic, partition })) ?? [];
  const since = Math.max(0, cluster.options.clock.wallMs() - ms);
  const [starts, youngest, ends] = await Promise.all(
    [EARLIEST, ms === Infinity ? EARLIEST : since, LATEST].map((timestamp) =>
      reachableOffsets(cluster, places, timestamp).catch((error) =>
        new Map<string, number>(emptyIfUnavailable(error))
      )
    ),
  );
  const directories = bytes === Infinity
    ? []
    : await describeLogDirs(cluster, places).catch(emptyIfUnavailable);
  const replicas = Map.groupBy(directories.flatMap((one) => one.replicas), keyOf);
  const kept = new Map<string, number | null>();
  for (const key of places.map(keyOf)) {
    const start = starts!.get(key);
    const young = youngest!.get(key);
    const end = ends!.get(key);
    if (start === undefined || young === undefined || end === undefined) {
      kept.set(key, null);
      continue;
    }
    const sizes = replicas.get(key)?.map(({ sizeBytes, remote }) =>
      remote === null ? sizeBytes : Math.max(sizeBytes, remote.sizeBytes + remote.copyLagBytes)
    );
    // No request tells the offset at a byte position, so all records count as equally large.
    const fitting = Math.floor((end - start) * bytes / Math.max(1, ...sizes ?? []));
    const offset = Math.max(young < 0 ? end : young, sizes === undefined ? start : end - fitting);
    if (offset > start) kept.set(key, offset);
  }
  return kept;
}

/** The partitions of `topics` in which a queue has dead-letter records left to redrive. */
async function unredrivenPartitions(cluster: Cluster, group: string, topics: ReadonlySet<string>) {
  const topic = await letterTopicOf(cluster, group);
  const ranges = topics.has(topic) ? await letterRanges(cluster, { group, topic }) : [];
  return ranges.filter(({ begin, end }) => begin < end)
    .map(({ partition, begin }) => ({ topic, partition, committedOffset: begin, groupId: group }));
}

/** The partitions of `topics` in which groups have records left to read, or queues have some left to redrive. */
export async function unreadPartitions(cluster: Cluster, topics: ReadonlySet<string>) {
  const find = async () => {
    const groups = await listUserGroups(cluster, { onUnreachable: () => {} });
    // A member that is stuck before its first commit loses records too.
    const described = await describeGroups(cluster, groups.filter(({ state }) => state !== "Empty"));
    const unread = (await lagsOf(cluster, groups, described)).flatMap((lags, at) =>
      (lags ?? []).filter(({ topic, lag }) => lag !== 0 && topics.has(topic))
        .map((one) => ({ ...one, groupId: groups[at]!.groupId }))
    );
    const unredriven = await mapConcurrently(
      groups.filter(({ protocolType }) => protocolType === SHARE_PROTOCOL),
      ({ groupId }) => unredrivenPartitions(cluster, groupId, topics).catch(emptyIfUnavailable),
    );
    return [...unread, ...unredriven.flat()];
  };
  return await find().catch(emptyIfUnavailable);
}

/** Names the groups that lose records in these partitions, as a list with one text or none. */
export function unreadDetails(partitions: readonly { readonly groupId: string }[]): string[] {
  const groups = [...new Set(partitions.map(({ groupId }) => groupId))].sort();
  return groups.length === 0 ? [] : [`${named("group", groups)} would lose unread records`];
}

/**
 * Warns of the groups that have not read the records which a lower retention deletes. `kept` has the records beyond the
 * limits by topic, and `extents` says which of them go now, where the brokers tell. The texts have no counts, so that
 * the plan stays the same while the groups read on.
 */
export async function overtakenGroups(
  cluster: Cluster,
  { topics, kept, extents }: {
    readonly topics: readonly string[];
    readonly kept: ReadonlyMap<string, KeptOffsets>;
    readonly extents: ReadonlyMap<string, readonly Extent[]>;
  },
): Promise<string[]> {
  const byFate = Map.groupBy(await unreadPartitions(cluster, new Set(topics)), (one) => {
    const next = one.committedOffset ?? 0;
    const isBeyond = next < (kept.get(one.topic)?.get(keyOf(one)) ?? 0);
    const replicas = extents.get(keyOf(one));
    if (replicas === undefined ? isBeyond : replicas.some(({ offset }) => next < offset)) return "lost";
    return isBeyond && replicas!.every(({ held }) => next < (held?.offset ?? Infinity)) ? "beyond" : "kept";
  });
  const lost = byFate.get("lost") ?? [];
  const losers = new Set(lost.map(({ groupId }) => groupId));
  const later = [...new Set(byFate.get("beyond")?.map(({ groupId }) => groupId)).difference(losers)].sort();
  return [
    ...unreadDetails(lost),
    ...later.length === 0
      ? []
      : [`unread records of ${named("group", later)} are beyond the limit, but do not go yet`],
  ];
}
