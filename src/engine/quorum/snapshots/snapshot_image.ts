/** Converts a metadata image to a snapshot, and a snapshot to an image. */

import { concatenate } from "../../../common/core/bytes/bytes.ts";
import type { Offset } from "../../../common/core/ids.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { emptyImage, type MetadataImage, metadataVersionOf } from "../../../common/metadata/image.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "../../../common/metadata/record_codec.ts";
import { MetadataDelta } from "../../../common/metadata/replay/delta.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { OffsetAndEpoch } from "../../raft/types.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { recordsOf } from "../../../common/records/record.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";
import { type EncodedControlRecord, snapshotFooter, snapshotHeader } from "../files/control_records.ts";
import type { MetadataLogSummary } from "../files/metadata_log.ts";
import { BOOTSTRAP_ID, type SnapshotContent } from "./snapshot_files.ts";

/** The size of the batches in a snapshot. */
const BATCH_BYTES = 1024 * 1024;

interface SnapshotParts {
  readonly records: Iterable<MetadataRecordDraft>;
  /** The control records that hold the voter set and kraft.version. */
  readonly control: readonly EncodedControlRecord[];
}

/** Encodes a snapshot of `image` from the metadata records and control records in `parts`. */
export async function encodeSnapshot(
  image: MetadataImage,
  loop: Pick<Platform, "clock" | "timers">,
  parts: SnapshotParts,
): Promise<Uint8Array<ArrayBuffer>> {
  return await runSteps(encode(image, parts, loop.clock.wallMs()), { loop, what: "metadata snapshot" });
}

/** Encodes a snapshot as record batches between a header and a footer, one record per step. */
function* encode(
  image: MetadataImage,
  { records, control }: SnapshotParts,
  timestamp: number,
): PlainSteps<Uint8Array<ArrayBuffer>> {
  const batches: Uint8Array[] = [];
  let baseOffset = 0;
  const add = (builder: BatchBuilder) => {
    batches.push(builder.build());
    baseOffset += builder.count;
  };
  const addControl = (all: readonly EncodedControlRecord[]) => {
    const builder = new BatchBuilder({ baseOffset, isControl: true, partitionLeaderEpoch: 0 });
    for (const record of all) builder.append({ timestamp, ...record });
    add(builder);
  };
  addControl([snapshotHeader(image.timestampMs), ...control]);
  const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 });
  for (const record of records) {
    builder.append({ timestamp, key: null, value: encodeMetadataRecord(record, metadataVersionOf(image)) });
    if (builder.uncompressedBytes >= BATCH_BYTES) {
      add(builder);
      builder.reset({ baseOffset, partitionLeaderEpoch: 0 });
    }
    yield;
  }
  if (builder.count > 0) add(builder);
  addControl([snapshotFooter()]);
  return concatenate(batches);
}

/** Builds the metadata image from a snapshot. Throws `DecodeError` if a record is invalid. */
export function imageOfSnapshot(
  clusterId: string,
  id: OffsetAndEpoch,
  content: SnapshotContent,
): MetadataImage {
  const delta = new MetadataDelta(emptyImage(clusterId));
  for (const value of content.values) delta.replay(decodeMetadataRecord(value));
  const offset = (id.offset - 1) as Offset;
  return delta.apply({ offset, epoch: id.epoch, timestampMs: content.timestampMs }).image;
}

/** The metadata from which the replay of a log starts. */
export interface StartImage {
  readonly image: MetadataImage;
  /** Whether an earlier release has used the bootstrap checkpoint as state, without copying its records into the log. */
  readonly hasUnloggedBootstrap: boolean;
}

/**
 * Builds the image of a log's newest snapshot. Without a snapshot, the image is empty. The bootstrap checkpoint counts
 * only if the log was written on top of its records. Throws `DecodeError` if a record is invalid.
 */
export function startImageOf(
  clusterId: string,
  { latestSnapshot: id, firstBatch }: Pick<MetadataLogSummary, "latestSnapshot" | "firstBatch">,
  snapshot: SnapshotContent | null,
): StartImage {
  if (id === null || snapshot === null) return { image: emptyImage(clusterId), hasUnloggedBootstrap: false };
  const hasUnloggedBootstrap = firstBatch !== null && !isBootstrapBatch(firstBatch);
  const isState = id.offset !== BOOTSTRAP_ID.offset || hasUnloggedBootstrap;
  return {
    image: isState ? imageOfSnapshot(clusterId, id, snapshot) : emptyImage(clusterId),
    hasUnloggedBootstrap,
  };
}

/** Kafka writes the bootstrap records in a transaction, and Sluice begins with the feature levels. */
function isBootstrapBatch(batch: BatchView): boolean {
  const [first] = recordsOf(batch);
  const { type } = decodeMetadataRecord(first!.value);
  return type === "BeginTransactionRecord" || type === "FeatureLevelRecord";
}
