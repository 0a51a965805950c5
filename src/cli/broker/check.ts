/**
 * `sluice broker --check`: prints the plans of a node's ports. It reads the files that they name, but opens neither a
 * port nor the data directory, so it does not know the dynamic configs.
 */

import { UsageError } from "../../common/core/errors.ts";
import { silentLogger } from "../../common/core/logger.ts";
import { NodeTls } from "../../node/listeners/node_tls.ts";
import { nodeLogins } from "../../node/login/peer_login.ts";
import { CurrentPlans } from "../../node/plans/current_plans.ts";
import { portRows } from "../../node/plans/plan_table.ts";
import { type CliContext, sayLine } from "../context.ts";
import type { NodeOptions } from "../shared/node/flags.ts";
import { loadSettings } from "../shared/node/settings.ts";
import { printJson, printTable, tableOf } from "../shared/terminal/output.ts";

export async function checkNode(options: NodeOptions, context: CliContext): Promise<void> {
  const { platform } = context;
  const { config, others, warnings } = await loadSettings(options, context);
  const parts = { platform, config, others, logger: silentLogger };
  const plans = new CurrentPlans(parts);
  nodeLogins(config, platform);
  const tls = await NodeTls.open(plans, parts);
  try {
    for (const { name } of plans.now.listeners) tls.listenOptions(name);
    void tls.http;
    for (const { status, detail } of tls.findings()) {
      if (status === "wrong") throw new UsageError(detail);
      await sayLine(context, `warning: ${detail}`);
    }
  } finally {
    tls.close();
  }
  for (const warning of warnings) await sayLine(context, `warning: ${warning}`);
  const { ignored } = plans.now;
  const ports = portRows(plans.now);
  if (context.isJson || options.logFormat === "json") {
    return await printJson(context, { ports, ignored });
  }
  for (const { name, reason } of ignored) await sayLine(context, `ignored: ${name}: ${reason}`);
  if (config.get("broker.cores") !== "1") {
    await sayLine(context, "the brokers on the other cores have the same plans, on ports of their own");
  }
  const table = tableOf(ports, {
    PORT: "port",
    ADDRESS: "address",
    ENCRYPTION: "encryption",
    ADMITS: "admits",
    PRINCIPAL: "principal",
    AUTHORIZATION: "authorization",
  });
  await printTable({ ...context, hasHeads: true }, table);
}
