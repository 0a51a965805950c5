/** `sluice cluster handover`. */

import { handOver } from "../../../features/tier_recovery/handover/hand_over.ts";
import { defineCommand } from "../../command.ts";
import { ExitCode, print } from "../../context.ts";
import { message, option, someArguments, string } from "../../shared/values/options.ts";
import { openStoreAt, storeFlags } from "../../shared/connection/store_access.ts";
import { whileStopped } from "./stopped_node.ts";

export const handoverCommand = defineCommand({
  options: {
    directories: someArguments(
      string({ metavar: "DIR" }),
      message`expected the data directories of a stopped node`,
    ),
    from: option("--from", string({ metavar: "URL" }), {
      description:
        message`The tiered storage of the node: s3://BUCKET/PREFIX or file:///DIRECTORY, as in remote.storage.url.`,
    }),
  },
  section: { title: "Tiered storage", options: storeFlags },
  description:
    message`Prepares the data directories of a single, stopped node for Apache Kafka with Aiven's plugin for tiered storage. It registers the remote segments in the topic __remote_log_metadata, and sets each log start offset to the first remote record. Without this step Kafka finds only local records. Nothing is deleted. If you start Sluice afterwards, run this command again before you start Kafka. A node without tiered storage does not need this step.`,
  examples: [
    [
      "sluice cluster handover /var/lib/kafka --from s3://archive/kafka",
      "Before you switch the node back to Kafka",
    ],
  ],
  async run(options, context) {
    const directories = [...new Set(options.directories)];
    const store = await openStoreAt(options.from, options, context);
    const partitions = await whileStopped(
      context,
      directories,
      () => handOver({ directories, store }, context.platform),
    );
    const lines = partitions.map(({ topic, index, startOffset, endOffset }) =>
      `${topic}-${index}: offsets ${startOffset} to ${endOffset - 1} are in remote storage\n`
    );
    await print(context, `${lines.join("")}Kafka can start now. If Sluice starts first, run this again.\n`);
    return ExitCode.DONE;
  },
});
