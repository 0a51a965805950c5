/**
 * The simulator's disk for unit tests: the test decides when an operation fails and when the machine crashes. A crash
 * may lose or tear all that was not synced. A program that "crashes" on an ordinary disk loses nothing, and so proves
 * nothing about its syncs.
 */

import { Prng } from "../simulator/prng.ts";
import { DiskError, type DiskFile, type DiskSpace } from "../../src/common/platform/disk.ts";
import { copyOf } from "../simulator/disk/copies.ts";
import { type DiskAction, DiskFaults } from "../simulator/disk/disk_faults.ts";
import { Medium } from "../simulator/disk/medium.ts";
import { MediumDisk } from "../simulator/disk/medium_disk.ts";
import { Life, never } from "../simulator/life.ts";

/** A source of chance in [0, 1). With 0, a crash loses all that was not synced. */
export type Chance = () => number;

const OPERATIONS = [
  "open",
  "write",
  "read",
  "truncate",
  "sync",
  "rename",
  "remove",
  "sync directory",
] as const;
export type Operation = typeof OPERATIONS[number];

const MAX_BYTES = 2 ** 40;

export class CrashDisk extends MediumDisk {
  /** Called before each operation; may throw a DiskError in its place. */
  onOperation: (operation: Operation, path: string) => void = () => {};
  /** When all files were last written, as they say. */
  modifiedAtMs = Number.MAX_SAFE_INTEGER;
  /** How a sync takes its time: whatever else is ready to run does so meanwhile. */
  pause: () => Promise<void> = () => Promise.resolve();
  /** False when a crash may lose any of the changes of names, and not only the last ones: journals keep their order. */
  keepsNamesInOrder = true;
  #bootId: string | undefined;

  constructor(medium = new Medium(Infinity)) {
    const faults = new DiskFaults(new Prng(0));
    super({ medium, faults, life: new Life("of a test"), makesCalls: false, wallMs: () => 0 });
  }

  get crashed(): boolean {
    return !this.world.life.alive;
  }

  /** What is still to be had; writes beyond it fail with "no-space". */
  get freeBytes(): number {
    return this.world.medium.freeBytes;
  }
  set freeBytes(bytes: number) {
    this.world.medium.capacityBytes = this.world.medium.usedBytes + bytes;
  }

  /** The run of the operating system; not known unless set. */
  override get bootId(): string | undefined {
    return this.#bootId;
  }
  override set bootId(id: string | undefined) {
    this.#bootId = id;
  }

  begin(_: DiskAction, verb: string, path: string): void {
    const operation = verb.startsWith("rename") ? "rename" : OPERATIONS.find((one) => one === verb);
    if (operation !== undefined && operation !== "open") this.#announce(operation, path);
  }

  #announce(operation: Operation, path: string): void {
    if (!this.crashed) this.onOperation(operation, path);
    if (this.crashed) throw new DiskError("io", path, `${operation} ${path}: the machine has crashed`);
  }

  async wait(action: "read" | "sync"): Promise<void> {
    await (action === "sync" ? this.pause() : undefined);
    if (this.crashed && action === "sync") await never();
  }

  override open(path: string, options?: Parameters<MediumDisk["open"]>[1]): DiskFile {
    this.#announce("open", path);
    return super.open(path, options);
  }

  override modifiedMs(path: string): number {
    super.modifiedMs(path);
    return this.modifiedAtMs;
  }

  override space(): DiskSpace {
    return { totalBytes: MAX_BYTES, freeBytes: Math.min(this.freeBytes, MAX_BYTES) };
  }

  /** Ends this disk and returns what a machine would find after it has crashed now. */
  crash(chance: Chance): CrashDisk {
    const { life, medium } = this.world;
    life.alive = false;
    const below = (bound: number) => Math.floor(chance() * bound);
    medium.powerCut(
      { below, chance: (share) => chance() < share, pick: (all) => all[below(all.length)]! },
      this.keepsNamesInOrder,
    );
    const next = new Medium(Infinity);
    next.root = copyOf(medium.root);
    next.usedBytes = medium.usedBytes;
    return new CrashDisk(next);
  }

  /**
   * The same disk for the next process, after this one was killed on a machine that goes on. What was not synced is
   * still there, and may still be lost.
   */
  afterKill(): CrashDisk {
    this.world.life.alive = false;
    const next = new CrashDisk(this.world.medium);
    next.bootId = this.bootId;
    next.freeBytes = Infinity;
    return next;
  }

  /** A sync of everything has failed, and the system believes that all of it is on the disk. */
  forgetUnsynced(): void {
    for (const [, file] of this.world.medium.root.files("")) file.dropUnsynced(file.changeCount);
  }
}
