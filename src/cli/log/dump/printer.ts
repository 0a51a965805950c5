/** The interface that each output format of `sluice log dump` implements. */

import type { KnownFile } from "../../../engine/log/inspect/file_kind.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { KafkaRecord } from "../../../common/records/record.ts";
import type { Decoded } from "../decode/coordinator_record.ts";

/** The fields of one dumped entry, such as an index entry, by name. */
export type EntryFields = Readonly<Record<string, unknown>>;

/** The base offset and the record count of a batch. */
export type Extent = Pick<BatchView, "baseOffset" | "recordsCount">;

/** Formats the parts of files as text. Each call returns lines with their line breaks. */
export interface DumpPrinter {
  file(file: KnownFile, sizeBytes: number): string;
  /**
   * Formats a batch header. `extent` is passed separately, because for old message formats it has to be computed from
   * the records.
   */
  batch(batch: BatchView, position: number, extent: Extent): string;
  /**
   * Formats a record. For a control record or an internal topic, `decoded` is the decoded content, or the reason why
   * decoding failed. It is null if no decoder applies.
   */
  record(record: KafkaRecord, decoded: Decoded | string | null, transaction?: "aborted" | "pending"): string;
  /** Formats one entry of a file without batches, such as an index. `type` is the kind of entry. */
  entry(type: string, fields: EntryFields): string;
}
