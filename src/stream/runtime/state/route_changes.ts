/** Finds the harm that a new version of a program would do by sending records another way than the version before. */

import type { Cluster } from "../../../client/cluster.ts";
import { keyPlacementOf } from "../../../client/key_placement.ts";
import { counted } from "../../../core/text/amounts.ts";
import { type Move, movesOf, placementInWords } from "../../graph/placements.ts";
import type { KnownStore, StoreChanges } from "../../graph/store_changes.ts";
import { internalTopics, type Topology } from "../../graph/topology.ts";
import type { Remembered } from "./application.ts";
import { committedRecords, hasCommittedRecord, isUnread, positionsOf, rangesOf } from "./state_checks.ts";

/** How many records of a topic are read to count them. */
const MAX_COUNTED = 10_000;

const SUFFIX = "-repartition";

interface Versions {
  readonly former: Remembered;
  readonly topology: Topology;
  readonly stores: readonly KnownStore[];
}

/** Describes the unprocessed records of repartition topics that would not get to where they were sent. */
export async function strandedRecords(
  cluster: Cluster,
  { former, topology, stores }: Versions,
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
    const amount = await unprocessedIn(cluster, applicationId, topic);
    if (amount === null) continue;
    const name = topic.slice(applicationId.length + 1, -SUFFIX.length);
    problems.push(
      `repartition topic "${topic}" has ${amount}, which ` +
        (internal.has(topic) ? `would not reach store "${missed!.name}"` : "this program would never read") +
        `; to keep them, give the step that wrote them the option { name: "${name}" }, or stop the producers ` +
        `and run the previous version until group "${applicationId}" has no lag`,
    );
  }
  return isLastKnown ? { conflicts: problems, notes: [] } : { conflicts: [], notes: problems };
}

/** The number of records behind the group's positions, in words; null if there are none. */
async function unprocessedIn(cluster: Cluster, groupId: string, topic: string): Promise<string | null> {
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) return null;
  const positions = await positionsOf(cluster, groupId);
  let [count, unread] = [0, 0];
  for (const range of await rangesOf(cluster, topic)) {
    const position = positions.find((one) => one.topic === topic && one.partition === range.partition);
    const start = Math.max(range.start, Number(position?.offset ?? 0));
    // An open transaction hides the records behind it, and some of these may be committed.
    unread += range.highWatermark - range.end;
    for await (const { offset } of committedRecords(cluster, { ...range, start })) {
      if (++count < MAX_COUNTED) continue;
      unread += range.end - offset - 1;
      break;
    }
  }
  if (count + unread === 0) return null;
  return `${unread > 0 ? "up to " : ""}${counted(count + unread, "unprocessed record")}`;
}

/** Describes the stores whose keys would go to other partitions than those that have their rows. */
export async function movedKeys(
  cluster: Cluster,
  { former, topology, stores }: Versions,
): Promise<StoreChanges> {
  const [conflicts, notes]: [string[], string[]] = [[], []];
  const positions = await positionsOf(cluster, topology.applicationId);
  const movesRows = ({ from }: Move) => from.by !== "producers" || !isUnread(positions, from.topic);
  for (const { name, topic, placements = [] } of stores) {
    const before = former.stores.find((one) => one.name === name);
    const moves = movesOf(before ? placementsIn(former, before) : [], placements).filter(movesRows);
    if (moves.length === 0 || (cluster.known(topic)?.partitions.length ?? 0) <= 1) continue;
    if (!await hasCommittedRecord(cluster, topic)) continue;
    let certain = moves.find(({ isCertain }) => isCertain);
    for (const move of moves) {
      const source = [move.from, move.to].find(({ by }) => by === "producers");
      if (certain !== undefined || source === undefined) continue;
      await cluster.refresh([source.topic]);
      if ((await keyPlacementOf(cluster, source.topic) ?? "java") !== "java") certain = move;
    }
    const { from, to } = certain ?? moves[0]!;
    (certain ? conflicts : notes).push(
      `keys ${certain ? "would" : "may"} be separated from their rows in store "${name}": their partitions ` +
        `were chosen by ${placementInWords(from)}, and are now chosen by ${placementInWords(to)}` +
        (certain ? "" : '; if these differ for any key, begin again with "sluice stream reset"'),
    );
  }
  return { conflicts, notes };
}

/** Earlier releases have not recorded placements. Without repartition topics, they were those of the sources. */
function placementsIn({ topics }: Remembered, { placements, sources = [] }: KnownStore) {
  if (placements !== undefined || topics.some((topic) => topic.endsWith(SUFFIX))) return placements ?? [];
  return sources.map((topic) => ({ topic, by: "producers" } as const));
}
