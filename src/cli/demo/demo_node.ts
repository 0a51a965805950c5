/**
 * A node of a demo cluster, in its own process. It runs a broker as `sluice broker` does, but on a network that the
 * parent process can disconnect. The parent sends one command per line on standard input. When that input ends, the
 * parent has exited, and the node exits too.
 */

import type { Planner } from "../../tools/admin/cluster_file/section.ts";
import { assert } from "../../common/core/assert.ts";
import type { Process } from "../../common/platform/process.ts";
import { runBroker } from "../shared/node/run.ts";
import { loadFlags } from "../shared/node/settings.ts";
import { type CliContext, ExitCode } from "../context.ts";
import { SupervisedProcess } from "../../node/cores/supervised_process.ts";
import { linesOf } from "../../common/platform/lines.ts";
import {
  type DemoNodeSettings,
  SETTINGS_VARIABLE,
  type SupervisorCommand,
} from "../../node/local_cluster/node_settings.ts";
import { checkIsSample } from "./sample_application.ts";
import { SeverableNetwork } from "./severable_network.ts";

/** How long a node may take to stop after its parent process has exited, in milliseconds. */
const STOP_TIMEOUT_MS = 5_000;

export async function runDemoNode(settings: DemoNodeSettings, context: CliContext): Promise<number> {
  const { process, platform } = context;
  const network = new SeverableNetwork(platform.network, platform.timers, settings.peerPorts);
  const supervised = new SupervisedProcess(process, SETTINGS_VARIABLE);
  followSupervisor(process, network).finally(() => {
    supervised.stop();
    platform.timers.after(STOP_TIMEOUT_MS, () => process.exit(ExitCode.FAILED));
  }).catch(() => {});
  // The parent process sees the end of this node's standard output only when its stream applications have exited too.
  const startAgain: Process["startAgain"] = (args, environment, options) =>
    process.startAgain(args, environment, { ...options, inheritsStdout: true });
  // Variables such as KAFKA_PORT belong to the application under test.
  const environment = settings.isFixture ? () => ({}) : supervised.process.environment;
  if (settings.isFixture) platform.disk.skipSyncsIn?.(settings.configs["log.dirs"]!);
  return await runBroker(
    (context) => loadFlags(Object.entries(settings.configs), undefined, context),
    {
      ...context,
      process: { ...supervised.process, startAgain, environment },
      platform: { ...platform, network },
    },
    {
      checkApplication: checkIsSample,
      ...settings.apply !== undefined && { clusterFile: await plannerOf(settings.apply, context) },
    },
  );
}

async function plannerOf(file: string | object, { platform, process }: CliContext): Promise<Planner> {
  const { readApplyOption } = await import("../../node/apply_file.ts");
  return readApplyOption(file, { disk: platform.disk, env: (name) => process.env(name) });
}

async function followSupervisor(process: Process, network: SeverableNetwork): Promise<void> {
  for await (const line of linesOf(process.stdin)) {
    const word = line as SupervisorCommand;
    if (word === "isolate") network.cut();
    else if (word === "heal") network.heal();
    else assert(false, `the supervisor said "${line}"`);
  }
}
