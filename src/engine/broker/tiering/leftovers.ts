/**
 * Removes the objects of deleted topics from tiered storage.
 *
 * Normally a partition's leader removes the objects as soon as it no longer keeps the topic, and retries if tiered
 * storage fails. Objects are left over if the leader stops first. So the live broker with the lowest id also searches for leftovers:
 * - It removes a topic's folder if searches find no such topic in the metadata, for as long as topics are kept.
 * - It skips locations that another cluster also uses.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { aliveBrokerIds } from "../../../common/metadata/image.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { clustersIn } from "../../tier/store/marked_store.ts";
import {
  isPartitionObject,
  partitionPrefix,
  type TieredPartition,
  topicIdOfFolder,
} from "../../tier/catalogue/object_keys.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../tier/store/store_warnings.ts";
import type { StoreScheduler } from "../../tier/store_scheduler.ts";
import { TIER_TIMES } from "../../tier/tier_times.ts";
import type { Partition } from "../replica/partition.ts";
import type { TieringParts } from "./tiering.ts";

/**
 * The delay before the first search for objects of deleted topics. A short delay is safe, because an object is removed
 * only after a second search has confirmed that its topic is deleted.
 */
const FIRST_SEARCH_MS = 1_000;
/** How often to check again whether this node may remove objects from tiered storage. */
const WAIT_MS = 1_000;
/** The delay before a failed removal is retried. */
const RETRY_MS = 30_000;

export class Leftovers {
  readonly #parts: TieringParts;
  /**
   * Partitions that this broker led and no longer hosts. They stay in this list until the metadata shows whether their
   * topic was deleted.
   */
  #gone: Partition[] = [];
  /**
   * The folders in tiered storage whose topic did not exist in the metadata during the previous search for leftover
   * objects, each with the time at which it was first found, on the monotonic clock.
   */
  #unknownFolders = new Map<string, number>();
  /** The key prefixes that wait for the permission to remove objects or for a retry, each with the reason to log. */
  readonly #waiting = new Map<string, string>();
  readonly #scheduler: StoreScheduler;
  #waitTimer: Timer | null = null;
  #timer: Timer;
  #isStopped = false;
  readonly #searchWarning: StoreWarning;
  readonly #removalWarning: StoreWarning;

  constructor(parts: TieringParts, scheduler: StoreScheduler) {
    this.#scheduler = scheduler;
    this.#parts = parts;
    this.#searchWarning = storeWarning(parts, "failed to check remote storage for data of deleted topics");
    this.#removalWarning = storeWarning(
      parts,
      "failed to remove a deleted partition from remote storage; retrying later",
    );
    const interval = { intervalMs: () => (parts.times ?? TIER_TIMES).sweepMs, firstMs: FIRST_SEARCH_MS };
    this.#timer = every(parts.platform, interval, () => this.#search());
  }

  onGone(partition: Partition): void {
    const wasLeader = partition.state.leader === this.#parts.nodeId;
    if (wasLeader && (partition.log.config.tier ?? null) !== null) this.#gone.push(partition);
  }

  /** Removes the objects of a deleted partition that is no longer kept. */
  release(partition: TieredPartition): void {
    this.#waiting.set(partitionPrefix(partition), "its topic was deleted");
    this.#removeWaitingAfter(0);
  }

  onMetadata({ topics }: MetadataChange): void {
    for (const folders of topics.size === 0 ? [] : [this.#unknownFolders, this.#waiting]) {
      // An undelete has brought the topic back, so its time begins anew if it is deleted again.
      for (const key of folders.keys()) {
        if (topics.get(topicIdOfFolder(key.split("/", 1)[0]!)!)?.after) folders.delete(key);
      }
    }
    const gone = this.#gone;
    this.#gone = [];
    for (const partition of gone) {
      if (
        topics.get(partition.topicId)?.after === null &&
        this.#parts.keptTopics.noteOf(partition.topicId) === undefined
      ) {
        this.#waiting.set(partitionPrefix(partition), "its topic was deleted");
      }
    }
    if (gone.length > 0) void this.#removeWaiting();
  }

  async #removeWaiting(): Promise<void> {
    this.#waitTimer?.cancel();
    const [first] = this.#waiting.keys();
    if (first === undefined || this.#isStopped) return;
    // Checking the first folder is enough: the permission to remove objects is the same for all folders.
    if (!this.#parts.permissions.mayRemove(first)) return this.#removeWaitingAfter(WAIT_MS);
    const due = [...this.#waiting].sort(([a], [b]) => a < b ? -1 : 1);
    this.#waiting.clear();
    const errors = await Promise.all(
      due.map(([prefix, reason]) => this.#scheduler.run("removal", this, () => this.#remove(prefix, reason))),
    );
    if (this.#isStopped) return;
    // Only the first failure in key order is reported, because each new error message is logged again.
    const failed = errors.findIndex((error) => error !== null);
    if (failed < 0) return this.#removalWarning.onSuccess();
    this.#removalWarning.onFailure(errors[failed]!, { prefix: due[failed]![0] });
    this.#removeWaitingAfter(RETRY_MS);
  }

  #removeWaitingAfter(delayMs: number): void {
    if (this.#isStopped) return;
    this.#waitTimer?.cancel();
    this.#waitTimer = this.#parts.platform.timers.after(delayMs, () => void this.#removeWaiting());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
    this.#waitTimer?.cancel();
  }

  async #search(): Promise<void> {
    const { store, permissions, metadata, keptTopics, platform: { clock } } = this.#parts;
    try {
      if (!this.#isSearcher || !await this.#isOnlyCluster()) return;
      const isKnown = (id: Uuid | null) => id === null || metadata.topicById(id) !== undefined;
      const unknown = (await store.folders()).filter((name) => !isKnown(topicIdOfFolder(name)));
      const before = this.#unknownFolders;
      const nowMs = clock.monotonicMs();
      this.#unknownFolders = new Map(unknown.map((name) => [name, before.get(name) ?? nowMs]));
      for (const name of unknown) {
        if (
          nowMs - (before.get(name) ?? Infinity) < keptTopics.keepMs || !permissions.mayRemove(`${name}/`)
        ) continue;
        this.#waiting.set(`${name}/`, "the cluster has no topic with this id");
      }
      await this.#removeWaiting();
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
    const { metadata, nodeId, hasLease } = this.#parts;
    return hasLease() && !metadata.isBehind && nodeId === Math.min(...aliveBrokerIds(metadata.image));
  }

  /**
   * Whether only this cluster uses the object store. In a shared store, an unknown topic may belong to another cluster.
   */
  async #isOnlyCluster(): Promise<boolean> {
    const { store, metadata, logger } = this.#parts;
    const other = (await clustersIn(store)).find((id) => id !== metadata.image.clusterId);
    if (other === undefined) return true;
    const message = "skipping the cleanup of deleted topics in remote storage: another cluster also uses it";
    logger.info(message, { cluster: other });
    return false;
  }

  /** Removes a folder and returns null, or queues the folder again and returns the error. */
  async #remove(prefix: string, reason: string): Promise<StoreError | null> {
    const { store, logger } = this.#parts;
    if (this.#isStopped) return null;
    try {
      const removed = await store.removeFolder(prefix, isPartitionObject);
      if (removed > 0) logger.info("removed a deleted partition from remote storage", { prefix, reason });
      return null;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#waiting.set(prefix, reason);
      return error;
    }
  }
}
