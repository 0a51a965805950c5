/**
 * Tracks whether a compacted partition may have missed tombstones, and so may keep keys that the source has deleted.
 *
 * The source keeps a tombstone for `delete.retention.ms`. A gap in its offsets is therefore harmless if this leader
 * knows that it is not that far behind. Any other gap is recorded before it is copied, and only a comparison of both
 * logs clears that record.
 */

import { compareLogs } from "../../admin/mirrors/comparison.ts";
import { committedLog } from "../../admin/mirrors/partition_comparison.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { runSteps } from "../../core/work/runner.ts";
import { mayLackTombstones } from "../../metadata/mirrors.ts";
import { withCause } from "../../protocol/own/mirrors.ts";
import type { MirrorContext } from "../context.ts";
import type { MirroredLog } from "./mirrored_log.ts";

export const LATE_COPY =
  "it may keep deleted keys, because the source compacted records before they were copied";

export class TombstoneWatch {
  readonly #log: MirroredLog;
  readonly #mirror: MirrorContext;
  /** At this time, the source had no tombstone that the local log still needs. A new leader knows no such time. */
  #completeAtMs = -Infinity;
  /** An end offset of the source that the copy has not reached yet. */
  #goal: { readonly offset: number; readonly askedMs: number } | null = null;
  /** The result of the last comparison, unless it has found both logs equal. */
  #finding: string | null = null;

  constructor(log: MirroredLog, mirror: MirrorContext) {
    this.#log = log;
    this.#mirror = mirror;
    if (log.endOffset === 0) this.#completeAtMs = mirror.broker.platform.clock.wallMs();
  }

  get problem(): string | null {
    if (!mayLackTombstones(this.#log.entry)) return null;
    return this.#finding ?? `${LATE_COPY}; "sluice mirror verify" checks that`;
  }

  /** `askedMs` is a time before the source has reported this end offset. */
  onSourceEnd(offset: number, askedMs: number): void {
    this.#goal ??= { offset, askedMs };
    if (this.#log.endOffset < this.#goal.offset) return;
    this.#completeAtMs = this.#goal.askedMs;
    this.#goal = null;
  }

  async beforeCopy(records: FetchedRecords): Promise<void> {
    const { replica: { log: { config }, settings } } = this.#log;
    if (!config.cleanupCompact || !records.hasGapsFrom(this.#log.endOffset)) return;
    const retentionMs = Number(settings.mirror?.configs["delete.retention.ms"] ?? config.deleteRetentionMs);
    if (this.#mirror.broker.platform.clock.wallMs() - this.#completeAtMs < retentionMs) return;
    const { startOffset, lateTo = 0 } = this.#log.entry;
    if (this.#log.endOffset === startOffset || records.nextOffset <= lateTo) return;
    await this.#log.report({ lateTo: records.highWatermark });
  }

  /** Compares both logs, once the doubtful offsets are copied. `local` is a client of this cluster. */
  async compare(local: Cluster): Promise<void> {
    const { replica: { topic, index: partition }, entry: { lateTo = 0 } } = this.#log;
    const work = { loop: this.#mirror.broker.platform, what: "verifying a mirror" };
    try {
      const mirror = await committedLog(local, { topic, partition });
      const { source: client } = await this.#mirror.refreshedSource("verification", [topic]);
      const source = await committedLog(client, { topic, partition });
      if (Math.min(mirror.endOffset, source.endOffset) < lateTo) return;
      const { difference } = await runSteps(
        compareLogs({ source, mirror }, { isCompacted: true, work }),
        work,
      );
      this.#finding = difference &&
        `${LATE_COPY}, and ${difference}; delete the local topic to copy it again`;
      if (difference === null) await this.#log.report({ comparedTo: lateTo });
    } catch (error) {
      this.#finding = withCause(`${LATE_COPY}, and the comparison has failed`, error);
    }
  }
}
