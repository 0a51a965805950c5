/** `sluice topic accept-loss`. */

import { describeLogDirs } from "../../client/admin/cluster.ts";
import { acceptLosses, damagedReplicas } from "../../client/admin/losses.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { argument, integer, message, multiple, option, string } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenPartitions } from "../shared/values/partitions.ts";
import { exitCodeForOutcomes } from "../refused.ts";

export const acceptLossCommand = defineCommand({
  options: {
    names: multiple(argument(string({ metavar: "TOPIC" })), { min: 1 }),
    partitions: multiple(option("--partition", integer({ metavar: "N", min: 0 }), {
      description: message`Only this partition. May be repeated.`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Accepts the loss of the damaged records that "sluice doctor" reports. Records that a running broker has are still repaired; the partition stops waiting for brokers that are down. This cannot be undone.`,
  examples: [
    ["sluice topic accept-loss orders", "All partitions of a topic"],
    ["sluice topic accept-loss orders --partition 3", "One partition"],
  ],
  async run(options, context) {
    const { replicas, outcomes } = await withCluster(options, context, async (cluster) => {
      const places = await chosenPartitions(cluster, options.names, options.partitions);
      const replicas = damagedReplicas(await describeLogDirs(cluster, places, { storage: true }));
      return { replicas, outcomes: await acceptLosses(cluster, replicas) };
    });
    const refused = new Set(
      outcomes.filter(({ errorCode }) => errorCode !== ErrorCode.NONE).map(({ name }) => name),
    );
    const accepted = replicas.filter(({ topic, partition }) => !refused.has(`${topic}-${partition}`))
      .flatMap(({ topic, partition, brokerId, storage }) =>
        storage!.damage.map(({ startOffset, endOffset }) => ({
          ...{ topic, partition, brokerId },
          ...{ firstOffset: startOffset, lastOffset: endOffset - 1 },
        }))
      );
    await printResult(context, accepted, {
      TOPIC: (one) => one.topic,
      PARTITION: (one) => one.partition,
      BROKER: (one) => one.brokerId,
      FIRST: (one) => one.firstOffset,
      LAST: (one) => one.lastOffset,
    });
    return await exitCodeForOutcomes((name) => `accept the loss in ${name}`, outcomes, context);
  },
});
