/** Runs a program of streams until it is told to stop. */

import { dirname, parse } from "node:path";
import { messageOf, UsageError } from "../../core/errors.ts";
import { withLocalRoutes } from "../../platform/local_routes.ts";
import { isProgramName } from "../../stream/deploy/programs.ts";
import { RecordFailure } from "../../stream/runtime/failures.ts";
import { StreamInstance } from "../../stream/runtime/instance.ts";
import { defaultStreamOptions } from "../../stream/runtime/options.ts";
import { StateMemoryError } from "../../stream/stores/memory.ts";
import { topologyOf } from "../../stream/subtopologies.ts";
import { clientSettings } from "../access.ts";
import { withCluster } from "../connect.ts";
import { type CliContext, complain, ExitCode, sayLine } from "../context.ts";
import { CommandError } from "../exit.ts";
import { listenForInterrupts } from "../interrupt.ts";
import { KeptProgram } from "./kept_program.ts";
import { callsIn, loadProgram, placed } from "./load_program.ts";
import type { StreamRunOptions } from "./run_command.ts";
import { registryOf } from "./schemas.ts";

/** The name of an application: the one that was chosen with `flag`, or that of its file. */
export function applicationIdOf(chosen: string | undefined, file: string, flag: string): string {
  const id = chosen ?? parse(file).name;
  if (isProgramName(id)) return id;
  throw new UsageError(
    `"${id}" is no application id; wanted up to 100 letters, digits, ".", "_" and "-": ${flag} NAME`,
  );
}

export async function runStreams(options: StreamRunOptions, context: CliContext): Promise<number> {
  const kept = KeptProgram.in(context.process);
  if (kept === null) return await runProgram(options, context, null);
  try {
    const platform = withLocalRoutes(context.platform, () => kept.routes);
    // The file of client configs is removed before the registry needs it. An empty name stands for no file.
    const settled = { ...options, clientConfig: "", set: [...clientSettings(options, context)] };
    return await runProgram(settled, { ...context, platform, process: kept.process }, kept);
  } catch (error) {
    kept.tell({ failure: messageOf(error).split("\n")[0]! });
    throw error;
  }
}

async function runProgram(
  options: StreamRunOptions,
  context: CliContext,
  kept: KeptProgram | null,
): Promise<number> {
  const applicationId = applicationIdOf(options.applicationId, options.file, "--application-id");
  const topology = topologyOf(await loadProgram(options.file, context), applicationId);
  return await withCluster(options, context, async (cluster) => {
    // A broker that is killed cannot remove what it has written for the program.
    if (kept !== null) context.platform.disk.remove(dirname(options.file));
    const registry = registryOf(cluster, options, context);
    topology.schemas.registry = registry;
    const interrupts = listenForInterrupts(context, () => {
      instance.stop().catch((error) => complain(context, messageOf(error)).catch(() => {}));
    });
    const instance = new StreamInstance(cluster, {
      topology,
      guarantee: options.guarantee,
      deadLetterTopic: options.deadLetterTopic ?? null,
      commitIntervalMs: options.commitInterval,
      sessionTimeoutMs: options.sessionTimeout,
      standbyReplicas: options.standbyReplicas,
      stateBytes: kept?.stateBytes ?? defaultStreamOptions.stateBytes,
      onTasks: (tasks) => {
        kept?.tell({ tasks });
        if (interrupts.asked) return;
        const names = tasks.length === 0
          ? "no task"
          : `task${tasks.length > 1 ? "s" : ""} ${tasks.join(", ")}`;
        sayLine(context, `${applicationId}: runs ${names}`).catch(() => {});
      },
    });
    try {
      await instance.run();
      return ExitCode.DONE;
    } catch (error) {
      if (!(error instanceof RecordFailure || error instanceof StateMemoryError)) throw placed(error);
      throw new CommandError([error.message, ...callsIn(error.cause), ...adviceFor(error)]);
    } finally {
      interrupts.release();
      registry.close();
    }
  });
}

/** Advice for a record that ends the program. */
function adviceFor(error: RecordFailure | StateMemoryError): string[] {
  if (!(error instanceof RecordFailure)) return [];
  return [
    ...(error.cause instanceof SyntaxError
      ? [
        `Values are JSON unless the program says otherwise, as in stream("lines", { value: "text" }) or "schema".`,
      ]
      : []),
    "--dead-letter-topic TOPIC puts records that fail there, and goes on.",
  ];
}
