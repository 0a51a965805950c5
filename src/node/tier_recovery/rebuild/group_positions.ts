/** Converts the committed offsets from a backup into batches for the log of a rebuilt coordinator. */

import { decodeGroupRecord, encodeGroupRecord } from "../../../engine/broker/groups/group_records.ts";
import type { GroupRecord } from "../../../engine/coordinator/group/types.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { batches, verifyBatch } from "../../../common/records/batch.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";
import { recordsOf } from "../../../common/records/record.ts";

/** The inputs for restoring group offsets: the metadata, the end offset of each partition, and the current time. */
export interface PositionsContext {
  readonly image: MetadataImage;
  readonly endOf: (topic: string, partition: number) => number;
  readonly nowMs: number;
}

export interface RebuiltPositions {
  /** Batches to append to the partitions of internal topics. */
  readonly batches: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly bytes: Uint8Array;
  }[];
  readonly groups: ReadonlySet<string>;
  readonly count: number;
  /** The number of offsets that were lowered because they were beyond the end of their partition. */
  readonly movedBack: number;
}

/**
 * Converts backed-up group offsets into batches for a rebuilt cluster. Throws {@link DecodeError}.
 * - An offset beyond its partition's end is lowered to that end, so that the group does not skip new records.
 * - Commit timestamps are reset, so that the cluster's downtime does not make offsets expire.
 */
export function rebuildPositions(
  [partition, bytes]: readonly [partition: number, bytes: Uint8Array],
  context: PositionsContext,
): RebuiltPositions {
  const rebuilt = [];
  const groups = new Set<string>();
  let count = 0;
  let movedBack = 0;
  for (const batch of batches(bytes)) {
    const fault = verifyBatch(batch.bytes, batch.at);
    if (fault !== null) throw new DecodeError(`cannot read group offsets: ${fault} at ${batch.at}`);
    const builder = new BatchBuilder();
    for (const { key, value } of recordsOf(batch)) {
      const record = key === null ? null : decodeGroupRecord(key, value);
      const moved = record === null ? null : rebuild(record, context);
      if (moved === null) continue;
      builder.append({ timestamp: context.nowMs, ...encodeGroupRecord(moved.record) });
      groups.add(moved.record.key.group);
      count++;
      if (moved.wasLowered) movedBack++;
    }
    if (builder.count > 0) rebuilt.push({ topic: OFFSETS_TOPIC, partition, bytes: builder.build() });
  }
  return { batches: rebuilt, groups, count, movedBack };
}

type OffsetRecord = Extract<GroupRecord, { readonly type: "offsetCommit" }>;

/**
 * Adjusts one offset commit record for the rebuilt cluster. Returns null for other records and for offsets of deleted
 * topics.
 */
function rebuild(
  record: GroupRecord,
  { image, endOf, nowMs }: PositionsContext,
): { readonly record: OffsetRecord; readonly wasLowered: boolean } | null {
  if (record.type !== "offsetCommit" || record.value === null) return null;
  const { key, value } = record;
  const topic = image.topics.byName.get(key.topic);
  if (topic?.partitions[key.partition] === undefined) return null;
  if (value.topicId !== ZERO_UUID && value.topicId !== topic.id) return null;
  const endOffset = endOf(key.topic, key.partition);
  const wasLowered = value.offset > endOffset;
  const offset = wasLowered ? endOffset : value.offset;
  return { record: { ...record, value: { ...value, offset, commitTimestamp: nowMs } }, wasLowered };
}
