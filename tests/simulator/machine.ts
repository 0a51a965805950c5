/** A simulated machine: a disk, clocks and a place in the network, and the process that runs on it. */

import { assert } from "../../src/common/core/assert.ts";
import type { Prng } from "./prng.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { DiskFaults } from "./disk/disk_faults.ts";
import { Medium } from "./disk/medium.ts";
import { SimDisk } from "./disk/sim_disk.ts";
import { type Death, Life } from "./life.ts";
import { type ClockSettings, MachineClock, MachineTimers } from "./machine_time.ts";
import type { Fabric, HostState } from "./network/fabric.ts";
import { SimDatagrams } from "./network/sim_datagrams.ts";
import { SimNetwork } from "./network/sim_network.ts";
import type { Scheduler } from "./scheduler.ts";

/** The capacity of a disk when no fault fills it up. */
export const DISK_BYTES = 2 ** 40;

/** The options of a machine. */
export interface MachineOptions {
  readonly host: string;
  readonly scheduler: Scheduler;
  readonly fabric: Fabric;
  readonly prng: Prng;
  readonly clock: ClockSettings;
  readonly diskBytes?: number;
  /** Whether its processes make system calls of their own, as the executable does on Linux; false unless set. */
  readonly makesCalls?: boolean;
}

/** A process that has just been started. */
export interface Boot {
  readonly life: Life;
  readonly platform: Platform;
}

/** How long after its start a machine reads everything from its disk. */
const COLD_READS_US = 3_000_000;

export class Machine {
  readonly host: string;
  readonly clock: MachineClock;
  readonly medium: Medium;
  readonly faults: DiskFaults;
  /** Whether a fault has ever corrupted its files, which explains errors in the log of its node. */
  wasCorrupt = false;
  readonly #scheduler: Scheduler;
  readonly #fabric: Fabric;
  readonly #prng: Prng;
  readonly #state: HostState;
  #life: Life | null = null;
  #boots = 0;

  constructor(options: MachineOptions) {
    this.host = options.host;
    this.#scheduler = options.scheduler;
    this.#fabric = options.fabric;
    this.#prng = options.prng;
    this.clock = new MachineClock(options.scheduler, options.clock);
    this.medium = new Medium(options.diskBytes ?? DISK_BYTES);
    this.medium.machine = options.host;
    this.faults = new DiskFaults(options.prng.fork());
    this.#state = options.fabric.addHost(options.host, options.makesCalls);
  }

  /** The process that runs; null when there is none. */
  get life(): Life | null {
    return this.#life?.alive === true ? this.#life : null;
  }

  /** Whether the running process has had a disk error, or the disk is nearly full. */
  get hasDiskTrouble(): boolean {
    return this.faults.errors > 0 || this.medium.capacityBytes < DISK_BYTES ||
      this.life?.lacksInodes === true;
  }

  /** Starts a process. The last one must have ended. */
  boot(): Boot {
    assert(this.life === null, `${this.host} runs one process at a time`);
    if (!this.#state.powered) this.faults.coldUntilUs = this.#scheduler.nowUs + COLD_READS_US;
    this.#state.powered = true;
    const life = new Life(`${this.host}#${++this.#boots}`);
    this.#life = life;
    const { clock } = this;
    const disk = new SimDisk({
      scheduler: this.#scheduler,
      medium: this.medium,
      faults: this.faults,
      life,
      makesCalls: this.#state.makesCalls,
      wallMs: () => clock.wallMs(),
    });
    const platform = {
      clock,
      timers: new MachineTimers(this.#scheduler, clock, life),
      random: this.#prng.fork(),
      disk,
      network: new SimNetwork(this.#fabric, this.#state, life),
      datagrams: new SimDatagrams(this.#fabric, this.#state, life),
    };
    return { life, platform };
  }

  /** Ends the process at once, from one instruction to the next. */
  crash(how: Death): void {
    this.#scheduler.note(this.host, "crash", how);
    const life = this.life;
    if (life !== null) {
      life.alive = false;
      this.#fabric.onDeath(life, how);
    }
    if (how === "process") return;
    this.#state.powered = false;
    this.medium.powerCut(this.#prng);
  }
}
