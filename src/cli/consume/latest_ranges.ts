/**
 * The offsets that `sluice consume --latest-per-key` reads. While the command runs, compaction may remove an unread
 * record because its key has a newer one beyond the stop offset, and the key would be missing from the output. So after
 * a read with gaps, the stop offsets move to the current end of the log, until the added offsets have no gaps.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { StartingPoint } from "../../client/consumer/positions.ts";
import { findOffsets, LATEST } from "../../client/offsets.ts";

/** A reader that has not overtaken compaction after this many extensions is slower than the producers. */
const MAX_EXTENSIONS = 10;

/** "stopped" means that the command was interrupted. */
export type RangeOutcome = "complete" | "gaps" | "stopped";

export class LatestRanges {
  points: readonly StartingPoint[];
  /** Whether compaction has stayed ahead of the reader, so that keys may be missing. */
  isOvertaken = false;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, points: readonly StartingPoint[]) {
    this.#cluster = cluster;
    this.points = points;
  }

  /** Passes the ranges to `read`, and then each extension. Resolves with false if the command was interrupted. */
  async readAll(read: (points: readonly StartingPoint[]) => Promise<RangeOutcome>): Promise<boolean> {
    let outcome = await read(this.points);
    for (let count = 0; outcome === "gaps" && count < MAX_EXTENSIONS; count++) {
      outcome = await read(await this.#extend());
    }
    this.isOvertaken ||= outcome === "gaps";
    return outcome !== "stopped";
  }

  /** Returns the added ranges. Compaction never passes an open transaction, so they end at the last stable offsets. */
  async #extend(): Promise<StartingPoint[]> {
    const before = this.points;
    const ends = await findOffsets(this.#cluster, before, { timestamp: LATEST, isolation: "read_committed" });
    this.points = before.map((one, index) => ({ ...one, endOffset: Math.max(one.endOffset, ends[index]!) }));
    return this.points.map((one, index) => ({ ...one, offset: before[index]!.endOffset }));
  }
}
