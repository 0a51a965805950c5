/** Dumps the batches and records of a segment or metadata snapshot in bounded memory. */

import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { type Corruption, reportingReader } from "../../../engine/log/inspect/corrupt_batches.ts";
import type { SegmentReader } from "../../../engine/log/segments/segment_reader.ts";
import type { DiskFile } from "../../../common/platform/disk.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { type KafkaRecord, recordsOf } from "../../../common/records/record.ts";
import { decodeControl } from "../decode/control.ts";
import type { Decoded } from "../decode/coordinator_record.ts";
import type { Decoder } from "../decode/decoder.ts";
import type { TextOutput } from "../text_output.ts";
import type { DumpPrinter, Extent } from "./printer.ts";
import { withoutSecrets } from "./secrets.ts";

export interface BatchDumpOptions {
  readonly decoder: Decoder | null;
  /** Whether to print only the batch headers, without the records. */
  readonly batchesOnly: boolean;
  readonly showSecrets: boolean;
  /** Whether to print the records of aborted and open transactions. Otherwise `onLeftOut` gets their number. */
  readonly uncommitted: boolean;
  readonly stateOf: (batch: BatchView) => Promise<"aborted" | "pending" | undefined>;
  readonly onLeftOut: (count: number) => void;
  /** The first offset to dump. */
  readonly from: number;
  /** Called for each problem. All output that precedes the problem is printed before the call. */
  readonly onProblem: (position: number, what: string) => Promise<void>;
}

/** Dumps a file of batches. Throws DiskError. */
export async function dumpBatches(
  file: DiskFile,
  output: TextOutput,
  printer: DumpPrinter,
  options: BatchDumpOptions,
): Promise<void> {
  const corruptions: Corruption[] = [];
  const reportProblem = async (position: number, what: string) => {
    await output.flush();
    await options.onProblem(position, what);
  };
  const reader = reportingReader(file, { onCorruption: (corruption) => corruptions.push(corruption) });
  do {
    let hasBatch = true;
    while (hasBatch) {
      hasBatch = reader.next();
      for (const { position, what } of corruptions.splice(0)) await reportProblem(position, what);
      if (!hasBatch || reader.batch.lastOffset < options.from) continue;
      const problem = await dumpBatch(reader, output, printer, options);
      if (problem !== null) await reportProblem(reader.position, problem);
      if (output.isFull) await output.flush();
    }
  } while (await reader.fill());
  for (const { position, what } of corruptions) await reportProblem(position, what);
}

/** Dumps the current batch. Returns the problem found in its records, if any. */
async function dumpBatch(
  reader: SegmentReader,
  output: TextOutput,
  printer: DumpPrinter,
  { batchesOnly, decoder, from, showSecrets, uncommitted, stateOf, onLeftOut }: BatchDumpOptions,
): Promise<string | null> {
  const { batch, position, isWhole } = reader;
  output.add(printer.batch(batch, position, isWhole ? extentOf(batch) : batch));
  if (batchesOnly) return null;
  if (!isWhole) return `a batch of ${batch.sizeBytes} bytes is too large to show its records`;
  const transaction = batch.isTransactional ? await stateOf(batch) : undefined;
  if (transaction !== undefined && !uncommitted) {
    onLeftOut(batch.recordsCount);
    return null;
  }
  const decode = batch.isControl ? decodeControl : decoder;
  try {
    for (const stored of recordsOf(batch)) {
      if (stored.offset < from) continue;
      const record = showSecrets ? stored : withoutSecrets(stored);
      output.add(printer.record(record, decode === null ? null : meaningOf(record, decode), transaction));
      if (output.isFull) await output.flush();
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return messageOf(error);
  }
  return null;
}

/**
 * Returns the offset range of a batch. For a wrapper message of magic 0 or 1, the records must be read, because the
 * wrapper stores only its last offset.
 */
function extentOf(batch: BatchView): Extent {
  if (!batch.isWrapper) return batch;
  try {
    const offsets = [...recordsOf(batch)].map(({ offset }) => offset);
    return { baseOffset: offsets[0]!, recordsCount: offsets.length };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return batch;
  }
}

/**
 * Decodes a record of an internal topic, or returns the reason why that failed. A failure is not reported as
 * corruption, because another program may have written the record in its own format.
 */
function meaningOf({ key, value }: KafkaRecord, decode: Decoder): Decoded | string {
  try {
    return decode(key, value);
  } catch (error) {
    if (error instanceof DecodeError) return messageOf(error);
    throw error;
  }
}
