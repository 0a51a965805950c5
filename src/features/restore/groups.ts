/**
 * Finds the groups of a snapshot in the logs of its coordinators: the committed offsets, and the state of each job of a
 * queue. The members of groups are left out, because they would delay each first rebalance.
 *
 * New records reuse the offsets beyond the end of a restored partition. A group that had got further would skip those
 * records, so it is lowered to the end.
 */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { ByteWriter } from "../../common/core/bytes/bytes.ts";
import { partitionForName } from "../../common/core/bytes/java_hash.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC } from "../../common/core/topic_names.ts";
import { emptyImage } from "../../common/metadata/image.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { ShareGroupRecord } from "../../common/protocol/records/group_record_types.ts";
import type { ShareSnapshotValue } from "../../common/protocol/records/groups/share_state.ts";
import { batches, type BatchView } from "../../common/records/batch.ts";
import { BatchBuilder } from "../../common/records/batch_builder.ts";
import { recordsOf } from "../../common/records/record.ts";
import type { KeyValue } from "../../engine/broker/coordination/shard_writer.ts";
import { decodeGroupRecord, encodeGroupRecord } from "../../engine/broker/groups/group_records.ts";
import {
  decodeStateRecord,
  encodeStateRecord,
  stateConfigOf,
} from "../../engine/broker/shares/state_coordinator.ts";
import { offsetCommitRecord } from "../../engine/coordinator/group/records.ts";
import type { GroupRecord } from "../../engine/coordinator/group/types.ts";
import { nameOf, type ShareKey } from "../../engine/coordinator/share/state_requests.ts";
import { cutToLog, StateShard } from "../../engine/coordinator/share/state_shard.ts";
import { endTxnMarkerOf } from "../../engine/log/producers/producer_state.ts";
import type { SnapshotPartition, SnapshotTopic } from "./snapshot.ts";

/** The approximate size at which a batch is finished, because a consumer or a follower reads whole batches. */
const BATCH_BYTES = 256 * 1024;

type OffsetRecord = Extract<GroupRecord, { readonly type: "offsetCommit" }>;

/** The progress of a group in one partition. */
interface Progress {
  readonly group: string;
  readonly topic: SnapshotTopic;
  readonly partition: number;
  /** Whether the group had got beyond the end of the restored partition. */
  readonly isLowered: boolean;
}

export interface RestoredOffset extends Progress {
  readonly commit: NonNullable<OffsetRecord["value"]>;
}

export interface RestoredJobs extends Progress {
  /** The start offset is -1 if no member has fetched from the partition yet. */
  readonly state: ShareSnapshotValue;
}

export interface RestoredGroups {
  readonly offsets: readonly RestoredOffset[];
  readonly jobs: readonly RestoredJobs[];
}

/** Returns the progress of all groups in `topics`, which include the coordinators' topics. Throws `DecodeError`. */
export async function readGroups(topics: readonly SnapshotTopic[]): Promise<RestoredGroups> {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const byId = new Map(topics.map((topic) => [topic.id, topic]));
  const offsets: RestoredOffset[] = [];
  const jobs: RestoredJobs[] = [];
  if (!byName.has(OFFSETS_TOPIC)) return { offsets, jobs };
  for (const log of byName.get(OFFSETS_TOPIC)!.partitions) {
    for (const { key: { group, partition, ...key }, value } of await lastCommits(log)) {
      const topic = byName.get(key.topic);
      if (value === null || topic?.partitions[partition] === undefined) continue;
      if (value.topicId !== ZERO_UUID && value.topicId !== topic.id) continue;
      const { endOffset } = topic.partitions[partition];
      const isLowered = value.offset > endOffset;
      offsets.push({
        group,
        topic,
        partition,
        isLowered,
        commit: isLowered ? { ...value, offset: endOffset } : value,
      });
    }
  }
  // The logs are not read at one instant, so a consumer group may have replaced a share group of its name.
  const consumerGroups = new Set(offsets.map(({ group }) => group));
  for (const log of byName.get(SHARE_STATE_TOPIC)?.partitions ?? []) {
    for (const { key: { groupId: group, topicId, partition }, value } of await lastStates(log)) {
      const topic = byId.get(topicId);
      if (topic?.partitions[partition] === undefined || consumerGroups.has(group)) continue;
      jobs.push({ group, topic, partition, ...restoredState(value, topic.partitions[partition]) });
    }
  }
  return { offsets, jobs };
}

async function* batchesOf({ log }: SnapshotPartition): AsyncGenerator<BatchView> {
  for await (const range of log()) yield* batches(range);
}

/** Replays a log of the group coordinator. An offset of a transaction counts once its commit marker has come. */
async function lastCommits(log: SnapshotPartition): Promise<OffsetRecord[]> {
  type Logged = { readonly record: OffsetRecord; readonly offset: number };
  const last = new Map<string, Logged>();
  const pending = new Map<string, Logged[]>();
  const apply = (logged: Logged) => {
    const { group, topic, partition } = logged.record.key;
    const name = JSON.stringify([group, topic, partition]);
    if (logged.offset > (last.get(name)?.offset ?? -1)) last.set(name, logged);
  };
  for await (const batch of batchesOf(log)) {
    const producer = String(batch.producerId);
    if (batch.isControl) {
      if (endTxnMarkerOf(batch)?.aborted === false) pending.get(producer)?.forEach(apply);
      pending.delete(producer);
      continue;
    }
    for (const { key, value, offset } of recordsOf(batch)) {
      const record = key && decodeGroupRecord(key, value);
      if (record?.type !== "offsetCommit") continue;
      if (batch.isTransactional) addTo(pending, producer, { record, offset });
      else apply({ record, offset });
    }
  }
  return Array.from(last.values(), ({ record }) => record);
}

/** Replays a log of the share coordinator. */
async function lastStates(log: SnapshotPartition): Promise<ReturnType<StateShard["snapshots"]>> {
  const sources = { topics: () => emptyImage("").topics, endOffset: () => log.endOffset };
  const shard = new StateShard(stateConfigOf(BrokerConfig.of({})), sources);
  for await (const batch of batchesOf(log)) {
    for (const { key, value, offset } of batch.isControl ? [] : recordsOf(batch)) {
      const record = key && decodeStateRecord(key, value);
      if (record) shard.replay(record, offset);
    }
  }
  return shard.snapshots();
}

function restoredState(
  saved: ShareSnapshotValue,
  { endOffset, leaderEpoch }: SnapshotPartition,
): Pick<RestoredJobs, "state" | "isLowered"> {
  // The group's epochs begin again, and a leader that the snapshot does not know must not fence the new one.
  const state = {
    ...saved,
    stateEpoch: 0,
    epochs: [],
    leaderEpoch: Math.min(saved.leaderEpoch, leaderEpoch),
  };
  const cut = cutToLog(state, { endOffset, epochs: [{ epoch: leaderEpoch + 1, startOffset: endOffset }] });
  if (cut === null) return { state, isLowered: false };
  return { state: { ...state, ...cut.state, stateBatches: [...cut.state.stateBatches] }, isLowered: true };
}

/**
 * Returns the records for each partition of a coordinator's topic in a new cluster. The offsets expire from `nowMs` on,
 * so that the downtime of the cluster does not count.
 */
export function coordinatorRecords(
  { name, partitions }: SnapshotTopic,
  { offsets, jobs }: RestoredGroups,
  nowMs: number,
): KeyValue[][] {
  const records = partitions.map((): KeyValue[] => []);
  // The encoders reuse their buffer.
  const add = (owner: string, { key, value }: KeyValue) =>
    records[partitionForName(owner, records.length)]!.push({
      key: key.slice(),
      value: value && value.slice(),
    });
  if (name === SHARE_STATE_TOPIC) {
    for (const { group, topic, partition, state } of jobs) {
      const key: ShareKey = { groupId: group, topicId: topic.id, partition };
      add(nameOf(key), encodeStateRecord({ type: "snapshot", key, value: state }));
    }
    return records;
  }
  for (const { group, topic, partition, commit } of offsets) {
    const key = { group, topic: topic.name, partition };
    add(
      group,
      encodeGroupRecord(offsetCommitRecord(key, { ...commit, commitTimestamp: nowMs })),
    );
  }
  for (const [group, ofGroup] of Map.groupBy(jobs, ({ group }) => group)) {
    for (const record of shareGroupRecords(group, ofGroup)) add(group, encodeGroupRecord(record));
  }
  return records;
}

/**
 * The records of a share group without members. The group coordinator must know which partitions have a state.
 * Otherwise it would initialize them again from `share.auto.offset.reset`, which by default skips all unfinished records.
 */
function shareGroupRecords(groupId: string, jobs: readonly RestoredJobs[]): ShareGroupRecord[] {
  const initializedTopics = Array.from(
    Map.groupBy(jobs, ({ topic }) => topic),
    ([{ id, name }, ofTopic]) => ({
      topicId: id,
      topicName: name,
      partitions: ofTopic.map(({ partition }) => partition),
    }),
  );
  const key = { groupId };
  return [
    { type: "shareGroup", key, value: { epoch: 1, metadataHash: 0 } },
    {
      type: "sharePartitions",
      key,
      value: { initializingTopics: [], initializedTopics, deletingTopics: [], otherTopicNames: [] },
    },
  ];
}

/** Encodes the records of a coordinator as a log that begins at offset 0. */
export async function encodeLog(
  records: Iterable<KeyValue>,
  { clock, timers }: Pick<Platform, "clock" | "timers">,
): Promise<Uint8Array> {
  const log = new ByteWriter(1024);
  const builder = new BatchBuilder();
  let baseOffset = 0;
  const close = () => {
    if (builder.count === 0) return;
    log.writeRaw(builder.build());
    baseOffset += builder.count;
    builder.reset({ baseOffset });
  };
  for (const record of records) {
    builder.append({ timestamp: clock.wallMs(), ...record });
    if (builder.uncompressedBytes < BATCH_BYTES) continue;
    close();
    await timers.yield();
  }
  close();
  return log.toBytes();
}
