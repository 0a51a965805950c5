/** A cluster as a restore needs it, whether it is read from a backup or from tiered storage. */

import type { LeaderEpoch, NodeId, Uuid } from "../../common/core/ids.ts";
import { type MetadataImage, metadataVersionOf } from "../../common/metadata/image.ts";
import { type MetadataRecordDraft, normalizeMetadataRecord } from "../../common/metadata/record_codec.ts";
import { MetadataDelta } from "../../common/metadata/replay/delta.ts";
import { BatchCursor, NO_PRODUCER_ID, setProducer } from "../../common/records/batch.ts";

export interface ClusterSnapshot {
  /**
   * The cluster's id, feature levels, configs, ACLs, quotas, users and next producer id. A restore ignores the nodes of
   * this image with their configs, and takes the topics from {@link topics}.
   */
  readonly metadata: MetadataImage;
  /** The committed offsets, the state of jobs and the schemas are the logs of their internal topics. */
  readonly topics: readonly SnapshotTopic[];
}

export interface SnapshotTopic {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: readonly SnapshotPartition[];
}

export interface SnapshotPartition {
  /** The offset at which the local log begins. Tiered storage may have earlier records. */
  readonly startOffset: number;
  /** The offset after the last record. The original may have had records beyond it. */
  readonly endOffset: number;
  /** Yields the local log as ranges of checked batches, which the caller may change. Each is valid until the next one. */
  readonly log: () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** The epochs of the restored partition, which are above all that the original is known to have used. */
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: number;
  /** The nodes that get their replicas back if they join with their former ids. */
  readonly replicas: readonly NodeId[];
}

/** No cluster assigns the highest 2^50 producer ids that JavaScript can hold. */
const RETIRED_IDS = 2n ** 50n;
const FIRST_RETIRED_ID = 2n ** 53n - RETIRED_IDS;

/**
 * Gives restored batches producer ids that no running producer has. A log accepts any sequence from a producer that it
 * does not know. With the original ids, it would refuse a producer whose last batches are lost, and could discard the
 * batches of another one as duplicates. Every replica derives its producers from the batches, so these must change.
 */
export function retireProducers(records: Uint8Array): void {
  for (const batch = new BatchCursor(records); batch.next();) {
    const { producerId, producerEpoch: epoch, baseSequence } = batch;
    if (producerId === NO_PRODUCER_ID) continue;
    const id = Number(FIRST_RETIRED_ID + BigInt(producerId) % RETIRED_IDS);
    setProducer(records, batch.at, { id, epoch, baseSequence });
  }
}

/** Applies the records with which a reader builds or changes the metadata of a snapshot. */
export function withRecords(image: MetadataImage, records: Iterable<MetadataRecordDraft>): MetadataImage {
  const delta = new MetadataDelta(image);
  for (const record of records) delta.replay(normalizeMetadataRecord(record, metadataVersionOf(image)));
  return delta.apply(image).image;
}

/** The records that set the configs of one resource. */
export function configRecords(
  resourceType: number,
  resourceName: string,
  configs: Iterable<readonly [string, string | null]>,
): MetadataRecordDraft[] {
  return Array.from(
    configs,
    ([name, value]) => ({ type: "ConfigRecord", data: { resourceType, resourceName, name, value } }),
  );
}
