/** `sluice demo`: a cluster on this machine for experiments with failures. */

import { defineCommand, type ValuesOf } from "../command.ts";
import {
  address,
  integer,
  message,
  multiple,
  option,
  optional,
  pair,
  toggle,
  withDefault,
} from "../shared/values/options.ts";

const flags = {
  brokers: withDefault(
    option("--brokers", integer({ metavar: "N", min: 1, max: 9 }), {
      description: message`The number of nodes, each in its own process (default: 3).`,
    }),
    3,
  ),
  http: optional(option("--http", address, {
    description:
      message`The address of the dashboard (default: 127.0.0.1:8080, or a free port if that is in use).`,
  })),
  port: optional(option("--port", integer({ metavar: "PORT", min: 0, max: 65_526 }), {
    description:
      message`The Kafka port of the first node; the others get the following ports, and 0 means free ports (default: 9092, 9093 and so on, or a free port for each that is in use).`,
  })),
  idle: toggle(
    "--idle",
    message`Start without the sample traffic, schema and stream application. The first line of output is then JSON with the addresses.`,
  ),
  fixture: toggle(
    "--fixture",
    message`Run for a test: like --idle, but on free ports, with a broker's default partition count, retention and timeouts, and only until standard input closes.`,
  ),
  set: multiple(option("--set", pair, {
    description: message`Set a config on all nodes, such as num.partitions=6. May be repeated.`,
  })),
  logs: toggle("--logs", message`Show the logs of the nodes on standard error.`),
};

export type DemoOptions = ValuesOf<typeof flags>;

export const demoCommand = defineCommand({
  options: flags,
  description:
    message`Runs a cluster on this machine with sample traffic, a queue, a schema, a stream application and a dashboard that can also stop, kill, freeze and disconnect its nodes. Ctrl-C stops it and deletes its data.`,
  examples: [
    ["sluice demo", "Three nodes, and a dashboard at http://127.0.0.1:8080"],
    ["sluice demo --brokers 5 --idle", "Five nodes without traffic, for your own clients"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDemo(options, context),
});
