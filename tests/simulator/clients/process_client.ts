/**
 * A client in a process of its own, on a machine of its own. It is killed, stopped, frozen and cut off while things go
 * wrong, and always started again.
 */

import type { Death } from "../life.ts";
import type { Boot, Machine } from "../machine.ts";
import { Client } from "./client.ts";
import type { ClientOptions } from "./client_context.ts";

/** The approximate interval between faults of a process, in milliseconds. */
const TROUBLE_INTERVAL_MS = 5000;

const troubles = ["kill", "power-cut", "stop", "freeze", "cut off"] as const;

export abstract class ProcessClient extends Client {
  readonly #machine: Machine;

  constructor(options: ClientOptions, host: string) {
    super(options);
    this.#machine = options.context.world.addMachine(host);
  }

  /** Runs the program in a new process. */
  protected abstract start(boot: Boot): void;

  /** Asks the running program to end in order. */
  protected abstract stop(): Promise<void>;

  protected async act(): Promise<number> {
    const { context, platform: { timers }, prng } = this.options;
    this.revive();
    await timers.sleep(prng.below(2 * TROUBLE_INTERVAL_MS));
    return context.phase === "faults" && !context.isOver ? await this.#trouble() : 0;
  }

  protected async close(): Promise<void> {
    if (this.#machine.life !== null) await this.stop();
  }

  /** Starts a process unless one runs, or the work is over. */
  protected revive(): void {
    if (this.#machine.life === null && this.isBusy) this.start(this.#machine.boot());
  }

  /** Ends the process at once. */
  protected crash(how: Death): void {
    this.options.context.world.onCrash();
    this.#machine.crash(how);
  }

  /** Injects a fault into the process; returns how long the fault lasts, in milliseconds. */
  async #trouble(): Promise<number> {
    const { context, prng } = this.options;
    const { host } = this.#machine;
    const kind = prng.pick(troubles);
    context.note("fault", kind, host);
    const ms = prng.pick([100, 1000, 4000, 12_000]);
    if (kind === "kill") this.crash("process");
    else if (kind === "power-cut") this.crash("power");
    else if (kind === "freeze") this.#machine.life?.pauseUntil(context.world.scheduler.nowUs + 1000 * ms);
    else if (kind === "stop") await this.close();
    else await this.#cutOff(ms);
    return prng.pick([0, 300, 3000]);
  }

  /** No node reaches the machine, nor does it reach any. */
  async #cutOff(ms: number): Promise<void> {
    const { context: { world }, platform: { timers } } = this.options;
    const links = world.fabric.linksOf(this.#machine.host);
    for (const link of links) link.cut = true;
    await timers.sleep(ms);
    for (const link of links) link.cut = false;
  }
}
