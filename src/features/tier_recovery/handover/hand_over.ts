/**
 * Prepares the directories of a stopped node for Apache Kafka, so that Kafka finds the records in tiered storage. It
 * writes two things that Kafka needs and Sluice does not maintain:
 * - The list of remote segments, in the topic `__remote_log_metadata`.
 * - Checkpoint files that also cover the records in tiered storage.
 *
 * The handover removes nothing, and runs all checks before its first write.
 */

import { partitionOfKey } from "../../../client/partitioner.ts";
import { asksForTiering } from "../../../common/config/changes/tiered_topic.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { writeUuid } from "../../../common/core/bytes/uuid.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { commitAppend, openStoppedLogs } from "../../../engine/data_dir/stopped_logs.ts";
import { readStoppedImage } from "../../../engine/data_dir/stopped_metadata.ts";
import { readOffsetCheckpoint, writeOffsetCheckpoint } from "../../../engine/log/files/checkpoint_file.ts";
import {
  CLEAN_SHUTDOWN_MARKER,
  LEADER_EPOCH_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  partitionDirectoryName,
} from "../../../engine/log/files/file_names.ts";
import { LeaderEpochCache } from "../../../engine/log/files/leader_epoch_cache.ts";
import type { LogManager } from "../../../engine/log/log_manager.ts";
import type { PartitionLog } from "../../../engine/log/partition_log.ts";
import { readSlice } from "../../../engine/log/read/read_slice.ts";
import { type MetadataImage, topicConfigs, type TopicImage } from "../../../common/metadata/image.ts";
import { storeUseOf } from "../../../common/metadata/store_use.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import { encodeFramed, readFrame } from "../../../common/protocol/framed_record.ts";
import {
  type RemoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataUpdateRecord,
} from "../../../common/protocol/records/storage.ts";
import type { Encodable, Message } from "../../../common/protocol/schema.ts";
import { batches } from "../../../common/records/batch.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";
import { recordsOf } from "../../../common/records/record.ts";
import {
  INDEXES,
  segmentKey,
  type TieredPartition,
  topicFolder,
} from "../../../engine/tier/catalogue/object_keys.ts";
import type { TieredSegment } from "../../../engine/tier/catalogue/segment_manifest.ts";
import { History } from "../../../engine/tier/history/history.ts";
import { CLUSTERS } from "../../../engine/tier/store/marked_store.ts";
import { hasObject, type ObjectStore } from "../../../engine/tier/store/object_store.ts";
import { missingIn, readStoredTopic, type StoredPartition } from "../../../engine/tier/stored_partition.ts";

/** The stopped node that is handed over to Apache Kafka. */
interface Handover {
  /** All data directories of the node. The caller must hold their locks. */
  readonly directories: readonly string[];
  readonly store: ObjectStore;
}

/** A partition that has segments in tiered storage, together with its local log. */
interface PartitionToHandOver {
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
  let places: PartitionToHandOver[];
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
 * Finds the local log of a stored partition. Throws if some offsets are neither in the object store nor in the log,
 * because Kafka's consumers could not read past the gap.
 */
function withLocalLog(stored: StoredPartition, logs: LogManager): PartitionToHandOver {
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
 * Rewrites two checkpoint files, so that they also cover the records in tiered storage:
 * - The log start offset checkpoint, because Kafka expects the log to start at the first record in tiered storage.
 * - The leader epoch checkpoint, because Kafka finds the remote segment of an offset by the offset's leader epoch.
 */
async function extendCheckpoints(places: readonly PartitionToHandOver[], disk: Disk): Promise<void> {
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

/** Returns the leader epochs of the records in tiered storage, followed by those of the local log. */
function allEpochs({ stored, log }: PartitionToHandOver): LeaderEpochCache {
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

// Updates `__remote_log_metadata`, the topic in which Kafka lists the segments in tiered storage (KIP-405). A running
// Sluice cluster does not write this topic, because it uses manifest objects in tiered storage instead. So the topic
// must be brought up to date before a Kafka cluster takes over.

const CATALOGUE_TOPIC = "__remote_log_metadata";

/**
 * The states of a segment, in the order in which it passes through them. Kafka reads only segments in the state
 * COPY_FINISHED.
 */
const State = { COPY_STARTED: 0, COPY_FINISHED: 1, DELETE_STARTED: 2, DELETE_FINISHED: 3 } as const;

/**
 * The record schemas of the catalogue, indexed by record type. Type 2, the deletion of a partition, is not needed here.
 */
const RECORD_TYPES: readonly Message[] = [
  remoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataUpdateRecord,
];

type SegmentId = RemoteLogSegmentMetadataRecord["remoteLogSegmentId"];

/** The fields that a RemoteLogSegmentMetadataRecord and a RemoteLogSegmentMetadataUpdateRecord have in common. */
type SegmentEvent = Pick<
  RemoteLogSegmentMetadataRecord,
  "remoteLogSegmentId" | "brokerId" | "eventTimestampMs" | "remoteLogSegmentState"
>;

/**
 * Maps a data partition to the partition of `__remote_log_metadata` that describes its segments. `count` is the number
 * of partitions of `__remote_log_metadata`.
 */
function cataloguePartitionOf({ topicId, index }: TieredPartition, count: number): number {
  const id = new Uint8Array(16);
  writeUuid(topicId, id);
  const words = new ByteReader(id);
  // Reproduces Kafka's hash. First computes Java's hash of each 64-bit half of the topic id. Then applies Objects.hash
  // to the lower half, the upper half and the partition index.
  const upper = words.readInt32() ^ words.readInt32();
  const lower = words.readInt32() ^ words.readInt32();
  const key = new ByteWriter(4);
  key.writeInt32([lower, upper, index].reduce((hash, part) => (Math.imul(hash, 31) + part) | 0, 1));
  return partitionOfKey(key.written, count);
}

/** The latest state of each remote segment, built by replaying the records of `__remote_log_metadata`. */
export class SegmentCatalogue {
  /** The last event of each segment. The outer key is `TOPICID/INDEX`, and the inner key is the segment id. */
  readonly #partitions = new Map<string, Map<string, SegmentEvent>>();

  /** Applies the value of one catalogue record. Throws DecodeError. */
  replay(value: Uint8Array): void {
    const reader = new ByteReader(value);
    const { apiKey, version } = readFrame(reader);
    const message = RECORD_TYPES[apiKey];
    if (message === undefined || version !== 0) return;
    const event = codecOf(message, version).decode(reader) as unknown as SegmentEvent;
    const { topicIdPartition: { id: topicId, partition }, id } = event.remoteLogSegmentId;
    this.#eventsOf(topicId, partition).set(id, event);
  }

  /** Returns the record values to append, so that the catalogue lists exactly the stored segments of a partition. */
  changesFor(stored: StoredPartition): Uint8Array[] {
    const known = this.#eventsOf(stored.topicId, stored.index);
    const present = new Set<string>([...stored.segments.values()].map(({ id }) => id));
    const values: Uint8Array[] = [];
    for (const [id, event] of known) {
      if (present.has(id)) continue;
      for (const state of [State.DELETE_STARTED, State.DELETE_FINISHED]) {
        if (event.remoteLogSegmentState < state) values.push(encodeUpdate(event, state));
      }
    }
    for (const { segment } of stored.inForce) {
      const started = startRecord(stored, segment);
      const state = known.get(segment.id)?.remoteLogSegmentState ?? null;
      if (state === null) values.push(encode(remoteLogSegmentMetadataRecord, started));
      if (state === null || state === State.COPY_STARTED) {
        values.push(encodeUpdate(started, State.COPY_FINISHED));
      }
    }
    return values;
  }

  #eventsOf(topicId: string, index: number): Map<string, SegmentEvent> {
    const key = `${topicId}/${index}`;
    const events = this.#partitions.get(key) ?? new Map();
    this.#partitions.set(key, events);
    return events;
  }
}

function startRecord(
  { topic, topicId, index }: TieredPartition,
  segment: TieredSegment,
): RemoteLogSegmentMetadataRecord {
  const id: SegmentId = { topicIdPartition: { name: topic, id: topicId, partition: index }, id: segment.id };
  return {
    remoteLogSegmentId: id,
    startOffset: segment.baseOffset,
    endOffset: segment.endOffset - 1,
    brokerId: segment.brokerId,
    maxTimestampMs: segment.maxTimestampMs,
    eventTimestampMs: segment.copiedMs,
    segmentLeaderEpochs: segment.epochs.map(({ epoch, startOffset }) => ({
      leaderEpoch: epoch,
      offset: startOffset,
    })),
    segmentSizeInBytes: segment.sizeBytes,
    customMetadata: null,
    remoteLogSegmentState: State.COPY_STARTED,
    txnIndexEmpty: segment.indexes.transaction === null,
  };
}

function encodeUpdate(
  { remoteLogSegmentId, brokerId, eventTimestampMs }: SegmentEvent,
  state: number,
): Uint8Array {
  const update = { remoteLogSegmentId, brokerId, eventTimestampMs, remoteLogSegmentState: state };
  return encode(remoteLogSegmentMetadataUpdateRecord, update);
}

function encode<M extends Message>(message: M, record: Encodable<M>): Uint8Array {
  return encodeFramed({ message, apiKey: RECORD_TYPES.indexOf(message), version: 0 }, record);
}
