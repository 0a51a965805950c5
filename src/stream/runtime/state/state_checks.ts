/** Checks that an application's stores are still consistent with its committed offsets and changelogs. */

import { topicConfigValues } from "../../../client/admin/configs.ts";
import { createTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { type StartingPoint, startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { CoordinatorClient } from "../../../client/group/coordinator_client.ts";
import { DEAD, GroupAdmin } from "../../../client/group/group_admin.ts";
import { type CommittedOffset, fetchOffsets } from "../../../client/group/group_offsets.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { KnownStore } from "../../graph/store_changes.ts";
import { idOfBytes } from "../../stores/rows/key_codec.ts";
import type { Changelog } from "../../graph/topology.ts";
import { BrokerError } from "../../../client/errors.ts";

const JSON_STRINGS_AND_NUMBERS = /"(?:[^"\\]|\\.)*"|-?\d[\d.]{15,}(?:e[+-]\d+)?/g;

export function isDenied(error: unknown): boolean {
  return error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}

/** The offsets that the group has committed. */
export function positionsOf(cluster: Cluster, groupId: string): Promise<readonly CommittedOffset[]> {
  const coordinator = new CoordinatorClient(cluster, groupId);
  return fetchOffsets(cluster, coordinator, groupId, null, { requireStable: false })
    .finally(() => coordinator.close());
}

/** Whether a group with these `positions` has yet to commit its first record of `topic`. */
export const isUnread = (positions: readonly CommittedOffset[], topic: string): boolean =>
  !positions.some((one) => one.topic === topic && one.offset > 0);

/**
 * Returns the topics in `unknown` that were really deleted. `unknown` lists the topics that are missing from the
 * metadata.
 *
 * Returns an empty list if the group has no committed offsets. The application is then starting for the first time, and
 * the topics may not have been created yet.
 */
export async function lostTopics(
  cluster: Cluster,
  groupId: string,
  unknown: readonly string[],
): Promise<string[]> {
  if (unknown.length === 0 || (await positionsOf(cluster, groupId)).length === 0) return [];
  // Asks the controller whether the topics exist, with a validate-only CreateTopics request. A broker's metadata may be
  // stale.
  const trials = unknown.map((name) => ({ name, partitions: 1, replicationFactor: 1, configs: [] }));
  const results = await createTopics(cluster, trials, { validateOnly: true });
  return results.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ name }) => name);
}

/**
 * True if the changelogs hold state but the consumer group is gone. The group was deleted, or its offsets have expired.
 */
export async function hasLostGroup(
  cluster: Cluster,
  groupId: string,
  changelogs: readonly string[],
): Promise<boolean> {
  if (changelogs.length === 0) return false;
  const admin = new GroupAdmin(cluster, groupId);
  const isGone = async () => (await admin.describe()).state === DEAD;
  if (!await isGone()) return false;
  for (const topic of changelogs) {
    // Checks the group a second time. Another instance may have joined the group and written this changelog record
    // after the first check.
    if (await hasCommittedRecord(cluster, topic)) return await isGone();
  }
  return false;
}

/** The offsets of a partition. `endOffset` is the last stable offset. */
type Range = StartingPoint & { readonly highWatermark: number };

export async function rangesOf(cluster: Cluster, topic: string): Promise<Range[]> {
  const places = (await cluster.topic(topic)).partitions.map(({ index }) => ({ topic, partition: index }));
  const points = await startingPoints(cluster, places, { at: "start" }, "read_committed");
  const highs = await findOffsets(cluster, places, { timestamp: LATEST, isolation: "read_uncommitted" });
  return points.map((point, at) => ({ ...point, highWatermark: highs[at]! }));
}

export async function* committedRecords(cluster: Cluster, range: Range): AsyncGenerator<FetchedRecord> {
  const { startOffset: from, endOffset: to } = range;
  for await (const piece of new RangeReader(cluster, range, { from, to, isolation: "read_committed" })) {
    yield* piece.records();
  }
}

export async function hasCommittedRecord(cluster: Cluster, topic: string): Promise<boolean> {
  for (const range of await rangesOf(cluster, topic)) {
    for await (const _ of committedRecords(cluster, range)) return true;
  }
  return false;
}

/**
 * Describes the state stores in which an earlier release has kept a key with an integer from 2^53 on. That release
 * rounded such a key, so the exact key would start a new row. Only the descriptions of those releases lack a `route`.
 */
export async function roundedKeys(cluster: Cluster, former: readonly KnownStore[]): Promise<string[]> {
  const problems: string[] = [];
  for (const { name, topic, route, keys, isFilled } of former) {
    if (route !== undefined || isFilled || keys !== "json" || cluster.known(topic) === undefined) continue;
    const number = await firstRoundedKeyIn(cluster, topic);
    if (number === undefined) continue;
    problems.push(
      `store "${name}" has a key with the rounded number ${number}, which exact keys would not find`,
    );
  }
  return problems;
}

async function firstRoundedKeyIn(cluster: Cluster, topic: string): Promise<string | undefined> {
  for (const range of await rangesOf(cluster, topic)) {
    for await (const { key } of committedRecords(cluster, range)) {
      const tokens = key === null ? null : idOfBytes(key).match(JSON_STRINGS_AND_NUMBERS);
      const number = tokens?.find((token) => Math.abs(Number(token)) > Number.MAX_SAFE_INTEGER);
      if (number !== undefined) return number;
    }
  }
  return undefined;
}

/**
 * Describes the state stores that keep their rows forever, although retention deletes records from their changelogs.
 */
export async function retentionLosses(cluster: Cluster, changelogs: readonly Changelog[]): Promise<string[]> {
  const topics = changelogs.filter(({ retentionMs }) => retentionMs === null).map(({ topic }) => topic);
  return [...await topicConfigValues(cluster, topics, "cleanup.policy")].filter(([, policy]) =>
    policy.includes("delete")
  )
    .map(([topic, policy]) =>
      `a store may lose rows, because retention deletes records from its changelog "${topic}"; it has ` +
      `cleanup.policy=${policy}, so set that to compact`
    );
}

/**
 * Returns the start offsets of the changelog partitions that have lost records.
 *
 * Checks only changelogs that must keep their records forever. In these changelogs, a start offset above 0 proves that
 * records were deleted, because compaction never moves the start offset.
 */
export async function trimmedStarts(
  cluster: Cluster,
  changelogs: readonly Changelog[],
): Promise<Record<string, number>> {
  const places = changelogs.filter(({ retentionMs }) => retentionMs === null).flatMap(({ topic }) =>
    cluster.known(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? []
  );
  const starts = places.length === 0 ? [] : await findOffsets(cluster, places, { timestamp: EARLIEST });
  return Object.fromEntries(
    places.map(({ topic, partition }, at) => [`${topic}-${partition}`, starts[at]!] as const)
      .filter(([, start]) => start > 0),
  );
}
