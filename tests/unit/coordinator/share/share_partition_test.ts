/** A share partition in random histories of workers, failing writes and new leaders, against what they must see. */

import assert from "node:assert/strict";
import { AcknowledgeType } from "../../../../src/coordinator/share/acknowledgements.ts";
import type { OfferedRecord } from "../../../../src/coordinator/share/acquisition.ts";
import { SharePartition } from "../../../../src/coordinator/share/share_partition.ts";
import { StateBatches } from "../../../../src/coordinator/share/state_batches.ts";
import type { Checkpoint, ShareSettings, StateBatch } from "../../../../src/coordinator/share/types.ts";
import { partitionPoint } from "../../../../src/core/collections/lists.ts";
import { Prng } from "../../../../src/core/prng.ts";

const { ACCEPT, RELEASE, REJECT } = AcknowledgeType;
const plain: ShareSettings = {
  ...{ lockMs: 1000, deliveryLimit: 5, maxLocks: 100, mayRenew: true, hasDeadLetters: true },
  ...{ backoffMs: 0, maxBackoffMs: 400, delays: false, ordersKeys: false },
};

/** A log, the state that a coordinator has stored, and a leader. */
class World {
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

  failOver(): void {
    const { startOffset, batches, checkpoint } = this.stored;
    this.leader = new SharePartition(
      { startOffset, stateBatches: batches.toArray(), checkpoint },
      this.settings,
      this.now,
    );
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
        acquisition.offer({ firstOffset, lastOffset, isAborted: false, records: () => records }, this.now);
      }
      leader.onAcquired(acquisition, this.now);
    }
    return acquisition.ranges.flatMap(({ firstOffset, lastOffset }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index)
    );
  }

  /** Whether the leader takes the acknowledgement. */
  acknowledge(member: string, offset: number, type: number): boolean {
    const batch = { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] };
    return this.leader.acknowledge(member, [batch], this.now) === true;
  }

  store(isStored = true): void {
    const write = this.leader.takeWrite();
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

function runHistory(seed: number): void {
  const prng = new Prng(seed);
  const settings = {
    ...plain,
    backoffMs: prng.pick([0, 50]),
    delays: prng.chance(0.5),
    ordersKeys: prng.chance(0.5),
  };
  const world = new World(settings);
  const finished = new Set<number>();
  const held = new Map<number, { member: string; untilMs: number }>();
  const releasedMs = new Map<number, number>();
  const fetch = (member: string) => {
    const [maxRecords, isStrict] = [1 + prng.below(30), prng.chance(0.5)];
    const offsets = world.fetch(member, maxRecords, isStrict);
    assert.ok(!isStrict || offsets.length <= maxRecords, "a strict limit holds");
    for (const [index, offset] of offsets.entries()) {
      const { key, dueMs } = world.records.get(offset)!;
      assert.ok(offset > (offsets[index - 1] ?? -1), "offsets ascend");
      assert.ok(!finished.has(offset), `${offset} is not delivered after it is finished`);
      assert.ok((held.get(offset)?.untilMs ?? 0) <= world.nowMs, `${offset} has one holder`);
      assert.ok(!settings.delays || dueMs <= world.nowMs, `${offset} is not early`);
      assert.ok(
        (releasedMs.get(offset) ?? -Infinity) + settings.backoffMs <= world.nowMs,
        `${offset} backs off`,
      );
      held.set(offset, { member, untilMs: world.nowMs + settings.lockMs });
      if (!settings.ordersKeys || key === null) continue;
      for (const other of world.records.values()) {
        if (other.key !== key || other.offset === offset || finished.has(other.offset)) continue;
        assert.ok(
          (held.get(other.offset)?.untilMs ?? 0) <= world.nowMs,
          `one record of the key of ${offset} is out`,
        );
        const isDelayed = settings.delays && other.dueMs >= 0;
        const isArchiving = world.leader.deadLetters.some((one) =>
          one.first <= other.offset && other.offset <= one.last
        );
        assert.ok(
          other.offset > offset || isDelayed || isArchiving,
          `${offset} does not pass ${other.offset}`,
        );
      }
    }
  };
  const acknowledge = (types: readonly number[], isStored: boolean) => {
    const sent = [...held].filter(() => prng.chance(0.6)).map(([offset, { member }]) => ({
      offset,
      member,
      type: prng.pick(types),
    }))
      .filter(({ member, offset, type }) => world.acknowledge(member, offset, type));
    world.store(isStored);
    for (const { offset, type } of isStored ? sent : []) {
      held.delete(offset);
      if (type === ACCEPT) finished.add(offset);
      else releasedMs.set(offset, world.nowMs);
    }
  };
  const writeLetters = () => {
    for (const { first, last } of world.leader.deadLetters) {
      for (let offset = first; offset <= last; offset++) finished.add(offset);
      world.leader.onDeadLetters(first, last);
    }
    world.store();
  };
  for (let step = 0; step < 300; step++) {
    const dice = prng.below(100);
    if (dice < 15) {
      world.append(
        Array.from({ length: 1 + prng.below(12) }, () => ({
          key: prng.chance(0.2) ? null : prng.below(8),
          dueMs: prng.chance(0.3) ? world.nowMs + prng.below(2000) - 200 : -1,
        })).map((one) => ({ ...one, dueMs: Math.max(-1, one.dueMs) })),
      );
    } else if (dice < 50) fetch(prng.pick(["a", "b", "c"]));
    else if (dice < 75) acknowledge([ACCEPT, ACCEPT, RELEASE, RELEASE, REJECT], prng.chance(0.9));
    else if (dice < 85) writeLetters();
    else if (dice < 97) world.nowMs += prng.below(300);
    else {
      held.clear();
      world.failOver();
    }
  }
  for (let round = 0; round < 5_000 && finished.size < world.endOffset; round++) {
    world.nowMs += 50;
    fetch("a");
    acknowledge([ACCEPT], true);
    writeLetters();
  }
  assert.deepEqual(
    [finished.size, world.lag],
    [world.endOffset, 0],
    "every record ends, and the lag with it",
  );
}

Deno.test("every record ends accepted or as a dead letter, with one holder, not early and in its key's order", () => {
  for (let seed = 1; seed <= 80; seed++) {
    try {
      runHistory(seed);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
});

Deno.test("checkpoints keep the state of many delayed records small, and new leaders deliver each of them once", () => {
  const prng = new Prng(1);
  const world = new World({ ...plain, maxLocks: 2000, delays: true });
  // Many records have the same due time.
  for (let batch = 0; batch < 600; batch++) {
    world.append(
      Array.from({ length: 100 }, () => ({ key: null, dueMs: prng.chance(0.1) ? -1 : 10 * prng.below(40) })),
    );
  }
  const accepted = new Set<number>();
  for (let round = 1; accepted.size < world.endOffset; round++) {
    assert.ok(round < 1000, "it ends");
    const offsets = world.fetch("a", 500, true);
    if (offsets.length === 0) world.nowMs += 10;
    if (round % 23 === 0) {
      world.failOver();
      continue;
    }
    for (const offset of offsets) {
      assert.ok(!accepted.has(offset) && world.records.get(offset)!.dueMs <= world.nowMs, String(offset));
      assert.ok(world.acknowledge("a", offset, ACCEPT));
      accepted.add(offset);
    }
    world.store();
  }
  assert.ok(world.checkpoints > 1 && world.mostRanges < 10_000, `${world.checkpoints}, ${world.mostRanges}`);
  assert.equal(world.lag, 0);
});

Deno.test("stored ranges merge as single offsets would: the higher count wins, then the higher state", () => {
  const prng = new Prng(2);
  const byOffset = (batches: readonly StateBatch[]) => {
    const ranks = new Array<number>(40).fill(-1);
    for (const { firstOffset, lastOffset, deliveryCount, deliveryState } of batches) {
      for (let at = firstOffset; at <= lastOffset; at++) {
        ranks[at] = Math.max(ranks[at]!, 5 * deliveryCount + deliveryState);
      }
    }
    return ranks;
  };
  for (let round = 0; round < 2000; round++) {
    const batches = Array.from({ length: prng.below(8) }, () => prng.below(30)).map((firstOffset) => ({
      ...{ firstOffset, lastOffset: firstOffset + prng.below(10) },
      ...{ deliveryState: prng.pick([0, 2]), deliveryCount: prng.below(2) },
    }));
    const startOffset = prng.below(10);
    const merged = new StateBatches(batches, startOffset).toArray();
    assert.deepEqual(byOffset(merged), byOffset(batches).fill(-1, 0, startOffset));
    const changes = byOffset(merged).filter((rank, at, all) => rank >= 0 && rank !== all[at - 1]);
    assert.equal(merged.length, changes.length, "neighbours are joined");
  }
});
