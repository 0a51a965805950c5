/**
 * Prepares the directories of a stopped node for Apache Kafka, so that Kafka finds the records in remote storage. It
 * writes two things that Kafka needs and Sluice does not maintain:
 * - The list of remote segments, in the topic `__remote_log_metadata`.
 * - Checkpoint files that also cover the records in remote storage.
 *
 * The handover removes nothing, and runs all checks before its first write.
 */

import { asksForTiering } from "../../../../common/config/changes/tiered_topic.ts";
import { UsageError } from "../../../../common/core/errors.ts";
import { readOffsetCheckpoint, writeOffsetCheckpoint } from "../../../log/files/checkpoint_file.ts";
import {
  CLEAN_SHUTDOWN_MARKER,
  LEADER_EPOCH_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  partitionDirectoryName,
} from "../../../log/files/file_names.ts";
import { LeaderEpochCache } from "../../../log/files/leader_epoch_cache.ts";
import type { LogManager } from "../../../log/log_manager.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { readSlice } from "../../../log/read/read_slice.ts";
import { type MetadataImage, topicConfigs, type TopicImage } from "../../../../common/metadata/image.ts";
import { storeUseOf } from "../../../../common/metadata/store_use.ts";
import type { Disk } from "../../../../common/platform/disk.ts";
import type { Platform } from "../../../../common/platform/platform.ts";
import { batches } from "../../../../common/records/batch.ts";
import { BatchBuilder } from "../../../../common/records/batch_builder.ts";
import { recordsOf } from "../../../../common/records/record.ts";
import { History } from "../../history/history.ts";
import { CLUSTERS } from "../../store/marked_store.ts";
import { INDEXES, segmentKey, topicFolder } from "../../catalogue/object_keys.ts";
import { hasObject, type ObjectStore } from "../../store/object_store.ts";
import { missingIn, readStoredTopic, type StoredPartition } from "../../stored_partition.ts";
import { commitAppend, openStoppedLogs } from "../../../data_dir/stopped_logs.ts";
import { readStoppedImage } from "../../../data_dir/stopped_metadata.ts";
import { CATALOGUE_TOPIC, cataloguePartitionOf, SegmentCatalogue } from "./segment_catalogue.ts";

/** The stopped node that is handed over to Apache Kafka. */
export interface Handover {
  /** All data directories of the node. The caller must hold their locks. */
  readonly directories: readonly string[];
  readonly store: ObjectStore;
}

/** A partition that has segments in remote storage, together with its local log. */
interface TieredPartition {
  readonly stored: StoredPartition;
  readonly log: PartitionLog;
  /** The log directory that holds the log. */
  readonly directory: string;
}

/** The number of `__remote_log_metadata` records per batch. This keeps a batch far below `max.message.bytes`. */
const RECORDS_PER_BATCH = 100;

/**
 * Prepares a stopped node's directories for Apache Kafka, and resolves with the partitions that have stored segments.
 * It is safe to run again. Throws {@link UsageError} if the node cannot be handed over. Also throws `StoreError`,
 * `DiskError` and `DecodeError`.
 */
export async function handOver(node: Handover, platform: Platform): Promise<StoredPartition[]> {
  const image = await readStoppedImage(platform, node.directories);
  const catalogueTopic = await checkCluster(image, node.store);
  const partitions = await readStore(image, node.store);
  const logs = await openLogs(node.directories, platform);
  let places: TieredPartition[];
  try {
    places = partitions.filter(({ inForce }) => inForce.length > 0).map((stored) =>
      withLocalLog(stored, logs)
    );
    await updateCatalogue(catalogueTopic, partitions, logs);
  } finally {
    await logs.close({ brokerEpoch: logs.previousBrokerEpoch });
  }
  for (const { offline } of logs.logs()) if (offline !== null) throw offline;
  // Extends the checkpoint files only after the logs are closed, because closing overwrites these files.
  await extendCheckpoints(places, platform.disk);
  return places.map(({ stored }) => stored);
}

/** Checks that the cluster can be handed over to Kafka. Resolves with the topic `__remote_log_metadata`. */
async function checkCluster(image: MetadataImage, store: ObjectStore): Promise<TopicImage> {
  if (image.brokers.size > 1) {
    throw new UsageError(
      "handover requires a single broker, but the cluster has the brokers " +
        `${[...image.brokers.keys()].join(", ")}. Remove the other nodes with "sluice cluster remove"; if ` +
        "several brokers run on this machine, start the node once with --cores 1",
    );
  }
  if (!await hasObject(store, CLUSTERS + image.clusterId)) {
    throw new UsageError(
      `the remote storage does not belong to cluster ${image.clusterId} (its marker object is missing); ` +
        "use the remote.storage.url of that cluster",
    );
  }
  const topic = image.topics.byName.get(CATALOGUE_TOPIC);
  if (topic !== undefined) return topic;
  throw new UsageError(
    `missing topic ${CATALOGUE_TOPIC}, where Kafka lists remote segments. Start the node, run\n` +
      `  sluice topic create ${CATALOGUE_TOPIC} --partitions 50 -c retention.ms=-1\n` +
      "and stop it again",
  );
}

async function readStore(image: MetadataImage, store: ObjectStore): Promise<StoredPartition[]> {
  const partitions: StoredPartition[] = [];
  const history = new History(storeUseOf(image).terms);
  for (const { name, id } of image.topics.byName.values()) {
    if (!asksForTiering(topicConfigs(image, name))) continue;
    for (const stored of await readStoredTopic(store, topicFolder({ topic: name, topicId: id }), history)) {
      // Fails if a manifest is unreadable, because Kafka would treat its segment as deleted.
      const [fault] = stored.faults;
      if (fault !== undefined) {
        throw new UsageError(`cannot hand over while a stored segment is unreadable: ${fault.join(": ")}`);
      }
      const [lacking] = stored.inForce.map(({ segment }) =>
        segmentKey(stored, segment.baseOffset, segment.id)
      )
        .filter((key) => stored.objects.segments.get(key)?.[INDEXES] === undefined);
      if (lacking !== undefined) {
        throw new UsageError(
          `the index object ${lacking}${INDEXES} is missing from remote storage; start the node so that ` +
            "it rebuilds the object, then stop the node and repeat this command",
        );
      }
      partitions.push(stored);
    }
  }
  return partitions;
}

/**
 * Opens the logs in the directories that have a clean-shutdown marker. These logs need no recovery. Throws if no
 * directory has the marker.
 *
 * Other directories are skipped without an error, because a directory that holds only metadata never has the marker.
 */
function openLogs(directories: readonly string[], platform: Platform): Promise<LogManager> {
  const clean = directories.filter((path) => platform.disk.exists(`${path}/${CLEAN_SHUTDOWN_MARKER}`));
  if (clean.length === 0) {
    throw new UsageError(
      "cannot hand over: the node was not shut down cleanly; start it, stop it normally, and repeat " +
        "this command",
    );
  }
  return openStoppedLogs(platform, clean);
}

function logOf(logs: LogManager, topic: string, index: number): PartitionLog {
  const log = logs.get(topic, index);
  if (log !== undefined) return log;
  const name = partitionDirectoryName(topic, index);
  throw new UsageError(
    `partition ${name} was not found in the given directories; shut the node down cleanly, and pass all ` +
      "directories of its log.dirs",
  );
}

/**
 * Finds the local log of a stored partition. Throws if some offsets are neither in the store nor in the log, because
 * Kafka's consumers could not read past the gap.
 */
function withLocalLog(stored: StoredPartition, logs: LogManager): TieredPartition {
  const log = logOf(logs, stored.topic, stored.index);
  const beforeLog = { from: stored.endOffset, to: log.logStartOffset };
  const gap = [...missingIn(stored), beforeLog].find(({ from, to }) => from < to);
  if (gap === undefined) return { stored, log, directory: logs.directoryOf(log) };
  throw new UsageError(
    `offsets ${gap.from} to ${gap.to - 1} of ${log.name} are missing from both remote storage and the ` +
      'disk. Run "sluice log verify" for details, or "sluice topic trim" to delete the records before ' +
      `${gap.to}`,
  );
}

async function updateCatalogue(
  { name, partitions: { length: count } }: TopicImage,
  partitions: readonly StoredPartition[],
  logs: LogManager,
): Promise<void> {
  const shares = [...Map.groupBy(partitions, (stored) => cataloguePartitionOf(stored, count))]
    .map(([index, share]) => ({ log: logOf(logs, name, index), share }));
  for (const { log, share } of shares) {
    const catalogue = await readCatalogue(log);
    append(log, share.flatMap((stored) => catalogue.changesFor(stored)));
  }
}

async function readCatalogue(log: PartitionLog): Promise<SegmentCatalogue> {
  const catalogue = new SegmentCatalogue();
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const bytes = await readSlice(log, offset, log.logEndOffset);
    if (bytes.length === 0) break;
    for (const batch of batches(bytes)) {
      for (const { value } of recordsOf(batch)) if (value !== null) catalogue.replay(value);
      offset = batch.nextOffset;
    }
  }
  return catalogue;
}

function append(log: PartitionLog, values: readonly Uint8Array[]): void {
  const timestamp = log.context.clock.wallMs();
  const leaderEpoch = Math.max(0, log.epochs.latestEpoch);
  for (let at = 0; at < values.length; at += RECORDS_PER_BATCH) {
    const batch = new BatchBuilder();
    for (const value of values.slice(at, at + RECORDS_PER_BATCH)) {
      batch.append({ timestamp, key: null, value });
    }
    commitAppend(log, log.append(batch.build(), { leaderEpoch, origin: "coordinator" }));
  }
}

/**
 * Rewrites two checkpoint files, so that they also cover the records in remote storage:
 * - The log start offset checkpoint, because Kafka expects the log to start at the first record in remote storage.
 * - The leader epoch checkpoint, because Kafka finds the remote segment of an offset by the offset's leader epoch.
 */
async function extendCheckpoints(places: readonly TieredPartition[], disk: Disk): Promise<void> {
  const longer = places.filter(({ stored, log }) => stored.startOffset < log.logStartOffset);
  for (const place of longer) {
    await disk.writeFileAtomic(
      `${place.log.directory}/${LEADER_EPOCH_CHECKPOINT}`,
      allEpochs(place).encode(),
    );
  }
  for (const [directory, inside] of Map.groupBy(longer, ({ directory }) => directory)) {
    const path = `${directory}/${LOG_START_OFFSET_CHECKPOINT}`;
    const starts = readOffsetCheckpoint(disk, path);
    for (const { log, stored } of inside) starts.set(log.name, stored.startOffset);
    // Without a checksum, the next start treats the directory as one that another program has changed.
    await writeOffsetCheckpoint(disk, path, { offsets: starts, isChecked: false });
  }
}

/** Returns the leader epochs of the records in remote storage, followed by those of the local log. */
function allEpochs({ stored, log }: TieredPartition): LeaderEpochCache {
  const epochs = new LeaderEpochCache();
  for (const { segment, to } of stored.inForce) {
    for (const { epoch, startOffset } of segment.epochs) {
      if (startOffset < Math.min(to, log.logStartOffset)) epochs.assign(epoch, startOffset);
    }
  }
  for (const { epoch, startOffset } of log.epochs.entries) epochs.assign(epoch, startOffset);
  epochs.truncateFromStart(stored.startOffset);
  return epochs;
}
