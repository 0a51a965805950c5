/**
 * Saves three facts about remote storage in a node's data directory:
 * - The storage URL, so that the node can detect when the configured URL is changed or removed.
 * - The cluster's terms, which distinguish the cluster from its restored copies (see core/store_terms.ts).
 * - The data directory's absolute path, which distinguishes the directory from a copy on the same machine.
 */

import { encodeUtf8, textOf } from "../../core/bytes/bytes.ts";
import { isSameList } from "../../core/collections/lists.ts";
import { isTerm } from "../../core/store_terms.ts";
import { LimitedRuns } from "../../core/work/limited_runs.ts";
import { join } from "../../log/files/paths.ts";
import type { Disk } from "../../platform/disk.ts";

type NoteDisk = Pick<Disk, "absolutePath" | "exists" | "readFile" | "writeFileAtomic">;

export class StoreNote {
  readonly path: string;
  readonly #disk: NoteDisk;
  readonly #termsPath: string;
  /** The absolute path of the data directory, URI-encoded so that it fits on one line. */
  readonly #directory: string;
  /** The encoded path as configured, which may be relative. Earlier releases saved this one. */
  readonly #configuredDirectory: string;
  /** Each write of the terms file starts from the result of the previous one. */
  readonly #writes = new LimitedRuns(1);
  #writtenFrom: string;
  #url: string | null;
  #terms: readonly string[];

  /** Reads the saved remote storage URL and controller terms from a data directory. Throws `DiskError`. */
  constructor(disk: NoteDisk, directory: string) {
    this.#disk = disk;
    this.path = join(directory, ".sluice_remote_storage");
    this.#termsPath = join(directory, ".sluice_remote_terms");
    const read = (path: string) => disk.exists(path) ? textOf(disk.readFile(path)) : null;
    this.#url = read(this.path);
    this.#directory = encodeURI(disk.absolutePath?.(directory) ?? directory);
    this.#configuredDirectory = encodeURI(directory);
    const [from = this.#directory, ...terms] = read(this.#termsPath)?.split(/\r?\n/) ?? [];
    this.#writtenFrom = from;
    this.#terms = terms.filter(isTerm);
  }

  /** The URL of the remote storage that this node last used; null if it has never used any. */
  get url(): string | null {
    return this.#url;
  }

  /**
   * The last saved list of the cluster's controller terms (see core/store_terms.ts). This node's logs depend on objects
   * that were written to remote storage during these terms.
   */
  get terms(): readonly string[] {
    return this.#terms;
  }

  /**
   * True if the data directory had a different path when the node last wrote to remote storage. This directory may then
   * be a copy.
   */
  get isElsewhere(): boolean {
    return this.#writtenFrom !== this.#directory && this.#writtenFrom !== this.#configuredDirectory;
  }

  /**
   * Saves the cluster's controller terms (see core/store_terms.ts). Throws `DiskError`.
   *
   * Set `hasWritten` if the node has written to remote storage. The method then also saves the path of the data
   * directory, so that {@link isElsewhere} can detect a copy of the directory.
   */
  writeTerms(terms: readonly string[], { hasWritten }: { readonly hasWritten: boolean }): Promise<void> {
    return this.#writes.run(async () => {
      const from = hasWritten ? this.#directory : this.#writtenFrom;
      if (!isSameList(terms, this.#terms) || from !== this.#writtenFrom) await this.#saveTerms(from, terms);
    });
  }

  /**
   * Saves the URL of the remote storage, and resolves when it is durable. The node uses the storage only after that.
   */
  async write(url: string): Promise<void> {
    if (url === this.#url) return;
    // Saves the directory's path before the first upload. Otherwise a copy of the directory could pass for the
    // original, and remove its objects.
    await this.#writes.run(() => this.#saveTerms(this.#writtenFrom, this.#terms));
    await this.#disk.writeFileAtomic(this.path, encodeUtf8(url));
    this.#url = url;
  }

  async #saveTerms(from: string, terms: readonly string[]): Promise<void> {
    await this.#disk.writeFileAtomic(this.#termsPath, encodeUtf8([from, ...terms].join("\n")));
    this.#terms = terms;
    this.#writtenFrom = from;
  }
}
