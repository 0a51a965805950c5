/** An open file of a simulated process. */

import { assert } from "../../../src/common/core/assert.ts";
import { DiskError, type DiskFile } from "../../../src/common/platform/disk.ts";
import type { FileContent } from "./file_content.ts";
import type { MediumDisk } from "./medium_disk.ts";

export class SimFile implements DiskFile {
  readonly path: string;
  readonly #disk: MediumDisk;
  readonly #content: FileContent;
  #closed = false;
  /** A sync has failed: data written before are lost permanently, and no later sync may report otherwise. */
  #syncFailed = false;
  readonly isCached?: (position: number, length: number) => boolean;

  /** The file itself until it is closed, and each operation that runs. The system closes it after the last of them. */
  #uses = 1;
  readonly #onClosed: (() => void) | undefined;

  constructor(disk: MediumDisk, path: string, content: FileContent, onClosed?: () => void) {
    this.#onClosed = onClosed;
    // Tests open files to corrupt them, and leave them open. Only logs ask for `onClosed`.
    if (onClosed !== undefined) disk.openFiles.set(this, content);
    this.#disk = disk;
    this.path = path;
    this.#content = content;
    const { life, makesCalls, faults } = disk.world;
    life.openFiles++;
    if (!makesCalls) return;
    this.isCached = (position, length) =>
      length > 0 && position + length <= content.size && !content.isEvicted && faults.caches();
  }

  get size(): number {
    return this.#content.size;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#mustBeOpen("write");
    const { medium, faults } = this.#disk.world;
    this.#disk.begin("write", "write", this.path, () => {
      const part = bytes.subarray(0, faults.partOf(bytes.length));
      if (part.length > 0) this.#put(part, position);
    });
    if (bytes.length === 0) return;
    const growth = Math.max(0, position + bytes.length - this.#content.size);
    if (growth > medium.freeBytes) {
      faults.errors++;
      throw new DiskError("no-space", this.path, `write ${this.path}: no space is left on the disk`);
    }
    this.#put(bytes, position);
  }

  async writeAside(bytes: Uint8Array, position: number): Promise<void> {
    this.#mustBeOpen("write");
    this.#uses++;
    await this.#disk.wait("sync", this.path);
    this.#onUsed();
    this.write(bytes, position);
  }

  #put(bytes: Uint8Array, position: number): void {
    const { size } = this.#content;
    this.#content.write(bytes, position);
    this.#disk.onResized(this.#content, size);
  }

  readNow(target: Uint8Array, position: number): number {
    this.#mustBeOpen("read");
    this.#disk.begin("read", "read", this.path);
    return this.#content.read(target, position);
  }

  /** The read that the operating system does to send the file, which may have been closed meanwhile. */
  readSent(target: Uint8Array, position: number): number {
    this.#disk.begin("read", "send", this.path);
    return this.#content.read(target, position);
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    this.#mustBeOpen("read");
    this.#uses++;
    await this.#disk.wait("read", this.path);
    this.#onUsed();
    this.#disk.begin("read", "read", this.path);
    return this.#content.read(target, position);
  }

  truncate(size: number): void {
    this.#mustBeOpen("truncate");
    this.#cut(size);
  }

  /** The file may be closed meanwhile. */
  async shrink(size: number): Promise<void> {
    this.#mustBeOpen("truncate");
    this.#uses++;
    await this.#disk.wait("sync", this.path);
    this.#onUsed();
    this.#cut(size);
  }

  #cut(size: number): void {
    this.#disk.begin("write", "truncate", this.path);
    const before = this.#content.size;
    if (size === before) return;
    this.#content.truncate(size);
    this.#disk.onResized(this.#content, before);
  }

  async sync(): Promise<void> {
    this.#mustBeOpen("sync");
    const upTo = this.#content.changeCount;
    this.#uses++;
    await this.#disk.wait("sync", this.path);
    this.#onUsed();
    try {
      this.#disk.begin("sync", "sync", this.path);
      if (this.#syncFailed) throw new DiskError("io", this.path, `sync ${this.path}: an earlier sync failed`);
    } catch (error) {
      if (this.#disk.world.life.alive) this.#onSyncFailed(upTo);
      throw error;
    }
    this.#content.sync(upTo);
  }

  #onSyncFailed(upTo: number): void {
    if (!this.#syncFailed && this.#disk.world.faults.forgets()) this.#content.dropUnsynced(upTo);
    this.#syncFailed = true;
  }

  /** Makes nothing durable. */
  async writeBack(_from: number, length: number): Promise<number> {
    this.#mustBeOpen("write");
    this.#uses++;
    const tookMs = await this.#disk.transfer(length);
    this.#onUsed();
    return tookMs;
  }

  close(): void {
    if (this.#closed) return;
    this.#disk.world.life.openFiles--;
    this.#closed = true;
    this.#onUsed();
  }

  #onUsed(): void {
    if (--this.#uses > 0) return;
    this.#disk.openFiles.delete(this);
    this.#onClosed?.();
  }

  #mustBeOpen(action: string): void {
    if (this.#closed) throw new DiskError("io", this.path, `${action} ${this.path}: the file is closed`);
  }
}

/** Reads part of a file as it is at the time of sending. */
export function readSent(file: DiskFile, target: Uint8Array, position: number): number {
  assert(file instanceof SimFile, "a file that is sent is one of this machine");
  return file.readSent(target, position);
}
