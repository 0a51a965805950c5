/** The records that a stream task reads and writes, and functions that copy them to keep them beyond a call. */

import type { Long } from "../common/core/bytes/long.ts";
import type { Header, Serdes } from "../common/serdes/serde.ts";
import { smallCopyOf } from "../common/serdes/small_bytes.ts";

/** A record of a source topic. Its bytes may be views that are valid during the call only. */
export interface SourceRecord {
  readonly offset: number;
  /** The record's timestamp in milliseconds since 1970; -1 if the record has none. */
  readonly timestamp: Long;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly Header[];
}

function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : bytes.slice();
}

export function copyOfHeaders(headers: readonly Header[]): Header[] {
  return headers.map(({ key, value }) => ({ key, value: copyOf(value) }));
}

/** The same record with copies of its bytes. */
export function copyOfRecord<R extends Pick<SourceRecord, "key" | "value" | "headers">>(record: R): R {
  const headers = copyOfHeaders(record.headers);
  return { ...record, key: copyOf(record.key), value: copyOf(record.value), headers };
}

/**
 * Like {@link copyOfRecord}, for a record that may be a view. The fields are listed explicitly, because the spread
 * operator would skip the view's getters.
 */
export function ownedRecord({ offset, timestamp, key, value, headers }: SourceRecord): SourceRecord {
  return copyOfRecord({ offset, timestamp, key, value, headers });
}

/** A record for a topic. Its bytes may be views that are valid during the call only. */
export interface SinkRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestamp: number;
  readonly headers: readonly Header[];
  /**
   * An explicit target partition. Changelog records use the task's partition. If it is absent, the key determines the
   * partition.
   */
  readonly partition?: number | undefined;
  /** Used instead of the key to select the partition, so that all windows of a key are in the same partition. */
  readonly partitionKey?: Uint8Array | undefined;
  /** The application's custom partitioner. It returns the record's partition, given the partition `count`. */
  readonly partitioner?: ((count: number) => number) | undefined;
  /** In a test: the serdes that read the key and the value as the application wrote them. */
  readonly exactSerdes?: Serdes | undefined;
}

/** Copies the keys and the value, but not the headers, of a record that is sent later. A serde may reuse its buffer. */
export function heldRecord(record: SinkRecord): SinkRecord {
  const { key, value, partitionKey } = record;
  return {
    ...record,
    key: key && smallCopyOf(key),
    value: value && smallCopyOf(value),
    partitionKey: partitionKey && smallCopyOf(partitionKey),
  };
}
