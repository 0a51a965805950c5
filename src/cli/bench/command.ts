/** `sluice bench`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import {
  argument,
  duration,
  integer,
  message,
  option,
  optional,
  string,
  withDefault,
} from "../shared/values/options.ts";
import { producerFlags, recordRate } from "../shared/records/producer_flags.ts";
import { resultFlags } from "../shared/connection/flags.ts";

const flags = {
  topic: argument(string({ metavar: "TOPIC" })),
  rate: optional(option("--rate", recordRate, {
    description: message`Records to send per second (default: unlimited).`,
  })),
  size: withDefault(
    option("--size", integer({ metavar: "BYTES", min: 16, max: 10_000_000 }), {
      description: message`The size of each record (default: 1024).`,
    }),
    1024,
  ),
  durationMs: withDefault(
    option("--duration", duration, { description: message`How long to run (default: 10s).` }),
    10_000,
  ),
  ...producerFlags,
};

export type BenchOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const benchCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Writes records to a topic, reads them at the same time, and reports throughput and latency. The topic is created if the brokers allow it; the records stay in it.`,
  examples: [
    ["sluice bench trial --duration 30s", "Measure throughput"],
    ["sluice bench trial --rate 1000 --size 200", "Measure latency at a fixed rate"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runBench(options, context),
});
