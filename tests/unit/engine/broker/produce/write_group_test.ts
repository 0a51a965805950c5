/** A write group with several partitions, of which one fails. */

import assert from "node:assert/strict";
import type { Offer } from "../../../../../src/engine/broker/produce/admission.ts";
import { WriteGroup } from "../../../../../src/engine/broker/produce/write_group.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { batchOf } from "../../../../harness/log_world.ts";
import { appendTo, replicaOn, stateOf } from "../../../../harness/replica.ts";

/** Stages a batch for each of two partitions. The write of the first partition will throw `error`, if set. */
async function groupFailingWith(error: Error | null) {
  const failing = await replicaOn(1, stateOf({ replicas: [1] }));
  const other = await replicaOn(1, stateOf({ replicas: [1] }));
  const group = new WriteGroup();
  const outcomes: string[] = [];
  for (const replica of [failing, other]) {
    const { partition } = replica;
    appendTo(replica, 1);
    assert.equal(group.stage({ partition, records: batchOf(["v"]) } as Offer)?.error, null);
    group.add({
      partition,
      onWritten: () => void outcomes.push("written"),
      onWriteFailed: (failure) => void outcomes.push(failure.error),
    });
  }
  if (error !== null) {
    failing.log.active.write = () => {
      throw error;
    };
  }
  return { group, outcomes, failing, other };
}

Deno.test("a disk error fails only the batches of its own partition", async () => {
  const { group, outcomes, failing, other } = await groupFailingWith(
    new DiskError("no-space", "/data", "full"),
  );
  group.write();
  assert.deepEqual(outcomes, ["no-space", "written"]);
  assert.deepEqual([failing.log.highWatermark, other.log.highWatermark], [1, 2]);
});

Deno.test("an unexpected exception in a grouped write fails only the affected partition, and leaves no unwritten batch buffered", async () => {
  const { group, outcomes, failing, other } = await groupFailingWith(new RangeError("out of memory"));
  assert.throws(group.write, RangeError);
  assert.deepEqual(outcomes, ["storage-error", "written"]);
  assert.deepEqual([failing.log.stagedBytes, other.log.highWatermark], [0, 2]);
});

Deno.test("an exception in one partition's fetch listener does not stop another partition's high watermark from advancing", async () => {
  const { group, outcomes, failing, other } = await groupFailingWith(null);
  failing.partition.fetches.listeners.add(() => {
    throw new RangeError("out of memory");
  });
  assert.throws(group.write, RangeError);
  assert.deepEqual(outcomes, ["storage-error", "written"]);
  assert.equal(other.log.highWatermark, 2);
});
