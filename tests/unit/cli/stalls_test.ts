import assert from "node:assert/strict";
import type { Reassignment } from "../../../src/tools/admin/cluster/status.ts";
import { Stalls } from "../../../src/cli/shared/moves/move_partitions.ts";

const moves = (...bytes: number[]) =>
  bytes.map((movedBytes, partition) =>
    ({ topic: "t", partition, leaderBytes: 100, movedBytes }) as Reassignment
  );

Deno.test("one stall warning is printed when no running reassignment has made progress for 15 s", async () => {
  const stalls = new Stalls({ refresh: () => assert.fail("all have leaders"), known: () => undefined });
  assert.deepEqual(await stalls.warningsOf(moves(0, 0), 0), []);
  assert.deepEqual(await stalls.warningsOf(moves(0, 10), 20_000), []);
  assert.deepEqual(await stalls.warningsOf(moves(0, 10), 34_000), []);
  assert.match((await stalls.warningsOf(moves(0, 10), 35_000)).join(), /for 15 s of t-0 and 1 more/);
  assert.deepEqual(await stalls.warningsOf(moves(0, 10), 60_000), []);
});
