/** The flags of `sluice log verify`. */

import { defineCommand, type ValuesOf } from "../../command.ts";
import { argument, message, string, toggle } from "../../shared/values/options.ts";
import { storeFlags } from "../../shared/connection/store_access.ts";
import { rawOutputFlags } from "../flags.ts";

const flags = {
  directory: argument(string({ metavar: "DIR|URL" })),
  deep: toggle(
    "--deep",
    message`Also decompress and read every record, instead of checking only the batch checksums.`,
  ),
};

/** The options of `sluice log verify`. */
export type VerifyCommandOptions = ValuesOf<typeof flags & typeof storeFlags & typeof rawOutputFlags>;

export const verifyCommand = defineCommand({
  options: flags,
  section: { title: "Tiered storage", options: storeFlags },
  sharedOptions: rawOutputFlags,
  description:
    message`Checks a data directory of Sluice or Apache Kafka, or one partition in it: the checksum of every batch, that offsets increase and no committed offset is missing, that index entries are correct, and the snapshots, checkpoints and small files. Also checks tiered storage, given its URL. Nothing is changed. Reports any corruption and then exits with 1.`,
  examples: [
    ["sluice log verify /var/lib/sluice", "All data of a broker"],
    ["sluice log verify --deep /var/lib/sluice/orders-0", "One partition, every record"],
    ["sluice log verify s3://archive/kafka", "The segments in tiered storage"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runVerify(options, context),
});
