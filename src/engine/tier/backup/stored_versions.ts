/**
 * Stores the versions of a backup file as objects named `TERM_EPOCH-OFFSET.checkpoint`. TERM identifies the controller
 * term in which the version was written (see core/store_terms.ts).
 *
 * Versions are sorted by term, then by leader epoch, then by offset, and the last one is current. So a former leader
 * cannot replace the current version with a delayed write.
 *
 * A cluster ignores a version whose term is not in the cluster's metadata. For example, a restored cluster ignores the
 * versions that the original cluster wrote in later terms.
 */

import { compareTexts } from "../../../common/core/collections/lists.ts";
import { numberOfTerm } from "../../../common/core/store_terms.ts";
import { type History, termOfKey } from "../history/history.ts";
import type { StorePermissions } from "../history/store_permissions.ts";
import { contentOf, finishedKeyOf, type ObjectStore, type StoredObject } from "../store/object_store.ts";
import type { BackupFolder } from "./backup_keys.ts";

export interface StoredVersionsParts {
  readonly store: ObjectStore;
  readonly permissions: StorePermissions;
}

/** The log position at which a backup version was taken: the leader epoch, and the offset after the last record. */
export interface Version {
  readonly epoch: number;
  readonly offset: number;
}

const VERSION_NAME = /\/(\w{12}_)?\d{10}-\d{20}\.checkpoint$/;

export class StoredVersions {
  readonly #parts: StoredVersionsParts;
  readonly #folder: BackupFolder;
  /** The keys in the folder, including those of incomplete versions; null before they are listed. */
  #keys: Set<string> | null = null;

  constructor(parts: StoredVersionsParts, folder: BackupFolder) {
    this.#parts = parts;
    this.#folder = folder;
  }

  /**
   * Stores a version and removes older ones. The previous version stays, because somebody may be reading it. Throws
   * StoreError.
   */
  async put(version: Version, bytes: Uint8Array): Promise<void> {
    const { store, permissions } = this.#parts;
    await permissions.confirm();
    const key = `${this.#folder}${permissions.history.current}_${nameOf(version)}.checkpoint`;
    const keys = this.#keys ??= new Set(
      (await store.list(this.#folder)).map((one) => one.key).filter((one) =>
        VERSION_NAME.test(finishedKeyOf(one))
      ),
    );
    try {
      await store.put(key, contentOf(bytes));
    } catch (error) {
      // Forces a new listing, because the object may have been stored despite the error.
      this.#keys = null;
      throw error;
    }
    const complete = versionsIn([...keys.add(key)], permissions.history);
    const oldest = complete[Math.min(complete.length - 2, complete.indexOf(key))] ?? key;
    // Removes the versions that are older than `oldest`. All newer versions stay, including those from a controller
    // term that this node does not know yet.
    for (const old of keys) {
      if (compareVersions(old, oldest) >= 0 || !permissions.mayRemove(old)) continue;
      await store.remove(old);
      keys.delete(old);
    }
  }
}

function nameOf({ epoch, offset }: Version): string {
  return `${String(epoch).padStart(10, "0")}-${String(offset).padStart(20, "0")}`;
}

function compareVersions(a: string, b: string): number {
  return numberOfTerm(termOfKey(a)) - numberOfTerm(termOfKey(b)) || compareTexts(a, b);
}

/**
 * Returns the keys of this cluster's complete backup versions, oldest first.
 *
 * Each key contains a controller term, and the version belongs to this cluster if `history` lists that term. Keys that
 * earlier releases of Sluice wrote contain no term.
 */
function versionsIn(keys: readonly string[], history: History): string[] {
  return keys.filter((key) => VERSION_NAME.test(key) && history.owns(key))
    .sort(compareVersions);
}

/** Returns the newest of `objects` that is in `folder` and belongs to `history`; undefined if there is none. */
export function newestVersion(
  objects: readonly StoredObject[],
  folder: BackupFolder,
  history: History,
): (Version & { readonly key: string }) | undefined {
  const key = versionsIn(objects.map(({ key }) => key).filter((key) => key.startsWith(folder)), history).at(
    -1,
  );
  if (key === undefined) return undefined;
  const [epoch, offset] = key.slice(folder.length).replace(/^.*_/, "").split(/[-.]/, 2).map(Number);
  return { key, epoch: epoch!, offset: offset! };
}
