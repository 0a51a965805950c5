/**
 * Startup checks for a new version of an application that routes records differently. They find unprocessed records
 * that would be stranded in repartition topics, and keys that would go to another partition than their state. A
 * conflict prevents the start unless the user accepts it; a note is a warning. `positions` are the group's committed
 * offsets.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { placementOf, prevailingPartitioningOf, sharedHashes } from "../../../client/key_placement.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { type Move, movesOf, type Placement, placementInWords } from "../../graph/placements.ts";
import type { KnownStore, StoreChanges } from "../../graph/store_changes.ts";
import { internalTopics, joinedWith, type Topology } from "../../graph/topology.ts";
import type { Remembered } from "./application.ts";
import { hashEntry } from "./key_placements.ts";
import { committedRecords, hasCommittedRecord, isUnread, rangesOf } from "./state_checks.ts";

/** How many records of a topic are read to count them. */
const MAX_COUNTED = 10_000;

const SUFFIX = "-repartition";

const isOfSource = ({ by }: Placement) => by === "producers";

interface Versions {
  readonly former: Remembered;
  readonly topology: Topology;
  readonly stores: readonly KnownStore[];
  readonly positions: readonly CommittedOffset[];
}

/** Describes the unprocessed records of repartition topics that would not get to where they were sent. */
export async function strandedRecords(
  cluster: Cluster,
  { former, topology, stores, positions }: Versions,
): Promise<StoreChanges> {
  const { applicationId } = topology;
  const internal = internalTopics(topology);
  // `ids` has the topics of the last version. Without it, the topic may have been abandoned long ago.
  const isLastKnown = Object.keys(former.ids).length > 0;
  const problems: string[] = [];
  for (const topic of former.topics.filter((one) => one.endsWith(SUFFIX))) {
    const missed = stores.find(({ name, repartitions }) =>
      !repartitions?.includes(topic) &&
      former.stores.some((one) => one.name === name && one.repartitions?.includes(topic))
    );
    if ((internal.has(topic) && missed === undefined) || (isLastKnown && !(topic in former.ids))) continue;
    const amount = await unprocessedIn(cluster, topic, positions);
    if (amount === null) continue;
    const name = topic.slice(applicationId.length + 1, -SUFFIX.length);
    problems.push(
      `repartition topic "${topic}" has ${amount}, which ` +
        (internal.has(topic)
          ? `would not reach store "${missed!.name}"`
          : "this application would never read") +
        `; to keep them, give the step that wrote them the option { name: "${name}" }, or stop the producers ` +
        `and run the previous version until group "${applicationId}" has no lag`,
    );
  }
  return isLastKnown ? { conflicts: problems, notes: [] } : { conflicts: [], notes: problems };
}

/** The number of records after the group's committed offsets, in words; null if there are none. */
export async function unprocessedIn(
  cluster: Cluster,
  topic: string,
  positions: Versions["positions"],
): Promise<string | null> {
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) return null;
  let count = 0;
  let unread = 0;
  for (const range of await rangesOf(cluster, topic)) {
    const position = positions.find((one) => one.topic === topic && one.partition === range.partition);
    const startOffset = Math.max(range.startOffset, Number(position?.offset ?? 0));
    // An open transaction hides the records behind it, and some of these may be committed.
    unread += range.highWatermark - range.endOffset;
    for await (const { offset } of committedRecords(cluster, { ...range, startOffset })) {
      if (++count < MAX_COUNTED) continue;
      unread += range.endOffset - offset - 1;
      break;
    }
  }
  if (count + unread === 0) return null;
  return `${unread > 0 ? "up to " : ""}${counted(count + unread, "unprocessed record")}`;
}

/**
 * Describes the stores whose keys would go to other partitions than those that have their rows. If one source of a join
 * gets a repartition topic, also saves the producers' partitioner in the application's topic, so that the repartition
 * topic uses it too.
 */
export async function movedKeys(
  cluster: Cluster,
  { former, topology, stores, positions }: Versions,
): Promise<StoreChanges> {
  const conflicts: string[] = [];
  const notes: string[] = [];
  const { applicationId } = topology;
  const internal = internalTopics(topology);
  const movesRows = ({ from }: Move) => !isOfSource(from) || !isUnread(positions, from.topic);
  for (const store of stores) {
    const { name, topic, placements: now = [] } = store;
    const before = placementsIn(former, name);
    const moves = movesOf(before, now).filter(movesRows);
    if (moves.length === 0 || (cluster.known(topic)?.partitions.length ?? 0) <= 1) continue;
    if (!await hasCommittedRecord(cluster, topic)) continue;
    const read = before.filter(isOfSource).map(({ topic }) => topic);
    const met = now.flatMap((one) => joinedWith(topology, one.topic)).filter((one) => !internal.has(one));
    await cluster.refresh([...read, ...met]);
    const shown = (await Promise.all([
      ...read.map((one) => prevailingPartitioningOf(cluster, one, { part: positions })),
      ...met.map((one) => prevailingPartitioningOf(cluster, one)),
    ])).filter(({ keys, isConfigured }) => isConfigured || keys.length > 0);
    const hashes = shown.some((one) => placementOf(one) === "other") ? [] : sharedHashes(shown);
    const noted = (await readEntries(cluster, applicationId)).get(hashEntry(store)) ?? "java";
    const isFollowing = shown.length > 0 && before.every(isOfSource) && met.length > 0;
    const hash = isFollowing ? hashes[0] : hashes.find((one) => one === noted);
    if (hash && hash !== noted) await writeEntry(cluster, applicationId, [hashEntry(store), hash]);
    const certain = moves.find(({ isCertain }) => isCertain) ?? (hash ? undefined : moves[0]);
    const { from, to } = certain ?? moves[0]!;
    // Text has the same bytes whoever writes it, so the hash alone decides.
    const isOfText = moves.every((move) => move.from.keys === "text" && move.to.keys === "text");
    if (!certain && shown.length > 0 && isOfText) continue;
    (certain ? conflicts : notes).push(
      `keys ${certain ? "would" : "may"} be separated from their rows in store "${name}": their partitions ` +
        `were chosen by ${placementInWords(from)}, and are now chosen by ${placementInWords(to)}` +
        (certain ? "" : '; if these differ for any key, begin again with "sluice stream reset"'),
    );
  }
  return { conflicts, notes };
}

/** Earlier releases have not recorded placements. Without repartition topics, they were those of the sources. */
function placementsIn({ topics, stores }: Remembered, name: string): readonly Placement[] {
  const { placements, sources = [] } = stores.find((one) => one.name === name) ?? {};
  if (placements !== undefined || topics.some((topic) => topic.endsWith(SUFFIX))) return placements ?? [];
  return sources.map((topic) => ({ topic, by: "producers" }));
}
