/**
 * Updates `__remote_log_metadata`, the topic in which Kafka lists the segments in remote storage (KIP-405). A running
 * Sluice cluster does not write this topic, because it uses manifest objects in remote storage instead. So the topic
 * must be brought up to date before a Kafka cluster takes over.
 */

import { partitionOfKey } from "../../../../client/partitioner.ts";
import { ByteReader, ByteWriter } from "../../../../common/core/bytes/bytes.ts";
import { writeUuid } from "../../../../common/core/bytes/uuid.ts";
import { codecOf } from "../../../../common/protocol/codec.ts";
import { encodeFramed, readFrame } from "../../../../common/protocol/framed_record.ts";
import {
  type RemoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataUpdateRecord,
} from "../../../../common/protocol/records/storage.ts";
import type { Encodable, Message } from "../../../../common/protocol/schema.ts";
import type { TieredPartition } from "../../catalogue/object_keys.ts";
import type { TieredSegment } from "../../catalogue/segment_manifest.ts";
import type { StoredPartition } from "../../stored_partition.ts";

export const CATALOGUE_TOPIC = "__remote_log_metadata";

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
export function cataloguePartitionOf({ topicId, index }: TieredPartition, count: number): number {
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
