/**
 * Ties an exported offset to a record, so that an import finds the same place in a copy of the topic. Imported records
 * get new offsets wherever the original had gaps: from retention, trimming, compaction or transaction markers.
 *
 * The anchor is the last record that the group has read, or the next one if the log has no earlier record. The
 * topic itself and its mirrors keep the offset. In any other topic the group continues at that record, or the import is
 * refused.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { topicsAllowing } from "../../../client/admin/access/permissions.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST, reachableOffsets } from "../../../client/offsets.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import { OperationError } from "../errors.ts";
import { mirroredTopics } from "../mirrors/topics.ts";
import { type Infer, integer, long, named, optional, string, struct } from "../schema.ts";

export const anchor = named(
  "OffsetAnchor",
  struct({
    committed: integer({ description: "The exported offset. The anchor is ignored if `offset` was edited." }),
    logStart: integer({ description: "The first offset of the partition." }),
    logEnd: integer({ description: "The end offset of the partition." }),
    partitions: integer({ description: "The number of partitions of the topic." }),
    offset: integer({ description: "The offset of the record; -1 if all records were deleted." }),
    timestamp: long(),
    checksum: integer({ description: "A checksum of the record's key and value." }),
    equalBefore: optional(
      integer({ description: "The number of earlier records with this timestamp and checksum." }),
    ),
    topicId: optional(string()),
  }, {
    description: "The record next to an offset, by which an import finds the offset in a copy of the topic.",
  }),
);
type Anchor = Infer<typeof anchor>;

interface Position extends TopicPartition {
  readonly offset: Long;
  readonly anchor?: Anchor | undefined;
}

/** The committed records of a partition are those from `start` up to, but without, `end`. */
interface Log extends TopicPartition {
  readonly start: number;
  readonly end: number;
  readonly partitions: number;
  readonly topicId: string;
}

const NO_RECORD = -1;
/** The factor by which the search for the previous record widens, as it passes a gap. */
const WIDENING = 16;

function checksumOf({ key, value }: FetchedRecord): number {
  return ((key === null ? 0 : crc32c(key) * 31) + (value === null ? 0 : crc32c(value))) % 2 ** 32;
}

/** Calls `visit` with the committed records from `from` up to `to`, until it returns true. */
async function scan(
  cluster: Cluster,
  log: Log,
  { from, to = log.end, visit }: { from: number; to?: number; visit(record: FetchedRecord): boolean },
): Promise<void> {
  if (from < log.start || from >= Math.min(to, log.end)) return;
  const range = { from, to: Math.min(to, log.end), isolation: "read_committed", maxBytes: 65_536 } as const;
  for await (const piece of new RangeReader(cluster, log, range)) {
    for (const record of piece.records()) if (visit(record)) return;
  }
}

/** The logs of those `places` that this user may read, and that have a leader. */
async function readableLogs(cluster: Cluster, places: readonly TopicPartition[]): Promise<Map<string, Log>> {
  const topics = [...new Set(places.map(({ topic }) => topic))];
  if (topics.length === 0) return new Map();
  await cluster.refresh(topics);
  const allowed = await topicsAllowing(cluster, topics, AclOperation.READ);
  const led = [
    ...new Map(places.map(({ topic, partition }) => [keyOf({ topic, partition }), { topic, partition }]))
      .values(),
  ]
    .filter(({ topic, partition }) =>
      allowed.has(topic) && (cluster.known(topic)?.partitions[partition]?.leaderId ?? -1) >= 0
    );
  const starts = await reachableOffsets(cluster, led, EARLIEST);
  const ends = await reachableOffsets(cluster, led, LATEST, "read_committed");
  return new Map(led.flatMap((place) => {
    const [start, end] = [starts.get(keyOf(place)), ends.get(keyOf(place))];
    const { partitions: { length: partitions }, topicId } = cluster.known(place.topic)!;
    return start === undefined || end === undefined
      ? []
      : [[keyOf(place), { ...place, start, end, partitions, topicId }]];
  }));
}

async function anchorIn(cluster: Cluster, log: Log, committed: number): Promise<Anchor | undefined> {
  const ofLog = {
    committed,
    logStart: log.start,
    logEnd: log.end,
    partitions: log.partitions,
    topicId: log.topicId,
  };
  if (log.start > 0 && log.start >= log.end) {
    return { ...ofLog, offset: NO_RECORD, timestamp: -1, checksum: 0 };
  }
  let found: Anchor | undefined;
  const keep = (record: FetchedRecord) => {
    const { offset, timestamp } = record;
    found = { ...ofLog, offset, timestamp, checksum: checksumOf(record) };
  };
  for (let to = Math.min(committed, log.end), width = 1; !found && to > log.start; width *= WIDENING) {
    const from = Math.max(log.start, to - width);
    await scan(cluster, log, { from, to, visit: (record) => (keep(record), false) });
    to = from;
  }
  if (found === undefined) {
    await scan(cluster, log, {
      from: Math.max(committed, log.start),
      visit: (record) => (keep(record), true),
    });
  }
  if (found === undefined) return undefined;
  let equalBefore = 0;
  await scanEqual(cluster, log, { anchor: found, to: found.offset, visit: () => (equalBefore++, false) });
  return { ...found, equalBefore };
}

/** Calls `visit` with the offset of each record that has the anchor's timestamp and checksum, until it returns true. */
async function scanEqual(
  cluster: Cluster,
  log: Log,
  { anchor, to = log.end, visit }: { anchor: Anchor; to?: number; visit(offset: number): boolean },
): Promise<void> {
  const timestamp = Number(anchor.timestamp);
  const [from = -1] = timestamp < 0 ? [log.start] : await findOffsets(cluster, [log], { timestamp });
  await scan(cluster, log, {
    from,
    to,
    visit: (one) =>
      one.timestamp === anchor.timestamp && checksumOf(one) === anchor.checksum && visit(one.offset),
  });
}

/** Adds an anchor to each offset above 0 whose partition has a readable record. A failed read goes to `onFailure`. */
export async function withAnchors<T extends Position>(
  cluster: Cluster,
  positions: readonly T[],
  onFailure: (warning: string) => void,
): Promise<T[]> {
  const logs = await readableLogs(cluster, positions.filter(({ offset }) => offset > 0));
  return await mapConcurrently(positions, async (one) => {
    const log = logs.get(keyOf(one));
    if (log === undefined || typeof one.offset !== "number" || one.offset === 0) return one;
    const anchor = await anchorIn(cluster, log, one.offset).catch((error) =>
      void onFailure(
        `the offset of ${keyOf(one)} is valid only for the original records: ${messageOf(error)}`,
      )
    );
    return anchor === undefined ? one : { ...one, anchor };
  });
}

/**
 * Returns the offset that the anchor's record has in `log`; null if it has none. Without `equalBefore`, the earliest of
 * several equal records counts, unless one of them is still at the exported offset.
 */
async function locate(cluster: Cluster, log: Log, anchor: Anchor): Promise<number | null> {
  const { equalBefore, offset } = anchor;
  const equal: number[] = [];
  const visit = (at: number) =>
    equal.push(at) > (equalBefore ?? Infinity) || (equalBefore === undefined && at >= offset);
  await scanEqual(cluster, log, { anchor, visit });
  return equalBefore === undefined && equal.includes(offset) ? offset : equal[equalBefore ?? 0] ?? null;
}

function refusal(place: TopicPartition, { committed }: Anchor, reason: string): OperationError {
  return new OperationError(
    "conflict",
    `cannot import offset ${committed} of ${keyOf(place)}: ${reason}`,
    'Import all records first, into as many partitions. To commit the offset as it is, remove its field "anchor".',
  );
}

async function translated(cluster: Cluster, log: Log, anchor: Anchor): Promise<number> {
  const { committed } = anchor;
  const isOriginal = anchor.topicId === log.topicId && log.topicId !== ZERO_UUID;
  // The original topic may have been trimmed, and then restored from an export.
  if (isOriginal && (anchor.offset >= log.start || anchor.offset === NO_RECORD)) return committed;
  // The copy of a partition without records starts again at 0, and the group has read nothing of it.
  if (anchor.offset === NO_RECORD) return log.start;
  if (!isOriginal && log.partitions !== anchor.partitions) {
    const reason = `the exported topic had ${
      counted(anchor.partitions, "partition")
    }, and this one has ${log.partitions}`;
    throw refusal(log, anchor, reason);
  }
  // Records that were trimmed before the anchor count among its equals, so the earliest one is the safe choice.
  const found = await locate(cluster, log, isOriginal ? { ...anchor, equalBefore: 0 } : anchor);
  if (found === null && isOriginal) return committed;
  if (found === null) {
    throw refusal(log, anchor, "this partition lacks the record at which the group continues");
  }
  return anchor.offset < committed ? found + 1 : found;
}

/** Replaces each offset that has an anchor with the offset of the same place in this cluster's partition. */
export async function withTranslatedOffsets<T extends Position>(
  cluster: Cluster,
  positions: readonly T[],
): Promise<T[]> {
  const isAnchored = ({ anchor, offset }: Position) => anchor?.committed === offset;
  const anchored = positions.filter(isAnchored);
  // A mirror has the offsets of its source, even if it lacks the records yet.
  const mirrored = await mirroredTopics(cluster, [...new Set(anchored.map(({ topic }) => topic))]);
  const logs = await readableLogs(cluster, anchored.filter(({ topic }) => !mirrored.has(topic)));
  return await mapConcurrently(positions, async (one) => {
    const log = logs.get(keyOf(one));
    // The commit itself fails for a missing partition.
    const exists = cluster.known(one.topic)?.partitions[one.partition] !== undefined;
    if (!isAnchored(one) || mirrored.has(one.topic) || !exists) return one;
    if (log === undefined) throw refusal(one, one.anchor!, "its records cannot be read");
    return { ...one, offset: await translated(cluster, log, one.anchor!) };
  });
}
