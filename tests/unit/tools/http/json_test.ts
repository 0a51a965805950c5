/** Answers are the same JSON, whether they are written at once or in slices. */

import assert from "node:assert/strict";
import { runSteps } from "../../../../src/common/core/work/runner.ts";
import { jsonPieceSteps } from "../../../../src/tools/http/json.ts";

/** Not known to the type checker yet. */
interface RawJson {
  rawJSON(text: string): object;
}

Deno.test("a JSON response serialized incrementally equals the output of JSON.stringify plus a line break", async () => {
  let nowMs = 0;
  let turns = 0;
  const loop = {
    clock: { monotonicMs: () => nowMs += 0.1 },
    timers: { yield: () => (turns++, Promise.resolve()) },
  };
  const partitions = Array.from({ length: 1000 }, (_, partition) => ({
    partition,
    replicas: [1, 2],
    lag: null,
    left: undefined,
    deep: { list: [[1, { a: [undefined] }]] },
  }));
  const bodies: readonly object[] = [
    {},
    [],
    { empty: [], none: null, absent: undefined, 'a "name"': 'a "text" \u2028', nested: {} },
    { records: [{ value: (JSON as unknown as RawJson).rawJSON("12345678901234567890"), at: new Date(0) }] },
    { topics: [{ name: "t", partitions }, { name: "u", partitions: [] }], list: [undefined, null, "x", 1.5] },
  ];
  for (const body of bodies) {
    const pieces = await runSteps(jsonPieceSteps(body), { loop, what: "a test" });
    assert.equal(pieces.join(""), JSON.stringify(body));
  }
  assert.ok(turns >= 2, `${turns} turns`);
});
