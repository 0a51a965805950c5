/**
 * The manifest of a stored segment, in the JSON format (version 1) of Aiven's open-source plugin for Kafka. Because
 * each segment has a manifest, no separate catalogue of segments is needed.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { parseUuid } from "../../../common/core/bytes/uuid.ts";
import { offsetName } from "../../log/files/file_names.ts";
import type { EpochEntry } from "../../log/files/leader_epoch_cache.ts";
import { ManifestFields, wholeNumber } from "./manifest_fields.ts";
import { idOfKey, type TieredPartition } from "./object_keys.ts";
import type { ObjectRange } from "../store/object_store.ts";

/** The parts of the index object, in order. A segment without aborted transactions has no transaction index. */
export const INDEX_PARTS = ["offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"] as const;
export type IndexPart = (typeof INDEX_PARTS)[number];
export type IndexRanges = { readonly [Part in IndexPart]: IndexRange | null };

export interface IndexRange extends ObjectRange {
  /** The CRC-32C of the index. Kafka and older releases do not write it. */
  readonly crc?: number;
}

/** The state of a stored segment that a leader keeps in memory. */
export interface SegmentEntry {
  readonly id: Uuid;
  readonly baseOffset: number;
  /** The offset after the segment's last record. */
  readonly endOffset: number;
  /** The total size of the segment's batches, in bytes. */
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  /** The leader epochs of the segment's records, in ascending order. */
  readonly epochs: readonly EpochEntry[];
  /** Whether the segment has an index of aborted transactions. */
  readonly hasAborted: boolean;
  /** Whether the segment may be compressed or encrypted. If so, its manifest must be read before its other objects. */
  readonly isEncoded: boolean;
}

/** A stored segment, as its manifest describes it. */
export interface TieredSegment extends SegmentEntry {
  readonly brokerId: NodeId;
  /** When the segment was uploaded, in Unix milliseconds. */
  readonly copiedMs: number;
  readonly indexes: IndexRanges;
  /** The version of the `.log` object, if the object store has verified it against the checksums of the batches. */
  readonly verifiedVersion?: string;
}

/**
 * The chunk size in the manifest of a plain segment. Aiven's plugin needs it, because the plugin reads every segment in
 * chunks.
 */
const CHUNK_BYTES = 4 * 1024 * 1024;
/** The maximum size of an index. The limit prevents a manifest from another program from causing a huge allocation. */
const MAX_INDEX_BYTES = 256 * 1024 * 1024;
/** The maximum size of a manifest. A real manifest is about a page of text, so a larger object cannot be one. */
export const MAX_MANIFEST_BYTES = 1024 * 1024;

export function encodeManifest(partition: TieredPartition, segment: TieredSegment): Uint8Array {
  const { topic, topicId, index } = partition;
  const { sizeBytes, indexes } = segment;
  const range = (of: ObjectRange | null) => of && { position: of.position, size: of.byteLength };
  return encodeUtf8(JSON.stringify({
    version: "1",
    chunkIndex: plainChunks(sizeBytes),
    segmentIndexes: Object.fromEntries(INDEX_PARTS.map((part) => [part, range(indexes[part])])),
    compression: false,
    remoteLogSegmentMetadata: {
      remoteLogSegmentId: {
        topicIdPartition: { topicId, topicPartition: { topic, partition: index } },
        id: segment.id,
      },
      startOffset: segment.baseOffset,
      endOffset: segment.endOffset - 1,
      maxTimestampMs: segment.maxTimestampMs,
      brokerId: segment.brokerId,
      eventTimestampMs: segment.copiedMs,
      segmentLeaderEpochs: Object.fromEntries(segment.epochs.map((one) => [one.epoch, one.startOffset])),
      // These checks go into the JSON field `remoteLogSegmentMetadata`, because Aiven's plugin never reads that
      // field. Anywhere else in the manifest, the plugin would reject them as unknown fields.
      indexChecksums: Object.fromEntries(INDEX_PARTS.map((part) => [part, indexes[part]?.crc])),
      verifiedVersion: segment.verifiedVersion,
    },
  }));
}

/** The chunks of a segment that is stored without compression or encryption. */
export function plainChunks(sizeBytes: number): object {
  return {
    type: "fixed",
    originalChunkSize: CHUNK_BYTES,
    originalFileSize: sizeBytes,
    transformedChunkSize: CHUNK_BYTES,
    finalTransformedChunkSize: sizeBytes % CHUNK_BYTES || CHUNK_BYTES,
  };
}

/**
 * Decodes the manifest of a segment that is neither compressed nor encrypted. Other manifests must first be converted
 * by the code in tier/encoding.
 *
 * `key` is the segment's object key. If it is given, the manifest must match the key, and the key supplies the segment
 * id. Throws {@link DecodeError}.
 */
export function decodeManifest(bytes: Uint8Array, key?: string): TieredSegment {
  const manifest = ManifestFields.parse(bytes);
  if (manifest.value("version") !== "1") {
    throw new DecodeError("cannot read manifest: unsupported version; expected 1");
  }
  if (manifest.value("compression") !== false || manifest.value("encryption") !== undefined) {
    throw new DecodeError(
      "cannot read manifest: it unexpectedly describes a compressed or encrypted segment",
    );
  }
  const metadata = manifest.fields("remoteLogSegmentMetadata");
  const ranges = manifest.fields("segmentIndexes");
  const checksums = new ManifestFields(metadata.value("indexChecksums") ?? {}, "indexChecksums");
  const indexes = Object.fromEntries(
    INDEX_PARTS.map((part) => [part, rangeIn(ranges, part, checksums)]),
  ) as IndexRanges;
  const epochs = Object.entries(metadata.fields("segmentLeaderEpochs").all)
    .map(([epoch, startOffset]) => ({ epoch: wholeNumber(epoch), startOffset: wholeNumber(startOffset) }))
    .sort((a, b) => a.epoch - b.epoch);
  const baseOffset = metadata.number("startOffset");
  const lastOffset = metadata.number("endOffset");
  if (lastOffset < baseOffset || epochs.length === 0) {
    throw new DecodeError("cannot read manifest: the segment is empty");
  }
  // Accepts any integer, because unusual timestamps are valid: -1 if the records have none, or a huge number if
  // producers send nanoseconds. Retention needs this value.
  const maxTimestampMs = Number(metadata.value("maxTimestampMs"));
  if (!Number.isInteger(maxTimestampMs)) {
    throw new DecodeError("cannot read manifest: missing maxTimestampMs");
  }
  const verifiedVersion = metadata.value("verifiedVersion");
  const segmentId = metadata.fields("remoteLogSegmentId");
  if (key !== undefined) checkPlace(key, segmentId.fields("topicIdPartition"), baseOffset);
  return {
    id: parseUuid((key && idOfKey(key)) ?? String(segmentId.value("id"))),
    baseOffset,
    endOffset: lastOffset + 1,
    sizeBytes: manifest.fields("chunkIndex").number("originalFileSize"),
    maxTimestampMs,
    brokerId: metadata.number("brokerId") as NodeId,
    copiedMs: metadata.number("eventTimestampMs"),
    epochs,
    indexes,
    hasAborted: indexes.transaction !== null,
    isEncoded: manifest.value("isEncoded") === true,
    ...typeof verifiedVersion === "string" && { verifiedVersion },
  };
}

function checkPlace(key: string, partition: ManifestFields, baseOffset: number): void {
  const index = partition.fields("topicPartition").number("partition");
  const place = `${String(partition.value("topicId")).slice(0, 22)}/${index}/${offsetName(baseOffset)}`;
  if (!key.includes(place)) {
    throw new DecodeError(`cannot read manifest: it belongs to another segment, ${place}`);
  }
}

function rangeIn(indexes: ManifestFields, part: IndexPart, checksums: ManifestFields): IndexRange | null {
  if (part === "transaction" && (indexes.value(part) ?? null) === null) return null;
  const range = indexes.fields(part);
  const byteLength = range.number("size");
  if (byteLength > MAX_INDEX_BYTES) {
    throw new DecodeError(`cannot read manifest: invalid index size of ${byteLength} bytes`);
  }
  const checksum = checksums.value(part) === undefined ? {} : { crc: checksums.number(part) };
  return { position: range.number("position"), byteLength, ...checksum };
}
