/** Runs a `sluice` command on a simulated machine, under virtual time. */

import { createHook } from "node:async_hooks";
import { nextIteration } from "../../scripts/simulation/simulation_host.ts";
import { main } from "../../src/cli/main.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { FakeProcess } from "../unit/cli/fake_process.ts";
import type { World } from "./world.ts";

const STEP_US = 10_000;

export interface CommandOptions {
  readonly platform: Platform;
  readonly input?: string;
  readonly environment?: Record<string, string>;
  /** By default the command may take any time. */
  readonly timeoutUs?: number;
}

export interface CommandResult {
  /** Undefined if the command has not ended, because of the timeout or a finding. */
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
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

export async function runCommand(
  world: World,
  args: readonly string[],
  { platform, input = "", environment = {}, timeoutUs = Infinity }: CommandOptions,
): Promise<CommandResult> {
  const process = new FakeProcess({ args: [...args], environment, input });
  const deadlineUs = world.scheduler.nowUs + timeoutUs;
  let code: number | undefined;
  using hashes = new RunningHashes();
  void main(process, () => Promise.resolve(platform)).then((result) => code = result);
  while (code === undefined && world.findings.first === null && world.scheduler.nowUs < deadlineUs) {
    await world.runFor(STEP_US, () => code !== undefined || hashes.count > 0);
    // Commands import modules, which takes iterations of the real event loop. Virtual time stands still during a hash,
    // so that it does not depend on the speed of this machine.
    do await nextIteration(); while (hashes.count > 0);
  }
  return { code, stdout: process.stdout.text, stderr: process.stderr.text };
}
