/**
 * Removes the objects of deleted topics from remote storage.
 *
 * Normally a partition's leader removes the objects immediately. Objects are left over if the leader stops or remote
 * storage fails. So the broker with the lowest id also searches for leftovers:
 * - It removes a topic's folder if two consecutive searches find no such topic in the metadata.
 * - It skips locations that another cluster also uses.
 */

import type { Uuid } from "../../core/ids.ts";
import type { MetadataChange } from "../../metadata/change.ts";
import type { Timer } from "../../platform/platform.ts";
import { clustersIn } from "../../tier/store/marked_store.ts";
import { partitionPrefix, topicIdOfFolder } from "../../tier/catalogue/object_keys.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../tier/store/store_warnings.ts";
import { TIER_TIMES } from "../../tier/tier_times.ts";
import type { Partition } from "../replica/partition.ts";
import type { TieringParts } from "./tiering.ts";

/**
 * The delay before the first search for objects of deleted topics. A short delay is safe, because an object is removed
 * only after a second search has confirmed that its topic is deleted.
 */
const FIRST_SEARCH_MS = 1_000;
/** How often to check again whether this node may remove objects from remote storage. */
const WAIT_MS = 1_000;

export class Leftovers {
  readonly #parts: TieringParts;
  /**
   * Partitions that this broker led and no longer hosts. They stay in this list until the metadata shows whether their
   * topic was deleted.
   */
  #gone: Partition[] = [];
  /**
   * The folders in remote storage whose topic did not exist in the metadata during the previous search for leftover
   * objects.
   */
  #unknown: ReadonlySet<string> = new Set();
  /** The key prefixes of deleted partitions whose objects this node is not yet allowed to remove. */
  #waiting: string[] = [];
  #waitTimer: Timer | null = null;
  #timer: Timer;
  #isStopped = false;
  readonly #searchWarning: StoreWarning;
  readonly #removalWarning: StoreWarning;

  constructor(parts: TieringParts) {
    this.#parts = parts;
    this.#searchWarning = storeWarning(parts, "failed to check remote storage for data of deleted topics");
    this.#removalWarning = storeWarning(
      parts,
      "failed to remove a deleted partition from remote storage; retrying later",
      // Only the periodic search retries a removal, and it does not run in a shared bucket.
      { outageGraceMs: 0 },
    );
    this.#timer = this.#searchAfter(FIRST_SEARCH_MS);
  }

  onGone(partition: Partition): void {
    const isOurs = partition.state.leader === this.#parts.nodeId;
    if (isOurs && (partition.log.config.tier ?? null) !== null) this.#gone.push(partition);
  }

  onMetadata({ topics }: MetadataChange): void {
    const gone = this.#gone;
    this.#gone = [];
    for (const partition of gone) {
      if (topics.get(partition.topicId)?.after === null) this.#waiting.push(partitionPrefix(partition));
    }
    if (gone.length > 0) this.#removeWaiting();
  }

  #removeWaiting(): void {
    const { rights, platform } = this.#parts;
    this.#waitTimer?.cancel();
    if (this.#waiting.length === 0 || this.#isStopped) return;
    // Checking the first folder is enough: the permission to remove objects is the same for all folders.
    if (!rights.mayRemove(this.#waiting[0]!)) {
      this.#waitTimer = platform.timers.after(WAIT_MS, () => this.#removeWaiting());
      return;
    }
    for (const prefix of this.#waiting.splice(0)) void this.#remove(prefix, "its topic was deleted");
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
    this.#waitTimer?.cancel();
  }

  #searchAfter(delayMs: number): Timer {
    return this.#parts.platform.timers.after(delayMs, () => {
      void this.#search().finally(() => {
        if (!this.#isStopped) this.#timer = this.#searchAfter((this.#parts.times ?? TIER_TIMES).sweepMs);
      });
    });
  }

  async #search(): Promise<void> {
    const { store, rights, metadata } = this.#parts;
    try {
      if (!this.#isSearcher || !await this.#isAlone()) return;
      const isKnown = (id: Uuid | null) => id === null || metadata.topicById(id) !== undefined;
      const unknown = (await store.folders()).filter((name) => !isKnown(topicIdOfFolder(name)));
      const before = this.#unknown;
      this.#unknown = new Set(unknown);
      for (const name of unknown) {
        if (!before.has(name) || !rights.mayRemove(`${name}/`)) continue;
        await this.#remove(`${name}/`, "the cluster has no topic with this id");
      }
      this.#searchWarning.onSuccess();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#searchWarning.onFailure(error);
    }
  }

  /**
   * True if this broker should search for the objects of deleted topics now. It must be the live broker with the lowest
   * id, and its metadata must be up to date.
   */
  get #isSearcher(): boolean {
    const { metadata, nodeId, isInTouch } = this.#parts;
    const alive = [...metadata.image.brokers.values()].filter(({ fenced }) => !fenced).map(({ id }) => id);
    return isInTouch() && !metadata.isBehind && nodeId === Math.min(...alive);
  }

  /** Whether only this cluster uses the store. In a shared store, an unknown topic may belong to another cluster. */
  async #isAlone(): Promise<boolean> {
    const { store, metadata, logger } = this.#parts;
    const other = (await clustersIn(store)).find((id) => id !== metadata.image.clusterId);
    if (other === undefined) return true;
    const message = "skipping the cleanup of deleted topics in remote storage: another cluster also uses it";
    logger.info(message, { cluster: other });
    return false;
  }

  async #remove(prefix: string, reason: string): Promise<void> {
    const { store, logger } = this.#parts;
    try {
      await store.removeFolder(prefix);
      logger.info("removed a deleted partition from remote storage", { prefix, reason });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#removalWarning.onFailure(error, { prefix });
    }
  }
}
