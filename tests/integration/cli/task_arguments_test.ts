/** No task of the repository ignores an argument, or succeeds after it has run nothing. */

import assert from "node:assert/strict";
import config from "../../../deno.json" with { type: "json" };
import { runProgram } from "../../../scripts/checks/check.ts";

const run = (...words: string[]) => runProgram(Deno.execPath(), ["run", "-A", ...words]);

Deno.test("every task script refuses an unknown option", async () => {
  const scripts = new Set(Object.values(config.tasks).join("\n").match(/(?<=deno run -A )scripts\/\S+/g));
  assert(scripts.size > 10);
  for (const script of scripts) {
    const { success, output } = await run(script, "--no-such-option");
    assert(!success, script);
    assert.match(output, /Unknown option '--no-such-option'/, script);
  }
});

Deno.test("--help prints the usage of a task instead of running it", async () => {
  const { success, output } = await run("scripts/bench/peers/main.ts", "--help");
  assert(success);
  assert.match(output, /^`deno task bench`: /);
});

Deno.test("a task fails if its arguments select nothing", async () => {
  const cases = [
    ["scripts/ok.ts lint typo", /unknown check "typo"/],
    ["scripts/ok.ts --no-tests --job=2/3", /select no check and no test/],
    ["scripts/test.ts tests/unit/common/platform/windows_test.ts --filter typo", /no test was selected/],
    ["scripts/simulate.ts --seeds 0", /expected a positive integer/],
  ] as const;
  for (const [line, problem] of cases) {
    const { success, output } = await run(...line.split(" "));
    assert(!success, line);
    assert.match(output, problem);
  }
});
