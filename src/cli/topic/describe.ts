/** `sluice topic describe`. */

import { withCluster } from "../../tools/access/connect.ts";
import type { ConnectionOptions } from "../../tools/access/options.ts";
import { describeLogDirs, type LogDir, type StoredReplica } from "../../tools/admin/cluster/disks.ts";
import { describeTopicConfigs } from "../../tools/admin/configs/operations.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { describeTopic } from "../../tools/admin/topics/describe.ts";
import { KEY_PLACEMENTS } from "../../common/core/text/key_placements.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { type CliContext, print, sayLine, warn } from "../context.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { printJson, printTable, sizeCell, tableOf } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { topicNames } from "../shared/topic_names.ts";
import { message, toggle } from "../shared/values/options.ts";
import { chosenPartitions, matchingTopics } from "../shared/values/partitions.ts";

const flags = {
  names: topicNames,
  allConfigs: toggle("--all-configs", message`Also show configs that have their default value.`),
  storage: toggle(
    "--storage",
    message`Show the storage of each replica instead: size, segments, offsets, and the bytes not yet compacted.`,
  ),
};

type Options = ValuesOf<typeof flags> & ConnectionOptions;

export const describeCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Shows the partitions of topics with their replicas, offsets and sizes. On a terminal and in JSON, also shows the configs that are set, and the partitioner of the keys.`,
  examples: [
    ["sluice topic describe orders", "Everything about a topic"],
    ["sluice topic describe 'orders-*'", "All topics that match a pattern"],
    ["sluice topic describe orders --storage", "The storage of its replicas"],
    ["sluice topic describe orders -o json | jq '.[0].configs'", "Only its configs"],
  ],
  async run(options, context) {
    if (options.storage) return await runStorage(options, context);
    const found = await withCluster(options, context, async (cluster) => {
      const names = (await matchingTopics(cluster, options.names)).sort();
      const topics = await Promise.all(names.map((topic) => describeTopic.run(cluster, { topic })));
      // Only inherited values can differ between the brokers.
      const described = await mapConcurrently(options.allConfigs ? names : [], async (topic) => {
        const input = { topic, documentation: false };
        return { ...await describeTopicConfigs.run(cluster, input), topic };
      });
      for (const { topic, configs, warnings = [] } of described) {
        const texts = [...configs.flatMap(({ warning }) => warning ?? []), ...warnings];
        await warn(context, texts.map((text) => `topic ${topic}: ${text}`));
      }
      return topics;
    });
    const shown = found.map((topic) => ({
      ...topic,
      configs: topic.configs.filter((one) => options.allConfigs || one.source === "topic"),
    }));
    if (context.isJson) await printJson(context, shown.map(jsonOf));
    else for (const topic of shown) await printTopic(topic, options, context);
  },
});

type TopicDescription = OutputOf<typeof describeTopic>;

async function runStorage(options: Options, context: CliContext): Promise<void> {
  const { topics, dirs } = await withCluster(options, context, async (cluster) => {
    const names = (await matchingTopics(cluster, options.names)).sort();
    const partitions = await chosenPartitions(cluster, names, []);
    const { directories, warnings } = await describeLogDirs.run(cluster, { partitions, storage: true });
    await warn(context, warnings);
    return { topics: await Promise.all(names.map((name) => cluster.topic(name))), dirs: directories };
  });
  if (context.isJson) {
    const shown = topics.map(({ name, topicId }) => ({ name, topicId, replicas: storageJson(dirs, name) }));
    return await printJson(context, shown);
  }
  for (const { name, topicId } of topics) {
    const style = styleFor(context.process.stdout, context.process);
    const { isTerminal } = context.process.stdout;
    if (isTerminal) await print(context, `${style.bold(name)}  ${style.dim(topicId)}\n\n`);
    await printStorage(dirs, name, context);
    if (isTerminal) await print(context, "\n");
  }
}

function jsonOf({ configs, partitions, ...topic }: TopicDescription) {
  return {
    ...topic,
    partitions: partitions.map((
      { partition, leader, isUnderReplicated: _, replicaStates: __, ...state },
    ) => ({
      index: partition,
      leaderId: leader,
      ...state,
    })),
    configs: configs.map(({ name, value, source }) => ({ name, value, source })),
  };
}

async function printTopic(
  topic: TopicDescription,
  { allConfigs }: Options,
  context: CliContext,
): Promise<void> {
  const { stdout } = context.process;
  const style = styleFor(stdout, context.process);
  const isTerminal = stdout.isTerminal;
  const isTiered = topic.configs.some(({ name, value }) =>
    name === "remote.storage.enable" && value === "true"
  );
  if (isTerminal) await print(context, `${style.bold(topic.name)}  ${style.dim(topic.topicId)}\n\n`);
  const { partitioner } = topic;
  const ofPipe = !isTerminal && (() => topic.name);
  const table = tableOf(topic.partitions, {
    TOPIC: ofPipe,
    PARTITION: "partition",
    LEADER: (one) => one.leader < 0 ? "none" : one.leader,
    REPLICAS: (one) => one.replicas.join(","),
    "IN SYNC": (one) => one.isr.join(","),
    START: (one) => one.startOffset ?? "?",
    "ON DISK FROM": isTiered && ((one) => one.localStartOffset ?? "?"),
    END: (one) => one.endOffset ?? "?",
    SIZE: (one) => sizeCell(one.sizeBytes, context),
    "IN REMOTE STORAGE": isTiered && ((one) => sizeCell(one.remote?.sizeBytes, context)),
    "NOT COPIED YET": isTiered && ((one) => sizeCell(one.remote?.copyLagBytes, context)),
  });
  await printTable(context, table);
  if (topic.mirror !== undefined) {
    await sayLine(context, `topic ${topic.name} is read-only until mirror "${topic.mirror}" is promoted`);
  }
  if (isTerminal && partitioner !== null) {
    await print(context, `\nKeys are partitioned by ${KEY_PLACEMENTS[partitioner]}.\n`);
  }
  if (isTerminal) await printFailures(topic, context);
  // If the output is not a terminal, configs are printed only with --all-configs.
  if (!isTerminal && !allConfigs) return;
  if (isTerminal) await print(context, "\n");
  if (topic.configs.length === 0) return;
  const configs = tableOf(topic.configs, {
    TOPIC: ofPipe,
    CONFIG: "name",
    VALUE: (one) => one.value ?? "",
    "SET BY": "source",
  });
  await printTable(context, configs);
  if (isTerminal) await print(context, "\n");
}

/** Reports each cause of tiered storage failures once. */
async function printFailures({ partitions }: TopicDescription, context: CliContext): Promise<void> {
  const failing = partitions.filter(({ remote }) => (remote?.failure ?? null) !== null);
  for (const [failure, of] of Map.groupBy(failing, ({ remote }) => remote!.failure!)) {
    const indexes = of.map(({ partition }) => partition).join(", ");
    await print(context, `\nRemote storage is failing for partition ${indexes}: ${failure}\n`);
  }
}

// The output of `sluice topic describe --storage`: each replica on the disk of its broker.

/** Returns the replicas of a topic, sorted by partition and broker. */
function replicasOf(dirs: readonly LogDir[], topic: string): StoredReplica[] {
  return dirs.flatMap((one) => one.replicas).filter((one) => one.topic === topic)
    .sort((a, b) => a.partition - b.partition || a.brokerId - b.brokerId);
}

/**
 * Returns the fraction of a replica's bytes that is not compacted yet; null if the topic is not compacted or the broker
 * does not report it.
 */
function dirtyRatio({ storage }: StoredReplica): number | null {
  if (storage === null || storage.dirtyBytes === null) return null;
  const total = storage.dirtyBytes + (storage.cleanBytes ?? 0);
  return total === 0 ? 0 : storage.dirtyBytes / total;
}

/** Returns the storage details of a topic's replicas for JSON output. */
function storageJson(dirs: readonly LogDir[], topic: string) {
  return replicasOf(dirs, topic).map((one) => ({
    partition: one.partition,
    broker: one.brokerId,
    logDir: one.logDir,
    sizeBytes: one.sizeBytes,
    segments: one.storage?.segments ?? null,
    startOffset: one.storage?.startOffset ?? null,
    endOffset: one.storage?.endOffset ?? null,
    offsetLag: one.offsetLag,
    cleanBytes: one.storage?.cleanBytes ?? null,
    dirtyBytes: one.storage?.dirtyBytes ?? null,
    dirtyRatio: dirtyRatio(one),
  }));
}

/** Prints a line for each replica. Values that Apache Kafka brokers do not report are shown as "?" or "-". */
async function printStorage(
  dirs: readonly LogDir[],
  topic: string,
  context: CliContext,
): Promise<void> {
  const { isTerminal } = context.process.stdout;
  const table = tableOf(replicasOf(dirs, topic), {
    TOPIC: !isTerminal && (() => topic),
    PARTITION: "partition",
    BROKER: "brokerId",
    SIZE: (one) => sizeCell(one.sizeBytes, context),
    SEGMENTS: (one) => one.storage?.segments ?? "?",
    START: (one) => one.storage?.startOffset ?? "?",
    END: (one) => one.storage?.endOffset ?? "?",
    LAG: "offsetLag",
    DIRTY: (one) => dirtyRatio(one)?.toFixed(2) ?? "-",
    "LOG DIR": "logDir",
  });
  await printTable(context, table);
}
