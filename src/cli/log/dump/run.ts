/**
 * Runs `sluice log dump`: prints the given files of a data directory, without a broker. Corruption is reported on
 * standard error and makes the command fail, but the dump continues.
 */

import { DecodeError, messageOf, UsageError } from "../../../common/core/errors.ts";
import { counted, withCommas } from "../../../common/core/text/amounts.ts";
import { type KnownFile, knownFile } from "../../../engine/log/inspect/file_kind.ts";
import {
  type IndexEntries,
  offsetIndexEntries,
  timeIndexEntries,
  txnIndexEntries,
} from "../../../engine/log/inspect/index_entries.ts";
import { textEntries } from "../../../engine/log/inspect/text_files.ts";
import { decodeProducerSnapshot } from "../../../engine/log/producers/producer_snapshot.ts";
import { type CliContext, ExitCode, say, sayLine } from "../../context.ts";
import { styleFor } from "../../shared/terminal/style.ts";
import { decoderFor } from "../decode/decoder.ts";
import { TextOutput } from "../text_output.ts";
import { dumpBatches, Outcomes } from "./batches.ts";
import type { DumpOptions } from "./command.ts";
import { type DumpPrinter, type EntryFields, JsonPrinter, TextPrinter } from "./printers.ts";

export async function runDump(options: DumpOptions, context: CliContext): Promise<number> {
  const files = options.files.map((path) => identifyFile(path, context));
  const dump = new Dump(options, context, files);
  for (const file of files) await dump.file(file);
  if (dump.leftOut > 0) {
    const count = counted(dump.leftOut, "record");
    await sayLine(context, `left out ${count} of open and aborted transactions; --uncommitted shows all`);
  }
  return dump.isIntact ? ExitCode.DONE : ExitCode.FAILED;
}

/**
 * Identifies the kind of file from its path. Throws {@link UsageError} if this is not a kind of file that occurs in
 * data directories.
 */
function identifyFile(given: string, { process }: CliContext): KnownFile {
  const path = process.withSlashes?.(given) ?? given;
  const file = knownFile(path);
  if (file === null) {
    throw new UsageError(
      `cannot dump "${given}": unknown file type; pass a checkpoint file, or a file that ends in .log, ` +
        ".index, .timeindex or .snapshot, such as orders-0/00000000000000000000.log",
    );
  }
  if (file.partition !== null || path.includes("/")) return file;
  // A bare file name does not show its partition, so the partition is taken from the name of the working directory.
  const here = process.env("PWD") ?? process.absolutePath(".");
  const partition = knownFile(`${process.withSlashes?.(here) ?? here}/${path}`)?.partition ?? null;
  return { ...file, partition };
}

class Dump {
  isIntact = true;
  leftOut = 0;
  readonly #outcomes: Outcomes;
  readonly #options: DumpOptions;
  readonly #context: CliContext;
  readonly #output: TextOutput;
  readonly #printer: DumpPrinter;

  constructor(options: DumpOptions, context: CliContext, files: readonly KnownFile[]) {
    const segments = files.filter(({ kind }) => kind === "segment").map(({ path }) => path);
    this.#outcomes = new Outcomes(context.platform.disk, segments);
    this.#options = options;
    this.#context = context;
    this.#output = new TextOutput(context);
    this.#printer = printerFor(options, context);
  }

  async file(file: KnownFile): Promise<void> {
    const { disk } = this.#context.platform;
    if (file.kind === "segment" || file.kind === "metadata-snapshot") await this.#batches(file);
    else {
      const bytes = disk.readFile(file.path);
      this.#output.add(this.#printer.file(file, bytes.length));
      const { text, problem, note } = dumpEntries(file, bytes, this.#printer);
      this.#output.add(text);
      await this.#output.flush();
      if (note !== null) await sayLine(this.#context, `${file.path}: ${note}`);
      if (problem !== null) await this.#reportProblem(file, problem.what, problem.position);
    }
    await this.#output.flush();
  }

  async #batches(file: KnownFile): Promise<void> {
    const { batches: batchesOnly, from, decode, showSecrets, uncommitted } = this.#options;
    const opened = this.#context.platform.disk.open(file.path, { readOnly: true });
    try {
      this.#output.add(this.#printer.file(file, opened.size));
      await dumpBatches(opened, this.#output, this.#printer, {
        decoder: await decoderFor(decode, decodedAs(file)),
        batchesOnly,
        from,
        showSecrets,
        uncommitted,
        stateOf: (batch) => this.#outcomes.stateOf(file.path, batch),
        onLeftOut: (count) => void (this.leftOut += count),
        onProblem: (position, what) => this.#reportProblem(file, what, position),
      });
    } finally {
      opened.close();
    }
  }

  #reportProblem({ path }: KnownFile, what: string, position?: number): Promise<void> {
    this.isIntact = false;
    const style = styleFor(this.#context.process.stderr, this.#context.process);
    const at = position === undefined ? "" : ` at byte ${position}`;
    return say(this.#context, `${path}: ${style.red("damaged")}${at}: ${what}\n`);
  }
}

/**
 * Returns the partition that determines how a file's records are decoded.
 *
 * For a metadata snapshot, this is always `__cluster_metadata`, whatever the file's path is. The reason is that one
 * snapshot, `bootstrap.checkpoint`, is not inside a partition directory.
 */
function decodedAs({ kind, partition }: KnownFile): KnownFile["partition"] {
  return kind === "metadata-snapshot" ? { topic: "__cluster_metadata", partition: 0 } : partition;
}

function printerFor({ output }: DumpOptions, { process }: CliContext): DumpPrinter {
  if (output === "json") return new JsonPrinter();
  const { stdout } = process;
  return new TextPrinter(styleFor(stdout, process), stdout.isTerminal ? stdout.columns() ?? 80 : Infinity);
}

// Formats the files without record batches for `sluice log dump`: indexes, producer snapshots and text files.

/** The dump of a file that contains no record batches, such as an index or a checkpoint. */
export interface DumpedEntries {
  readonly text: string;
  /** A description of the file's corruption; null if the file is valid. */
  readonly problem: { readonly what: string; readonly position?: number } | null;
  /** Additional information about the file for the user. It does not indicate an error. */
  readonly note: string | null;
}

/** Dumps an index, a snapshot or a text file from its content. */
function dumpEntries(file: KnownFile, bytes: Uint8Array, printer: DumpPrinter): DumpedEntries {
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
  { entries, corruption, unusedBytes }: IndexEntries<Entry>,
  printer: DumpPrinter,
): DumpedEntries {
  return {
    text: entries.map((entry) => printer.entry(type, entry as EntryFields)).join(""),
    problem: corruption,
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
