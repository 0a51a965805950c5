/** The parts of a dump, for all output formats. */

import type { KnownFile } from "../../../log/inspect/file_kind.ts";
import type { BatchView } from "../../../records/batch.ts";
import type { KafkaRecord } from "../../../records/record.ts";
import type { Decoded } from "../decode/coordinator_record.ts";

/** Values of an entry by name. */
export type EntryFields = Readonly<Record<string, unknown>>;

/** Which offsets a batch holds, and how many records. */
export type Extent = Pick<BatchView, "baseOffset" | "recordsCount">;

/** Formats the parts of files as text. Each call returns lines with their line breaks. */
export interface DumpPrinter {
  file(file: KnownFile, sizeBytes: number): string;
  /** `extent` is the batch's offset range. It comes from the records if the header does not contain it. */
  batch(batch: BatchView, position: number, extent: Extent): string;
  /** `decoded` is the decoded record, or the reason why it cannot be decoded; null for ordinary topics. */
  record(record: KafkaRecord, decoded: Decoded | string | null): string;
  /** An entry of a file that has no batches. `type` names it. */
  entry(type: string, fields: EntryFields): string;
}
