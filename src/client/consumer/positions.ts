/** Resolves a start position, such as "the last hour", to an offset in each partition. */

import type { Long } from "../../common/core/bytes/long.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import type { LeaderResponse, TopicPartition } from "../leaders.ts";
import { EARLIEST, findOffsets, type Isolation, LATEST, offsetCall } from "../offsets.ts";
import { withTails } from "./tail.ts";

/** A start position for all partitions. */
export type Position =
  | { readonly at: "start" }
  | { readonly at: "end" }
  | { readonly at: "offset"; readonly offset: number }
  /** `count` offsets after the start of each partition, but not beyond its end. */
  | { readonly at: "head"; readonly count: number }
  /** The last `count` records of each partition. */
  | { readonly at: "tail"; readonly count: number }
  /** The first record at or after this timestamp, or the end if there is no such record. */
  | { readonly at: "time"; readonly timestampMs: Long }
  /** The same for a time before now; after now if `ms` is negative. */
  | { readonly at: "ago"; readonly ms: number };

/** The position, with a relative time converted to an absolute time. */
export function absolutePosition(position: Position, nowMs: number): Exclude<Position, { at: "ago" }> {
  return position.at === "ago" ? { at: "time", timestampMs: nowMs - position.ms } : position;
}

/** The current start and end of a partition, and the offset at which reading starts. */
export interface StartingPoint extends TopicPartition {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly offset: number;
}

/**
 * Resolves a position to start offsets. An explicit offset is returned unchanged even if it is out of range; the caller
 * handles that case.
 */
export async function startingPoints(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  given: Position,
  isolation: Isolation = "read_uncommitted",
): Promise<StartingPoint[]> {
  const position = absolutePosition(given, cluster.options.clock.wallMs());
  const at = (timestamp: Long) => findOffsets(cluster, partitions, { timestamp, isolation });
  const [starts, ends, found] = await Promise.all([
    at(EARLIEST),
    at(LATEST),
    // Replaces a negative time by 0, because ListOffsets gives negative timestamps special meanings. No record is older
    // than 1970.
    position.at === "time" ? at(position.timestampMs < 0 ? 0 : position.timestampMs) : [],
  ]);
  const points = partitions.map(({ topic, partition }, index) => {
    const startOffset = starts[index]!;
    const endOffset = ends[index]!;
    const offset = offsetOf(position, startOffset, endOffset, found[index] ?? -1);
    return { topic, partition, startOffset, endOffset, offset };
  });
  return position.at === "tail"
    ? await withTails(cluster, points, { count: position.count, isolation })
    : points;
}

/**
 * Asks one leader, once, for the offset of a position in each of its partitions. Each has its own error code. The
 * positions "offset", "head", "tail" and "ago" instead use {@link startingPoints}, which ignores `brokerId`, retries
 * and throws.
 */
export async function askPosition(
  cluster: Cluster,
  brokerId: number,
  places: readonly TopicPartition[],
  { position, isolation }: { readonly position: Position; readonly isolation: Isolation },
): Promise<readonly (LeaderResponse<number> | undefined)[]> {
  const at = (timestamp: Long) => offsetCall(cluster, { timestamp, isolation }).ask(brokerId, places);
  if (position.at === "start" || position.at === "end") {
    return await at(position.at === "end" ? LATEST : EARLIEST);
  }
  if (position.at === "time") {
    // The end is asked for first. A record that comes between the two requests is then not skipped.
    const ends = await at(LATEST);
    const found = await at(position.timestampMs < 0 ? 0 : position.timestampMs);
    return found.map((one, index) => one?.errorCode === ErrorCode.NONE && one.result < 0 ? ends[index] : one);
  }
  const points = await startingPoints(cluster, places, position, isolation);
  return points.map(({ offset }) => ({ errorCode: ErrorCode.NONE, result: offset }));
}

function offsetOf(
  position: ReturnType<typeof absolutePosition>,
  startOffset: number,
  endOffset: number,
  timed: number,
): number {
  switch (position.at) {
    case "start":
      return startOffset;
    case "end":
      return endOffset;
    case "offset":
      return position.offset;
    case "head":
      return Math.min(endOffset, startOffset + position.count);
    case "tail":
      return Math.max(startOffset, endOffset - position.count);
    case "time":
      return timed < 0 ? endOffset : timed;
  }
}
