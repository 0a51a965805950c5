/** Runs a `sluice` command against a staged cluster. */

import assert from "node:assert/strict";
import { type CommandOptions, runCommand } from "../simulator/command.ts";
import type { StagedCluster } from "./staged_cluster.ts";

/** The command connects to the first broker. `output` is its standard error, followed by its standard output. */
export async function simulateCommand(
  { world, cluster }: StagedCluster,
  words: readonly string[],
  options: CommandOptions,
): Promise<{ code: number; output: string }> {
  const { host, port } = cluster.addresses[0]!;
  const { code, stdout, stderr } = await runCommand(world, [...words, "-b", `${host}:${port}`], options);
  assert.equal(world.findings.first, null);
  return { code: code!, output: stderr + stdout };
}
