/** The conformance suite against the adapters of Bun and of Node, each on its own runtime. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bundle } from "../../scripts/build/bundle.ts";
import { entryOf } from "../../scripts/build/package.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import type { Verdict } from "./runner.ts";
import { suite } from "./cases.ts";
import { bun, mountSmallDirectory, silentListener } from "./surroundings.ts";

async function checkAdapter(
  test: Deno.TestContext,
  [command, ...before]: readonly [string, ...string[]],
): Promise<void> {
  const surroundings = { ...await silentListener(), ...mountSmallDirectory() };
  const args = [...before, JSON.stringify(surroundings)];
  const { stdout, stderr } = await new Deno.Command(command, { args }).output();
  const lines = new TextDecoder().decode(stdout).split("\n").filter((line) => line.startsWith("{"));
  const verdicts = lines.map((line) => JSON.parse(line) as Verdict);
  for (const { name, outcome, error } of verdicts) {
    await test.step({
      name,
      ignore: outcome === "ignored",
      fn: () => assert.equal(outcome, "passed", error ?? ""),
    });
  }
  const rules = Object.values(suite).reduce((sum, part) => sum + part.length, 0);
  assert.equal(verdicts.length, rules, `the runner stopped early: ${new TextDecoder().decode(stderr)}`);
}

Deno.test("the Bun adapter passes the platform conformance suite", (test) =>
  checkAdapter(test, [...bun.command, fileURLToPath(new URL("runner.ts", import.meta.url))]));

Deno.test("the Node adapter passes the platform conformance suite", async (test) => {
  const folder = temporaryDirectory();
  Deno.writeTextFileSync(`${folder}/package.json`, '{ "type": "module" }');
  await bundle({ runner: entryOf("tests/conformance/runner.ts") }, { folder });
  await checkAdapter(test, ["node", `${folder}/runner.js`]);
});
