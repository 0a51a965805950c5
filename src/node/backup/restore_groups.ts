/**
 * Turns the copies of the coordinators' logs into the records for a restored cluster: the committed offsets, and the
 * state of each job of a queue. The members of groups are left out, because they would delay each first rebalance.
 */

import type { KeyValue } from "../../engine/broker/coordination/shard_writer.ts";
import { decodeGroupRecord, encodeGroupRecord } from "../../engine/broker/groups/group_records.ts";
import { decodeStateRecord, encodeStateRecord } from "../../engine/broker/shares/state_coordinator.ts";
import type { GroupRecord } from "../../engine/coordinator/group/types.ts";
import { nameOf, type StateRecord } from "../../engine/coordinator/share/state_requests.ts";
import { partitionForName } from "../../common/core/bytes/java_hash.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC } from "../../common/core/topic_names.ts";
import { batches, type BatchView } from "../../common/records/batch.ts";
import { recordsOf } from "../../common/records/record.ts";
import { shareGroupRecords } from "../tier_recovery/rebuild/share_groups.ts";
import type { Point, SavedTopic } from "./point.ts";
import { isCommitMarker, restoredLog, type Source } from "./saved_batches.ts";

type OffsetRecord = Extract<GroupRecord, { readonly type: "offsetCommit" }>;

/** A record of a coordinator, with its offset in the coordinator's log. */
interface Logged {
  readonly record: OffsetRecord;
  readonly offset: number;
}

/** The encoders reuse their buffer. */
const copyOf = ({ key, value }: KeyValue): KeyValue => ({ key: key.slice(), value: value && value.slice() });

/** Returns the records for each partition of the coordinators' topics. */
export async function groupRecordsOf(
  source: Source,
  { topics }: Point,
): Promise<Map<SavedTopic, KeyValue[][]>> {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const byId = new Map(topics.map((topic) => [topic.id, topic]));
  const [offsetsTopic, stateTopic] = [byName.get(OFFSETS_TOPIC), byName.get(SHARE_STATE_TOPIC)];
  if (offsetsTopic === undefined) return new Map();
  const nowMs = source.platform.clock.wallMs();

  const offsets: KeyValue[][] = [];
  for (const index of offsetsTopic.partitions.keys()) {
    const committed = await lastCommits(batchesOf(source, offsetsTopic, index));
    offsets.push(committed.flatMap(({ key, value, ...record }) => {
      const topic = byName.get(key.topic);
      const partition = topic?.partitions[key.partition];
      if (value === null || partition === undefined || ![ZERO_UUID, topic!.id].includes(value.topicId)) {
        return [];
      }
      // A group must not skip the records that will get the offsets beyond the point. Its offsets expire from now on.
      const offset = value.offset > partition.endOffset ? partition.endOffset : value.offset;
      return copyOf(
        encodeGroupRecord({ ...record, key, value: { ...value, offset, commitTimestamp: nowMs } }),
      );
    }));
  }
  if (stateTopic === undefined) return new Map([[offsetsTopic, offsets]]);

  const states: StateRecord[][] = [];
  for (const index of stateTopic.partitions.keys()) {
    const records = await currentStates(batchesOf(source, stateTopic, index));
    states.push(records.filter(({ key }) => byId.get(key.topicId)?.partitions[key.partition] !== undefined));
  }
  const shared = states.flat().filter(({ type }) => type === "snapshot")
    .map(({ key }) => ({ key, topicName: byId.get(key.topicId)!.name }));
  for (const [groupId, ofGroup] of Map.groupBy(shared, ({ key }) => key.groupId)) {
    offsets[partitionForName(groupId, offsets.length)]!.push(
      ...shareGroupRecords(groupId, ofGroup).map((record) => copyOf(encodeGroupRecord(record))),
    );
  }
  return new Map([[offsetsTopic, offsets], [
    stateTopic,
    states.map((records) => records.map((record) => copyOf(encodeStateRecord(record)))),
  ]]);
}

async function* batchesOf(source: Source, topic: SavedTopic, index: number): AsyncGenerator<BatchView> {
  const { commitsEndOffset = Infinity } = topic.partitions[index]!;
  for await (const range of restoredLog(source, topic, index)) {
    for (const batch of batches(range)) {
      if (batch.isTransactional || batch.baseOffset < commitsEndOffset) yield batch;
    }
  }
}

/** Replays a log of the group coordinator. An offset of a transaction counts once its commit marker has come. */
async function lastCommits(log: AsyncIterable<BatchView>): Promise<OffsetRecord[]> {
  const last = new Map<string, Logged>();
  const pending = new Map<string, Logged[]>();
  const apply = (logged: Logged) => {
    const { group, topic, partition } = logged.record.key;
    const name = JSON.stringify([group, topic, partition]);
    if (logged.offset > (last.get(name)?.offset ?? -1)) last.set(name, logged);
  };
  for await (const batch of log) {
    const producer = String(batch.producerId);
    if (batch.isControl) {
      if (isCommitMarker(batch)) pending.get(producer)?.forEach(apply);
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

/**
 * Returns the last snapshot of each share partition, with the updates after it. The group's epochs begin again. The
 * first leader drops the state of the offsets beyond its log.
 */
async function currentStates(log: AsyncIterable<BatchView>): Promise<StateRecord[]> {
  const states = new Map<string, StateRecord[]>();
  for await (const batch of log) {
    for (const { key, value } of batch.isControl ? [] : recordsOf(batch)) {
      const record = key && decodeStateRecord(key, value);
      if (!record) continue;
      const name = nameOf(record.key);
      if (record.type === "update") states.get(name)?.push(record);
      else if (record.value === null) states.delete(name);
      else states.set(name, [{ ...record, value: { ...record.value, stateEpoch: 0, epochs: [] } }]);
    }
  }
  return [...states.values()].flat();
}
