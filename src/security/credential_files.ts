/**
 * A credential that is loaded from files, such as a certificate or a password. A renewed file is used for the next
 * connection. An unusable file is reported once, and the last good value stays in use.
 */

import { messageOf } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import type { Disk } from "../platform/disk.ts";

export interface CredentialSource<T> {
  /** Names the credential in log messages, such as "certificates". */
  readonly what: string;
  readonly disk: Pick<Disk, "modifiedMs" | "fileSize">;
  readonly logger: Pick<Logger, "error">;
  paths(): readonly string[];
  /** Reads the files. Rejects if they are unusable. `previous` is undefined in the first call. */
  load(previous?: T): Promise<T>;
  /** Called after a reload has replaced the value. */
  onChange?(): void;
}

export class CredentialFiles<T> {
  readonly #source: CredentialSource<T>;
  #value: T;
  /** The paths, modification times and sizes of the files when they were last read. */
  #fingerprint: string;
  #loading: Promise<void> = Promise.resolve();

  private constructor(source: CredentialSource<T>, fingerprint: string, value: T) {
    this.#source = source;
    this.#fingerprint = fingerprint;
    this.#value = value;
  }

  /** Rejects if the files are unusable. */
  static async open<T>(source: CredentialSource<T>): Promise<CredentialFiles<T>> {
    return new CredentialFiles(source, fingerprintOf(source), await source.load());
  }

  /** The value that was loaded last. */
  get value(): T {
    return this.#value;
  }

  /** Loads the files again if they have changed. Never rejects. */
  async current(): Promise<T> {
    await (fingerprintOf(this.#source) === this.#fingerprint ? this.#loading : this.reload());
    return this.#value;
  }

  /** Loads the files again, after any load in progress. Never rejects. */
  reload(): Promise<void> {
    const { what, logger, load, onChange } = this.#source;
    this.#fingerprint = fingerprintOf(this.#source);
    return this.#loading = this.#loading.then(async () => {
      const previous = this.#value;
      this.#value = await load(previous);
      if (this.#value !== previous) onChange?.();
    }).catch((error) =>
      logger.error(`cannot use the new ${what}; keeping the previous ones`, { reason: messageOf(error) })
    );
  }
}

function fingerprintOf({ paths, disk }: Pick<CredentialSource<unknown>, "paths" | "disk">): string {
  return paths().map((path) => {
    try {
      const size = disk.fileSize(path);
      // A pipe has no size, and must not be read twice.
      return size === 0 ? path : `${path} ${disk.modifiedMs(path)} ${size}`;
    } catch {
      // The load reports why the file cannot be read.
      return path;
    }
  }).join();
}
