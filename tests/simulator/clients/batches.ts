/** Encodes the values of a simulation as record batches, and decodes them. */

import { decodeUtf8, encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { batches, type BatchView, verifyBatch } from "../../../src/common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../../src/common/records/batch_builder.ts";
import { type RecordHeader, recordsOf } from "../../../src/common/records/record.ts";
import type { ReadRecord } from "../model/partition_history.ts";
import { isTombstone, keyOfName, nameOfBytes, nameOfValue } from "../model/record_values.ts";

/** The header that holds the name of a record without a value. */
const NAME = "name";

/** A batch that holds `values`. */
export function batchOfValues(
  values: readonly string[],
  wallMs: number,
  options: BatchOptions = {},
): Uint8Array {
  const builder = new BatchBuilder(options);
  for (const value of values) {
    const name = nameOfValue(value);
    const key = encodeUtf8(keyOfName(name));
    const rest = isTombstone(name)
      ? { value: null, headers: [{ key: NAME, value: encodeUtf8(name) }] }
      : { value: encodeUtf8(value) };
    builder.append({ timestamp: wallMs, key, ...rest });
  }
  return builder.build();
}

/** The contents of some batches. */
export interface ReadBatches {
  readonly records: readonly ReadRecord[];
  /** The offset after the last batch; -1 when there is none. */
  readonly nextOffset: number;
}

/** Reads batches; `damaged` is called for invalid batches, and for records with a wrong value. */
export function readBatches(bytes: Uint8Array, corrupt: (offset: number) => void): ReadBatches {
  const records: ReadRecord[] = [];
  let nextOffset = -1;
  for (const batch of batches(bytes, { partialEnd: true })) {
    if (verifyBatch(batch.bytes, batch.at) !== null) corrupt(batch.baseOffset);
    else readBatch(batch, records, corrupt);
    nextOffset = batch.nextOffset;
  }
  return { records, nextOffset };
}

function readBatch(batch: BatchView, found: ReadRecord[], corrupt: (offset: number) => void): void {
  if (batch.isControl) return;
  for (const record of recordsOf(batch)) {
    const { offset } = record;
    const name = nameOfRecord(record);
    if (name === null) corrupt(offset);
    else found.push({ offset, name });
  }
}

/** The name of a record's value, or null when the value differs from the one that was sent. */
export function nameOfRecord(
  { value, headers }: { readonly value: Uint8Array | null; readonly headers: readonly RecordHeader[] },
): string | null {
  return value === null ? nameOfTombstone(headers) : nameOfBytes(value);
}

function nameOfTombstone(headers: readonly RecordHeader[]): string | null {
  const value = headers.find(({ key }) => key === NAME)?.value ?? null;
  const name = value === null ? "" : decodeUtf8(value, 0, value.length);
  return isTombstone(name) ? name : null;
}
