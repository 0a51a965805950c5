/** `sluice bench`. */

import { defineCommand, type ValuesOf } from "../command.ts";
import { argument, duration, integer, message, option, optional, string, withDefault } from "../options.ts";
import { producerFlags, recordRate } from "../shared/records/producer_flags.ts";
import { type ConnectionOptions, resultFlags } from "../connect.ts";

const flags = {
  topic: argument(string({ metavar: "TOPIC" })),
  rate: optional(option("--rate", recordRate, {
    description: message`Send this many records a second (as many as possible unless set).`,
  })),
  size: withDefault(
    option("--size", integer({ metavar: "BYTES", min: 16, max: 10_000_000 }), {
      description: message`The size of each record (1024 unless set).`,
    }),
    1024,
  ),
  durationMs: withDefault(
    option("--duration", duration, { description: message`For how long (10s unless set).` }),
    10_000,
  ),
  ...producerFlags,
};

/** The options of `sluice bench`. */
export type BenchOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const benchCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Writes records to a topic, reads them at the same time, and says how many there were and how long they took. The topic is created if the brokers allow it; the records stay in it.`,
  examples: [
    ["sluice bench trial --duration 30s", "How much goes through"],
    ["sluice bench trial --rate 1000 --size 200", "How long records take at a rate"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runBench(options, context),
});
