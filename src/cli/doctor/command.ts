/** `sluice doctor`. */

import { defineCommand, type ValuesOf } from "../command.ts";
import { type ConnectionOptions, resultFlags } from "../connect.ts";
import { message, option, optional, string } from "../options.ts";

const flags = {
  bundle: optional(option("--bundle", string({ metavar: "FILE" }), {
    description:
      message`Also write a report for support into a file: state, topics, groups and configs, without records and secrets.`,
  })),
};

/** The options of `sluice doctor`. */
export type DoctorOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const doctorCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Looks for common problems: wrong advertised addresses, missing controllers, missing replicas, disks that have failed, are slow or full, stray folders, clocks that differ, and a low limit of open files. Exits with 1 when it finds one.`,
  examples: [
    ["sluice doctor", "Is everything as it should be?"],
    ["sluice doctor --bundle report.json", "A file to send along with a question"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDoctor(options, context),
});
