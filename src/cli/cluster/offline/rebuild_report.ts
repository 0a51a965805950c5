/**
 * Builds the report of `sluice cluster recover --from`: what was restored from tiered storage, and what is lost. Losses
 * are measured against the log end offsets in the last metadata backup, so later records are not counted.
 */

import { humanBytes, withCommas } from "../../../common/core/text/amounts.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import type { RebuiltPositions } from "../../../engine/tier/cluster/rebuild/group_positions.ts";
import { partitionKey, type StoredCluster } from "../../../engine/tier/cluster/rebuild/stored_cluster.ts";
import { applicationTopic, SCHEMAS_TOPIC, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";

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

export function describeFound(cluster: StoredCluster, positions: readonly RebuiltPositions[]): string {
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
  const groups = sum(positions.map((one) => one.groups.size));
  return `Cluster ${clusterId}, last backed up at ${new Date(copiedMs).toISOString()}:\n` +
    `  ${withCommas(topics.length)} topics with their configs\n` +
    `  ${withCommas(records)} records (${humanBytes(bytes)})\n` +
    `  ${withCommas(groups)} groups with ${withCommas(sum(positions.map((one) => one.count)))} ` +
    "committed offsets\n" +
    (schemas === null ? "" : "  the schema registry\n");
}

/**
 * Describes the lost data: everything that was never uploaded to remote storage, such as the records after the last
 * closed segment.
 */
export function describeLost(cluster: StoredCluster, positions: readonly RebuiltPositions[]): string {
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
  const movedBack = sum(positions.map((one) => one.movedBack));
  return (lines.length + gaps.length + unreadable.length === 0
    ? "No data loss was detected.\n"
    : "Lost, according to the last backup:\n") +
    shortened(lines) + shortened(gaps) + shortened(unreadable) + describeSegments(cluster) +
    describeTransactions(cluster) + describeApplications(topics, positions) +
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
function describeApplications(topics: readonly TopicImage[], positions: readonly RebuiltPositions[]): string {
  const names = new Set(topics.map(({ name }) => name));
  const changelogs = [...names].filter((name) => name.endsWith("-changelog"));
  const lines = positions.flatMap(({ groups }) => [...groups])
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
