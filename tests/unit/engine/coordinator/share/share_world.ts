/** A share partition with a log and a share coordinator, all in memory. */

import assert from "node:assert/strict";
import type { AcknowledgementBatch } from "../../../../../src/engine/coordinator/share/acknowledgements.ts";
import type { OfferedRecord } from "../../../../../src/engine/coordinator/share/admission.ts";
import { SharePartition } from "../../../../../src/engine/coordinator/share/share_partition.ts";
import { cutToLog } from "../../../../../src/engine/coordinator/share/state_shard.ts";
import { StateBatches } from "../../../../../src/engine/coordinator/share/state_batches.ts";
import type { Checkpoint, ShareSettings } from "../../../../../src/engine/coordinator/share/types.ts";
import { partitionPoint } from "../../../../../src/common/core/collections/lists.ts";

export const plain: ShareSettings = {
  lockMs: 1000,
  deliveryLimit: 5,
  maxLocks: 100,
  mayRenew: true,
  hasDeadLetters: true,
  copiesWholeRecords: false,
  backoffMs: 0,
  maxBackoffMs: 400,
  delays: false,
  ordersKeys: false,
};

/** A log, the state that a coordinator has stored, and a leader. */
export class World {
  readonly batches: OfferedRecord[][] = [];
  readonly records = new Map<number, OfferedRecord>();
  readonly settings: ShareSettings;
  endOffset = 0;
  nowMs = 1;
  stored = {
    startOffset: 0,
    batches: new StateBatches(),
    checkpoint: null as Checkpoint | null,
    complete: 0,
  };
  mostRanges = 0;
  checkpoints = 0;
  /** The number of offsets that fetches have reported as missing. */
  missing = 0;
  leader!: SharePartition;

  constructor(settings: ShareSettings) {
    this.settings = settings;
    this.failOver();
  }

  get now() {
    return { monotonicMs: this.nowMs, wallMs: this.nowMs };
  }

  get lag(): number {
    return this.endOffset - this.stored.startOffset - this.stored.complete;
  }

  append(records: readonly Omit<OfferedRecord, "offset">[]): void {
    this.batches.push(records.map((record) => ({ ...record, offset: this.endOffset++ })));
    for (const record of this.batches.at(-1)!) this.records.set(record.offset, record);
  }

  /** Removes some batches, and some records inside the others. Returns their offsets. The last batch stays. */
  compact(isRemoved: () => boolean): number[] {
    const before = this.batches.flat();
    const kept = this.batches.filter((_, index) => index === this.batches.length - 1 || !isRemoved())
      .map((batch) => batch.filter((_, at) => at === 0 || at === batch.length - 1 || !isRemoved()));
    this.batches.splice(0, Infinity, ...kept);
    const left = new Set(kept.flat());
    return before.filter((record) => !left.has(record)).map(({ offset }) => offset);
  }

  failOver(): void {
    const { startOffset, batches, checkpoint } = this.stored;
    this.leader = new SharePartition(
      { startOffset, stateBatches: batches.toArray(), checkpoint },
      this.settings,
      this.now,
    );
  }

  /** Loses the batches from `index` on, and elects a leader that brings the stored state in line with the log. */
  loseBatches(index: number): void {
    const lost = this.batches.splice(index).flat();
    for (const { offset } of lost) this.records.delete(offset);
    this.endOffset -= lost.length;
    const { startOffset, batches, checkpoint, complete: deliveryCompleteCount } = this.stored;
    const { state } = cutToLog(
      {
        startOffset,
        stateBatches: batches.toArray(),
        checkpoint,
        deliveryCompleteCount,
        leaderEpoch: 1,
        epochs: [],
      },
      { endOffset: this.endOffset, epochs: [{ epoch: 2, startOffset: this.endOffset }] },
    ) ?? {};
    if (state !== undefined) {
      this.stored = {
        ...state,
        batches: new StateBatches(state.stateBatches),
        complete: state.deliveryCompleteCount,
      };
    }
    this.failOver();
  }

  /** Whether the leader makes and stores the change. */
  changeJob(action: "cancel" | "runNow", offset: number): boolean {
    const refusal = this.leader.changeJob(action, this.records.get(offset)!, this.now);
    this.store();
    return refusal === null;
  }

  /** The state of an unfinished record, as an operator sees it. */
  stateOf(offset: number): string | undefined {
    const jobs = this.leader.jobs(this.now);
    const state = jobs.describe(this.records.get(offset)!)?.state;
    assert.ok(
      state === undefined || jobs.nextOffset(offset, { hasAttempts: false }) === offset,
      "a list finds it",
    );
    return state;
  }

  /** The acquired offsets. Each read returns two batches. */
  fetch(member: string, maxRecords: number, isStrict: boolean): number[] {
    const { batches, leader } = this;
    leader.tick(this.now);
    const acquisition = leader.acquire({ member, maxRecords, batchSize: 10, isStrict });
    for (
      let at = acquisition.nextOffset();
      at !== null && at < this.endOffset;
      at = acquisition.nextOffset()
    ) {
      const first = partitionPoint(batches.length, (index) => batches[index]!.at(-1)!.offset < at);
      for (const [index, records] of batches.slice(first, first + 2).entries()) {
        const [firstOffset, lastOffset] = [records[0]!.offset, records.at(-1)!.offset];
        if (index > 0 && !acquisition.wants(firstOffset)) break;
        acquisition.offer({
          firstOffset,
          lastOffset,
          isAborted: false,
          mayHaveGaps: records.length <= lastOffset - firstOffset,
          records: () => records,
        }, this.now);
      }
      leader.onAcquired(acquisition, this.now);
    }
    this.missing += acquisition.missing;
    return acquisition.ranges.flatMap(({ firstOffset, lastOffset }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index)
    );
  }

  /** Whether the leader takes the acknowledgement. */
  acknowledge(
    member: string,
    offset: number,
    type: number,
    fields: Partial<AcknowledgementBatch> = {},
  ): boolean {
    const batch = { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type], ...fields };
    return typeof this.leader.acknowledge(member, [batch], this.now) === "boolean";
  }

  store(isStored = true): void {
    const write = this.leader.takeWrite(this.now);
    if (write === null) return;
    if (isStored) {
      const { stored } = this;
      if (write.checkpoint !== null) {
        [stored.batches, stored.checkpoint] = [new StateBatches(), write.checkpoint];
        this.checkpoints++;
      }
      [stored.startOffset, stored.complete] = [write.startOffset, write.deliveryCompleteCount];
      stored.batches.merge(write.stateBatches, write.startOffset);
      this.mostRanges = Math.max(this.mostRanges, stored.batches.size);
    }
    this.leader.onWritten(write, isStored, this.now);
  }
}
