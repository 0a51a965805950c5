/** `sluice doctor`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, option, optional, string } from "../shared/values/options.ts";

const flags = {
  bundle: optional(option("--bundle", string({ metavar: "FILE" }), {
    description:
      message`Also write a support report to a file: state, topics, groups and configs, without records or secrets.`,
  })),
};

export type DoctorOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const doctorCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Checks for common problems: wrong advertised addresses, blocked TCP or UDP between nodes, missing controllers, missing replicas, failed, slow or full disks, stray directories, clock skew, throttled users, and a low open file limit. Exits with 1 when it finds one that is more than a note.`,
  examples: [
    ["sluice doctor", "Check the cluster"],
    ["sluice doctor --bundle report.json", "Write a report to attach to a support request"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDoctor(options, context),
});
