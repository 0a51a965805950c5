/** A simulated world: its time, network, machines, and findings. */

import type { InvariantError } from "../../src/common/core/assert.ts";
import { messageOf } from "../../src/common/core/errors.ts";
import { Prng } from "./prng.ts";
import { CONTROLLER_PORT } from "./cluster/cluster_plan.ts";
import { Findings } from "./findings.ts";
import { Machine } from "./machine.ts";
import { Fabric } from "./network/fabric.ts";
import { Wiretap } from "./network/wiretap.ts";
import { type Host, Scheduler } from "./scheduler.ts";
import type { Transcript } from "./transcript.ts";
import { BEGINNING_MS } from "./machine_time.ts";

/** The promises to clients, which must hold from the moment of the response. */
export const promises = ["produced", "committed", "created", "deleted", "altered"] as const;
export type Promised = (typeof promises)[number];

export class World {
  readonly scheduler: Scheduler;
  readonly fabric: Fabric;
  readonly findings: Findings;
  /** Random numbers for the construction of the world; each part has its own. */
  readonly prng: Prng;
  readonly machines: Machine[] = [];
  /** Observes the network requests of nodes to controllers. */
  readonly wiretap = new Wiretap();
  /** How often a machine has lost its power: data acknowledged earlier without a durability guarantee may be gone. */
  powerCuts = 0;
  /** How often a node's process has ended, whatever the way. */
  ends = 0;
  /** Called whenever a client gets a confirmation of a request. */
  onTold: (what: Promised) => void = () => {};
  /** Called with each warning that a node logs; null if nobody listens. */
  onWarning: ((text: string) => void) | null = null;
  /** Called with the message of each info line that a node logs. */
  onInfo: (message: string) => void = () => {};
  /** In which event a process was last crashed. */
  #crashedAt = -1;

  constructor(host: Host, seed: number, transcript: Transcript) {
    this.prng = new Prng(seed);
    this.scheduler = new Scheduler(host, transcript);
    this.scheduler.onError = (error, life) => this.onUncaught(error, life?.name ?? "the network");
    this.fabric = new Fabric(this.scheduler, this.prng.fork());
    this.findings = new Findings(() => this.scheduler.nowUs);
    this.fabric.onConnect = (pair) => {
      if (pair.server.local.port === CONTROLLER_PORT) this.wiretap.attach(pair);
    };
  }

  /** A process has just ended: until the next event, its remains may still cause errors. */
  onCrash(): void {
    this.#crashedAt = this.scheduler.events;
  }

  /** An assertion failed, whether or not the error was caught. */
  onInvariant(error: InvariantError): void {
    if (this.scheduler.events === this.#crashedAt) return;
    this.findings.report("no assertion fires", error.stack ?? error.message);
  }

  /** Adds a machine whose clocks are a little wrong: its wall clock by up to `maxSkewMs`. */
  addMachine(host: string, { maxSkewMs = 1000 } = {}): Machine {
    const machine = new Machine({
      host,
      scheduler: this.scheduler,
      fabric: this.fabric,
      prng: this.prng.fork(),
      clock: {
        driftPpm: this.prng.below(401) - 200,
        wallMs: BEGINNING_MS + this.prng.below(2 * maxSkewMs) - maxSkewMs,
        monotonicMs: this.prng.below(1_000_000),
      },
      makesCalls: this.prng.chance(0.7),
    });
    machine.faults.evictedChance = 0.1;
    this.machines.push(machine);
    return machine;
  }

  /** An error was not caught. */
  onUncaught(error: unknown, where: string): void {
    // Calls of a dead process have no effect, and their errors do not count.
    if (messageOf(error).includes("the process has ended")) return;
    const stack = error instanceof Error ? error.stack ?? error.message : String(error);
    this.findings.report("an error is caught", `${where}: ${stack}`);
  }

  /** Runs a task of the simulation itself in the background; its failure is a finding. */
  spawn(name: string, task: () => Promise<void>): void {
    task().catch((error) => this.onUncaught(error, name));
  }

  /** Runs until `isDone`, for at most `us`; stops early when something is found. Returns whether it is done. */
  async runFor(us: number, isDone: () => boolean = () => false): Promise<boolean> {
    let done = false;
    const isOver = () => this.findings.first !== null || (done = isDone());
    await this.scheduler.run(this.scheduler.nowUs + us, isOver);
    return done;
  }
}
