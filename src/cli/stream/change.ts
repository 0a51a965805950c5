/** `sluice stream pause`, `resume` and `remove`. */

import { pauseProgram, removeProgram, resumeProgram } from "../../admin/programs.ts";
import { type Command, defineCommand } from "../command.ts";
import { connectionFlags } from "../connect.ts";
import { argument, message, string } from "../options.ts";
import { withDeployments } from "./deploy.ts";

function changeCommand(
  change: typeof pauseProgram,
  { description, examples }: Pick<Command, "description" | "examples">,
): Command {
  return defineCommand({
    options: { name: argument(string({ metavar: "PROGRAM" })) },
    sharedOptions: connectionFlags,
    description,
    examples,
    async run(options, context) {
      await withDeployments(options, context, (cluster) => change.run(cluster, { program: options.name }));
    },
  });
}

export const pauseCommand = changeCommand(pauseProgram, {
  description: message`Ends a deployed program on all brokers until it is resumed. It keeps its place.`,
  examples: [["sluice stream pause orders", "Stop a program for a while"]],
});

export const resumeCommand = changeCommand(resumeProgram, {
  description: message`Runs a paused program again, from where it was.`,
  examples: [["sluice stream resume orders", "Go on"]],
});

export const removeCommand = changeCommand(removeProgram, {
  description:
    message`Ends a deployed program on all brokers and removes it. Its group and its topics stay, so that it goes on from there when it is deployed again.`,
  examples: [["sluice stream remove orders", "Take a program out of the cluster"]],
});
