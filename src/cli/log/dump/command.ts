/** The flags of `sluice log dump`. */

import { defineCommand, type ValuesOf } from "../../command.ts";
import { decodings } from "../decode/decoder.ts";
import { rawOutputFlags } from "../flags.ts";
import {
  choice,
  integer,
  message,
  option,
  someArguments,
  string,
  toggle,
  withDefault,
} from "../../shared/values/options.ts";

const flags = {
  files: someArguments(
    string({ metavar: "FILE" }),
    message`Expected at least one file, such as DIR/orders-0/00000000000000000000.log.`,
  ),
  batches: toggle("--batches", message`Print only the batch headers, not the records.`),
  uncommitted: toggle("--uncommitted", message`Also print the records of open and aborted transactions.`),
  showSecrets: toggle(
    "--show-secrets",
    message`Print the passwords, secret configs and password hashes in the metadata log, instead of [hidden].`,
  ),
  from: withDefault(
    option("--from", integer({ metavar: "OFFSET", min: 0 }), {
      description: message`Skip the records before this offset.`,
    }),
    0,
  ),
  decode: withDefault(
    option("--decode", choice(decodings, { metavar: "TOPIC" }), {
      description:
        message`Decode the records as those of __consumer_offsets, __transaction_state, __cluster_metadata or __share_group_state. With auto, the directory name decides.`,
    }),
    "auto" as const,
  ),
};

/** The options of `sluice log dump`. */
export type DumpOptions = ValuesOf<typeof flags & typeof rawOutputFlags>;

export const dumpCommand = defineCommand({
  options: flags,
  sharedOptions: rawOutputFlags,
  description:
    message`Prints the contents of files in a data directory of Sluice or Apache Kafka: segments, indexes, producer snapshots, metadata snapshots, checkpoints and the other small files. No broker is needed, and a running broker is not affected. If a file is corrupt, prints its valid parts and exits with 1.`,
  examples: [
    ["sluice log dump sluice-data/orders-0/*.log", "The records of a partition"],
    ["sluice log dump --batches sluice-data/orders-0/*.log", "Only its batches"],
    ["sluice log dump -o json sluice-data/__consumer_offsets-*/*.log | jq .decoded", "Committed offsets"],
    ["sluice log dump sluice-data/*-checkpoint sluice-data/meta.properties", "Checkpoints of a directory"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDump(options, context),
});
