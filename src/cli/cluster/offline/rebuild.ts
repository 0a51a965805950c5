/** `sluice cluster recover --from URL`: makes a data directory from the tiered storage of a lost cluster. */

import { brokerTable, definitionIn } from "../../../common/config/table.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { nodeId as asNodeId } from "../../../common/core/ids.ts";
import { humanBytes, withCommas } from "../../../common/core/text/amounts.ts";
import { applicationTopic, SCHEMAS_TOPIC, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import { baseOffsetOf } from "../../../engine/tier/catalogue/object_keys.ts";
import { writeDirectory } from "../../../features/restore/data_directory.ts";
import type { RestoredGroups } from "../../../features/restore/groups.ts";
import { storedSnapshot } from "../../../features/tier_recovery/rebuild/stored_snapshot.ts";
import {
  findCluster,
  partitionKey,
  type StoredCluster,
} from "../../../features/tier_recovery/rebuild/stored_cluster.ts";
import { CLUSTERS } from "../../../engine/tier/store/marked_store.ts";
import { hasObject } from "../../../engine/tier/store/object_store.ts";
import { StoreNote } from "../../../engine/tier/store/store_note.ts";
import { type CliContext, ExitCode, print, say } from "../../context.ts";
import { openStoreAt } from "../../shared/connection/store_access.ts";
import { checkEmpty, fillNewDirectory } from "../../shared/node/new_directory.ts";
import { shellWord } from "../../../common/core/text/shell_word.ts";
import type { RecoverOptions } from "./recover.ts";

/** The default data directory of `sluice broker`. */
const DEFAULT_DIRECTORY = "sluice-data";

export async function rebuildCluster(
  options: RecoverOptions & { readonly from: string },
  context: CliContext,
): Promise<number> {
  const { from, directory = DEFAULT_DIRECTORY } = options;
  const { platform } = context;
  checkEmpty(context, directory);
  const store = await openStoreAt(from, options, context);
  await say(context, `reading ${from}\n`);
  const cluster = await findCluster(store, options.cluster, platform);
  checkEnds(cluster);
  const former = [...cluster.image.brokers.keys()];
  const nodeId = asNodeId(options.nodeId ?? Math.min(...former, former.length === 0 ? 1 : Infinity));
  const groups = await fillNewDirectory(context, directory, async () => {
    const groups = await writeDirectory(storedSnapshot(cluster), platform, { directory, nodeId });
    // Saves the URL of the tiered storage in the data directory, so that the node can detect a mistyped URL in its
    // config. With a wrong URL, the node would otherwise start with empty tiered storage.
    if (await hasObject(store, CLUSTERS + cluster.clusterId)) {
      await new StoreNote(platform.disk, directory).write(from);
    }
    return groups;
  });
  await print(context, describeFound(cluster, groups) + describeLost(cluster, groups));
  const others = former.filter((id) => id !== nodeId);
  await print(context, nextSteps({ ...options, directory }, { nodeId, others }));
  return ExitCode.DONE;
}

/**
 * Throws if the last segment of a partition has an unreadable manifest. Without this check, the rebuilt partition would
 * end before that segment. New records would then reuse the segment's offsets and replace its records.
 */
function checkEnds({ partitions }: StoredCluster): void {
  for (const { faults, inForce, deletedTo } of partitions) {
    for (const [key, reason] of faults) {
      if (baseOffsetOf(key) < (inForce.at(-1)?.to ?? deletedTo)) continue;
      throw new CommandError(
        `cannot rebuild from the segment ${key}: ${reason}. The segment may hold the newest records of ` +
          "the partition. Try again. To rebuild without those records, delete the object first",
      );
    }
  }
}

/** Returns the instructions and command lines for starting the rebuilt cluster. */
function nextSteps(
  { from, config, set, directory }: RecoverOptions & { readonly from: string; readonly directory: string },
  { nodeId, others }: { readonly nodeId: number; readonly others: readonly number[] },
): string {
  // Repeats the user's --set options, but masks passwords, so that no secret appears in the output.
  const given = set.filter(([name]) => name !== "remote.storage.url").map(([name, value]) =>
    ` --set ${shellWord(`${name}=${definitionIn(brokerTable, name)?.type === "password" ? "..." : value}`)}`
  ).join("");
  const settings =
    (config === undefined ? `--set remote.storage.url=${shellWord(from)}` : `--config ${shellWord(config)}`) +
    given;
  const start = `  sluice broker --data-dir ${shellWord(directory)} --node-id ${nodeId} ${settings}\n`;
  const join = others.map((id) =>
    `  sluice broker --data-dir NEW --node-id ${id} ${settings} --join HOST:9092\n`
  );
  return `\n"${directory}" is now the data directory of node ${nodeId}. Start it with its previous settings:\n${start}` +
    (join.length === 0
      ? ""
      : `Then start the other nodes, each with an empty directory:\n${join.slice(0, 4).join("")}`) +
    "While the old cluster runs, the new one only reads the storage. It takes over when the old one has stopped.\n";
}

// Builds the report of `sluice cluster recover --from`: what was restored from tiered storage, and what is lost. Losses
// are measured against the log end offsets in the last metadata backup, so later records are not counted.

/** The maximum number of lines for each kind of loss. */
const MAX_LINES = 20;
/**
 * Internal topics that the report omits. Each is either restored in a separate step, or not needed by the new cluster.
 */
const RESTORED = new Set(["__consumer_offsets", "__transaction_state"]);

function reportedTopics({ image, schemas, shares }: StoredCluster): TopicImage[] {
  const isRestored = (name: string) =>
    RESTORED.has(name) || name === SCHEMAS_TOPIC && schemas !== null ||
    name === SHARE_STATE_TOPIC && shares.size > 0;
  return [...image.topics.byId.values()].filter(({ name }) => !isRestored(name));
}

function namesOf({ offsets, jobs }: RestoredGroups): string[] {
  return [...new Set([...offsets, ...jobs].map(({ group }) => group))];
}

function describeFound(cluster: StoredCluster, groups: RestoredGroups): string {
  const { clusterId, copiedMs, partitions, schemas } = cluster;
  const records = sum(
    partitions.map(({ startOffset, endOffset, missing }) =>
      endOffset - startOffset - sum(missing.map(({ from, to }) => to - from))
    ),
  );
  const bytes = sum(
    partitions.flatMap(({ inForce, repairable }) => [...inForce.map(({ segment }) => segment), ...repairable])
      .map((one) => one.sizeBytes),
  );
  const topics = reportedTopics(cluster);
  const offsets = groups.offsets.length + groups.jobs.filter(({ state }) => state.startOffset >= 0).length;
  return `Cluster ${clusterId}, last backed up at ${new Date(copiedMs).toISOString()}:\n` +
    `  ${withCommas(topics.length)} topics with their configs\n` +
    `  ${withCommas(records)} records (${humanBytes(bytes)})\n` +
    `  ${withCommas(namesOf(groups).length)} groups with ${withCommas(offsets)} committed offsets\n` +
    (schemas === null ? "" : "  the schema registry\n");
}

/**
 * Describes the lost data: everything that was never uploaded to tiered storage, such as the records after the last
 * closed segment.
 */
function describeLost(cluster: StoredCluster, groups: RestoredGroups): string {
  const { unknownFolders, partitions } = cluster;
  const topics = reportedTopics(cluster);
  const stored = new Map(partitions.map((one) => [partitionKey(one.topicId, one.index), one.endOffset]));
  const lines = topics.flatMap((topic) => lostIn(topic, cluster, stored));
  const gaps = partitions.flatMap((one) =>
    one.missing.map(({ from, to }) =>
      `  ${one.topic}-${one.index}: offsets ${from} to ${to - 1}, ${
        from === one.startOffset ? "at the beginning" : to === one.endOffset ? "at the end" : "in the middle"
      }`
    )
  );
  const unreadable = partitions.flatMap((one) => one.unreadable).map((key) =>
    `  ${key}: cannot be read, because its manifest is missing`
  );
  const unused = sum(partitions.map(({ faults }) => faults.size));
  const movedBack = [...groups.offsets, ...groups.jobs].filter(({ isLowered }) => isLowered).length;
  return (lines.length + gaps.length + unreadable.length === 0
    ? "No data loss was detected.\n"
    : "Lost, according to the last backup:\n") +
    shortened(lines) + shortened(gaps) + shortened(unreadable) + describeSegments(cluster) +
    describeTransactions(cluster) + describeApplications(topics, groups) +
    (movedBack === 0 ? "" : "Committed offsets that were moved back because they pointed to lost records: " +
      `${withCommas(movedBack)}\n`) +
    (unused === 0
      ? ""
      : `Segments that cannot be used: ${withCommas(unused)}; "sluice log verify" names them\n`) +
    (unknownFolders.length === 0
      ? ""
      : "Topics that were deleted, or created after the last metadata backup. The cluster deletes them " +
        "from remote storage after remote.storage.takeover.hold.ms, so copy what you need before then: " +
        `${unknownFolders.slice(0, MAX_LINES).join(", ")}\n`);
}

function describeSegments({ partitions }: StoredCluster): string {
  const empty = partitions.flatMap(({ withoutBatches }) => withoutBatches).map((key) => `  ${key}`);
  const counted = (count: number, text: string) => count === 0 ? "" : `${text}: ${withCommas(count)}\n`;
  return (empty.length === 0 ? "" : `Segments whose batches are missing or truncated:\n${shortened(empty)}`) +
    counted(
      sum(partitions.map(({ repairable }) => repairable.length)),
      "Complete segments whose manifests the cluster will rebuild",
    ) +
    counted(
      sum(partitions.map(({ objects }) => objects.foreign.length)),
      "Objects that are ignored because their cluster was replaced by a restored or rebuilt one",
    );
}

/**
 * Warns that transactions may be incomplete. Each partition is restored up to the end of its own stored data, so a
 * transaction may survive in one partition and not in another.
 */
function describeTransactions({ image, partitions }: StoredCluster): string {
  const isUsed = image.topics.byName.has("__transaction_state") ||
    partitions.some((one) => one.hasTransactions);
  if (!isUsed || partitions.length === 0) return "";
  const cut = partitions.flatMap(({ topic, index, cutTransactions }) =>
    cutTransactions.map(({ producerId, firstOffset }) =>
      `  ${topic}-${index}: the transaction of producer ${producerId} from offset ${firstOffset} has lost ` +
      "its end marker"
    )
  );
  return "Transactions may be incomplete: if some of their records are lost, consumers read the rest as " +
    "committed, even with read_committed.\n" +
    `${shortened(cut)}`;
}

/** Changelogs are compacted and therefore never uploaded, while the offsets of their applications are restored. */
function describeApplications(topics: readonly TopicImage[], groups: RestoredGroups): string {
  const names = new Set(topics.map(({ name }) => name));
  const changelogs = [...names].filter((name) => name.endsWith("-changelog"));
  const lines = namesOf(groups)
    .filter((id) => names.has(applicationTopic(id)) && changelogs.some((name) => name.startsWith(`${id}-`)))
    .map((id) => `  ${id}`);
  if (lines.length === 0) return "";
  return 'Stream applications that would continue with empty stores; run "sluice stream reset" for each, so that ' +
    `it reprocesses its input:\n${shortened(lines)}`;
}

function lostIn(topic: TopicImage, { ends }: StoredCluster, stored: ReadonlyMap<string, number>): string[] {
  const losses = topic.partitions.map((_, index) => {
    const key = partitionKey(topic.id, index);
    const endOffset = stored.get(key) ?? 0;
    return { index, endOffset, count: Math.max(0, (ends.get(key) ?? 0) - endOffset) };
  }).filter(({ count }) => count > 0);
  if (losses.every(({ endOffset }) => endOffset === 0)) {
    const count = sum(losses.map((one) => one.count));
    return count === 0
      ? []
      : [`  ${topic.name}: all ${withCommas(count)} records; none is in remote storage`];
  }
  return losses.map(({ index, endOffset, count }) =>
    `  ${topic.name}-${index}: the newest ${withCommas(count)} records; the log continues at offset ` +
    `${endOffset}`
  );
}

function shortened(lines: readonly string[]): string {
  const more = lines.length - MAX_LINES;
  return lines.slice(0, MAX_LINES).map((line) => `${line}\n`).join("") +
    (more > 0 ? `  and ${withCommas(more)} more\n` : "");
}
