/** A run with many kinds of faults has the same trace on Deno and on Bun. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { type RunOptions, simulate } from "../simulator/simulation.ts";
import { bun } from "../conformance/surroundings.ts";

Deno.test("a simulation with the same seed gives the same trace hash on Deno and on Bun", async () => {
  const options: RunOptions = {
    seed: 11,
    seconds: 5,
    tiered: true,
    backlogs: true,
    exactly: [
      ...[
        "kill",
        "power-cut",
        "partition",
        "reset",
        "slow-network",
        "disk-full",
        "clock-jump",
        "pause",
      ] as const,
      ...["store-busy", "store-lists-late", "store-lost-answer"] as const,
    ],
  };
  const { hash } = await simulate(realHost, options);
  const [command, ...before] = bun.command;
  const script = fileURLToPath(new URL("../../scripts/simulate.ts", import.meta.url));
  const { seed, seconds, exactly } = options;
  const args = [
    script,
    "--replay",
    `${seed}`,
    "--nodes",
    "1",
    "--seconds",
    `${seconds}`,
    "--exactly",
    exactly!.join(","),
    "--tiered",
  ];
  const { stdout } = await new Deno.Command(command, { args: [...before, ...args], stderr: "inherit" })
    .output();
  const theirs = /; hash ([0-9a-f]{16})$/m.exec(new TextDecoder().decode(stdout))?.[1];
  assert.equal(theirs, hash);
});
