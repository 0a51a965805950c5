/** Removes a partition's segments from tiered storage after its topic has disabled tiered storage (KIP-950). */

import type { Random } from "../../../common/platform/platform.ts";
import { newObjectId } from "../../tier/history/history.ts";
import {
  isPartitionObject,
  offsetOfStart,
  partitionPrefix,
  startKey,
} from "../../tier/catalogue/object_keys.ts";
import { contentOf, OBJECTS_PER_REMOVAL } from "../../tier/store/object_store.ts";
import type { StoreScheduler } from "../../tier/store_scheduler.ts";
import type { RemovalParts } from "../../tier/catalogue/removal.ts";
import type { Partition } from "../replica/partition.ts";

export interface StoredRemovalParts extends RemovalParts {
  readonly random: Random;
  readonly scheduler: StoreScheduler;
  /**
   * Returns whether the removal may continue. This broker must be sure that it is the leader, and tiered storage must
   * still be disabled for the topic.
   */
  readonly isWanted: () => boolean;
}

export class StoredRemoval {
  readonly #parts: StoredRemovalParts;
  readonly #partition: Partition;
  readonly #beganMs: number;
  #doneMs: number | null = null;
  #running: Promise<void> = Promise.resolve();
  /** The object key of the last deletion marker that this instance wrote. */
  #marked = "";
  #isClosed = false;

  constructor(parts: StoredRemovalParts, partition: Partition) {
    this.#parts = parts;
    this.#partition = partition;
    this.#beganMs = parts.clock.monotonicMs();
  }

  /**
   * Resolves when no removal is in progress. During a removal, the partition's data in tiered storage may be
   * incomplete.
   */
  get whenIdle(): Promise<void> {
    return this.#running.catch(() => {});
  }

  /**
   * Removes all of the partition's segments from tiered storage. A segment whose upload finishes afterwards is removed
   * by a later call. The leader calls this periodically; most calls do nothing, because a completed removal is repeated
   * only after `listingMs`, and then every `sweepMs`. Throws StoreError.
   */
  work(): Promise<void> {
    const { clock, times } = this.#parts;
    const isNew = (this.#doneMs ?? 0) - this.#beganMs < times.listingMs;
    const waitMs = isNew ? times.listingMs : times.sweepMs;
    if (this.#doneMs !== null && clock.monotonicMs() - this.#doneMs < waitMs) return Promise.resolve();
    return this.#running = this.#remove();
  }

  async #remove(): Promise<void> {
    const { store, scheduler, permissions, clock, logger } = this.#parts;
    const prefix = partitionPrefix(this.#partition);
    const keys = (await scheduler.run("upkeep", this, () => store.list(prefix))).map(({ key }) => key).filter(
      isPartitionObject,
    );
    if (keys.length > 0) {
      await permissions.confirm();
      const isMarker = (key: string) => offsetOfStart(key) !== null;
      const markers = [...keys.filter(isMarker), ...await this.#markStart(keys)];
      const others = keys.filter((one) => !isMarker(one));
      // The newest marker goes last, because it explains why the other objects are missing.
      for (const group of [others, markers.slice(0, -1), markers.slice(-1)]) {
        if (!await this.#removeInTurns(group, prefix)) return;
      }
      const reason = "remote storage was disabled for its topic";
      logger.info("removed a partition from remote storage", { prefix, reason });
    }
    this.#doneMs = clock.monotonicMs();
  }

  /** Returns false if the removal is no longer wanted or allowed. */
  async #removeInTurns(keys: readonly string[], prefix: string): Promise<boolean> {
    const { store, scheduler, permissions } = this.#parts;
    for (let at = 0; at < keys.length; at += OBJECTS_PER_REMOVAL) {
      const isRemoved = await scheduler.run("removal", this, async () => {
        if (!this.#isWanted || !permissions.mayRemove(prefix)) return false;
        await store.remove(...keys.slice(at, at + OBJECTS_PER_REMOVAL));
        return true;
      });
      if (!isRemoved) return false;
    }
    return true;
  }

  /**
   * Writes a marker object to record that the remote records are being deleted on purpose. Resolves with a list that
   * holds the marker's key, or with an empty list if no marker was written.
   *
   * A user may enable tiered storage again while the removal is half done. Without the marker, the removed objects
   * would look like data loss and start a repair.
   */
  async #markStart(keys: readonly string[]): Promise<string[]> {
    const { store, permissions, random } = this.#parts;
    const { logStartOffset } = this.#partition.log;
    if (!this.#isWanted || keys.includes(this.#marked)) return [];
    const id = newObjectId({ term: permissions.history.current, lastCrc: 0 }, random);
    const key = this.#marked = startKey(this.#partition, logStartOffset, id);
    await store.put(key, contentOf(new Uint8Array(0)));
    return [key];
  }

  get #isWanted(): boolean {
    return !this.#isClosed && this.#parts.isWanted();
  }

  close(): void {
    this.#isClosed = true;
  }
}
