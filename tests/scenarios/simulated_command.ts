/** Runs a `sluice` command on a simulated machine, under virtual time. */

import assert from "node:assert/strict";
import { createHook } from "node:async_hooks";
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

/** The password hashes that another thread is computing. */
class RunningHashes {
  readonly #ids = new Set<number>();
  readonly #hook = createHook({
    init: (id, type) => void (type === "PBKDF2REQUEST" && this.#ids.add(id)),
    after: (id) => void this.#ids.delete(id),
  }).enable();

  get count(): number {
    return this.#ids.size;
  }

  [Symbol.dispose](): void {
    this.#hook.disable();
  }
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
  using hashes = new RunningHashes();
  void main(process, () => Promise.resolve(platform)).then((result) => code = result);
  while (code === undefined) {
    await world.runFor(STEP_US, () => code !== undefined || hashes.count > 0);
    assert.equal(world.findings.first, null);
    // Commands import modules, which takes iterations of the real event loop. Virtual time stands still during a hash,
    // so that it does not depend on the speed of this machine.
    do await new Promise(setImmediate); while (hashes.count > 0);
  }
  return { code, output: process.stderr.text + process.stdout.text };
}
