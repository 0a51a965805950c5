/** Runs a `sluice` command on a simulated machine, under virtual time. */

import assert from "node:assert/strict";
import { main } from "../../src/cli/main.ts";
import type { Platform } from "../../src/platform/platform.ts";
import { FakeProcess } from "../unit/cli/fake_process.ts";
import type { StagedCluster } from "./staged_cluster.ts";

const STEP_US = 10_000;

interface CommandOptions {
  readonly platform: Platform;
  readonly input?: string;
  readonly environment?: Record<string, string>;
}

/** The command connects to the first broker. `output` is its standard error, followed by its standard output. */
export async function simulateCommand(
  { world, cluster }: StagedCluster,
  words: readonly string[],
  { platform, input = "", environment = {} }: CommandOptions,
): Promise<{ code: number; output: string }> {
  const { host, port } = cluster.addresses[0]!;
  const process = new FakeProcess({ args: [...words, "-b", `${host}:${port}`], environment, input });
  let code: number | undefined;
  void main(process, () => Promise.resolve(platform)).then((result) => code = result);
  // Commands import modules, which takes iterations of the real event loop.
  while (!await world.runFor(STEP_US, () => code !== undefined)) {
    assert.equal(world.findings.first, null);
    await new Promise(setImmediate);
  }
  return { code: code!, output: process.stderr.text + process.stdout.text };
}
