/** However many come within a turn of the loop, others have their turn. */

import assert from "node:assert/strict";
import { TurnGate } from "../../../../../src/common/core/work/turn_gate.ts";
import { turnsByHand } from "../../../../harness/turns_by_hand.ts";

Deno.test("a TurnGate of four lets four callers pass at once, and the rest four per event-loop iteration, in order", async () => {
  const turns = turnsByHand();
  const gate = new TurnGate(4, turns.yield);
  const done: number[] = [];
  for (let index = 0; index < 10; index++) {
    const turn = gate.pass();
    if (turn === null) done.push(index);
    else void turn.then(() => done.push(index));
  }
  const all = Array.from({ length: 10 }, (_, index) => index);
  for (const count of [4, 8, 10]) {
    assert.deepEqual(done, all.slice(0, count));
    await turns.next();
  }
  assert.equal(turns.waiting.length, 0, "nothing is left behind when nobody comes");
  assert.equal(gate.pass(), null);
});

Deno.test("a TurnGate of eight starts eight callers per event-loop iteration, and a new caller does not overtake waiting ones", async () => {
  let endTurn = () => {};
  const turns = new TurnGate(8, () => new Promise((resolve) => endTurn = resolve));
  const begun: number[] = [];
  const come = (id: number) => {
    const turn = turns.pass();
    if (turn === null) begun.push(id);
    else void turn.then(() => begun.push(id));
  };
  const nextTurn = async () => {
    endTurn();
    for (let step = 0; step < 5; step++) await Promise.resolve();
    return begun.splice(0);
  };
  for (let id = 0; id < 18; id++) come(id);
  assert.deepEqual(begun.splice(0), [0, 1, 2, 3, 4, 5, 6, 7]);
  assert.deepEqual(await nextTurn(), [8, 9, 10, 11, 12, 13, 14, 15]);
  come(18);
  assert.deepEqual(begun, [], "nobody overtakes those who wait");
  assert.deepEqual(await nextTurn(), [16, 17, 18]);
  assert.deepEqual(await nextTurn(), []);
  come(19);
  assert.deepEqual(begun, [19]);
});

Deno.test("a TurnGate with a clock admits more callers after a long iteration, up to a limit", async () => {
  const turns = turnsByHand();
  let nowMs = 0;
  const gate = new TurnGate(4, turns.yield, () => nowMs);
  let count = 0;
  for (let index = 0; index < 1000; index++) void gate.pass()?.then(() => count++);
  for (const [turnMs, admitted] of [[1, 4], [100, 40], [19, 4], [60_000, 128], [0, 4]] as const) {
    count = 0;
    nowMs += turnMs;
    await turns.next();
    assert.equal(count, admitted, `after ${turnMs} ms`);
  }
});

Deno.test("the owners of the callers that wait at a TurnGate take turns", async () => {
  const turns = turnsByHand();
  const gate = new TurnGate(2, turns.yield);
  const done: string[] = [];
  for (const owner of ["loud", "loud", "loud", "loud", "loud", "calm"]) {
    void gate.pass(owner)?.then(() => done.push(owner));
  }
  await turns.next();
  assert.deepEqual(done, ["loud", "calm"]);
});
