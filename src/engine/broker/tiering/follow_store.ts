/**
 * Lets a read-only node (`remote.storage.read.only`) follow another cluster through that cluster's tiered storage.
 *
 * When the other cluster uploads records, this node appends them to its local log, like a follower. The append wakes
 * waiting consumers, and `local.retention.*` limits the size of the local log. This node never writes to the object
 * store.
 */

import { readHistory } from "../../tier/history/claim.ts";
import { History } from "../../tier/history/history.ts";
import { hasSameBatch } from "../../tier/history/log_comparison.ts";
import type { StorePermissions } from "../../tier/history/store_permissions.ts";
import { type ObjectStore, StoreError } from "../../tier/store/object_store.ts";
import type { PartitionTier } from "../../tier/partition_tier.ts";
import { indexOfOffset, storedUpTo } from "../../tier/catalogue/segments_in_force.ts";
import type { Stretch } from "../../tier/read/stretch.ts";
import { StretchLoader } from "../../tier/read/stretch_loader.ts";
import { TIER_TIMES } from "../../tier/tier_times.ts";
import type { Partition } from "../replica/partition.ts";
import { readChanges, type VersionOf } from "./store_changes.ts";
import type { TieringServices } from "./tiering.ts";

/** The state of a partition at the time when its remote segments were last listed. */
interface Followed {
  readonly version: string | null;
  /** The monotonic time at which the remote segments are listed again, even if no change was announced. */
  readonly dueMs: number;
  /** The id of the remote segment that contains the last record of the local log, as found by the previous listing. */
  readonly lastId: string | undefined;
}

/**
 * Copies another cluster's records from tiered storage to a read-only node.
 *
 * The class also implements the node's {@link StorePermissions}, with two rules:
 * - A stored object is valid if it was written in a controller term of the other cluster (see core/store_terms.ts).
 * - This node may not remove any object.
 */
export class StoreFollower implements StorePermissions {
  history = History.ANY;
  readonly #parts: TieringServices & { readonly store: ObjectStore };
  /**
   * Looks up a partition's version, which changes whenever the partition changes in tiered storage. The cluster that
   * writes to the object store publishes these versions. Null if that cluster runs an older release, which does not
   * publish them.
   */
  #versionOf: VersionOf | null = null;
  /**
   * A counter that increases each time a different cluster, such as a restored copy, becomes the writer of the object
   * store.
   */
  #writerChanges = 0;
  #readMs = -Infinity;
  #reading: Promise<void> | null = null;
  readonly #followed = new WeakMap<PartitionTier, Followed>();

  constructor(parts: TieringServices & { readonly store: ObjectStore }) {
    this.#parts = parts;
  }

  /**
   * Reloads what the other cluster publishes in the object store: its controller terms, and which partitions have
   * changed. Does so at most once per `remote.log.manager.task.interval.ms`, for all partitions together.
   */
  async confirm(): Promise<void> {
    const { platform, config } = this.#parts;
    if (platform.clock.monotonicMs() - this.#readMs < config.get("remote.log.manager.task.interval.ms")) {
      return;
    }
    await (this.#reading ??= this.#read().finally(() => this.#reading = null));
  }

  mayRemove(): boolean {
    return false;
  }

  async #read(): Promise<void> {
    const { store, platform, metadata: { image: { clusterId } } } = this.#parts;
    const beganMs = platform.clock.monotonicMs();
    // The order matters. Each change belongs to a controller term. The terms are read after the changes, so that no
    // change has an unknown term.
    const versionOf = await readChanges(store, clusterId);
    const history = await readHistory(store, clusterId);
    if (!history.continues(this.history)) this.#writerChanges++;
    this.history = history;
    this.#versionOf = this.history === History.ANY ? null : versionOf;
    this.#readMs = beganMs;
  }

  /**
   * Appends to the local log the records that are new in tiered storage. `store` may be a caching wrapper. Throws
   * StoreError.
   */
  async follow(partition: Partition, tier: PartitionTier, store: ObjectStore): Promise<void> {
    await this.confirm();
    const nowMs = this.#parts.platform.clock.monotonicMs();
    const version = this.#versionOf &&
      `${this.#writerChanges} ${this.#versionOf(partition.topicId, partition.index)}`;
    const before = this.#followed.get(tier);
    const isSame = version !== null && version === before?.version;
    if (isSame && nowMs < before.dueMs && !tier.isStale) return;
    await tier.refresh();
    if (partition.tier !== tier) return;
    if (await mustResetLog(partition, tier, { store, lastId: before?.lastId })) {
      await this.#resetLog(partition, tier);
    }
    await append(partition, tier, store);
    // If the partition has changed, the next listing of its segments is scheduled early. New objects may appear in
    // listings with a delay, so the current listing may be incomplete.
    const dueMs = nowMs + (isSame || before === undefined ? TIER_TIMES.sweepMs : TIER_TIMES.listingMs);
    const { inForce } = tier;
    const lastId = inForce[indexOfOffset(inForce, partition.log.logEndOffset - 1)]?.segment.id;
    this.#followed.set(tier, { version, dueMs, lastId });
  }

  /**
   * Empties the local log and restarts it at the end of tiered storage. Consumers then read all earlier records from
   * tiered storage.
   */
  async #resetLog(partition: Partition, tier: PartitionTier): Promise<void> {
    const { log, log: { logEndOffset } } = partition;
    const offset = tier.inForce.at(-1)?.to ?? 0;
    await log.truncateFullyAndStartAt(offset);
    partition.fetches.finish();
    this.#parts.logger.info(
      "cleared a local log that did not match remote storage; the log now starts after the last record " +
        "in remote storage",
      {
        partition: log.name,
        logEndOffset,
        offset,
      },
    );
  }
}

/**
 * Returns whether the local log must be emptied, because tiered storage no longer continues where the local log ends.
 * This has two possible causes:
 * - The records after the local log end were deleted from tiered storage.
 * - The other cluster has replaced the last records of the local log, after an unclean election or a restore.
 */
async function mustResetLog(
  partition: Partition,
  { inForce, hasDiscards }: PartitionTier,
  { store, lastId }: { readonly store: ObjectStore; readonly lastId: string | undefined },
): Promise<boolean> {
  const { log, log: { logStartOffset, logEndOffset } } = partition;
  const last = inForce.at(-1);
  if (last === undefined) return hasDiscards && logEndOffset > 0;
  if (storedUpTo(inForce, logEndOffset) !== last.to) return true;
  const offset = logEndOffset - 1;
  const segment = inForce[indexOfOffset(inForce, offset)]?.segment;
  if (offset < logStartOffset || segment === undefined || segment.id === lastId) return false;
  return await hasSameBatch({ store, partition, log }, segment, { offset }) === false;
}

async function append(partition: Partition, tier: PartitionTier, store: ObjectStore): Promise<void> {
  const { log } = partition;
  const { inForce } = tier;
  const endOffset = inForce.at(-1)?.to ?? 0;
  const loader = new StretchLoader({
    store,
    partition,
    log: () => log,
    inForce: () => Promise.resolve(inForce),
  });
  let before: Stretch | undefined;
  for (let offset = log.logEndOffset; offset < endOffset; offset = before.to) {
    before = await loader.load(offset, before);
    if (partition.tier !== tier) return;
    const records = before.batchesFrom(offset, { maxBytes: Infinity, minOneBatch: true });
    if (records.length === 0) continue;
    const { error } = log.appendAsFollower(records);
    if (error !== null) {
      throw new StoreError(
        `cannot append records from remote storage to ${partition.topic}-${partition.index}: ${error}`,
      );
    }
    partition.onLeaderHighWatermark(log.logEndOffset);
  }
}
