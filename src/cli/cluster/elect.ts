/** `sluice cluster elect`. */

import { electLeaders } from "../../client/admin/moves/elections.ts";
import { listTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { UsageError } from "../../core/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { type CliContext, tell } from "../context.ts";
import { message, multiple, option, toggle, valueOf } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenPartitions } from "../shared/values/partitions.ts";
import { exitCodeForOutcomes } from "../refused.ts";
import { anyTopicNames } from "../shared/topic_names.ts";

/** Parses a partition in the format `TOPIC:PARTITION`. */
export function parsePartition(text: string): TopicPartition {
  const match = /^([^:=\s]+):(\d{1,9})$/.exec(text);
  if (match === null) {
    throw new UsageError(`invalid partition "${text}"; expected TOPIC:PARTITION, such as orders:0`);
  }
  return { topic: match[1]!, partition: Number(match[2]) };
}

export const electCommand = defineCommand({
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
  },
  sharedOptions: resultFlags,
  description:
    message`Elects partition leaders. A preferred election rebalances leaders after a restart; brokers also do this automatically every few minutes. An unclean election makes a partition available when all its in-sync replicas are down, and loses the records that only they had.`,
  examples: [
    ["sluice cluster elect --preferred --all", "Rebalance all leaders"],
    ["sluice cluster elect --preferred orders", "Only the partitions of a topic"],
    [
      "sluice cluster elect --unclean -p orders:0",
      "Bring an offline partition back, with possible data loss",
    ],
  ],
  async run(options, context) {
    const { topics, partitions, preferred, unclean, all } = options;
    if (preferred === unclean) {
      throw new UsageError("exactly one of --preferred and --unclean is required");
    }
    const isNamed = topics.length > 0 || partitions.length > 0;
    if (all === isNamed) {
      throw new UsageError(
        "select the partitions in exactly one way: by name (topic names, --partition) or with --all",
      );
    }
    return await withCluster(options, context, async (cluster) => {
      const places = all ? null : [...partitions, ...await chosenPartitions(cluster, topics, [])];
      const outcomes = await electLeaders(cluster, preferred ? "preferred" : "unclean", places);
      const elected = outcomes.filter((one) => one.errorCode === ErrorCode.NONE);
      await showLeaders(cluster, elected, context);
      // ELECTION_NOT_NEEDED is not a failure: the partition already has the right leader.
      const others = outcomes.filter(({ errorCode }) => errorCode !== ErrorCode.ELECTION_NOT_NEEDED);
      return await exitCodeForOutcomes((name) => `elect a leader of ${name}`, others, context);
    });
  },
});

/** Shows the current leader of each partition in `elected`. */
async function showLeaders(
  cluster: Cluster,
  elected: readonly TopicPartition[],
  context: CliContext,
): Promise<void> {
  const topics = elected.length === 0
    ? []
    : await listTopics(cluster, [...new Set(elected.map((one) => one.topic))]);
  const leaders = elected.map(({ topic, partition }) => ({
    topic,
    partition,
    leaderId: topics.find((one) => one.name === topic)?.partitions[partition]?.leaderId ?? -1,
  }));
  if (leaders.length === 0 && !context.isJson) {
    return await tell(context, "no partition needed a new leader");
  }
  await printResult(context, leaders, {
    TOPIC: (one) => one.topic,
    PARTITION: (one) => one.partition,
    LEADER: (one) => one.leaderId < 0 ? "none" : one.leaderId,
  });
}
