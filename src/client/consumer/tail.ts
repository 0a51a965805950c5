/**
 * Finds the last N records of a partition. Subtracting N from the end offset is not enough, because not every offset
 * holds a visible record. Transaction markers, aborted records and records removed by compaction use offsets too.
 */

import { DecodeError } from "../../common/core/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import type { TopicPartition } from "../leaders.ts";
import type { Isolation } from "../offsets.ts";
import type { StartingPoint } from "./positions.ts";
import { RangeReader, WithheldError } from "./range_reader.ts";

/** The maximum size of one fetch, in bytes. */
const PIECE_BYTES = 262_144;
/**
 * How many bytes the search for the last N records may read. `all` is divided equally among the partitions, but every
 * partition gets at least `each`.
 */
const MAX_BYTES = { all: 33_554_432, each: 1_048_576 } as const;
/** Upper limit of backward steps in the search. Each step covers twice as many offsets as the previous one. */
const MAX_STEPS = 8;
/**
 * The search for the last records moves backwards from the partition's end. Its first step covers at least this many
 * offsets.
 */
const FIRST_STEP = 100;
/** How many partitions are read at once. */
const MAX_PARALLEL = 16;

interface TailOptions {
  /** How many records are wanted. */
  readonly count: number;
  readonly isolation: Isolation;
  /** Whether the search reads every record that it counts, without limits, and throws if it cannot. */
  readonly isExact?: boolean;
}

interface SearchOptions extends TailOptions {
  /** The maximum number of bytes to read from the partition. */
  readonly maxBytes: number;
}

/**
 * Finds, for each partition, the offset at which its last `count` visible records begin. The offsets in `points` are
 * first estimates: the end offset minus `count`. Throws `WithheldError` if a broker keeps returning no records.
 */
export async function withTails(
  cluster: Cluster,
  points: readonly StartingPoint[],
  options: TailOptions,
): Promise<StartingPoint[]> {
  const found: StartingPoint[] = [];
  const maxBytes = options.isExact ? Infinity : Math.max(MAX_BYTES.each, MAX_BYTES.all / points.length);
  while (found.length < points.length) {
    const group = points.slice(found.length, found.length + MAX_PARALLEL);
    found.push(
      ...await Promise.all(
        group.map(async (point) => ({
          ...point,
          offset: await tailOffset(cluster, point, { ...options, maxBytes }),
        })),
      ),
    );
  }
  return found;
}

/**
 * Finds the offset at which the last `count` records begin. If the search hits its limits or cannot read the partition,
 * fewer than `count` records may follow the returned offset.
 */
async function tailOffset(
  cluster: Cluster,
  point: StartingPoint,
  options: SearchOptions,
): Promise<number> {
  const { count, isExact } = options;
  const { startOffset, endOffset } = point;
  let from = point.offset;
  if (from === startOffset || from === endOffset) return from;
  const tail = new Tail(cluster, point, options);
  try {
    if ((!isExact && await tail.beginsDense(from, endOffset)) || !await tail.read(from, endOffset)) {
      return from;
    }
    let step = Math.max(count, FIRST_STEP);
    for (let steps = 0; (isExact || steps < MAX_STEPS) && tail.missing > 0 && from > startOffset; steps++) {
      const next = Math.max(startOffset, from - step);
      if (!await tail.read(next, from)) return from;
      from = tail.first ?? next;
      step *= 2;
    }
    return from;
  } catch (error) {
    if (isExact || error instanceof WithheldError) throw error;
    if (error instanceof BrokerError && error.code === ErrorCode.THROTTLING_QUOTA_EXCEEDED) throw error;
    // If reading fails, returns the best estimate so far instead of an error. A user may be allowed to reset a group
    // without being allowed to read records.
    if (error instanceof BrokerError || error instanceof DecodeError) return from;
    throw error;
  }
}

/** Counts the records of a partition backwards from its end. */
class Tail {
  readonly #cluster: Cluster;
  readonly #place: TopicPartition;
  readonly #options: SearchOptions;
  #bytes = 0;
  /** How many of the wanted records have not been found yet. */
  missing: number;
  /** The offset of the first wanted record; null until all of them are found. */
  first: number | null = null;

  constructor(cluster: Cluster, place: TopicPartition, options: SearchOptions) {
    this.#cluster = cluster;
    this.#place = place;
    this.#options = options;
    this.missing = options.count;
  }

  /**
   * Returns true if every offset from `from` to `to` seems to hold one non-transactional record. The caller then does
   * not need to read the range to count its records.
   *
   * In a long range, only the beginning is checked.
   */
  async beginsDense(from: number, to: number): Promise<boolean> {
    for await (const piece of this.#reader(from, to)) {
      this.#bytes += piece.sizeBytes;
      if (!piece.isDense) return false;
      if (this.#bytes >= PIECE_BYTES) break;
    }
    return true;
  }

  /**
   * Counts the records between the offsets `from` and `to`. Each call must cover the range just before the range of the
   * previous call. Returns false if the search has reached its byte limit.
   */
  async read(from: number, to: number): Promise<boolean> {
    let offsets: number[] = [];
    if (this.#bytes >= this.#options.maxBytes) return false;
    for await (const piece of this.#reader(from, to)) {
      this.#bytes += piece.sizeBytes;
      if (this.#bytes >= this.#options.maxBytes && piece.nextOffset < to) return false;
      for (const { offset } of piece.records()) offsets.push(offset);
      if (offsets.length > 2 * this.missing) offsets = offsets.slice(-this.missing);
    }
    if (offsets.length >= this.missing) this.first = offsets.at(-this.missing)!;
    this.missing = Math.max(0, this.missing - offsets.length);
    return true;
  }

  #reader(from: number, to: number): RangeReader {
    const { isolation } = this.#options;
    return new RangeReader(this.#cluster, this.#place, { from, to, maxBytes: PIECE_BYTES, isolation });
  }
}
