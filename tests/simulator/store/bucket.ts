/**
 * The object store that all nodes of a simulated cluster share, under virtual time. It keeps stored objects unless a
 * fault removes them. Its {@link StoreConduct} decides the rest of its behaviour.
 */

import type { Prng } from "../prng.ts";
import {
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../../../src/engine/tier/store/object_store.ts";
import { type Life, never } from "../life.ts";
import type { Scheduler } from "../scheduler.ts";
import { BEGINNING_MS } from "../machine_time.ts";
import { soundStore, type StoreConduct } from "./store_conduct.ts";

/** The timeout of a client's request, in microseconds. */
const GIVE_UP_US = 1_500_000;

/** An object, and since when it is listed. */
export interface BucketObject {
  readonly bytes: Uint8Array;
  readonly storedMs: number;
  readonly listedFromUs: number;
}

export class Bucket {
  conduct: StoreConduct = soundStore;
  readonly objects = new Map<string, BucketObject>();
  /** How many objects were removed so far. */
  removals = 0;
  /** The keys of the objects that no node of this cluster has stored. */
  readonly strangers = new Set<string>();
  /** The keys that somebody has tried to read. */
  readonly asked = new Set<string>();
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;

  constructor(scheduler: Scheduler, prng: Prng) {
    this.#scheduler = scheduler;
    this.#prng = prng;
  }

  /** All faults end, and everything is listed. */
  heal(): void {
    this.conduct = soundStore;
    for (const [key, object] of this.objects) this.objects.set(key, { ...object, listedFromUs: 0 });
  }

  /** The store as one process reaches it. */
  clientOf(life: Life): ObjectStore {
    const ask = <T>(what: string, act: () => T, isWrite = false) => this.#ask(life, { what, isWrite }, act);
    return {
      put: async (key, content) => {
        const bytes = new Uint8Array(content.byteLength);
        if (bytes.length > 0) await content.read(bytes, 0);
        await ask(`store ${key}`, () => this.#put(key, bytes), true);
      },
      get: async (key, range) => {
        const bytes = await ask(`read ${key}`, () => this.#get(key, range?.position, range?.byteLength));
        if (range === undefined || bytes.length === range.byteLength) return bytes;
        throw new StoreError(`read ${key}: ${bytes.length} bytes, wanted ${range.byteLength}`);
      },
      list: (prefix) => ask(`list ${prefix}`, () => this.#list(prefix)),
      folders: () => ask("list folders", () => [...new Set(this.#list("").map(({ key }) => folderOf(key)))]),
      // The objects of one request are removed independently, so a fault may hit any of them.
      remove: async (...keys) => {
        await Promise.all(keys.map((key) => ask(`remove ${key}`, () => this.remove(key), true)));
      },
      removeFolder: (prefix, isOwn) =>
        ask(
          `remove ${prefix}`,
          () => {
            const own = this.#list(prefix).filter(({ key }) => isOwn(key));
            for (const { key } of own) this.remove(key);
            return own.length;
          },
          true,
        ),
    };
  }

  /** Sends a request and its response, with the faults that may happen between them. */
  #ask<T>(life: Life, { what, isWrite }: { what: string; isWrite: boolean }, act: () => T): Promise<T> {
    if (!life.alive) return never();
    const { conduct } = this;
    const isLost = this.#happens(conduct.lostAnswerChance);
    const delayUs = this.#latencyUs() + (isLost ? this.#prng.below(2 * GIVE_UP_US) : 0);
    return new Promise((resolve, reject) => {
      const answer = (us: number, settle: () => void) =>
        void this.#scheduler.after(us, "store answers", life, settle);
      if (isLost) answer(GIVE_UP_US, () => reject(new StoreError(`${what}: no answer`)));
      // The request is in flight, whatever happens to the process.
      this.#scheduler.after(delayUs, "store", null, () => {
        const result = this.#perform(what, isWrite, act);
        if (isLost) return;
        answer(this.#latencyUs(), () => result instanceof StoreError ? reject(result) : resolve(result));
      });
    });
  }

  #perform<T>(what: string, isWrite: boolean, act: () => T): T | StoreError {
    const { refusal, writeRefusal, busyChance } = this.conduct;
    const reason = refusal ?? (isWrite ? writeRefusal : null) ??
      (this.#happens(busyChance) ? "503 SlowDown: Please reduce your request rate" : null);
    this.#scheduler.note("store", reason ?? "does", what);
    if (reason !== null) return new StoreError(`${what}: ${reason}`);
    try {
      return act();
    } catch (error) {
      if (error instanceof StoreError) return error;
      throw error;
    }
  }

  #put(key: string, bytes: Uint8Array): void {
    const { nowUs } = this.#scheduler;
    const { lateListingUs } = this.conduct;
    const lateUs = lateListingUs === 0 ? 0 : this.#prng.below(lateListingUs);
    this.objects.set(key, {
      bytes,
      storedMs: BEGINNING_MS + Math.floor(nowUs / 1000),
      listedFromUs: nowUs + lateUs,
    });
  }

  /** Adds an object of somebody else, which is listed at once. */
  putStranger(key: string, bytes: Uint8Array): void {
    this.strangers.add(key);
    this.objects.set(key, { bytes, storedMs: BEGINNING_MS, listedFromUs: 0 });
  }

  /** Leaves an object out of the listings for a while. */
  unlist(key: string, forUs: number): void {
    this.objects.set(key, { ...this.objects.get(key)!, listedFromUs: this.#scheduler.nowUs + forUs });
  }

  remove(key: string): void {
    if (this.objects.delete(key)) this.removals++;
  }

  #get(key: string, position = 0, byteLength = Infinity): Uint8Array {
    this.asked.add(key);
    const bytes = this.objects.get(key)?.bytes;
    if (bytes === undefined) throw new StoreError(`read ${key}: 404 NoSuchKey`, { isMissing: true });
    const wanted = bytes.slice(position, Math.min(bytes.length, position + byteLength));
    return this.#happens(this.conduct.halfChance) ? wanted.subarray(0, wanted.length >> 1) : wanted;
  }

  #list(prefix: string): StoredObject[] {
    const { nowUs } = this.#scheduler;
    return [...this.objects]
      .filter(([key, { listedFromUs }]) => key.startsWith(prefix) && listedFromUs <= nowUs)
      .map(([key, { bytes, storedMs }]) => ({ key, sizeBytes: bytes.length, storedMs }))
      .sort((a, b) => a.key < b.key ? -1 : 1);
  }

  #latencyUs(): number {
    const [from, to] = this.conduct.latencyUs;
    return from + this.#prng.below(to - from + 1);
  }

  /** Draws a random number only where a fault is possible, so that other draws change little. */
  #happens(chance: number): boolean {
    return chance > 0 && this.#prng.chance(chance);
  }
}

function folderOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf("/")));
}
