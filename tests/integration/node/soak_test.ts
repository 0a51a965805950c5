/** Short forms of `deno task soak`. A few rounds cannot judge the memory of a node, which still compiles its code. */

import assert from "node:assert/strict";
import { runProgram } from "../../../scripts/checks/check.ts";

const executable = Deno.env.get("SLUICE_BINARY");

Deno.test("a short soak finds a planted leak, and no growth of descriptors or files", {
  ignore: executable === undefined,
}, async () => {
  const options = ["--samples=3", "--rounds=4", "--round-ms=0", "--leak-mib=40"];
  const { success, output } = await runProgram(Deno.execPath(), ["task", "soak", ...options, executable!]);
  assert.equal(success, false);
  assert.match(output, /^growth: heap/m);
  assert.doesNotMatch(output, /^growth: .*(descriptors|files|client heap)/m);
  const [, before, after] = Array.from(output.matchAll(/^\d+ \| \S+ \| (\S+)/gm), ([, heap]) => Number(heap));
  assert.ok(after! - before! > 100, `the heap of three nodes shows the leak: ${output}`);
});

Deno.test("embedded brokers that start and stop in one process leave no descriptors open", async () => {
  const { success, output } = await runProgram("node", ["--expose-gc", "scripts/soak/embedded.cjs", "10"]);
  assert.ok(success, output);
  const counts = output.trim().split("\n").map((line) => JSON.parse(line).descriptors);
  assert.ok(counts[4] - counts[0] < 8, output);
});
