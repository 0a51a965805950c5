/** Encodes records for an append, and applies them to the image. */

import type { Offset } from "../../common/core/ids.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { MetadataDelta } from "../../common/metadata/replay/delta.ts";
import { type MetadataImage, metadataVersionOf } from "../../common/metadata/image.ts";
import type { ImageUpdate, MetadataBatch } from "../../common/metadata/replay/image_loader.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
  type MetadataRecordDraft,
} from "../../common/metadata/record_codec.ts";
import { BatchBuilder } from "../../common/records/batch_builder.ts";

/** A batch that this node appends, together with the image that results from applying the batch to `base`. */
export interface PreparedBatch extends MetadataBatch {
  readonly base: MetadataImage;
  readonly update: ImageUpdate;
  /** The encoded batch. Its records reach the log atomically. */
  readonly bytes: Uint8Array;
}

type BatchPosition = Pick<MetadataBatch, "baseOffset" | "epoch" | "timestampMs">;

/**
 * Encodes records and applies them to `base`. If that takes long, returns a promise, so that other work can continue
 * meanwhile. Throws `InvariantError` if the records contradict the image.
 */
export function prepareRecords(
  base: MetadataImage,
  drafts: readonly MetadataRecordDraft[],
  { at, loop }: { readonly at: BatchPosition; readonly loop: Loop },
): PreparedBatch | Promise<PreparedBatch> {
  return runSteps(prepare(base, drafts, at), { loop, what: "metadata log" });
}

/** Encodes `drafts` into a batch and applies them to `base`. Yields after each record. */
function* prepare(
  base: MetadataImage,
  drafts: readonly MetadataRecordDraft[],
  at: BatchPosition,
): Generator<void, PreparedBatch> {
  const metadataVersion = metadataVersionOf(base);
  const delta = new MetadataDelta(base);
  const builder = new BatchBuilder({ partitionLeaderEpoch: at.epoch });
  // Decodes the records that were just encoded, to get exactly what a replay of the log would read. The image must not
  // depend on data that the encoding leaves out.
  const records: MetadataRecord[] = [];
  for (const draft of drafts) {
    const value = encodeMetadataRecord(draft, metadataVersion);
    const record = decodeMetadataRecord(value);
    delta.replay(record);
    builder.append({ timestamp: at.timestampMs, key: null, value });
    records.push(record);
    yield;
  }
  const lastOffset = (at.baseOffset + drafts.length - 1) as Offset;
  const update = delta.apply({ ...at, offset: lastOffset });
  return { ...at, lastOffset, records, base, update, bytes: builder.build() };
}
