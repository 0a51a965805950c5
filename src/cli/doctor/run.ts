/** Checks the cluster and this machine, and prints a line for each check. */

import { type ConfigEntry, describeConfigs, ResourceType } from "../../client/admin/configs.ts";
import { type ClusterOverview, describeOverview } from "../../client/admin/overview.ts";
import { listTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { listGroups } from "../../client/group/group_admin.ts";
import { messageOf } from "../../core/errors.ts";
import { VERSION } from "../../core/version.ts";
import { withCluster } from "../shared/connection/connect.ts";
import { type CliContext, ExitCode, print, sayLine } from "../context.ts";
import { printJson } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { findingsOf } from "./checks.ts";
import type { DoctorOptions } from "./command.ts";
import type { Finding } from "./finding.ts";

export async function runDoctor(options: DoctorOptions, context: CliContext): Promise<number> {
  const findings = await withCluster(options, context, async (cluster) => {
    const overview = await describeOverview(cluster);
    const found = await findingsOf(cluster, overview, context);
    if (options.bundle !== undefined) {
      const bundle = await bundleOf(cluster, overview, found);
      context.process.writeOwnFile(options.bundle, JSON.stringify(bundle, null, 2) + "\n");
    }
    return found;
  });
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
    await print(context, `${colors[status](status.padEnd(5))}  ${check}: ${detail}\n`);
  }
}

/**
 * Collects the content of the support report. It omits the values of configs that brokers mark as sensitive, so it
 * contains no secrets.
 */
async function bundleOf(cluster: Cluster, overview: ClusterOverview, findings: readonly Finding[]) {
  const known = (configs: readonly ConfigEntry[]) =>
    configs.filter(({ source }) => source !== "default").map(({ name, value, source, isSensitive }) => ({
      name,
      value: isSensitive ? null : value,
      source,
    }));
  const alive = overview.brokers.filter(({ state }) => state !== "fenced").map(({ id }) => String(id));
  const configs = await Promise.all(["", ...alive].map(async (name) => {
    try {
      const found = await describeConfigs(cluster, { type: ResourceType.BROKER, name });
      return { broker: name === "" ? "all" : name, configs: known(found) };
    } catch (error) {
      return { broker: name, error: messageOf(error) };
    }
  }));
  return {
    version: VERSION,
    findings,
    overview,
    configs,
    topics: await listTopics(cluster),
    groups: await listGroups(cluster, { onUnreachable: () => {} }),
  };
}
