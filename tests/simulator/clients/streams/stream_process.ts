/**
 * An instance of the program in a process of its own, on a machine of its own. It is killed, stopped, frozen and cut
 * off while things go wrong, and always started again.
 */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { messageOf } from "../../../../src/core/errors.ts";
import { StreamInstance } from "../../../../src/stream/runtime/instance.ts";
import type { StreamOptions } from "../../../../src/stream/runtime/options.ts";
import type { Death, Life } from "../../life.ts";
import type { Machine } from "../../machine.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isPassing } from "./client_cluster.ts";

/** The approximate interval between faults of a process, in milliseconds. */
const TROUBLE_INTERVAL_MS = 5000;

const troubles = ["kill", "power-cut", "stop", "freeze", "cut off"] as const;

/** The settings of an instance. */
export type StreamSettings = Pick<StreamOptions, "topology"> & Partial<StreamOptions>;

export class StreamProcess extends Client {
  readonly #machine: Machine;
  readonly #settings: StreamSettings;
  /** Whether the process that runs has had tasks. */
  #hasBegun = false;
  #running: { readonly instance: StreamInstance; readonly cluster: Cluster; readonly life: Life } | null =
    null;

  constructor(options: ClientOptions, host: string, settings: StreamSettings) {
    super(options);
    this.#machine = options.context.world.addMachine(host);
    this.#settings = settings;
  }

  /** The reader of the results checks that the program makes progress. */
  readonly isSettled = true;

  protected async act(): Promise<number> {
    const { context, platform: { timers }, prng } = this.options;
    if (this.#machine.life === null) this.#start();
    await timers.sleep(prng.below(2 * TROUBLE_INTERVAL_MS));
    return context.phase === "faults" && !context.isOver ? await this.#trouble() : 0;
  }

  protected async close(): Promise<void> {
    await this.#running?.instance.stop();
  }

  #start(): void {
    const { context } = this.options;
    const boot = this.#machine.boot();
    const { life } = boot;
    const cluster = clientCluster(context, life.name, boot);
    const instance = new StreamInstance(cluster, {
      ...this.#settings,
      onTasks: (tasks) => {
        this.#hasBegun = true;
        context.note(life.name, "runs", ...tasks);
      },
    });
    this.#hasBegun = false;
    this.#running = { instance, cluster, life };
    instance.run().then(() => this.#onEnd(life), (error) => this.#onFailed(life, error));
  }

  #onFailed(life: Life, error: unknown): void {
    if (!life.alive) return;
    const { context } = this.options;
    context.note(life.name, "fails");
    // An instance that finds no cluster at its start fails with an error, and its caller decides what to do.
    if (this.#hasBegun || !isPassing(error)) {
      const text = error instanceof Error ? error.stack ?? error.message : messageOf(error);
      context.world.findings.report("a program outlives the faults of its cluster", text);
    }
    this.#onEnd(life);
  }

  #onEnd(life: Life): void {
    if (!life.alive) return;
    this.#running?.cluster.close();
    this.#crash("process");
  }

  #crash(how: Death): void {
    this.options.context.world.onCrash();
    this.#machine.crash(how);
    this.#running = null;
  }

  /** Injects a fault into the process; returns how long the fault lasts, in milliseconds. */
  async #trouble(): Promise<number> {
    const { context, prng } = this.options;
    const { host } = this.#machine;
    const kind = prng.pick(troubles);
    context.note("fault", kind, host);
    const ms = prng.pick([100, 1000, 4000, 12_000]);
    if (kind === "kill") this.#crash("process");
    else if (kind === "power-cut") this.#crash("power");
    else if (kind === "freeze") this.#machine.life?.pauseUntil(context.world.scheduler.nowUs + 1000 * ms);
    else if (kind === "stop") await this.#running?.instance.stop();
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
