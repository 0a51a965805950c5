/** `sluice backup restore`. */

import { warn } from "../../tools/access/caller.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { millisecondsOf, parseTime } from "../../tools/admin/positions.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import { aloneOf, type Point, type SavedTopic, stalePartitionsOf } from "../../node/backup/point.ts";
import type { Repository } from "../../node/backup/repository.ts";
import { choosePoint } from "../../node/backup/restore.ts";
import { restoredLog, sizeOf, type Source } from "../../node/backup/saved_batches.ts";
import { UsageError } from "../../common/core/errors.ts";
import { nodeId as asNodeId } from "../../common/core/ids.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { SCHEMAS_TOPIC, topicNameProblem } from "../../common/core/topic_names.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { type CliContext, print } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { checkEmpty, fillNewDirectory } from "../shared/node/new_directory.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { integer, message, option, optional, string, valueOf } from "../shared/values/options.ts";
import { shellWord } from "../shared/values/shell_word.ts";
import { userTopicsOf } from "./list.ts";
import {
  clientOptions,
  clusterFlags,
  openRepository,
  repositoryFlags,
  urlArgument,
} from "./repository_flags.ts";

const SHOWN_PARTITIONS = 10;

const flags = {
  url: urlArgument,
  directory: optional(option("--data-dir", string({ metavar: "DIR" }), {
    description: message`Restore the cluster into this new or empty data directory.`,
  })),
  nodeId: optional(option("--node-id", integer({ metavar: "N", min: 0 }), {
    description: message`With --data-dir: the id of the first node (default: 1).`,
  })),
  topic: optional(option("--topic", string({ metavar: "TOPIC" }), {
    description: message`Restore this topic into a running Sluice cluster.`,
  })),
  as: optional(option("--as", string({ metavar: "NAME" }), {
    description: message`With --topic: the name of the restored topic.`,
  })),
  dryRun: dryRunFlag,
  at: optional(option("--at", valueOf("TIME", parseTime), {
    description:
      message`Use the newest point that is not later than this time, such as 2027-01-05T09:30:00Z or -2h.`,
  })),
};

type Options = ValuesOf<typeof flags & typeof repositoryFlags & typeof clusterFlags>;

export const restoreCommand = defineCommand({
  options: flags,
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: { ...clusterFlags, ...outputFlags },
  description:
    message`Restores a cluster or one topic from a backup, with the same offsets. A restored cluster has a new id, and knows no address of the original. A topic is restored from the newest point that has it, and never overwrites an existing topic.`,
  examples: [
    ["sluice backup restore /mnt/backup --data-dir /var/lib/sluice", "Restore the cluster"],
    ["sluice backup restore /mnt/backup --topic orders --as orders-2 --at -2h", "Restore a topic as it was"],
  ],
  async run(options, context) {
    const { directory, topic } = options;
    if ((directory === undefined) === (topic === undefined)) {
      throw new UsageError("pass either --data-dir DIR to restore the cluster, or --topic TOPIC");
    }
    if (options.as !== undefined && topic === undefined) throw new UsageError("--as requires --topic");
    if (options.nodeId !== undefined && directory === undefined) {
      throw new UsageError("--node-id requires --data-dir");
    }
    const repository = await openRepository(options, context, { connects: topic !== undefined });
    const atMs = millisecondsOf(options.at, context.platform.clock.wallMs());
    const chosen = { repository, point: await choosePoint(repository, { atMs, topic }) };
    if (directory !== undefined) await restoreCluster(chosen, { ...options, directory }, context);
    else await restoreOneTopic(chosen, { ...options, topic: topic! }, context);
  },
});

interface Chosen {
  readonly repository: Repository;
  readonly point: Point;
}

/** Runs `restore` with a progress line, once it is known that no object of `topics` is missing. */
async function reading<T>(
  { repository, topics }: { readonly repository: Repository; readonly topics: readonly SavedTopic[] },
  context: CliContext,
  restore: (source: Source, warn: (text: string) => void) => Promise<T>,
): Promise<T> {
  const chains = await repository.chains(topics.length === 1 ? topics[0]!.id : undefined);
  const total = humanBytes(sizeOf(chains, topics));
  const stale = stalePartitionsOf(topics);
  const warnings = stale.length === 0 ? [] : [
    `this point is partial: it lacks the newest records of ${
      firstOf(stale, SHOWN_PARTITIONS)
    }, so committed offsets ` +
    "and the partitions with new transactions are restored as of the last complete point",
  ];
  let readBytes = 0;
  const progress = showProgress(context, () => `${humanBytes(readBytes)} of ${total} restored`);
  const onRead = (bytes: number) => void (readBytes += bytes);
  const source = { repository, chains, platform: context.platform, onRead };
  return await restore(source, (text) => void warnings.push(text))
    .finally(progress.stop).finally(() => warn(context, warnings));
}

async function restoreCluster(
  { repository, point }: Chosen,
  { directory, nodeId = 1, dryRun }: Options & { readonly directory: string },
  context: CliContext,
): Promise<void> {
  const { restoreDirectory } = await import("../../node/backup/restore_directory.ts");
  const clusterId = await reading(
    { repository, topics: point.topics },
    context,
    async (source, warn) => {
      checkEmpty(context, directory);
      const fill = () => restoreDirectory(source, point, { directory, nodeId: asNodeId(nodeId), warn });
      return dryRun ? null : await fillNewDirectory(context, directory, fill);
    },
  );
  const time = new Date(point.timeMs).toISOString();
  const topics = userTopicsOf(point);
  const { omitted, patterns, excludedTopics = [] } = point;
  if (context.isJson) return await printJson(context, { time, clusterId, nodeId, topics, omitted });
  if (dryRun) return await print(context, `Would restore ${counted(topics.length, "topic")} from ${time}.\n`);
  await print(
    context,
    `Restored ${counted(topics.length, "topic")} from ${time} as cluster ${clusterId}.\n` +
      (patterns.length === 0 ? "" : `That point has only the topics ${patterns.join(", ")}.\n`) +
      (excludedTopics.length === 0
        ? ""
        : `That point leaves out the topics ${excludedTopics.join(", ")}.\n`) +
      (omitted.length === 0 ? "" : `That point has no ${omitted.join(" and no ")}.\n`) +
      "The backups of this cluster need a new directory or prefix.\n" +
      "Start the first node with its usual settings, and then let the others join it with empty directories:\n" +
      `  sluice broker --data-dir ${shellWord(directory)} --node-id ${nodeId}\n`,
  );
}

async function restoreOneTopic(
  { repository, point }: Chosen,
  options: Options & { readonly topic: string },
  context: CliContext,
): Promise<void> {
  const { topic, as: name = topic, dryRun } = options;
  const problem = topicNameProblem(name);
  if (problem !== null) throw new UsageError(`--as: ${problem}`);
  if (holdsOwnState(name) && name !== SCHEMAS_TOPIC) {
    throw new UsageError(`topic "${name}" is internal, and is restored only with --data-dir`);
  }
  const saved = aloneOf(point.topics.find((one) => one.name === topic)!);
  const { restoreTopic } = await import("../../node/backup/restore_topic.ts");
  const { checkSchemas } = await import("../../node/backup/restore_schemas.ts");
  await withCluster(
    clientOptions(options),
    context,
    (cluster) =>
      reading(
        { repository, topics: [saved] },
        context,
        async (source, warn) => {
          await checkSchemas(source, { point, topic, cluster });
          const partitions = saved.partitions.map(({ startOffset }, index) => ({
            startOffset,
            log: () => restoredLog(source, saved, index),
          }));
          await restoreTopic({ ...saved, partitions }, { cluster, name, dryRun, warn });
        },
      ),
  );
  const time = new Date(point.timeMs).toISOString();
  const partitions = saved.partitions.map(({ startOffset, endOffset }, partition) => ({
    partition,
    startOffset,
    endOffset,
  }));
  if (context.isJson) return await printJson(context, { time, topic: name, partitions });
  await print(
    context,
    `${dryRun ? "Would restore" : "Restored"} topic "${name}" with ${
      counted(partitions.length, "partition")
    } from ${time}.\n`,
  );
}
