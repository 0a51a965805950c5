/** The findings that follow from the records at the offsets beyond which a group does not advance. */

import { topicsAllowing } from "../../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { RangeReader } from "../../../../client/consumer/range_reader.ts";
import { BrokerError, isConnectionError, UnreachableError } from "../../../../client/errors.ts";
import { SHARE_PROTOCOL } from "../../../../client/group/start_offsets.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import { DecodeError } from "../../../../common/core/errors.ts";
import { firstOf } from "../../../../common/core/text/amounts.ts";
import { LimitedRuns } from "../../../../common/core/work/limited_runs.ts";
import { type CompressionName, compressionName } from "../../../../common/records/compression/codec.ts";
import { AclOperation } from "../../../../common/security/acl/names.ts";
import { type GroupFacts, type GroupFinding, LASTING_MS, MAX_NAMES } from "./facts.ts";
import { readingsOf } from "./fetches.ts";
import { departuresWithoutCommit } from "./members.ts";

/** One record, and the marker of its transaction. */
const MAX_LAG_OF_LAST_RECORD = 2;

/** The positions whose batches {@link progressFindings} needs. */
export function positionsToRead(facts: GroupFacts): Position[] {
  return [...refetched(facts), ...abandoned(facts), ...nearEnd(facts)];
}

export function* progressFindings(
  facts: GroupFacts,
  batchAt: NextBatches,
): Generator<GroupFinding> {
  const commitTimestamp = facts.activity?.commitTimestamp ?? -1;
  // A record that was produced after the last commit may simply be waiting for the next one.
  const predatesCommit = (position: Position) =>
    commitTimestamp < 0 || (batchAt(position)?.maxTimestamp ?? Infinity) < commitTimestamp;
  const repeated = refetched(facts).filter(predatesCommit);
  yield* stuckOffsets(repeated.length > 0 ? repeated : abandoned(facts), batchAt);
  const last = nearEnd(facts);
  if (last.length > 0 && last.every((one) => batchAt(one)?.isLastRecord && predatesCommit(one))) {
    yield lagOfOne(facts, last);
  }
}

/**
 * The positions of connections that still fetch where the group stands, although they received records long after
 * their first ones, or long after the last commit.
 */
function refetched(facts: GroupFacts): Position[] {
  const commitAgeMs = facts.activity?.commitAgeMs ?? -1;
  const starts = new Map(facts.partitions.map((one) => [keyOf(one), Number(one.committedOffset ?? 0)]));
  return readingsOf(facts).filter(({ lag, fetches }) =>
    (lag ?? 0) > 0 && fetches.length > 0 &&
    fetches.every(({ firstRecordsAgeMs, lastRecordsAgeMs, partitions }) =>
      lastRecordsAgeMs >= 0 &&
      (commitAgeMs < 0 ? firstRecordsAgeMs : commitAgeMs) - lastRecordsAgeMs >= LASTING_MS &&
      partitions.every((one) => one.offset === starts.get(keyOf(one)))
    )
  ).map((one) => ({ ...one, offset: starts.get(keyOf(one))! }));
}

/** Where a member stood that received records and left without a commit. */
function abandoned({ activity, partitions }: GroupFacts): Position[] {
  const departure = activity && departuresWithoutCommit(activity).at(-1);
  if (departure === undefined) return [];
  // A client that fetches ahead of its application resumes at the committed offsets, and not at its last fetch.
  const committed = partitions.filter(({ committedOffset, lag }) =>
    committedOffset !== null && (lag ?? 0) > 0
  );
  return committed.length > 0
    ? committed.map((one) => ({ ...one, offset: Number(one.committedOffset) }))
    : departure.lastFetch.map((one) => ({ ...one, offset: Number(one.offset) }));
}

function* stuckOffsets(positions: readonly Position[], batchAt: NextBatches): Generator<GroupFinding> {
  const stuck = positions.filter((one) => batchAt(one) !== null);
  if (stuck.length === 0) return;
  const codecs = stuck.map((one) => batchAt(one)?.compression ?? "none");
  const where = stuck.map((one, index) =>
    positionText(one) + (codecs[index] === "none" ? "" : ` (a batch compressed with ${codecs[index]})`)
  );
  const codecCause = codecs.some((codec) => codec !== "none") ? "a client library without that codec, " : "";
  const text =
    `it has not advanced beyond ${firstOf(where, MAX_NAMES)}, although its consumers received records; ` +
    `possible causes are ${codecCause}a record that the application fails to process, or a missing commit`;
  yield { kind: "stuck-offset", text, mayBeNormal: false };
}

/** The committed offsets that are just before the end, if no partition has a larger lag. */
function nearEnd({ description, partitions }: GroupFacts): Position[] {
  const used = partitions.filter(({ endOffset }) => endOffset !== 0);
  const areAllNear = used.every(({ committedOffset, lag, endOffset }) =>
    committedOffset !== null && lag !== null && lag > 0 && lag <= MAX_LAG_OF_LAST_RECORD &&
    Number(committedOffset) + lag === endOffset
  );
  if (!areAllNear || description.protocolType === SHARE_PROTOCOL) return [];
  return used.map((one) => ({ ...one, offset: Number(one.committedOffset) }));
}

function lagOfOne(facts: GroupFacts, positions: readonly Position[]): GroupFinding {
  const text =
    `its committed offset points at the last record of ${firstOf(positions.map(keyOf), MAX_NAMES)}, ` +
    "so a consumer that starts reads that record; if the record was already processed, the application must commit " +
    "the last processed offset plus 1";
  const hasFetchedToEnd = readingsOf(facts).some(({ fetches, endOffset }) =>
    fetches.some(({ offset }) => offset === endOffset)
  );
  const isLasting = hasFetchedToEnd && facts.activity!.commitAgeMs >= LASTING_MS;
  return { kind: "lag-of-one", text, mayBeNormal: !isLasting };
}

// Reads what a group's consumers would receive at an offset. Only the headers of the batches are used.

/** Each position costs a fetch. */
const FETCHES_AT_ONCE = 100;
const FETCH_BYTES = 65_536;

export interface Position extends TopicPartition {
  readonly offset: number;
}

export interface NextBatch {
  readonly compression: CompressionName | undefined;
  /** Whether the position is that of the partition's last record, after which at most markers follow. */
  readonly isLastRecord: boolean;
  readonly maxTimestamp: number;
}

/** Returns null if no record follows, apart from markers and aborted records, and undefined if that is unknown. */
export type NextBatches = (position: Position) => NextBatch | null | undefined;

function positionText(position: Position): string {
  return `${keyOf(position)} at offset ${position.offset}`;
}

/** Reads only from the topics that the user may read. */
export async function readNextBatches(
  cluster: Cluster,
  positions: readonly Position[],
): Promise<NextBatches> {
  const distinct = [...new Map(positions.map((one) => [positionText(one), one])).values()];
  const readable = await topicsAllowing(
    cluster,
    [...new Set(distinct.map(({ topic }) => topic))],
    AclOperation.READ,
  );
  const runs = new LimitedRuns(FETCHES_AT_ONCE);
  const found = new Map(
    await Promise.all(
      distinct.filter(({ topic }) => readable.has(topic)).map(async (one) =>
        [positionText(one), await runs.run(() => nextBatchAt(cluster, one))] as const
      ),
    ),
  );
  return (position) => found.get(positionText(position));
}

async function nextBatchAt(cluster: Cluster, position: Position): Promise<NextBatch | null | undefined> {
  const { offset } = position;
  try {
    const reader = new RangeReader(cluster, position, {
      from: offset,
      maxBytes: FETCH_BYTES,
      isolation: "read_committed",
      errorRetryMs: 0,
      emptyRetryMs: 0,
    });
    const [first, second] = (await reader.next())?.batches ?? [];
    const hasReachedEnd = reader.offset >= reader.highWatermark;
    if (first === undefined) return hasReachedEnd ? null : undefined;
    return {
      compression: compressionName(first.compressionId),
      isLastRecord: hasReachedEnd && second === undefined && first.lastOffset === offset,
      maxTimestamp: Number(first.maxTimestamp),
    };
  } catch (error) {
    const isUnreadable = [BrokerError, UnreachableError, DecodeError].some((type) => error instanceof type);
    if (isUnreadable || isConnectionError(error)) return undefined;
    throw error;
  }
}
