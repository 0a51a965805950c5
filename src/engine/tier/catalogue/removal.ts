/**
 * Removes objects of a partition from tiered storage, logs each removal with its reason, and tracks orphaned objects.
 */

import type { Logger } from "../../../common/core/logger.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import type { StorePermissions } from "../history/store_permissions.ts";
import { OBJECTS_PER_REMOVAL, type ObjectStore } from "../store/object_store.ts";
import { SEGMENT_PARTS } from "./partition_objects.ts";
import type { TierTimes } from "../tier_times.ts";

export interface RemovalParts {
  readonly store: ObjectStore;
  readonly permissions: StorePermissions;
  readonly times: TierTimes;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A segment has two objects besides its manifest. */
export const SEGMENTS_PER_REMOVAL = OBJECTS_PER_REMOVAL / 2;

/** Removes objects, and logs the reason for each. `reasons` maps their keys to the reasons. Throws StoreError. */
export async function removeObjects(
  { store, logger }: Pick<RemovalParts, "store" | "logger">,
  reasons: readonly (readonly [key: string, reason: string])[],
): Promise<void> {
  for (let at = 0; at < reasons.length; at += OBJECTS_PER_REMOVAL) {
    const batch = reasons.slice(at, at + OBJECTS_PER_REMOVAL);
    await store.remove(...batch.map(([key]) => key));
    for (const [key, reason] of batch) logger.info("removed an object from remote storage", { key, reason });
  }
}

/**
 * Removes all objects of some segments and logs the reason. `keys` have no suffix. The manifests go first, so that no
 * manifest describes missing objects. Throws StoreError.
 */
export async function removeSegments(
  { store, logger }: Pick<RemovalParts, "store" | "logger">,
  keys: readonly string[],
  reason: string,
): Promise<void> {
  const [manifest, ...others] = SEGMENT_PARTS;
  await store.remove(...keys.map((key) => key + manifest));
  await store.remove(...keys.flatMap((key) => others.map((suffix) => key + suffix)));
  for (const key of keys) logger.info("removed a segment from remote storage", { key, reason });
}

/**
 * Tracks and removes orphans: objects that no segment needs. An upload in progress also looks like an orphan. So an
 * object is removed only if it is still an orphan `sweepMs` after it was first seen.
 */
export class Orphans {
  readonly #parts: RemovalParts;
  /**
   * Maps the key of each orphan to the time at which a listing of the object store first found it, on the monotonic
   * clock.
   */
  #sinceMs = new Map<string, number>();
  /** The orphans that are old enough to be removed, mapped from key to the reason for the removal. */
  readonly #due = new Map<string, string>();

  constructor(parts: RemovalParts) {
    this.#parts = parts;
  }

  /**
   * Remembers the unneeded objects that a listing of the object store found. `reasons` maps each object key to the
   * reason for removing it.
   */
  onListed(reasons: ReadonlyMap<string, string>): void {
    const nowMs = this.#parts.clock.monotonicMs();
    const before = this.#sinceMs;
    this.#sinceMs = new Map();
    this.#due.clear();
    for (const [key, reason] of reasons) {
      const sinceMs = before.get(key) ?? nowMs;
      this.#sinceMs.set(key, sinceMs);
      if (nowMs - sinceMs >= this.#parts.times.sweepMs) this.#due.set(key, reason);
    }
  }

  get hasDue(): boolean {
    return this.#due.size > 0;
  }

  /** Removes the orphans that are old enough, except those for which `isNeeded` returns true. Throws StoreError. */
  async remove(isNeeded: (key: string) => boolean): Promise<void> {
    const due = [...this.#due].filter(([key]) => !isNeeded(key) && this.#parts.permissions.mayRemove(key));
    await removeObjects(this.#parts, due);
    for (const [key] of due) this.#due.delete(key);
  }
}
