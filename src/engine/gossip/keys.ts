/**
 * The keys that sign a cluster's gossip datagrams. The active controller generates them and sends them with the
 * metadata, over connections that are already secured. The keys are never stored.
 */

import { isSameList } from "../../common/core/collections/lists.ts";

export const KEY_BYTES = 32;
const MAX_KEYS = 3;
/** How long a key is used. */
const LIFETIME_MS = 24 * 3_600_000;
/**
 * The time that is allowed for a new key to reach all nodes. The quorum leader signs with the new key only after this
 * time.
 */
const DISTRIBUTION_MS = 60_000;

export class GossipKeys {
  readonly #random: (length: number) => Uint8Array;
  /** The first key is used for signing; all keys are accepted for verification. */
  #keys: readonly Uint8Array[] = [];
  /** The previous signing key. It is still accepted, because some nodes may not have the new key yet. */
  #previousKey: Uint8Array | null = null;
  /** The time at which this node, as quorum leader, created or inherited the signing key; Infinity on other nodes. */
  #sinceMs = Infinity;

  constructor(random: (length: number) => Uint8Array) {
    this.#random = random;
  }

  /** The key that signs outgoing datagrams; null until the first key has arrived. */
  get signing(): Uint8Array | null {
    return this.#keys[0] ?? null;
  }

  get accepted(): readonly Uint8Array[] {
    return this.#previousKey === null ? this.#keys : [...this.#keys, this.#previousKey];
  }

  /**
   * Returns the keys that the quorum leader sends to the other nodes, and rotates them when due. A new leader keeps the
   * previous leader's keys.
   */
  handOut(nowMs: number): readonly Uint8Array[] {
    const [signing, next] = this.#keys;
    if (signing === undefined) this.#keys = [this.#random(KEY_BYTES)];
    if (this.#sinceMs === Infinity) this.#sinceMs = nowMs;
    const ageMs = nowMs - this.#sinceMs;
    if (signing !== undefined && ageMs >= LIFETIME_MS) {
      if (next === undefined) this.#keys = [signing, this.#random(KEY_BYTES)];
      else if (ageMs >= LIFETIME_MS + DISTRIBUTION_MS) {
        this.#keys = [next];
        this.#previousKey = signing;
        this.#sinceMs = nowMs;
      }
    }
    return this.#keys;
  }

  /** Adopts the leader's keys. */
  receive(keys: readonly Uint8Array[]): void {
    const isSame = keys.length === this.#keys.length &&
      keys.every((key, at) => isSameList(key, this.#keys[at]!));
    this.#sinceMs = Infinity;
    if (isSame || keys.length === 0 || keys.length > MAX_KEYS) return;
    if (keys.some((key) => key.length !== KEY_BYTES)) return;
    const signing = this.signing;
    if (signing !== null && !isSameList(signing, keys[0]!)) this.#previousKey = signing;
    this.#keys = keys.map((key) => key.slice());
  }
}
