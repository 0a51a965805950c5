/**
 * Runs `sluice doctor`: checks the cluster and this machine's open-file limit, prints the findings, and writes the
 * support report of --bundle. Only a finding with the status "wrong" makes the command fail.
 */

import { VERSION } from "../../core/version.ts";
import { visible } from "../../core/text/visible.ts";
import { readCluster } from "../../access/connect.ts";
import { type CliContext, ExitCode, print, sayLine } from "../context.ts";
import { printJson } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import type { DoctorOptions } from "./command.ts";
import type { Finding } from "../../admin/health/finding.ts";
import { checkCluster } from "../../admin/health/operations.ts";

export async function runDoctor(options: DoctorOptions, context: CliContext): Promise<number> {
  const input = { report: options.bundle !== undefined, records: true };
  const checked = await readCluster(checkCluster, input, { options, context });
  const findings = [...checked.findings, openFiles(context)];
  if (options.bundle !== undefined) {
    const bundle = { version: VERSION, findings, ...checked.report };
    context.process.writeOwnFile(options.bundle, JSON.stringify(bundle, null, 2) + "\n");
  }
  if (context.isJson) await printJson(context, findings);
  else await printFindings(findings, context);
  if (findings.every(({ status }) => status !== "wrong")) return ExitCode.DONE;
  await sayLine(context, 'See "sluice help troubleshooting" for next steps.');
  return ExitCode.FAILED;
}

async function printFindings(findings: readonly Finding[], context: CliContext): Promise<void> {
  const style = styleFor(context.process.stdout, context.process);
  const colors = { ok: style.green, note: style.yellow, wrong: style.red };
  for (const { status, check, detail } of findings) {
    await print(context, `${colors[status](status.padEnd(5))}  ${visible(check)}: ${visible(detail)}\n`);
  }
}

/**
 * The lowest open-file limit that is accepted without a finding. This is only a minimum: a node with a few hundred
 * partitions and a few hundred clients already needs more files.
 */
const MIN_OPEN_FILES = 4_096;

function openFiles({ platform }: CliContext): Finding {
  const check = "open files";
  const limit = platform.disk.openFilesLimit;
  if (!limit) return { status: "note", check, detail: "the limit is unknown on this system" };
  return limit < MIN_OPEN_FILES
    ? {
      status: "note",
      check,
      detail: `the limit is ${limit}; a broker needs ${MIN_OPEN_FILES} or more (ulimit -n)`,
    }
    : { status: "ok", check, detail: `the limit is ${limit}` };
}
