/** Runs a check for `sluice log verify`, then prints its findings and a summary. Corruption fails it; notes do not. */

import { humanBytes, withCommas } from "../../../common/core/text/amounts.ts";
import { type Finding, VerifyReport } from "../../../engine/log/inspect/finding.ts";
import { type CliContext, ExitCode } from "../../context.ts";
import { showProgress } from "../../shared/terminal/progress.ts";
import { type Style, styleFor } from "../../shared/terminal/style.ts";
import { TextOutput } from "../text_output.ts";
import type { VerifyCommandOptions } from "./command.ts";

/** A verification that is ready to run. `verify` runs it and adds its findings to the report. */
export interface Verification {
  /** The number of partitions to verify. */
  readonly partitions: number;
  readonly verify: (report: VerifyReport) => Promise<void>;
}

/** Runs a verification, shows its progress, and prints the findings. Resolves with the exit code. */
export async function reportOn(
  options: VerifyCommandOptions,
  context: CliContext,
  { partitions, verify }: Verification,
): Promise<number> {
  const { clock } = context.platform;
  const output = new Findings(options, context);
  const report = new VerifyReport((finding) => output.add(finding));
  const startMs = clock.monotonicMs();
  const rate = () => report.counts.bytes / Math.max(0.001, (clock.monotonicMs() - startMs) / 1000);
  const progress = showProgress(context, () => progressLine(report, partitions, rate()));
  try {
    await verify(report);
  } finally {
    await progress.stop();
    await output.flush();
  }
  const { directory } = options;
  await output.summary(report, { directory, seconds: (clock.monotonicMs() - startMs) / 1000 });
  return report.damages > 0 ? ExitCode.FAILED : ExitCode.DONE;
}

function progressLine({ counts, damages }: VerifyReport, all: number, bytesPerSecond: number): string {
  const { bytes, totalBytes, partitions } = counts;
  const percent = totalBytes === 0 ? 100 : Math.floor(100 * bytes / totalBytes);
  const found = damages === 0 ? "" : `, ${damages} damaged`;
  return `${percent}%, partition ${partitions} of ${all}, ` +
    `${humanBytes(bytes)} of ${humanBytes(totalBytes)}, ${humanBytes(bytesPerSecond)}/s${found}`;
}

class Findings {
  readonly #isJson: boolean;
  readonly #output: TextOutput;
  readonly #style: Style;

  constructor({ output }: VerifyCommandOptions, context: CliContext) {
    this.#isJson = output === "json";
    this.#output = new TextOutput(context);
    this.#style = styleFor(context.process.stdout, context.process);
  }

  add({ severity, path, position, message }: Finding): void {
    if (this.#isJson) {
      this.#output.add(JSON.stringify({ type: severity, path, position, message }) + "\n");
      return;
    }
    const { red, yellow } = this.#style;
    const word = severity === "damage" ? red("damaged") : yellow("note");
    const at = position === null ? "" : ` at byte ${position}`;
    this.#output.add(`${path}: ${word}${at}: ${message}\n`);
  }

  flush(): Promise<void> {
    return this.#output.flush();
  }

  async summary(
    { counts, damages, notes }: VerifyReport,
    { directory, seconds }: { readonly directory: string; readonly seconds: number },
  ): Promise<void> {
    const { bytes, partitions, segments, batches, records } = counts;
    if (this.#isJson) {
      const facts = { directory, partitions, segments, batches, records, bytes, damages, notes, seconds };
      this.#output.add(JSON.stringify({ type: "summary", ...facts }) + "\n");
    } else {
      const what = [
        counted(partitions, "partition"),
        counted(segments, "segment"),
        counted(batches, "batch", "batches"),
        counted(records, "record"),
        humanBytes(bytes),
      ].join(", ");
      const verdict = damages === 0 ? "sound" : this.#style.red(`${withCommas(damages)} damaged`);
      const speed = seconds < 0.5 ? "" : `, ${humanBytes(bytes / seconds)}/s`;
      const more = notes === 0 ? "" : `, ${counted(notes, "note")}`;
      this.#output.add(`${directory}: ${verdict}${more} (${what} in ${seconds.toFixed(1)} s${speed})\n`);
    }
    await this.#output.flush();
  }
}

function counted(count: number, one: string, many = `${one}s`): string {
  return `${withCommas(count)} ${count === 1 ? one : many}`;
}
