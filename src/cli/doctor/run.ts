/**
 * Runs `sluice doctor`: checks the cluster, prints the findings, and writes the
 * support report of --bundle. Only a finding with the status "wrong" makes the command fail.
 */

import { VERSION } from "../../common/core/version.ts";
import { visible } from "../../common/core/text/visible.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { type CliContext, ExitCode, print, sayLine } from "../context.ts";
import { printJson } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import type { DoctorOptions } from "./command.ts";
import type { Finding } from "../../tools/admin/health/finding.ts";
import { checkCluster } from "../../tools/admin/health/operations.ts";

export async function runDoctor(options: DoctorOptions, context: CliContext): Promise<number> {
  const input = { report: options.bundle !== undefined, records: true };
  const checked = await readCluster(checkCluster, input, { options, context });
  const { findings } = checked;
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
