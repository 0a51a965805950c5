/**
 * `StoreLayer` is a base class for object store wrappers: it delegates every method. `ReadOnlyStore` is one of them.
 */

import type { ListOptions, ObjectContent, ObjectRange, ObjectStore, StoredObject } from "./object_store.ts";

export class StoreLayer implements ObjectStore {
  protected readonly below: ObjectStore;

  constructor(below: ObjectStore) {
    this.below = below;
  }

  put(key: string, content: ObjectContent): Promise<string | void> {
    return this.below.put(key, content);
  }

  async versionOf(key: string): Promise<string | null> {
    return await this.below.versionOf?.(key) ?? null;
  }

  get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array> {
    return this.below.get(key, range, into);
  }

  list(prefix: string, options?: ListOptions): Promise<StoredObject[]> {
    return this.below.list(prefix, options);
  }

  folders(): Promise<string[]> {
    return this.below.folders();
  }

  remove(...keys: string[]): Promise<void> {
    return this.below.remove(...keys);
  }

  async openWithoutManifest(key: string): Promise<number | null> {
    return await this.below.openWithoutManifest?.(key) ?? null;
  }

  removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    return this.below.removeFolder(prefix, isOwn);
  }
}

/** A read-only view of another cluster's store. Writes and removals are silently ignored. */
export class ReadOnlyStore extends StoreLayer {
  override async put(): Promise<void> {}

  override async remove(): Promise<void> {}

  override removeFolder(): Promise<number> {
    return Promise.resolve(0);
  }
}
