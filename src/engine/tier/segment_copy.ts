/**
 * Copies a closed segment of a log to a store, in Kafka's file formats: the batches, the indexes, then the manifest.
 */

import { concatenate } from "../../common/core/bytes/bytes.ts";
import type { NodeId, Uuid } from "../../common/core/ids.ts";
import { readIfPresent } from "../log/files/checkpoint_file.ts";
import { offsetPath, SNAPSHOT_SUFFIX } from "../log/files/file_names.ts";
import { LeaderEpochCache } from "../log/files/leader_epoch_cache.ts";
import { abortedTransactions } from "../log/producers/aborted_transactions.ts";
import { ProducerSnapshotWriter } from "../log/producers/producer_snapshot.ts";
import { newestMs } from "../log/retention/retention.ts";
import { TxnIndex } from "../log/segments/txn_index.ts";
import { crc32c } from "../../common/records/checksums/crc32c.ts";
import { INDEXES, LOG, MANIFEST, segmentKey, type TieredPartition } from "./catalogue/object_keys.ts";
import { contentOfSegment, type LocalSegment, type SegmentContent } from "./segment_content.ts";
import { contentOf, type ObjectStore } from "./store/object_store.ts";
import {
  encodeManifest,
  INDEX_PARTS,
  type IndexRanges,
  type TieredSegment,
} from "./catalogue/segment_manifest.ts";

export interface SegmentCopy extends LocalSegment {
  readonly partition: TieredPartition;
  /** Creates the segment's id from the CRC of its last batch. */
  readonly newId: (lastCrc: number) => Uuid;
  /** Whether the store may compress or encrypt the segment. */
  readonly isEncoded: boolean;
  readonly brokerId: NodeId;
  /**
   * Returns whether the upload should still be completed. It is checked before the manifest is stored, and may throw
   * StoreError to fail the upload.
   */
  readonly isWanted: () => Promise<boolean>;
  /** Called when the object with the batches is complete. */
  readonly onBatchesStored?: () => void;
  /** Removes the objects of a failed or abandoned upload. */
  readonly remove: (key: string, reason: string) => Promise<void>;
}

/**
 * Uploads a segment, and resolves when the segment and its manifest are durable. Resolves with null if the upload is no
 * longer wanted, or if the headers of the local segment are corrupt. The objects of a failed upload are removed at once
 * if possible, or else by a later cleanup. Throws StoreError if the upload fails, and DiskError if the local log fails.
 */
export async function copySegment(
  store: Pick<ObjectStore, "put">,
  copy: SegmentCopy,
): Promise<TieredSegment | null> {
  const { partition, segment, log, log: { truncations } } = copy;
  const endOffset = log.endOf(segment);
  // Abandons the upload if the log is truncated during the upload, or if the segment's records are deleted meanwhile.
  const isUnchanged = () => log.truncations === truncations && log.logStartOffset < endOffset;
  // Does not store a segment that is corrupt on this disk, because another replica may have an intact copy.
  const content = await contentOfSegment(copy);
  if (content === null) return null;
  const id = copy.newId(content.lastCrc);
  const key = segmentKey(partition, segment.baseOffset, id);
  let mayHaveManifest = false;
  try {
    const described = await segment.withFile(() => copyFiles(store, { ...copy, id, content }, key));
    if (isUnchanged() && await copy.isWanted() && isUnchanged()) {
      mayHaveManifest = true;
      await store.put(key + MANIFEST, contentOf(encodeManifest(partition, described)));
      return described;
    }
  } catch (error) {
    // Removes the uploaded objects only if the upload of the manifest has not begun. A manifest upload can succeed even
    // though it reports an error, and another leader may then already rely on the segment.
    if (!mayHaveManifest) await copy.remove(key, "its copy failed").catch(() => {});
    throw error;
  }
  await copy.remove(key, "its records were truncated or deleted during the upload, or the leader changed");
  return null;
}

/**
 * Uploads the batches and the indexes of a segment. The caller holds the segment's file open, which also keeps its
 * indexes in memory.
 */
async function copyFiles(
  store: Pick<ObjectStore, "put">,
  copy: SegmentCopy & { readonly id: Uuid; readonly content: SegmentContent },
  key: string,
): Promise<TieredSegment> {
  const { indexes, described } = await describe(copy);
  const version = await store.put(key + LOG, copy.content);
  copy.onBatchesStored?.();
  await store.put(key + INDEXES, indexes);
  return copy.content.isVerified && typeof version === "string"
    ? { ...described, verifiedVersion: version }
    : described;
}

async function describe({ log, segment, id, brokerId, isEncoded }: SegmentCopy & { readonly id: Uuid }) {
  await log.segments.ensureIndexes(segment, log.config.indexIntervalBytes);
  const endOffset = log.endOf(segment);
  // Selects the leader epochs that begin before the end of the segment. The log's first epoch is always selected, even
  // if it begins later. The offsets before that epoch belong to lost records whose epoch is unknown, so they count as
  // part of the first epoch.
  const epochs = log.epochs.entries.filter(({ startOffset }, index) =>
    startOffset < endOffset || index === 0
  );
  const parts = {
    offset: segment.indexes!.offsets.encode(),
    timestamp: segment.indexes!.times.encode(),
    producerSnapshot: log.flusher.unsavedSnapshot(endOffset) ??
      readIfPresent(log.context.disk, offsetPath(log.directory, endOffset, SNAPSHOT_SUFFIX)) ??
      new ProducerSnapshotWriter(0).toBytes(),
    leaderEpoch: new LeaderEpochCache(epochs).encode(),
    // Lists all aborted transactions with records in this segment, even if their abort marker is in a later segment.
    // They cannot wait for the upload of that later segment. A different leader may upload it, and that leader's local
    // log may no longer have their records.
    transaction: TxnIndex.of(abortedTransactions(log, segment.baseOffset, { endOffset })).encode(),
  };
  const { indexes, ranges } = joinIndexes(parts);
  const described: TieredSegment = {
    id,
    baseOffset: segment.baseOffset,
    endOffset,
    sizeBytes: segment.sizeBytes,
    maxTimestampMs: await newestMs(log, segment),
    brokerId,
    copiedMs: log.context.clock.wallMs(),
    epochs: epochsIn(epochs, Math.max(segment.baseOffset, log.logStartOffset)),
    indexes: ranges,
    hasAborted: ranges.transaction !== null,
    isEncoded,
  };
  return { indexes, described };
}

/**
 * Returns the leader epochs that have records at or after `offset`. In the result, the first epoch starts at `offset`.
 *
 * As in Kafka, readers of the segment then treat the records before `offset` as deleted.
 */
function epochsIn(epochs: TieredSegment["epochs"], offset: number): TieredSegment["epochs"] {
  const first = epochs.findLastIndex(({ startOffset }) => startOffset <= offset);
  return epochs.slice(Math.max(0, first)).map(({ epoch, startOffset }, index) => ({
    epoch,
    startOffset: index === 0 ? offset : startOffset,
  }));
}

/** Concatenates a segment's indexes into one object. Returns its content and the byte range of each index. */
export function joinIndexes(parts: { readonly [Part in keyof IndexRanges]: Uint8Array }) {
  const ranges: { -readonly [Part in keyof IndexRanges]: IndexRanges[Part] } = { ...NO_RANGES };
  let position = 0;
  for (const part of INDEX_PARTS) {
    const byteLength = parts[part].length;
    const crc = crc32c(parts[part]) >>> 0;
    if (part !== "transaction" || byteLength > 0) ranges[part] = { position, byteLength, crc };
    position += byteLength;
  }
  const ordered = INDEX_PARTS.map((part) => parts[part]);
  return {
    indexes: { ...contentOf(concatenate(ordered)), parts: ordered.map(({ length }) => length) },
    ranges,
  };
}

const NO_RANGES: IndexRanges = {
  offset: null,
  timestamp: null,
  producerSnapshot: null,
  leaderEpoch: null,
  transaction: null,
};
