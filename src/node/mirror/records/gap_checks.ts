/**
 * Decides whether the source offsets that a partition has skipped were harmless.
 *
 * Such a gap may have held a tombstone, so the records before it may no longer hold at the source. The partition is
 * unknown until all those records have been compared with the source's. Its leader does that as soon as it has copied
 * the gap, because retention at the source can later delete the evidence.
 */

import { type ComparedLog, compareLogs, firstRecordOffset } from "../../../tools/admin/mirrors/comparison.ts";
import { committedLog } from "../../../tools/admin/mirrors/partition_comparison.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { InvariantError } from "../../../common/core/assert.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { withCause } from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { retentionOf } from "../retention.ts";
import type { MirroredPartition } from "./mirrored_partition.ts";

const COMPARISONS_AT_ONCE = 4;
const COPY_AGAIN = "delete the local topic to copy it again";

interface GapCheckOptions {
  /** Returns a client of this cluster. */
  local(): Cluster;
  /** Counts bytes from the source, and waits for the mirror's rate limit. */
  pace(bytes: number): Promise<void>;
}

export class GapChecks {
  readonly #mirror: MirrorContext;
  readonly #options: GapCheckOptions;
  readonly #runs = new LimitedRuns(COMPARISONS_AT_ONCE);
  readonly #running = new Map<MirroredPartition, Promise<void>>();
  /** The number of calls for `verify` or `promote`, which are not subject to the rate limit. */
  #requests = 0;

  constructor(mirror: MirrorContext, options: GapCheckOptions) {
    this.#mirror = mirror;
    this.#options = options;
  }

  /** Compares the unknown partitions. An unsuccessful comparison is repeated only if that `isRequested`. */
  async run(
    partitions: Iterable<MirroredPartition>,
    { isRequested }: { readonly isRequested: boolean },
  ): Promise<void> {
    const due = [...partitions].filter(({ log: { uncomparedTo, replica }, finding, sourceProblem }) =>
      uncomparedTo !== null && replica.highWatermark >= uncomparedTo &&
      (isRequested || (finding === null && sourceProblem === null))
    );
    if (isRequested) this.#requests++;
    await Promise.all(due.map((partition) => this.#running.get(partition) ?? this.#start(partition)));
    if (isRequested) this.#requests--;
  }

  #start(partition: MirroredPartition): Promise<void> {
    const run = this.#runs.run(() => this.#check(partition)).finally(() => this.#running.delete(partition));
    this.#running.set(partition, run);
    return run;
  }

  async #check(partition: MirroredPartition): Promise<void> {
    const { topic, log, log: { uncomparedTo } } = partition;
    if (uncomparedTo === null || !this.#mirror.isRunning || !partition.isMirroring) return;
    const place = { topic, partition: partition.partition };
    try {
      const mirror = await committedLog(this.#options.local(), place);
      const { source: client } = await this.#mirror.refreshedSource("verification", [topic]);
      if (isRecreated(log.replica.settings.mirror!, (await client.topic(topic)).topicId)) return;
      const source = this.#paced(await committedLog(client, place));
      // An open transaction still hides some of the records.
      if (Math.min(mirror.endOffset, source.endOffset) < uncomparedTo) return;
      partition.finding = await this.#findingOf(place, { source, mirror }, uncomparedTo);
      if (partition.finding === null) await log.report({ comparedTo: uncomparedTo });
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      partition.finding = withCause(
        'it has skipped source offsets, and the comparison has failed; "sluice mirror verify" repeats it',
        error,
      );
    }
  }

  /** Returns null if the local records before `gapEnd` still hold at the source, or have expired. */
  async #findingOf(
    place: TopicPartition,
    logs: Record<"source" | "mirror", ComparedLog>,
    gapEnd: number,
  ): Promise<string | null> {
    const work = { loop: this.#mirror.broker.platform, what: "verifying a mirror" };
    const firstOffset = await runSteps(firstRecordOffset(logs.mirror, work), work);
    if (firstOffset >= gapEnd) return null;
    const { startOffset } = logs.source;
    const { deletes, expiredTo } = retentionOf(this.#mirror, place.topic);
    if (firstOffset < startOffset && (await expiredTo(this.#options.local(), [place]))[0]! < startOffset) {
      return `it has skipped source offsets, and its records before offset ${startOffset} cannot be compared, because ` +
        "the source has deleted them. They may include deleted keys, or may belong to an earlier topic with this " +
        `name; ${deletes ? "trim the local partition to that offset, or " : ""}${COPY_AGAIN}`;
    }
    const { difference } = await runSteps(compareLogs(logs, { isCompacted: true, work }), work);
    return difference &&
      `it may keep deleted keys, because it has skipped source offsets and ${difference}; ${COPY_AGAIN}; ` +
        '"sluice mirror verify" repeats the comparison';
  }

  #paced(source: ComparedLog): ComparedLog {
    const read = async (offset: number) => {
      const result = await source.read(offset);
      if (this.#requests === 0) await this.#options.pace(sum(result.batches.map((one) => one.sizeBytes)));
      return result;
    };
    return { ...source, read };
  }
}
