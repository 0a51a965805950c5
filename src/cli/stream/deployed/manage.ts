/** `sluice stream list`, `pause`, `resume` and `remove`. */

import {
  listPrograms,
  pauseProgram,
  removeProgram,
  resumeProgram,
} from "../../../tools/admin/applications.ts";
import { commandOf } from "../../operation_command.ts";
import { connectionFlags } from "../../shared/connection/flags.ts";
import { argument, message, string } from "../../shared/values/options.ts";
import { withDeployments } from "./deploy.ts";

export const listCommand = commandOf(listPrograms, {
  description:
    message`Lists the deployed applications of a cluster: their status (running, paused or failing, with the reason) and who deployed them.`,
  examples: [
    ["sluice stream list", "List all applications"],
    ["sluice stream list -o json", "The same with the tasks that each broker runs"],
  ],
  connect: withDeployments,
  table: {
    rows: ({ programs }) => programs,
    columns: {
      PROGRAM: "name",
      STATE: "state",
      BROKERS: (one) => one.brokers.map(({ id }) => id).join(",") || "-",
      "DEPLOYED BY": "deployedBy",
      "DEPLOYED AT": "deployedAt",
      REASON: "reason",
    },
  },
});

const ofProgram = {
  options: { program: argument(string({ metavar: "PROGRAM" })) },
  sharedOptions: connectionFlags,
  connect: withDeployments,
};

export const pauseCommand = commandOf(pauseProgram, {
  ...ofProgram,
  description:
    message`Stops a deployed application on all brokers until it is resumed. Its offsets are kept.`,
  examples: [["sluice stream pause orders", "Pause an application"]],
});

export const resumeCommand = commandOf(resumeProgram, {
  ...ofProgram,
  description: message`Resumes a paused application from its committed offsets.`,
  examples: [["sluice stream resume orders", "Resume an application"]],
});

export const removeCommand = commandOf(removeProgram, {
  ...ofProgram,
  description:
    message`Stops a deployed application on all brokers and removes it. Its group and topics are kept, so it resumes if you deploy it again.`,
  examples: [["sluice stream remove orders", "Remove an application from the cluster"]],
});
