/** A store in memory. */

import {
  type ObjectContent,
  type ObjectRange,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../../src/engine/tier/store/object_store.ts";

export class MemoryStore implements ObjectStore {
  readonly objects = new Map<string, Uint8Array>();

  async put(key: string, content: ObjectContent): Promise<void> {
    const bytes = new Uint8Array(content.byteLength);
    // As a store does that sends parts.
    const half = Math.ceil(bytes.length / 2);
    await content.read(bytes.subarray(0, half), 0);
    if (half < bytes.length) await content.read(bytes.subarray(half), half);
    this.objects.set(key, bytes);
  }

  get(key: string, range?: ObjectRange): Promise<Uint8Array> {
    const bytes = this.objects.get(key);
    if (bytes === undefined) {
      return Promise.reject(new StoreError(`read ${key}: missing`, { isMissing: true }));
    }
    const { position, byteLength } = range ?? { position: 0, byteLength: bytes.length };
    return Promise.resolve(bytes.slice(position, position + byteLength));
  }

  list(prefix: string): Promise<StoredObject[]> {
    const found = [...this.objects].filter(([key]) => key.startsWith(prefix));
    return Promise.resolve(found.map(([key, { length }]) => ({ key, sizeBytes: length, storedMs: 0 })));
  }

  folders(): Promise<string[]> {
    return Promise.resolve([...new Set([...this.objects.keys()].map((key) => key.split("/")[0]!))]);
  }

  remove(...keys: string[]): Promise<void> {
    for (const key of keys) this.objects.delete(key);
    return Promise.resolve();
  }

  removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && isOwn(key));
    for (const key of keys) this.objects.delete(key);
    return Promise.resolve(keys.length);
  }
}
