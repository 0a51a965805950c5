/**
 * Ties an exported offset to a record, so that an import finds the same place in a copy of the topic. Imported records
 * get new offsets wherever the original had gaps: from retention, trimming, compaction or transaction markers.
 *
 * The anchor is the last record that the group has read, or the next one if the log has no earlier record.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecord } from "../../client/consumer/fetched.ts";
import { RangeReader } from "../../client/consumer/range_reader.ts";
import { topicsAllowing } from "../../client/admin/access/permissions.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST, reachableOffsets } from "../../client/offsets.ts";
import type { Long } from "../../core/bytes/long.ts";
import { messageOf } from "../../core/errors.ts";
import { counted } from "../../core/text/amounts.ts";
import { mapConcurrently } from "../../core/work/concurrently.ts";
import { crc32c } from "../../records/checksums/crc32c.ts";
import { AclOperation } from "../../security/acl/names.ts";
import { OperationError } from "../errors.ts";
import { mirroredTopics } from "../mirrors/topics.ts";
import { type Infer, integer, long, named, struct } from "../schema.ts";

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
    const partitions = cluster.known(place.topic)!.partitions.length;
    return start === undefined || end === undefined
      ? []
      : [[keyOf(place), { ...place, start, end, partitions }]];
  }));
}

async function anchorIn(cluster: Cluster, log: Log, committed: number): Promise<Anchor | undefined> {
  const ofLog = { committed, logStart: log.start, logEnd: log.end, partitions: log.partitions };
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
  if (found) return found;
  await scan(cluster, log, { from: Math.max(committed, log.start), visit: (record) => (keep(record), true) });
  return found;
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
 * Returns the offset that the anchor's record has in `log`; null if it has none. Among equal records the search takes
 * the earliest, so that the group repeats records rather than skips them.
 */
async function locate(cluster: Cluster, log: Log, anchor: Anchor): Promise<number | null> {
  let found: number | null = null;
  const isAnchor = (record: FetchedRecord) => checksumOf(record) === anchor.checksum;
  const shifted = anchor.offset - Math.max(0, anchor.logStart - log.start);
  for (const from of new Set([shifted, anchor.offset])) {
    const visit = (record: FetchedRecord) => (found = isAnchor(record) ? record.offset : null, true);
    await scan(cluster, log, { from, to: from + 1, visit });
    if (found !== null) return found;
  }
  const timestamp = Number(anchor.timestamp);
  const [from = -1] = timestamp < 0 ? [log.start] : await findOffsets(cluster, [log], { timestamp });
  await scan(cluster, log, {
    from,
    visit(record) {
      if (record.timestamp === anchor.timestamp && isAnchor(record)) found = record.offset;
      // The original log may have lost the record to retention, and is then not read to its end.
      return found !== null || (log.start > anchor.offset && record.timestamp > anchor.timestamp);
    },
  });
  return found;
}

/** Whether a log that lacks the anchor's record may still have the exported offsets, as after compaction or an edit. */
async function mayHaveSameOffsets(cluster: Cluster, log: Log, anchor: Anchor): Promise<boolean> {
  if (log.start < anchor.logStart || (log.end > 0 && log.end < anchor.logEnd)) return false;
  let hasOtherRecord = false;
  const visit = ({ timestamp }: FetchedRecord) => hasOtherRecord = timestamp !== anchor.timestamp;
  await scan(cluster, log, { from: anchor.offset, to: anchor.offset + 1, visit });
  return !hasOtherRecord;
}

function refusal(log: Log, { committed }: Anchor, reason: string): OperationError {
  return new OperationError(
    "conflict",
    `cannot import offset ${committed} of ${keyOf(log)}: ${reason}`,
    'Import all records first, into as many partitions. To commit the offset as it is, remove its field "anchor".',
  );
}

async function translated(cluster: Cluster, log: Log, anchor: Anchor): Promise<number> {
  const { committed } = anchor;
  // The copy of a partition without records starts again at 0, and the group has read nothing of it.
  if (anchor.offset === NO_RECORD) return log.end < anchor.logStart ? log.start : committed;
  const found = await locate(cluster, log, anchor);
  const hasMoved = found !== null && found !== anchor.offset;
  if (log.partitions < anchor.partitions || (hasMoved && log.partitions > anchor.partitions)) {
    throw refusal(
      log,
      anchor,
      `the exported topic had ${counted(anchor.partitions, "partition")}, and this one has ${log.partitions}`,
    );
  }
  if (found === null) {
    if (await mayHaveSameOffsets(cluster, log, anchor)) return committed;
    throw refusal(
      log,
      anchor,
      "this partition has other offsets, and lacks the record that shows where the group continues",
    );
  }
  const next = anchor.offset < committed ? found + 1 : found;
  if (found !== anchor.offset || next >= committed) return found === anchor.offset ? committed : next;
  // The exported partition had a gap after the record, which a copy has closed.
  let hasRecord = false;
  await scan(cluster, log, { from: next, to: committed, visit: () => hasRecord = true });
  return hasRecord || log.end < committed ? next : committed;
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
  const logs = await readableLogs(cluster, anchored.filter(({ topic }) => mirrored?.has(topic) !== true));
  return await mapConcurrently(positions, async (one) => {
    const log = logs.get(keyOf(one));
    return log && isAnchored(one) ? { ...one, offset: await translated(cluster, log, one.anchor!) } : one;
  });
}
