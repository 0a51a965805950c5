/** `sluice stream pause`, `resume` and `remove`. */

import { pauseProgram, removeProgram, resumeProgram } from "../../../tools/admin/applications.ts";
import { type Command, defineCommand } from "../../command.ts";
import { connectionFlags } from "../../shared/connection/flags.ts";
import { argument, message, string } from "../../shared/values/options.ts";
import { withDeployments } from "./deploy.ts";
import { dryRunFlag, runPlan } from "../../shared/change.ts";

function changeCommand(
  change: typeof pauseProgram,
  { description, examples }: Pick<Command, "description" | "examples">,
): Command {
  return defineCommand({
    options: { name: argument(string({ metavar: "PROGRAM" })), dryRun: dryRunFlag },
    sharedOptions: connectionFlags,
    description,
    examples,
    async run(options, context) {
      const { name: program, dryRun } = options;
      return await withDeployments(
        options,
        context,
        async (cluster) =>
          await runPlan(await change.plan(cluster, { program }), { cluster, context, dryRun }),
      );
    },
  });
}

export const pauseCommand = changeCommand(pauseProgram, {
  description:
    message`Stops a deployed application on all brokers until it is resumed. Its offsets are kept.`,
  examples: [["sluice stream pause orders", "Pause an application"]],
});

export const resumeCommand = changeCommand(resumeProgram, {
  description: message`Resumes a paused application from its committed offsets.`,
  examples: [["sluice stream resume orders", "Resume an application"]],
});

export const removeCommand = changeCommand(removeProgram, {
  description:
    message`Stops a deployed application on all brokers and removes it. Its group and topics are kept, so it resumes if you deploy it again.`,
  examples: [["sluice stream remove orders", "Remove an application from the cluster"]],
});
