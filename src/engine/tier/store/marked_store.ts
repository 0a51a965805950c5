/**
 * Wraps an object store, and checks that it holds this cluster's marker: an empty object named after the cluster. The
 * cluster's first access creates the marker. A bucket is checked once per process, and a directory around each write
 * and listing. Removals are not checked.
 *
 * Without this check, an unmounted folder or a wrong bucket would look like an empty store. Stored records would seem
 * lost. New segments would be uploaded to the wrong place and then deleted locally.
 *
 * Each node remembers the object store in which it found the marker. After any node of the cluster has found the
 * marker, a store without the marker is rejected.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import { topicIdOfFolder } from "../catalogue/object_keys.ts";
import {
  contentOf,
  hasObject,
  isLocalError,
  isTransientError,
  type ListOptions,
  type ObjectContent,
  type ObjectRange,
  type ObjectStore,
  StoreError,
} from "./object_store.ts";
import { StoreLayer } from "./store_layer.ts";
import type { StoreNote } from "./store_note.ts";

/**
 * The folder of the cluster markers, which are named after the cluster id. Related objects add a suffix, as in
 * `CLUSTERID.writer`.
 */
export const CLUSTERS = "clusters/";
/**
 * The key of a marker object which records that another, unidentified cluster uses the same store. Sluice writes this
 * marker if it finds topic folders of unknown origin. Those folders may belong to Apache Kafka, which writes no marker
 * of its own.
 */
const UNKNOWN_CLUSTER = `${CLUSTERS}unknown`;

/** The ids of the clusters that use a store. Throws StoreError. */
export async function clustersIn(store: ObjectStore): Promise<string[]> {
  const objects = await store.list(CLUSTERS, { after: CLUSTERS });
  return [
    ...new Set(
      objects.map(({ key }) => key.slice(CLUSTERS.length).replace(/\.(writer|changes|unfinished).*/, "")),
    ),
  ];
}

export interface MarkedStoreParts {
  readonly store: ObjectStore;
  readonly url: string;
  readonly clusterId: string;
  readonly note: StoreNote;
  /** Returns the reason why this node must not create the cluster marker; null if it may. */
  readonly whyNotMark: () => Pick<StoreError, "message" | "isLocal"> | null;
  /** Called when this node finds its cluster's marker object in the object store for the first time. */
  readonly onNoted: () => void;
}

export class MarkedStore extends StoreLayer {
  readonly #parts: MarkedStoreParts;
  readonly #isFolder: boolean;
  readonly #markerKey: string;
  /** Whether this process has found the cluster marker in the object store. */
  #isFound = false;
  #checking: Promise<void> | null = null;

  constructor(parts: MarkedStoreParts) {
    super(parts.store);
    this.#parts = parts;
    this.#isFolder = parts.url.startsWith("file:");
    this.#markerKey = CLUSTERS + parts.clusterId;
  }

  override put(key: string, content: ObjectContent): Promise<string | void> {
    return this.#checked(`store ${key}`, () => super.put(key, content));
  }

  /**
   * Reads an object. If the object is not found in a directory, checks that the cluster's marker object still exists.
   * If the marker is missing too, the object store is unmounted or is the wrong store, so the object is not reported as
   * missing.
   */
  override async get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array> {
    if (!this.#isFound) await this.#check(`read ${key}`);
    try {
      return await super.get(key, range, into);
    } catch (error) {
      if (error instanceof StoreError && error.isMissing) await this.#check(`read ${key}`);
      throw error;
    }
  }

  override list(prefix: string, options?: ListOptions): ReturnType<ObjectStore["list"]> {
    return this.#checked(`list ${prefix}`, () => super.list(prefix, options));
  }

  override folders(): Promise<string[]> {
    return this.#checked("list folders", () => super.folders());
  }

  /**
   * Runs `task` and checks the cluster marker before and after it, because the disk of a folder store may be unmounted
   * at any time.
   */
  async #checked<T>(action: string, task: () => Promise<T>): Promise<T> {
    await this.#check(action);
    const result = await task();
    await this.#check(action);
    return result;
  }

  async #check(action: string): Promise<void> {
    if (this.#isFound && !this.#isFolder) return;
    try {
      // Concurrent calls share the first check, which may create the cluster marker. Otherwise one call could upload
      // objects while a second call is still checking. The second call would mistake these objects for another
      // cluster's data.
      if (this.#isFound) await this.#findOrCreateMarker();
      else await (this.#checking ??= this.#findOrCreateMarker().finally(() => this.#checking = null));
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof DiskError)) throw error;
      throw new StoreError(`${action}: ${error.message}`, {
        isLocal: isLocalError(error),
        isTransient: isTransientError(error),
      });
    }
    this.#isFound = true;
  }

  async #findOrCreateMarker(): Promise<void> {
    const { store, url, note, whyNotMark, onNoted } = this.#parts;
    const isNew = note.url === null;
    if (!await hasObject(store, this.#markerKey)) {
      if (note.url !== null) throw new StoreError(this.#describeLoss(note.url));
      const objection = whyNotMark();
      if (objection !== null) {
        throw new StoreError(
          `the remote storage ${url} has no object ${this.#markerKey} (the marker of this cluster), and ` +
            `this node cannot create it: ${objection.message}`,
          { isLocal: objection.isLocal },
        );
      }
      await this.#createMarker();
    }
    await note.write(url);
    if (isNew) onNoted();
  }

  async #createMarker(): Promise<void> {
    const { store } = this.#parts;
    const isShared = (await store.folders()).some((name) => topicIdOfFolder(name) !== null);
    for (const key of isShared ? [UNKNOWN_CLUSTER, this.#markerKey] : [this.#markerKey]) {
      await store.put(key, contentOf(new Uint8Array(0)));
    }
  }

  #describeLoss(formerUrl: string): string {
    const { url, note } = this.#parts;
    const remedy = formerUrl !== url
      ? `set remote.storage.url to ${formerUrl} again, or copy all objects from there`
      : this.#isFolder
      ? "mount its disk"
      : "restore its objects";
    return `${url} has no object ${this.#markerKey}, so it is not the storage that this cluster used: ` +
      `${remedy}. To abandon the stored data, delete ${note.path} on each node and restart it`;
  }
}
