/** Generated stream applications have the results of the reference model. `deno task programs` runs more of them. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { judgeInCluster } from "../simulator/streams/cluster_trial.ts";
import { generateDisorder, judgeDisorder } from "../simulator/streams/disorder_trial.ts";
import { judgeLocally, judgeWaiting } from "../simulator/streams/local_trial.ts";
import { generateTrial, type Judge, shrunk } from "../simulator/streams/trial.ts";
import { seeds } from "../harness/sample.ts";

async function agree(judge: Judge, long: number, generate = generateTrial): Promise<void> {
  for (const seed of seeds({ gate: Math.ceil(long / 4), long })) {
    const trial = generate(seed);
    const problem = await judge(trial);
    if (problem !== null) assert.fail(await shrunk(trial, problem, judge, 30));
  }
}

Deno.test("randomly generated stream applications give the reference model's results when run without a broker", () =>
  agree(judgeLocally, 200));

Deno.test("randomly generated stream applications give the same results when their sources have to wait", () =>
  agree(judgeWaiting, 200));

Deno.test("randomly generated stream applications give the reference model's results in a simulated cluster", () =>
  agree(judgeInCluster(realHost), 20));

Deno.test("generated applications run without a broker on out-of-order input give the reference model's results or a warning", () =>
  agree(judgeDisorder(null), 600, generateDisorder));

Deno.test("generated applications run in a simulated cluster on out-of-order input give the reference model's results or a warning", () =>
  agree(judgeDisorder(realHost), 10, generateDisorder));

Deno.test("a join over topics that are empty at startup uses their configured partitioner and matches the reference model", async () => {
  assert.equal(await judgeInCluster(realHost)(generateTrial(294)), null);
});

Deno.test("a join of a table with a regrouped table matches the reference model", async () => {
  for (const seed of [9, 42]) assert.equal(await judgeInCluster(realHost)(generateTrial(seed)), null);
});

Deno.test("a join with a global table that changes during the input matches the reference model or gives a warning", async () => {
  assert.equal(await judgeDisorder(realHost)(generateDisorder(147)), null);
});

Deno.test("the test generator shrinks a failing case to a one-operator application with minimal input", async () => {
  const judge: Judge = ({ input }) => Promise.resolve(input.some(({ key }) => key === "a") ? "wrong" : null);
  const lines = (await shrunk(generateTrial(3), "wrong", judge)).split("\n");
  assert.match(lines[1]!, /^ +\w+\(\d+\)$/);
  assert.equal(lines.length, 4);
});
