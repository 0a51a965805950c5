/** Where a node's remote storage was, so that it notices when it is told another place, or none; and its terms. */

import { encodeUtf8, textOf } from "../core/bytes.ts";
import { isSameList } from "../core/lists.ts";
import { isTerm } from "../core/store_terms.ts";
import { join } from "../log/paths.ts";
import type { Disk } from "../platform/disk.ts";

export class StoreNote {
  readonly path: string;
  readonly #disk: Disk;
  readonly #termsPath: string;
  #url: string | null;
  #terms: readonly string[];

  /** The note in a data directory. Throws `DiskError`. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.path = join(directory, ".sluice_remote_storage");
    this.#termsPath = join(directory, ".sluice_remote_terms");
    const read = (path: string) => disk.exists(path) ? textOf(disk.readFile(path)) : null;
    this.#url = read(this.path);
    this.#terms = read(this.#termsPath)?.split("\n").filter(isTerm) ?? [];
  }

  /** Null for a node that has not used remote storage. */
  get url(): string | null {
    return this.#url;
  }

  /** The history that the logs of this node depend on. */
  get terms(): readonly string[] {
    return this.#terms;
  }

  /** Throws `DiskError`. */
  async writeTerms(terms: readonly string[]): Promise<void> {
    if (isSameList(terms, this.#terms)) return;
    await this.#disk.writeFileAtomic(this.#termsPath, encodeUtf8(terms.join("\n")));
    this.#terms = terms;
  }

  /** Resolves when the note survives a crash. */
  async write(url: string): Promise<void> {
    if (url === this.#url) return;
    await this.#disk.writeFileAtomic(this.path, encodeUtf8(url));
    this.#url = url;
  }
}
