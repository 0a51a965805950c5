/** `sluice demo`: a cluster on this machine for experiments with failures. */

import { defineCommand, type ValuesOf } from "../command.ts";
import { address, integer, message, option, optional, toggle, withDefault } from "../options.ts";

const flags = {
  brokers: withDefault(
    option("--brokers", integer({ metavar: "N", min: 1, max: 9 }), {
      description: message`How many nodes, each a process of its own (3 unless set).`,
    }),
    3,
  ),
  http: optional(option("--http", address, {
    description:
      message`Where the dashboard is (127.0.0.1:8080 unless set, or a free port when that is taken).`,
  })),
  idle: toggle("--idle", message`Without sample traffic, schema and stream program.`),
  logs: toggle("--logs", message`Show what the nodes log, on standard error.`),
};

export type DemoOptions = ValuesOf<typeof flags>;

export const demoCommand = defineCommand({
  options: flags,
  description:
    message`Runs a cluster on this machine with sample traffic, a schema, a stream program and a dashboard that can also stop, kill, freeze and cut off its nodes. Ctrl-C ends it and deletes its data.`,
  examples: [
    ["sluice demo", "Three nodes, and a dashboard at http://127.0.0.1:8080"],
    ["sluice demo --brokers 5 --idle", "Five nodes without traffic, for one's own clients"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDemo(options, context),
});
