/**
 * Converts the start offsets of share groups from a backup into records for a rebuilt cluster. The group coordinator
 * must know that these partitions have a state. Otherwise it would initialize them again from
 * `share.auto.offset.reset`, which by default skips all unfinished records.
 */

import type { KeyValue } from "../../../engine/broker/coordination/shard_writer.ts";
import { encodeGroupRecord } from "../../../engine/broker/groups/group_records.ts";
import { decodeStateRecord, encodeStateRecord } from "../../../engine/broker/shares/state_coordinator.ts";
import { firstSnapshot, nameOf, type ShareKey } from "../../../engine/coordinator/share/state_requests.ts";
import { partitionForName } from "../../../common/core/bytes/java_hash.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import type { ShareGroupRecord } from "../../../common/protocol/records/group_record_types.ts";
import { batches, verifyBatch } from "../../../common/records/batch.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";
import { recordsOf } from "../../../common/records/record.ts";
import type { PositionsContext, RebuiltPositions } from "./group_positions.ts";

interface StartOffset {
  readonly key: ShareKey;
  readonly topicName: string;
  /** -1 if no member has fetched from the partition yet. */
  readonly offset: number;
}

interface ShareGroupsContext extends PositionsContext {
  /** The restored consumer groups. A share group with such an id was replaced around the time of the last backup. */
  readonly consumerGroups: ReadonlySet<string>;
}

/**
 * `backups` are the batches of all share coordinators. As for a consumer group, an offset beyond its partition's end is
 * lowered to that end. Throws {@link DecodeError}.
 */
export function rebuildShareGroups(
  backups: Iterable<Uint8Array>,
  context: ShareGroupsContext,
): RebuiltPositions {
  const { image, endOf, nowMs } = context;
  const batchOf = (topic: string, name: string, record: KeyValue) => {
    const builder = new BatchBuilder();
    builder.append({ timestamp: nowMs, ...record });
    const partition = partitionForName(name, image.topics.byName.get(topic)!.partitions.length);
    return { topic, partition, bytes: builder.build() };
  };
  const starts = [...backups].flatMap((bytes) => [...startOffsetsIn(bytes, context)]);
  const endAt = ({ topicName, key }: StartOffset) => endOf(topicName, key.partition);
  const states = starts.map((one) => {
    const snapshot = firstSnapshot(one.key, Math.min(one.offset, endAt(one)), nowMs);
    return batchOf(SHARE_STATE_TOPIC, nameOf(one.key), encodeStateRecord(snapshot));
  });
  const byGroup = Map.groupBy(starts, ({ key }) => key.groupId);
  const groups = [...byGroup].flatMap(([groupId, ofGroup]) =>
    shareGroupRecords(groupId, ofGroup).map((record) =>
      batchOf(OFFSETS_TOPIC, groupId, encodeGroupRecord(record))
    )
  );
  return {
    batches: [...states, ...groups],
    groups: new Set(byGroup.keys()),
    count: starts.filter(({ offset }) => offset >= 0).length,
    movedBack: starts.filter((one) => one.offset > endAt(one)).length,
  };
}

/** Omits the partitions that the metadata does not have. */
function* startOffsetsIn(
  bytes: Uint8Array,
  { image, consumerGroups }: ShareGroupsContext,
): Generator<StartOffset> {
  for (const batch of batches(bytes)) {
    const fault = verifyBatch(batch.bytes, batch.at);
    if (fault !== null) throw new DecodeError(`cannot read share group offsets: ${fault} at ${batch.at}`);
    for (const stored of recordsOf(batch)) {
      const record = stored.key && decodeStateRecord(stored.key, stored.value);
      if (!record?.value || consumerGroups.has(record.key.groupId)) continue;
      const topic = image.topics.byId.get(record.key.topicId);
      if (topic?.partitions[record.key.partition] === undefined) continue;
      yield { key: record.key, topicName: topic.name, offset: record.value.startOffset };
    }
  }
}

/** The records of a share group without members. */
export function shareGroupRecords(
  groupId: string,
  starts: readonly Omit<StartOffset, "offset">[],
): ShareGroupRecord[] {
  const initializedTopics = Array.from(
    Map.groupBy(starts, ({ key }) => key.topicId),
    ([topicId, ofTopic]) => ({
      topicId,
      topicName: ofTopic[0]!.topicName,
      partitions: ofTopic.map(({ key }) => key.partition),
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
