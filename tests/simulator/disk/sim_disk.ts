/** The disk of a simulated process: its operations take virtual time, and the seed makes some of them fail. */

import { DiskError } from "../../../src/common/platform/disk.ts";
import { never } from "../life.ts";
import type { Scheduler } from "../scheduler.ts";
import type { DiskAction } from "./disk_faults.ts";
import { type DiskWorld, MediumDisk } from "./medium_disk.ts";

export class SimDisk extends MediumDisk {
  readonly #scheduler: Scheduler;
  #queueEndsUs = 0;

  constructor(world: DiskWorld & { readonly scheduler: Scheduler }) {
    super(world);
    this.#scheduler = world.scheduler;
  }

  begin(action: DiskAction, verb: string, path: string, halfWay?: () => void): void {
    const { life, faults } = this.world;
    if (life.alive) {
      faults.onOperation(action, path);
      if (!life.alive) halfWay?.();
    }
    if (!life.alive) throw new DiskError("io", path, `${verb} ${path}: the process has ended`);
    if (life.lacksInodes && verb === "make directory" && /-\d+$/.test(path) && !this.exists(path)) {
      throw new DiskError("no-space", path, `${verb} ${path}: no space left on device`);
    }
    if (!faults.fails(action)) return;
    this.#scheduler.note(life.name, "disk error", verb, path);
    throw new DiskError("io", path, `${verb} ${path}: input/output error`);
  }

  /** Small, like the records and segments of a simulation. */
  get writeBackBytes(): number | undefined {
    return this.world.faults.bytesPerSecond === undefined ? undefined : 128;
  }

  override transfer(bytes: number): Promise<number> {
    const { life, faults: { bytesPerSecond = Infinity } } = this.world;
    const { nowUs } = this.#scheduler;
    if (!life.alive) return never();
    this.#queueEndsUs = Math.max(this.#queueEndsUs, nowUs) + Math.ceil(1e6 * bytes / bytesPerSecond);
    const us = this.#queueEndsUs - nowUs;
    return new Promise((resolve) => void this.#scheduler.after(us, "sync", life, () => resolve(us / 1000)));
  }

  wait(action: "read" | "sync", path: string): Promise<void> {
    const { life, faults } = this.world;
    const scheduler = this.#scheduler;
    if (!life.alive) return never();
    const us = faults.latencyUs(action, scheduler.nowUs);
    faults.busyUntilUs = Math.max(faults.busyUntilUs, scheduler.nowUs + us);
    scheduler.transcript.remark(scheduler.nowUs, life.name, action, path, us);
    return new Promise((resolve) => void scheduler.after(us, action, life, resolve));
  }
}
