/** One partition's tier without a broker: a log in memory, and a folder on a disk that can fail and crash. */

import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import type { NodeId, Uuid } from "../../src/common/core/ids.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { Prng } from "../simulator/prng.ts";
import type { LogConfig } from "../../src/engine/log/log_config.ts";
import { RetentionClock } from "../../src/engine/log/retention/retention_clock.ts";
import type { PartitionLog } from "../../src/engine/log/partition_log.ts";
import type { Disk } from "../../src/common/platform/disk.ts";
import { EncodedStore } from "../../src/engine/tier/encoding/encoded_store.ts";
import { FolderStore } from "../../src/engine/tier/store/folder_store.ts";
import {
  partitionPrefix,
  SUMMARY,
  type TieredPartition,
} from "../../src/engine/tier/catalogue/object_keys.ts";
import type { ObjectStore } from "../../src/engine/tier/store/object_store.ts";
import { PartitionTier, type TierContext } from "../../src/engine/tier/partition_tier.ts";
import { ReadMemory } from "../../src/engine/tier/read/read_memory.ts";
import { StoreScheduler } from "../../src/engine/tier/store_scheduler.ts";
import { TIER_TIMES } from "../../src/engine/tier/tier_times.ts";
import { batches } from "../../src/common/records/batch.ts";
import { appended, batchOf, manualPlatform, openTinyLog, RestlessTime } from "./log_world.ts";
import { CrashDisk } from "./crash_disk.ts";
import { soleWriter } from "./store_permissions.ts";

export const partition: TieredPartition = {
  topic: "orders",
  topicId: "lZ6vvmajTWKDBUTV6SQAtQ" as Uuid,
  index: 0,
};

/** Keeps everything, and copies it at once. */
export const KEPT = { retentionMs: -1, retentionBytes: -1, copyLagMs: 0, copyLagBytes: Infinity };

/** The clock and the timers of all tiers here. */
export const time = new RestlessTime();

/** Tiers draw the ids of their objects from it, so that no two have the same. */
const random = new Prng(1);

/** A log whose batches fill a segment each, all of them replicated; the last segment is open. */
export async function logOf(segments: number, config: Partial<LogConfig> = {}): Promise<PartitionLog> {
  const { log } = await openTinyLog(
    new CrashDisk(),
    { config: { segmentBytes: 400, tier: KEPT, ...config } },
    { time },
  );
  fillLog(log, segments);
  return log;
}

/** Appends a batch of ten records for each segment. */
export function fillLog(log: PartitionLog, segments: number, leaderEpoch = 0): void {
  for (let count = 0; count < segments; count++) {
    const values = Array.from({ length: 10 }, (_, index) => String(log.logEndOffset + index).padEnd(20, "."));
    appended(log.append(batchOf(values, { timestamp: 1_000 + log.logEndOffset }), { leaderEpoch }));
    log.highWatermark = log.logEndOffset;
  }
}

/** The memory that reads of stored records share. */
export function readMemory(): ReadMemory {
  const limits = {
    scheduler: new StoreScheduler(new BrokerConfig()),
    waiting: () => 100,
    isThrottled: () => false,
  };
  return new ReadMemory({ clock: time.clock, timers: time }, limits);
}

/** What a leader knows of a store, by default that on a disk; at first nothing. */
export function tierOn(
  disk: Disk,
  log: PartitionLog,
  store: ObjectStore = new FolderStore(disk, "/store"),
  memory: ReadMemory = readMemory(),
  isLeader = () => true,
  context: Partial<TierContext> = {},
): PartitionTier {
  const platform = { ...manualPlatform(disk, time), random };
  return new PartitionTier(
    {
      store,
      cachedStore: store,
      permissions: soleWriter(),
      isFollowing: false,
      isEncoding: store instanceof EncodedStore,
      times: TIER_TIMES,
      platform,
      retentionClock: new RetentionClock(time.clock),
      logger: silentLogger,
      memory,
      scheduler: new StoreScheduler(new BrokerConfig()),
      brokerId: 1 as NodeId,
      throttleUpload: () => Promise.resolve(),
      ...context,
    },
    partition,
    {
      log,
      isLeader,
      doubt: () => null,
      isNew: false,
      mayBeLost: log.logEndOffset === 0 && log.epochs.latestEpoch > 0,
      onReadFinished() {},
      onStale() {},
    },
  );
}

/** Does what a broker does when it is a partition's turn. */
export async function work(tier: PartitionTier): Promise<void> {
  await tier.work();
}

/** Lets so much time pass that what nobody needs is removed. */
export async function sweep(tier: PartitionTier): Promise<void> {
  for (let count = 0; count < 2; count++) {
    time.advance(TIER_TIMES.sweepMs);
    await work(tier);
  }
}

/** The offsets of all stored records from `offset` on and below `to`, as they are read. */
export async function readStored(tier: PartitionTier, offset: number, to: number): Promise<number[]> {
  const found: number[] = [];
  for (let at = offset; at < to;) {
    const stretch = await tier.reads.stretchAt(at);
    for (const batch of batches(stretch.bytes)) {
      for (let one = Math.max(at, batch.baseOffset); one <= batch.lastOffset && one < to; one++) {
        found.push(one);
      }
    }
    at = stretch.to;
  }
  return found;
}

/** Finds the first stored record at or after a timestamp, as ListOffsets does. */
export async function searchByTime(tier: PartitionTier, timestampMs: number) {
  await tier.whenLoaded();
  return await tier.search.first(timestampMs, { ...READER, isWaiting: () => true });
}

/** Makes the store as an earlier release has left it. */
export function removeSummary(disk: Disk): Promise<void> {
  return new FolderStore(disk, "/store").remove(partitionPrefix(partition) + SUMMARY);
}

/** The names of all files of a store, without its summaries. */
export function filesOn(disk: Disk, folder = "/store"): string[] {
  if (!disk.exists(folder)) return [];
  return disk.list(folder).flatMap(({ name, isDirectory }) =>
    isDirectory ? filesOn(disk, `${folder}/${name}`) : name === SUMMARY ? [] : [name]
  );
}

export const READER = { connectionId: 1, user: "reader" };
