/**
 * The note that a broker writes about a deleted topic, because the cluster's metadata forgets the topic, as in Kafka. It
 * has the topic's configs and last state, the broker's replicas, and the committed offsets and jobs that it coordinates.
 */

import { isCopiedBy } from "../../../common/config/table.ts";
import { hexOfUuid, ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { NO_NODE } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { TopicChange } from "../../../common/metadata/change.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../../../common/metadata/image.ts";
import { hasMark, lastUndeleteOf, namedTopicConfigs } from "../../../common/metadata/replication_marks.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import {
  type Coordinated,
  DELETED_TOPIC_FORMAT,
  type DeletedPartition,
  type DeletedTopicNote,
  type KeptOffset,
  type KeptQueue,
  type KeptReplica,
} from "../../../common/protocol/records/deleted_topic.ts";
import { UNREAD } from "../../log/append/roll_policy.ts";
import { decodeChecked, encodeChecked, isChecked } from "../../log/files/checked_text.ts";
import { DELETED_TOPIC_PREFIX } from "../../log/files/file_names.ts";
import { join } from "../../log/files/paths.ts";
import { QUICK_SCAN_BYTES } from "../../log/manager/kept_logs.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { LedShards } from "../coordination/led_shards.ts";
import type { GroupCoordinator } from "../groups/group_coordinator.ts";
import type { GroupRunner } from "../groups/group_runner.ts";
import type { StateRunner } from "../shares/state_coordinator.ts";
import type { Partition } from "./partition.ts";
import { deletedBelow } from "./recorded_start.ts";
import type { ReplicaManager } from "./replica_manager.ts";

const NOTHING_EARLIER = { offsets: [], queues: [] };

export interface NoteSources {
  readonly replicas: ReplicaManager;
  readonly groups: GroupCoordinator;
  readonly shareStates: () => LedShards<StateRunner>;
}

/** Describes a topic that `change` deletes. `image` is the last one that has the topic. */
export function noteOfDeletion(
  { replicas, groups, shareStates }: NoteSources,
  change: TopicChange,
  { image, deletedMs, bootId, unfinished }: Pick<DeletedTopicNote, "deletedMs" | "bootId"> & {
    readonly image: MetadataImage;
    /** The note of the deletion before, if its undelete has not finished. */
    readonly unfinished: DeletedTopicNote | undefined;
  },
): DeletedTopicNote {
  const topic = change.before!;
  const [first] = change.last ?? topic.partitions;
  return {
    format: DELETED_TOPIC_FORMAT,
    name: topic.name,
    topicId: topic.id,
    deletedMs,
    bootId,
    undeletedEpoch: lastUndeleteOf(image, topic.id).leaderEpoch,
    replicationFactor: first!.replicas.length - first!.addingReplicas.length,
    hasAutomaticFactor: hasMark(image, ["automaticFactor", topic.id]),
    configs: Object.fromEntries(
      [...namedTopicConfigs(image, topic.name)].filter(([name]) => isCopiedBy("undelete", name)),
    ),
    partitions: change.last?.map(describePartition) ??
      topic.partitions.map((one) => ({
        ...describePartition(one),
        partitionEpoch: -1,
        leader: NO_NODE,
        isr: [],
      })),
    replicas: topic.partitions.flatMap((_, index) => replicas.findById(topic.id, index) ?? [])
      .filter(({ log }) => log.offline === null).map(describeReplica),
    offsets: coordinated(image, groups.shards, (runner) => offsetsIn(runner, topic)),
    queues: coordinated(image, shareStates(), (runner) => queuesIn(runner, topic)),
    undecidedGroups: [...groups.shards].flatMap(({ isLoaded, shard }) =>
      isLoaded ? shard.undecidedIn(topic.name) : []
    ),
    earlier: unfinished === undefined ? NOTHING_EARLIER : {
      offsets: [...unfinished.offsets.entries, ...unfinished.earlier.offsets],
      queues: [...unfinished.queues.entries, ...unfinished.earlier.queues],
    },
  };
}

function describePartition(state: PartitionImage): DeletedPartition {
  const { partitionEpoch, leaderEpoch, leader, replicas, isr } = state;
  return { partitionEpoch, leaderEpoch, leader, replicas, isr };
}

function describeReplica({ index, log, tier, state }: Partition): KeptReplica {
  const { logStartOffset, segments, active } = log;
  // A follower knows nothing of tiered storage, whose own start then applies.
  const storedStart = log.config.tier === null ? logStartOffset : tier?.startOffset ?? 0;
  const startOffset = Math.max(storedStart, deletedBelow(log, state));
  const oldest = segments.list.find(({ sizeBytes }) => sizeBytes > 0);
  return {
    partition: index,
    startOffset,
    localStartOffset: logStartOffset,
    highWatermark: log.highWatermark,
    endOffset: log.logEndOffset,
    recoveryPoint: log.recoveryPoint,
    firstDirtyOffset: log.firstDirtyOffset,
    oldestMs: oldest === undefined ? null : Number(oldest.firstTimestamp),
    needsUpkeep: Math.max(startOffset, logStartOffset) > segments.first.baseOffset ||
      segments.removedBytes > 0 ||
      oldest?.firstTimestamp === UNREAD || active.sizeBytes > QUICK_SCAN_BYTES ||
      log.config.retentionBytes >= 0 && log.sizeBytes > log.config.retentionBytes,
    hasOpenTransaction: log.producers.ongoingTxns > 0,
    segments: describeSegments(log),
  };
}

export function describeSegments({ segments }: PartitionLog): KeptReplica["segments"] {
  return segments.list.map(({ baseOffset, sizeBytes }) => ({ baseOffset, sizeBytes }));
}

/** Collects entries from the shards of a coordinator that this broker has loaded. */
function coordinated<Runner extends GroupRunner | StateRunner, Entry>(
  image: MetadataImage,
  shards: LedShards<Runner>,
  entriesOf: (runner: Runner) => Entry[],
): Coordinated<Entry> {
  const loaded = [...shards].filter(({ isLoaded }) => isLoaded);
  return {
    entries: loaded.flatMap(entriesOf),
    shards: loaded.map(({ partition }) => partition.index),
    shardCount: image.topics.byName.get(shards.topic)?.partitions.length ?? 0,
  };
}

function offsetsIn({ shard }: GroupRunner, topic: TopicImage): KeptOffset[] {
  return [...shard.committed()].flatMap(([group, topics]) =>
    [...topics.get(topic.name) ?? []]
      .filter(([, { topicId }]) => topicId === topic.id || topicId === ZERO_UUID)
      .map(([partition, { offset, metadata }]) => ({ group, partition, offset: Number(offset), metadata }))
  );
}

function queuesIn({ shard }: StateRunner, topic: TopicImage): KeptQueue[] {
  return shard.statesOf(topic.id).map((
    { key, startOffset, deliveryCompleteCount, stateBatches, checkpoint },
  ) => ({
    group: key.groupId,
    partition: key.partition,
    offset: startOffset,
    progress: { deliveryCompleteCount, stateBatches, checkpoint },
  }));
}

// The files of the notes. Each data directory has a copy, which keeps the topic's `-delete` directories there.

export const notePath = (directory: string, { topicId }: DeletedTopicNote): string =>
  join(directory, DELETED_TOPIC_PREFIX + hexOfUuid(topicId));

/** Writes a note at once, and returns the promise of its sync. Throws DiskError. */
export function writeNote(disk: Disk, directory: string, note: DeletedTopicNote): Promise<void> {
  const file = disk.open(notePath(directory, note), { create: true });
  try {
    if (file.size > 0) file.truncate(0);
    file.write(encodeChecked(`${JSON.stringify(note)}\n`), 0);
  } catch (error) {
    file.close();
    throw error;
  }
  return file.sync().then(() => disk.syncDirectory(directory)).finally(() => file.close());
}

/** A note that a power failure has cut is removed, and the next start removes its directories. */
export function readNotes(disk: Disk, directory: string, logger: Logger): DeletedTopicNote[] {
  return disk.list(directory).filter(({ name }) => name.startsWith(DELETED_TOPIC_PREFIX)).flatMap(
    ({ name }) => {
      const file = join(directory, name);
      try {
        const bytes = disk.readFile(file);
        if (!isChecked(bytes)) throw new DecodeError("it is incomplete");
        return withAllFields(JSON.parse(decodeChecked(bytes)));
      } catch (error) {
        if (!(error instanceof DecodeError || error instanceof DiskError)) throw error;
        logger.warn("cannot read the note of a deleted topic", { file, reason: error.message });
        if (error instanceof DecodeError) disk.remove(file);
        return [];
      }
    },
  );
}

/** Adds the fields that the first notes lack. */
function withAllFields(note: DeletedTopicNote): DeletedTopicNote {
  if ("undeletedEpoch" in (note as object)) return note;
  const unknown = { recoveryPoint: 0, firstDirtyOffset: 0, oldestMs: null, needsUpkeep: true };
  return {
    ...note,
    // Those notes leave out when a topic was restored, from which time the retention of its older records counts.
    configs: { ...note.configs, "restore.time.ms": String(note.deletedMs) },
    bootId: null,
    undeletedEpoch: 0,
    undecidedGroups: [],
    earlier: NOTHING_EARLIER,
    partitions: note.partitions.map((one) => ({ ...one, leaderEpoch: null })),
    replicas: note.replicas.map((one) => ({ ...one, ...unknown })),
  };
}
