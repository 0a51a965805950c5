/** The sentences with which the commands and the dashboard sum up a plan. */

import assert from "node:assert/strict";
import { type Change, summaryOf } from "../../../../src/tools/admin/change.ts";
import { type Effect, effect } from "../../../../src/tools/admin/effects.ts";

const offset = (name: string, effects: Effect[]): Change => ({
  action: "change",
  kind: "offset",
  name,
  details: [],
  effects,
});

Deno.test("a summary adds up the effects, and does not count the changes that have them", () => {
  const changes = [
    offset("a", effect("records-skipped", 1)),
    offset("b", effect("records-read-again", 700)),
    offset("c", effect("records-read-again", 500)),
    offset("d", []),
  ];
  assert.equal(
    summaryOf(changes),
    "Up to 1200 records will be read again and up to 1 record will be skipped.",
  );
});

Deno.test("a summary says that nothing changes only if no change has an effect", () => {
  assert.equal(summaryOf([offset("a", [])]), "This changes nothing.");
  assert.equal(summaryOf([offset("a", [])], { isDone: true }), "Nothing was changed.");
  assert.equal(
    summaryOf([{ action: "change", kind: "offset", name: "a", details: [] }]),
    "This changes 1 offset.",
  );
});

Deno.test("an unknown amount makes the total unknown", () => {
  assert.equal(
    summaryOf([offset("a", effect("jobs-run-again", 3)), offset("b", effect("jobs-run-again", Infinity))]),
    "An unknown number of finished jobs will run again.",
  );
});

Deno.test("a summary names a deleted topic beside its effects, and a result is in the past tense", () => {
  const effects = effect("bytes-freed", 2_048);
  const changes: Change[] = [{ action: "delete", kind: "topic", name: "t", details: [], effects }];
  assert.equal(summaryOf(changes), "This deletes 1 topic. About 2.0 KiB will be freed.");
  assert.equal(summaryOf(changes, { isDone: true }), "Deleted 1 topic. About 2.0 KiB were freed.");
});

Deno.test("the summary of a drain names the broker that takes no replicas", () => {
  const changes: Change[] = [
    { action: "change", kind: "broker", name: "2", details: [], effects: effect("broker-cordoned") },
    {
      action: "change",
      kind: "partition",
      name: "t-0",
      details: [],
      effects: effect("reassignments-started"),
    },
  ];
  assert.equal(summaryOf(changes), "1 reassignment will be started and broker 2 will take no new replicas.");
});
