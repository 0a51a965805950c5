/**
 * Saves three facts about tiered storage in a node's data directory:
 * - The storage URL, so that the node can detect when the configured URL is changed or removed.
 * - The cluster's terms, which distinguish the cluster from its restored copies (see core/store_terms.ts).
 * - The data directory's absolute path, which distinguishes the directory from a copy on the same machine.
 */

import { encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { isTerm } from "../../../common/core/store_terms.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { join } from "../../log/files/paths.ts";
import type { Disk } from "../../../common/platform/disk.ts";

type NoteDisk = Pick<Disk, "absolutePath" | "exists" | "readFile" | "writeFileAtomic">;

/** The path of a data directory, URI-encoded so that it fits on one line of the terms file. */
interface DirectoryPath {
  /** The first line. It may be relative, and is the only path that earlier releases compare. */
  readonly configured: string;
  /** Null if an earlier release has written the file. */
  readonly absolute: string | null;
}

/** Begins the line with the absolute path. Earlier releases skip that line. */
const ABSOLUTE_PREFIX = "path=";

export class StoreNote {
  readonly path: string;
  readonly #disk: NoteDisk;
  readonly #termsPath: string;
  readonly #directory: DirectoryPath;
  /** Each write of the terms file starts from the result of the previous one. */
  readonly #writes = new LimitedRuns(1);
  #writtenFrom: DirectoryPath;
  #url: string | null;
  #terms: readonly string[];

  /** Reads the saved tiered storage URL and controller terms from a data directory. Throws `DiskError`. */
  constructor(disk: NoteDisk, directory: string) {
    this.#disk = disk;
    this.path = join(directory, ".sluice_remote_storage");
    this.#termsPath = join(directory, ".sluice_remote_terms");
    const read = (path: string) => disk.exists(path) ? textOf(disk.readFile(path)) : null;
    this.#url = read(this.path);
    this.#directory = {
      configured: encodeURI(directory),
      absolute: encodeURI(disk.absolutePath?.(directory) ?? directory),
    };
    const [configured, ...lines] = read(this.#termsPath)?.split(/\r?\n/) ?? [];
    const absolute = lines.find((line) => line.startsWith(ABSOLUTE_PREFIX))?.slice(ABSOLUTE_PREFIX.length) ??
      null;
    this.#writtenFrom = configured === undefined ? this.#directory : { configured, absolute };
    this.#terms = lines.filter(isTerm);
  }

  /** The URL of the tiered storage that this node last used; null if it has never used any. */
  get url(): string | null {
    return this.#url;
  }

  /**
   * The last saved list of the cluster's controller terms (see core/store_terms.ts). This node's logs depend on objects
   * that were written to tiered storage during these terms.
   */
  get terms(): readonly string[] {
    return this.#terms;
  }

  /**
   * True if the data directory had a different path when the node last wrote to tiered storage. This directory may then
   * be a copy.
   */
  get isElsewhere(): boolean {
    const { configured, absolute } = this.#writtenFrom;
    return absolute === null
      ? configured !== this.#directory.configured
      : absolute !== this.#directory.absolute;
  }

  /**
   * Saves the cluster's controller terms (see core/store_terms.ts). Throws `DiskError`.
   *
   * Set `hasWritten` if the node has written to tiered storage. The method then also saves the path of the data
   * directory, so that {@link isElsewhere} can detect a copy of the directory.
   */
  writeTerms(terms: readonly string[], { hasWritten }: { readonly hasWritten: boolean }): Promise<void> {
    return this.#writes.run(async () => {
      const from = hasWritten ? this.#directory : this.#writtenFrom;
      if (termsFile(from, terms) !== termsFile(this.#writtenFrom, this.#terms)) {
        await this.#saveTerms(from, terms);
      }
    });
  }

  /**
   * Saves the URL of the tiered storage, and resolves when it is durable. The node uses the storage only after that.
   */
  async write(url: string): Promise<void> {
    if (url === this.#url) return;
    // Saves the directory's path before the first upload. Otherwise a copy of the directory could pass for the
    // original, and remove its objects.
    await this.#writes.run(() => this.#saveTerms(this.#writtenFrom, this.#terms));
    await this.#disk.writeFileAtomic(this.path, encodeUtf8(url));
    this.#url = url;
  }

  async #saveTerms(from: DirectoryPath, terms: readonly string[]): Promise<void> {
    await this.#disk.writeFileAtomic(this.#termsPath, encodeUtf8(termsFile(from, terms)));
    this.#terms = terms;
    this.#writtenFrom = from;
  }
}

function termsFile({ configured, absolute }: DirectoryPath, terms: readonly string[]): string {
  const lines = [configured, ...terms];
  if (absolute !== null) lines.push(ABSOLUTE_PREFIX + absolute);
  return lines.join("\n");
}
