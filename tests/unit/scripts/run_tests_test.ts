import assert from "node:assert/strict";
import { runProgram } from "../../../scripts/checks/check.ts";
import {
  argumentsOf,
  longestFirst,
  parseJob,
  shardsOf,
  shardsOfJob,
} from "../../../scripts/testing/shards.ts";
import { parseSummary, summaryLine } from "../../../scripts/testing/deno_test_process.ts";
import { allTests, workerGroupsFor } from "../../../scripts/testing/run_tests.ts";
import { parseSuites, suiteOf } from "../../../scripts/testing/suites.ts";

Deno.test("passed, failed and skipped counts are parsed from the test reporter's last summary line", () => {
  const output = [
    "ok | 1 passed | 0 failed (1ms)",
    "some test prints: 5 passed | 5 failed",
    "FAILED | 12 passed (3 steps) | 2 failed (1 step) | 3 ignored (4 steps) | 1 filtered out (2s)",
    "",
  ].join("\n");
  assert.deepEqual(parseSummary(output), { passed: 12, failed: 2, skipped: 3 });
});

Deno.test("parseSummary returns null for test output without a summary line", () => {
  assert.equal(parseSummary("error: Module not found\n"), null);
});

Deno.test("the summary line mentions skipped tests only if there are any", () => {
  assert.equal(summaryLine({ passed: 5, failed: 0, skipped: 0 }), "5 passed, 0 failed");
  assert.equal(summaryLine({ passed: 5, failed: 1, skipped: 2 }), "5 passed, 1 failed, 2 skipped");
});

Deno.test("the test runner groups test files into shards by directory", () => {
  const names =
    "fuzz/a fuzz/broker integration/cli/b integration/cli/c interop/e unit/common/core/f unit/common/core/g/h";
  const shards = shardsOf(names.split(" ").map((name) => `tests/${name}_test.ts`));
  assert.deepEqual(shards.map(({ name, files, isCpuBound }) => [name, files.length, isCpuBound]), [
    ["tests/fuzz", 1, true],
    ["tests/fuzz/broker_test.ts", 1, false],
    ["tests/integration/cli", 2, false],
    ["tests/interop", 1, false],
    ["tests/unit/common/core", 2, true],
  ]);
});

Deno.test("the test runner puts a slow test file in its own shard and schedules that shard first", () => {
  const files = [..."abcdefgh"].map((name) => `tests/interop/${name}_test.ts`);
  const shards = shardsOf(["other/a_test.ts", ...files], (path) => path === files[3] ? 100 : 2);
  const sizes = longestFirst(shards).map(({ files, seconds }) => [files.length, seconds]);
  assert.deepEqual(sizes, [[1, 100], [7, 14], [1, 2]]);
});

Deno.test("the test runner uses one worker group per two cores, limited by the available memory", () => {
  const GIB = 1024 ** 3;
  assert.deepEqual([1, 2, 4, 16].map((cores) => workerGroupsFor(cores, 64 * GIB)), [1, 1, 2, 8]);
  assert.deepEqual([2, 16].map((memory) => workerGroupsFor(16, memory * GIB)), [1, 2]);
});

Deno.test("the basic suite excludes tests that need other programs or may be skipped", () => {
  for (const name of ["golden/wire", "interop/smoke", "scenarios/first_seeds", "unit/cli/help"]) {
    assert.equal(suiteOf(`tests/${name}_test.ts`), "basic", name);
  }
  for (
    const name of [
      "interop/admin",
      "unit/common/platform/adapters/sync_together",
      "unit/common/platform/adapters/unpaced",
    ]
  ) {
    assert.equal(suiteOf(`tests/${name}_test.ts`), "extended", name);
  }
  assert.throws(() => parseSuites("all"), /invalid suite "all"/);
});

Deno.test("the jobs 1/3, 2/3 and 3/3 together cover each test file exactly once, and an invalid job is rejected", () => {
  const shards = ["1/3", "2/3", "3/3"].flatMap((job) => shardsOfJob(shardsOf(allTests()), parseJob(job)));
  assert.deepEqual(shards.flatMap(({ files }) => files).toSorted(), allTests());
  for (const job of ["0/3", "4/3", "2", ""]) assert.throws(() => parseJob(job), /invalid job/);
});

Deno.test("test files that share a process run only their own hooks, and failures are counted and attributed to their file", async () => {
  const folder = Deno.makeTempDirSync();
  const files = ["a", "b"].map((name) => {
    Deno.writeTextFileSync(
      `${folder}/${name}.ts`,
      `Deno.test.beforeAll(() => console.log("> start ${name}"));
      Deno.test.afterAll(() => console.log("> stop ${name}"));
      Deno.test("one", () => console.log("> one of ${name}"));
      Deno.test({ name: "two", fn: () => Promise.reject(new Error("two")) });`,
    );
    return `${folder}/${name}.ts`;
  });
  const args = ["test", "-A", "--no-check", ...argumentsOf({ files })];
  const { output } = await runProgram(Deno.execPath(), args);
  Deno.removeSync(folder, { recursive: true });
  assert.equal(output.match(/(?<=^> ).*/gm)?.join(), "start a,one of a,stop a,start b,one of b,stop b");
  assert.deepEqual(output.match(/(?<=^failed in ).*/gm), files);
  assert.deepEqual(parseSummary(output), { passed: 2, failed: 2, skipped: 0 });
});
