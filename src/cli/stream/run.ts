/**
 * Runs `sluice stream run` until a signal or a fatal error. A broker starts its deployed applications with the same
 * command. `supervised` is then set, and reports tasks, warnings and failures to that broker.
 */

import { dirname, parse } from "node:path";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { DatabaseError } from "../../common/platform/database.ts";
import { withLocalRoutes } from "../../common/platform/network/local_routes.ts";
import { RecordFailure, StuckError } from "../../stream/runtime/output/failures.ts";
import { topologyOf } from "../../stream/graph/subtopologies.ts";
import { endsTask } from "../../stream/task/task_error.ts";
import { clientSettings } from "../../tools/access/settings.ts";
import { type CliContext, complain, ExitCode, sayLine } from "../context.ts";
import { warningLogger } from "../../tools/access/loggers.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";
import { checkedApplicationId, withInstance, withStreamConfig } from "../../stream/launch/instance.ts";
import { SupervisedApplication } from "../shared/applications/supervised_application.ts";
import { callsIn, loadApplication, placed } from "./load_application.ts";
import type { StreamRunOptions } from "./run_command.ts";

/**
 * Returns the application id: `chosen` if it is given, otherwise the file name without its extension. `flag` is the
 * option to suggest if the id is invalid.
 */
export function applicationIdOf(chosen: string | undefined, file: string, flag: string): string {
  return checkedApplicationId(chosen ?? parse(file).name, `${flag} NAME`);
}

export async function runStreams(options: StreamRunOptions, context: CliContext): Promise<number> {
  const supervised = SupervisedApplication.in(context.process);
  if (supervised === null) return await runProgram(options, context, null);
  try {
    const platform = withLocalRoutes(context.platform, () => supervised.routes);
    // Copies the client configs from their temporary file into the options, and removes the file's path from the
    // options. The file is deleted during startup, but the schema registry client needs the configs later.
    const settled = { ...options, clientConfig: "", set: [...clientSettings(options, context)] };
    return await runProgram(settled, { ...context, platform, process: supervised.process }, supervised);
  } catch (error) {
    supervised.tell({ failure: messageOf(error).split("\n")[0]! });
    throw error;
  }
}

async function runProgram(
  given: StreamRunOptions,
  context: CliContext,
  supervised: SupervisedApplication | null,
): Promise<number> {
  const { options, config } = await withStreamConfig(given, context);
  const chosen = options.applicationId ?? config["application.id"];
  const applicationId = applicationIdOf(chosen, options.file, "--application-id");
  const topology = topologyOf(await loadApplication(options.file, context), applicationId);
  let isStopping = false;
  const onTasks = (tasks: readonly string[]) => {
    supervised?.tell({ tasks });
    if (isStopping) return;
    const names = tasks.length === 0 ? "no task" : `task${tasks.length > 1 ? "s" : ""} ${tasks.join(", ")}`;
    sayLine(context, `${applicationId}: runs ${names}`).catch(() => {});
  };
  const parts = {
    topology,
    options,
    config,
    onTasks,
    ...supervised === null
      ? { file: { path: context.process.absolutePath(options.file), namesApplication: chosen === undefined } }
      : {
        stateBytes: supervised.stateBytes,
        deployment: supervised.deployment,
        logger: warningLogger((warning) => supervised.tell({ warning: `warning: ${warning}` })),
      },
  };
  return await withInstance(parts, context, async (instance) => {
    // A deployed application deletes the temporary files that its broker has written for it. If the broker deleted them
    // instead, they would stay on disk when the broker is killed.
    if (supervised !== null) context.platform.disk.remove(dirname(options.file));
    const interrupts = listenForInterrupts(context, () => {
      isStopping = true;
      instance.stop().catch((error) => complain(context, messageOf(error)).catch(() => {}));
    });
    try {
      await instance.run();
      return ExitCode.DONE;
    } catch (error) {
      if (!(error instanceof RecordFailure || error instanceof StuckError || endsTask(error))) {
        throw placed(error);
      }
      throw new CommandError([messageOf(error), ...callsIn((error as Error).cause), ...adviceFor(error)]);
    } finally {
      interrupts.release();
    }
  });
}

/** Returns advice for an error that ends the application. Each piece of advice also says what it costs to follow it. */
function adviceFor(error: unknown): string[] {
  if (error instanceof DatabaseError) {
    return [
      "Set another directory for the stores with --state-dir DIRECTORY; they are then restored from the " +
      "cluster once.",
    ];
  }
  if (!(error instanceof RecordFailure)) return [];
  return [
    ...(error.cause instanceof SyntaxError
      ? [
        `Values are JSON unless the application says otherwise, as in stream("lines", { value: "text" }) or "schema".`,
      ]
      : []),
    "Use --dead-letter-topic TOPIC to send failed records there and continue; the results will not " +
    "include them.",
  ];
}
