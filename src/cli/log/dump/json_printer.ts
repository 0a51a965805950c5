/** Prints a machine-readable dump: one JSON object per line. */

import { toBase64 } from "../../../common/core/bytes/base64.ts";
import { compressionName } from "../../../common/records/compression/codec.ts";
import type { KnownFile } from "../../../engine/log/inspect/file_kind.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { KafkaRecord } from "../../../common/records/record.ts";
import { jsonBytes } from "../../../tools/admin/records/record_fields.ts";
import type { Decoded } from "../decode/coordinator_record.ts";
import type { DumpPrinter, EntryFields, Extent } from "./printer.ts";

export class JsonPrinter implements DumpPrinter {
  #file = "";

  file({ path }: KnownFile): string {
    this.#file = path;
    return "";
  }

  batch(batch: BatchView, position: number, { baseOffset, recordsCount }: Extent): string {
    return this.entry("batch", {
      position,
      sizeBytes: batch.sizeBytes,
      baseOffset,
      lastOffset: batch.lastOffset,
      recordsCount,
      partitionLeaderEpoch: batch.partitionLeaderEpoch,
      magic: batch.magic,
      crc: batch.crc,
      compression: compressionName(batch.compressionId) ?? batch.compressionId,
      timestampType: batch.timestampType,
      baseTimestamp: batch.baseTimestamp,
      maxTimestamp: batch.maxTimestamp,
      ...(batch.hasDeleteHorizon ? { deleteHorizonMs: batch.baseTimestamp } : {}),
      producerId: batch.producerId,
      producerEpoch: batch.producerEpoch,
      baseSequence: batch.baseSequence,
      lastSequence: batch.lastSequence,
      isTransactional: batch.isTransactional,
      isControl: batch.isControl,
    });
  }

  record(
    { offset, timestamp, key, value, headers }: KafkaRecord,
    decoded: Decoded | string | null,
    transaction?: string,
  ): string {
    const meaning = decoded === null
      ? {}
      : typeof decoded === "string"
      ? { notDecoded: decoded }
      : { decoded };
    return this.entry("record", {
      offset,
      timestamp,
      ...jsonBytes("key", key),
      ...jsonBytes("value", value),
      headers: headers.map((header) => ({ key: header.key, ...jsonBytes("value", header.value) })),
      ...meaning,
      transaction,
    });
  }

  entry(type: string, fields: EntryFields): string {
    return JSON.stringify({ file: this.#file, type, ...fields }, plainValue) + "\n";
  }
}

/** A replacer for `JSON.stringify`: writes bytes as base64, and integers beyond 2^53-1 as strings. */
function plainValue(_name: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return toBase64(value);
  if (typeof value !== "bigint") return value;
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : String(value);
}
