/**
 * A credential that is loaded from files, such as a certificate or a password. A renewed file is used for the next
 * connection. An unusable file is reported once, and the last good value stays in use.
 *
 * A failed load is repeated at each use, because a change of owner or mode alters neither the size nor the time of a file.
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
  /** Why the last load has failed; null if it has not, or if another load has begun. */
  #failure: string | null = null;
  #lastFailure: string | null = null;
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

  /** Why the files cannot be used, so that {@link value} is outdated; null if they can. */
  get failure(): string | null {
    return this.#lastFailure;
  }

  /** Loads the files again if they have changed, or were unusable. Never rejects. */
  async current(): Promise<T> {
    if (fingerprintOf(this.#source) !== this.#fingerprint) await this.reload();
    else if (this.#failure !== null) await this.#load(this.#failure);
    else await this.#loading;
    return this.#value;
  }

  /** Loads the files again, after any load in progress. Never rejects. */
  reload(): Promise<void> {
    return this.#load(null);
  }

  #load(reportedFailure: string | null): Promise<void> {
    this.#failure = null;
    const { what, logger, load, onChange } = this.#source;
    this.#fingerprint = fingerprintOf(this.#source);
    return this.#loading = this.#loading.then(async () => {
      const previous = this.#value;
      this.#value = await load(previous);
      this.#lastFailure = null;
      if (this.#value !== previous) onChange?.();
    }).catch((error) => {
      const reason = this.#failure = this.#lastFailure = messageOf(error);
      if (reason !== reportedFailure) {
        logger.error(`cannot use the new ${what}; keeping the previous ones`, { reason });
      }
    });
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
