/** Formats the files without record batches for `sluice log dump`: indexes, producer snapshots and text files. */

import { withCommas } from "../../../common/core/text/amounts.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import type { KnownFile } from "../../../engine/log/inspect/file_kind.ts";
import {
  type IndexEntries,
  offsetIndexEntries,
  timeIndexEntries,
  txnIndexEntries,
} from "../../../engine/log/inspect/index_entries.ts";
import { textEntries } from "../../../engine/log/inspect/text_files.ts";
import { decodeProducerSnapshot } from "../../../engine/log/producers/producer_snapshot.ts";
import type { DumpPrinter, EntryFields } from "./printer.ts";

/** The dump of a file that contains no record batches, such as an index or a checkpoint. */
export interface DumpedEntries {
  readonly text: string;
  /** A description of the file's corruption; null if the file is valid. */
  readonly problem: { readonly what: string; readonly position?: number } | null;
  /** Additional information about the file for the user. It does not indicate an error. */
  readonly note: string | null;
}

/** Dumps an index, a snapshot or a text file from its content. */
export function dumpEntries(file: KnownFile, bytes: Uint8Array, printer: DumpPrinter): DumpedEntries {
  switch (file.kind) {
    case "offset-index":
      return dumpIndex("offset-index-entry", offsetIndexEntries(bytes, file.baseOffset), printer);
    case "time-index":
      return dumpIndex("time-index-entry", timeIndexEntries(bytes, file.baseOffset), printer);
    case "txn-index":
      return dumpIndex("aborted-transaction", txnIndexEntries(bytes), printer);
    case "producer-snapshot":
      return orProblem(() =>
        decodeProducerSnapshot(bytes).map((entry) => printer.entry("producer", { ...entry }))
      );
    default:
      return orProblem(() => textEntries(file.kind, bytes).map((entry) => printer.entry(file.kind, entry)));
  }
}

function dumpIndex<Entry>(
  type: string,
  { entries, damage, unusedBytes }: IndexEntries<Entry>,
  printer: DumpPrinter,
): DumpedEntries {
  return {
    text: entries.map((entry) => printer.entry(type, entry as EntryFields)).join(""),
    problem: damage,
    note: unusedBytes === 0 ? null : `${withCommas(unusedBytes)} bytes at the end are not used yet`,
  };
}

function orProblem(dump: () => string[]): DumpedEntries {
  try {
    return { text: dump().join(""), problem: null, note: null };
  } catch (error) {
    if (error instanceof DecodeError) return { text: "", problem: { what: messageOf(error) }, note: null };
    throw error;
  }
}
