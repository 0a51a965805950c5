/**
 * Builds the dead-letter records ("letters") for records that a share consumer has rejected or that have reached the
 * delivery limit (KIP-1191), and packs them into batches.
 */

import type { GivenUp } from "../../coordinator/share/share_partition.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import type { Work } from "../../../common/core/work/runner.ts";
import { DeadLetterHeader } from "../../../common/protocol/records/queue_headers.ts";
import { BatchBuilder, type RecordToAppend } from "../../../common/records/batch_builder.ts";
import { compressPayload } from "../../../common/records/compression/in_slices.ts";
import type { CompressionName } from "../../../common/records/compression/codec.ts";
import type { KafkaRecord } from "../../../common/records/record.ts";
import type { LedShare } from "./led_share.ts";

export interface Letter {
  /** The offset of the record that was given up. */
  readonly offset: number;
  readonly record: RecordToAppend;
  /** The compression of that record's batch. */
  readonly compression: CompressionName;
  /** Whether the letter should have a copy of that record, which the log no longer has. */
  readonly isGone?: boolean;
}

/** A record that was given up, as the log has it. */
export interface Original {
  readonly record: KafkaRecord;
  readonly compression: CompressionName;
}

/** Builds the dead letter for one record. The header that explains the failure uses the same texts as Kafka. */
export function letterOf(
  share: LedShare,
  { first: offset, count, isRejected, reason }: GivenUp,
  original?: Original,
): Letter {
  const { key: { groupId, partition }, partition: { topic, topicId }, config: { copiesWholeRecords } } =
    share;
  const message = isRejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
  const facts = {
    topic,
    partition,
    offset,
    group: groupId,
    deliveryCount: count,
    message,
    ...copiesWholeRecords && original && { origin: `${topicId} ${original.record.timestamp}` },
    ...copiesWholeRecords && reason !== null && { reason },
  };
  const headers = Object.entries(facts).map(([name, value]) => ({
    key: DeadLetterHeader[name as keyof typeof DeadLetterHeader],
    value: encodeUtf8(String(value)),
  }));
  const { key = null, value = null, headers: own = [] } = original?.record ?? {};
  return {
    offset,
    record: {
      timestamp: share.now().wallMs,
      key,
      value,
      headers: copiesWholeRecords ? [...own, ...headers] : headers,
    },
    compression: original?.compression ?? "none",
  };
}

/** Splits letters into lists that fit into a batch of `maxBytes` each. A single letter may exceed the limit. */
export function* packed(letters: readonly Letter[], maxBytes: number): Generator<Letter[]> {
  const empty = new BatchBuilder();
  let pack: Letter[] = [];
  let bytes = empty.uncompressedBytes;
  for (const letter of letters) {
    const more = empty.uncompressedBytesWith(letter.record) - empty.uncompressedBytes;
    if (pack.length > 0 && bytes + more > maxBytes) {
      yield pack;
      pack = [];
      bytes = empty.uncompressedBytes;
    }
    pack.push(letter);
    bytes += more;
  }
  if (pack.length > 0) yield pack;
}

/**
 * Builds the batch of a pack. One that is too large is compressed as its record was, or else with gzip. The result may
 * still exceed `maxBytes`.
 */
export async function packedBatch(
  pack: readonly Letter[],
  maxBytes: number,
  work: Work,
): Promise<Uint8Array> {
  let batch: Uint8Array | undefined;
  for (const compression of new Set(["none", pack[0]!.compression, "gzip"] as const)) {
    const builder = new BatchBuilder({ compression });
    for (const { record } of pack) builder.append(record);
    batch = compression === "none"
      ? builder.build()
      : builder.build(await compressPayload(compression, builder.payload, { ...work, level: undefined }));
    if (batch.length <= maxBytes) break;
  }
  return batch!;
}
