/** Chooses the next closed segment of a leader's log, and uploads it to tiered storage when it is due. */

import { assert } from "../../common/core/assert.ts";
import { concatenate } from "../../common/core/bytes/bytes.ts";
import { sum } from "../../common/core/collections/lists.ts";
import type { NodeId, Uuid } from "../../common/core/ids.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { checkSegment, firstCorruption, type SegmentCheckOptions } from "../log/corruption/segment_check.ts";
import { readIfPresent } from "../log/files/checkpoint_file.ts";
import { LOG_SUFFIX, offsetPath, SNAPSHOT_SUFFIX } from "../log/files/file_names.ts";
import { LeaderEpochCache } from "../log/files/leader_epoch_cache.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { abortedTransactions } from "../log/producers/aborted_transactions.ts";
import { ProducerSnapshotWriter } from "../log/producers/producer_snapshot.ts";
import { newestMs, writtenMs } from "../log/retention/retention.ts";
import type { Segment } from "../log/segments/segment.ts";
import { TxnIndex } from "../log/segments/txn_index.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { ATTRIBUTES_AT } from "../../common/records/batch.ts";
import { combineCrc32c, crc32c, extendCrc32c } from "../../common/records/checksums/crc32c.ts";
import { INDEXES, LOG, MANIFEST, segmentKey, type TieredPartition } from "./catalogue/object_keys.ts";
import { type RemovalParts, removeSegments } from "./catalogue/removal.ts";
import {
  encodeManifest,
  INDEX_PARTS,
  type IndexRanges,
  type TieredSegment,
} from "./catalogue/segment_manifest.ts";
import type { StoredSegments } from "./catalogue/stored_segments.ts";
import {
  contentOf,
  isLocalError,
  type ObjectContent,
  type ObjectStore,
  StoreError,
} from "./store/object_store.ts";
import { hexChecksum } from "./store/transfers.ts";

interface CopierParts extends RemovalParts {
  readonly partition: TieredPartition;
  readonly stored: StoredSegments;
  readonly platform: Pick<Platform, "applyInThread">;
  readonly brokerId: NodeId;
  readonly isEncoding: boolean;
  /** Throttles uploads: resolves when `bytes` more bytes may be uploaded. */
  readonly throttleUpload: (bytes: number) => Promise<void>;
  /** Whether this broker still leads the partition. */
  readonly isLeader: () => boolean;
  /** Returns a promise to wait for if it is uncertain whether this broker still leads the partition. */
  readonly doubt: () => Promise<void> | null;
}

/** Returns the closed segments that have not been uploaded yet; none if the topic has disabled uploads. */
export function uncopiedSegments(log: PartitionLog): Segment[] {
  if (log.config.tier?.isCopyDisabled === true) return [];
  return log.segments.list.filter((one) => one !== log.active && log.endOf(one) > log.copiedTo);
}

/**
 * Uploads the next closed segment that ends below the last stable offset. Returns null if no segment is due, if the
 * segment turns out to be corrupt, or if the upload is abandoned. Throws StoreError and DiskError.
 */
export async function copyNextSegment(log: PartitionLog, parts: CopierParts): Promise<TieredSegment | null> {
  const { store, partition, stored, brokerId, clock, permissions } = parts;
  const { truncations } = log;
  if (log.config.tier?.isCopyDisabled === true) return null;
  const segment = log.segments.list[log.segments.indexOf(log.copiedTo)]!;
  if (log.isBusy || segment === log.active || log.endOf(segment) > log.lastStableOffset) return null;
  if (!await isDue(log, segment, parts)) return null;
  await parts.throttleUpload(segment.sizeBytes);
  await parts.doubt();
  if (!parts.isLeader() || log.truncations !== truncations) return null;
  if (log.repair.corruption !== null) {
    throw new StoreError(
      `the log is corrupt: ${log.repair.corruption}; uploads resume after the log is repaired`,
    );
  }
  let untilMs = Infinity;
  /** Waits while the leadership is in doubt, because giving up would throw away what is uploaded. */
  const isWanted = async () => {
    while (clock.monotonicMs() < untilMs) {
      const doubt = parts.doubt();
      if (doubt === null) return parts.isLeader();
      await doubt;
    }
    if (!parts.isLeader()) return false;
    throw new StoreError(
      `the upload of the indexes of ${log.name} took longer than ${parts.times.copyMs / 1000} s; ` +
        "check the connection to remote storage",
      { isTransient: true },
    );
  };
  // The object store, too, refuses a write while this broker is in doubt.
  const put: ObjectStore["put"] = (key, content) =>
    store.put(key, content).catch(async (error) => {
      if (!isLocalError(error) || parts.doubt() === null || !await isWanted()) throw error;
      return await put(key, content);
    });
  return await copySegment(
    { put },
    {
      log,
      segment,
      platform: parts.platform,
      brokerId,
      partition,
      isEncoded: parts.isEncoding,
      newId: (lastCrc) => stored.newId(lastCrc),
      onBatchesStored: () => untilMs = clock.monotonicMs() + parts.times.copyMs,
      isWanted,
      // Removes the objects of an abandoned upload. If this node may not remove objects right now, they stay until a
      // later cleanup.
      remove: async (key, reason) => {
        if (permissions.mayRemove(key)) await removeSegments(parts, [key], reason);
      },
    },
  );
}

async function isDue(log: PartitionLog, segment: Segment, { clock }: CopierParts): Promise<boolean> {
  const { copyLagMs, copyLagBytes } = log.config.tier ?? { copyLagMs: Infinity, copyLagBytes: Infinity };
  const later = log.segments.list.filter(({ baseOffset }) => baseOffset > segment.baseOffset);
  if (sum(later.map(({ sizeBytes }) => sizeBytes)) >= copyLagBytes) return true;
  return copyLagMs === 0 || clock.wallMs() - await writtenMs(log, segment) >= copyLagMs;
}

// Copies a closed segment of a log to a store, in Kafka's file formats: the batches, the indexes, then the manifest.

interface SegmentCopy extends LocalSegment {
  readonly partition: TieredPartition;
  /** Creates the segment's id from the CRC of its last batch. */
  readonly newId: (lastCrc: number) => Uuid;
  /** Whether the object store may compress or encrypt the segment. */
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
async function copySegment(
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

// Reads a local segment for its upload, and verifies the very bytes that are uploaded.
//
// A scan checks the headers of the batches, and derives the CRC-32C of the whole file from their CRC fields. The bytes
// that the object store reads must then have that checksum. So the serving thread hashes no records, and a bit that
// flips after the scan is noticed too.

interface LocalSegment {
  readonly log: PartitionLog;
  readonly segment: Segment;
  readonly platform: Pick<Platform, "applyInThread">;
}

interface SegmentContent extends ObjectContent {
  /** The CRC of the last batch. */
  readonly lastCrc: number;
  /** Whether `read` verifies the bytes. It cannot for old-format messages, or for batches that repeat offsets. */
  readonly isVerified: boolean;
}

/**
 * Returns the content of a closed segment, which must be read in order. The last read throws StoreError if the bytes are
 * corrupt. Returns null if the scan already finds corruption. Both report the corruption to the log. Throws DiskError.
 */
export async function contentOfSegment(local: LocalSegment): Promise<SegmentContent | null> {
  const { log, segment, platform, log: { truncations }, segment: { sizeBytes } } = local;
  const expected = { crc: 0, bytes: 0 };
  let found = await scan(local, {
    checkCrc: false,
    onBatch({ bytes, at, crc, isMessage, sizeBytes }, position) {
      if (isMessage || position !== expected.bytes) return;
      const head = extendCrc32c(expected.crc, bytes, at, at + ATTRIBUTES_AT);
      expected.crc = combineCrc32c(head, crc, sizeBytes - ATTRIBUTES_AT);
      expected.bytes += sizeBytes;
    },
  });
  const isVerified = expected.bytes === sizeBytes && firstCorruption(found) === null;
  if (!isVerified) {
    found = await scan(local);
    if (reportCorruption(local, firstCorruption(found))) return null;
  }
  let actual = { crc: 0, bytes: 0 };
  const isCut = () => log.truncations !== truncations || segment.deleted;
  const failure = (reason: string, isLocal: boolean) =>
    new StoreError(`cannot upload ${segment.path(LOG_SUFFIX)}: ${reason}`, { isLocal });
  async function read(target: Uint8Array, position: number): Promise<string | void> {
    if (await segment.read(target, position) < target.length) {
      throw failure("the segment was truncated during the upload", isCut());
    }
    if (!isVerified) return;
    assert(position === 0 || position === actual.bytes, "an upload reads its segment in order");
    const hex = await hexChecksum("crc32c", target, platform);
    actual = {
      crc: combineCrc32c(position === 0 ? 0 : actual.crc, parseInt(hex, 16), target.length),
      bytes: position + target.length,
    };
    if (actual.bytes < sizeBytes || actual.crc === expected.crc) return hex;
    if (!isCut()) {
      const corruption = firstCorruption(await scan(local));
      if (!isCut()) reportCorruption(local, corruption);
    }
    throw failure("the bytes that were read do not match the checksums of the batches", isCut());
  }
  return { byteLength: sizeBytes, lastCrc: found.lastCrc, isVerified, read };
}

function scan({ log, segment }: LocalSegment, options: SegmentCheckOptions = {}) {
  const work = { loop: log.context, what: "log: copy to a store", hasShortTurns: true };
  return runSteps(checkSegment(log, segment, options), work);
}

function reportCorruption({ log, segment }: LocalSegment, corruption: string | null): boolean {
  if (corruption === null) return false;
  log.repair.noteCorruption(`${segment.path(LOG_SUFFIX)} has ${corruption}`, segment.baseOffset);
  return true;
}
