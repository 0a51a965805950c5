/** `sluice cluster elect`. */

import { electLeaders } from "../../tools/admin/cluster/elect.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { UsageError } from "../../common/core/errors.ts";
import { sayOnTerminal } from "../context.ts";
import { forceFlag } from "../shared/moves/flags.ts";
import { message, multiple, option, toggle, valueOf } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenPartitions } from "../shared/values/partitions.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { commandOf } from "../operation_command.ts";

/** Parses a partition in the format `TOPIC:PARTITION`. */
export function parsePartition(text: string): TopicPartition {
  const match = /^([^:=\s]+):(\d{1,9})$/.exec(text);
  if (match === null) {
    throw new UsageError(`invalid partition "${text}"; expected TOPIC:PARTITION, such as orders:0`);
  }
  return { topic: match[1]!, partition: Number(match[2]) };
}

export const electCommand = commandOf(electLeaders, {
  options: {
    topics: anyTopicNames,
    partitions: multiple(
      option("-p", "--partition", valueOf("TOPIC:PARTITION", parsePartition), {
        description: message`Only this partition. May be repeated.`,
      }),
    ),
    preferred: toggle("--preferred", message`Elect the preferred (first) replica if it is in sync.`),
    unclean: toggle(
      "--unclean",
      message`Elect any live replica for partitions without a leader. Records that it does not have are lost.`,
    ),
    all: toggle("--all", message`All partitions that need an election.`),
    force: forceFlag,
  },
  description:
    message`Elects partition leaders. A preferred election rebalances leaders after a restart; brokers also do this automatically. An unclean election makes a partition available when all its in-sync replicas are down, and loses the records that only they had.`,
  examples: [
    ["sluice cluster elect --preferred --all", "Rebalance all leaders"],
    ["sluice cluster elect --preferred orders", "Only the partitions of a topic"],
    [
      "sluice cluster elect --unclean -p orders:0",
      "Bring an offline partition back, with possible data loss",
    ],
  ],
  input({ topics, partitions, preferred, unclean, all, force }) {
    if (preferred === unclean) {
      throw new UsageError("exactly one of --preferred and --unclean is required");
    }
    const isNamed = topics.length > 0 || partitions.length > 0;
    if (all === isNamed) {
      throw new UsageError(
        "select the partitions in exactly one way: by name (topic names, --partition) or with --all",
      );
    }
    return async (cluster) => ({
      type: preferred ? "preferred" as const : "unclean" as const,
      partitions: all ? undefined : [...partitions, ...await chosenPartitions(cluster, topics, [])],
      force,
    });
  },
  show: (leaders, context) =>
    leaders.length === 0 && !context.isJson
      ? sayOnTerminal(context, "no partition needed a new leader")
      : printResult(context, leaders, {
        TOPIC: "topic",
        PARTITION: "partition",
        LEADER: (one) => one.leaderId < 0 ? "none" : one.leaderId,
      }),
});
