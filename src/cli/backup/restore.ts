/** `sluice backup restore`. */

import { warn } from "../../tools/access/caller.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { millisecondsOf } from "../../tools/admin/positions.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import {
  aloneOf,
  omittedParts,
  type Point,
  recordCountOf,
  type SavedTopic,
} from "../../features/backup/point.ts";
import type { Repository } from "../../features/backup/repository.ts";
import { choosePoint, findNamesakes, type Namesake } from "../../features/backup/restore.ts";
import { sizeOf, type Source } from "../../features/backup/saved_batches.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { UsageError } from "../../common/core/errors.ts";
import { nodeId as asNodeId } from "../../common/core/ids.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { SCHEMAS_TOPIC, topicNameProblem } from "../../common/core/topic_names.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { type CliContext, complain, ExitCode, print } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { checkEmpty, fillNewDirectory } from "../shared/node/new_directory.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { integer, message, option, optional, string, toggle } from "../shared/values/options.ts";
import { shellWord } from "../../common/core/text/shell_word.ts";
import { offsetRangesOf, partialWarnings, timeOf, userTopicNamesOf, userTopicsOf } from "./list.ts";
import {
  atFlag,
  clientOptions,
  clusterFlags,
  openRepository,
  repositoryFlags,
  urlArgument,
} from "./repository_flags.ts";

const SHOWN_GROUPS = 10;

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
  skipsGroups: toggle(
    "--no-groups",
    message`With --topic: do not restore committed offsets and the state of jobs.`,
  ),
  dryRun: dryRunFlag,
  at: atFlag,
};

type Options = ValuesOf<typeof flags & typeof repositoryFlags & typeof clusterFlags>;

export const restoreCommand = defineCommand({
  options: flags,
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: { ...clusterFlags, ...outputFlags },
  description:
    message`Restores a cluster or one topic from a backup, with the same offsets. A restored cluster has a new id, and knows no address of the original. A topic is restored from the newest point that has it, and never overwrites an existing topic. Under its own name, it gets the committed offsets of its groups and the state of its jobs back.`,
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
    if (options.skipsGroups && topic === undefined) throw new UsageError("--no-groups requires --topic");
    if (options.nodeId !== undefined && directory === undefined) {
      throw new UsageError("--node-id requires --data-dir");
    }
    const repository = await openRepository(options, context, { connects: topic !== undefined });
    const atMs = millisecondsOf(options.at, context.platform.clock.wallMs());
    const chosen = { repository, point: await choosePoint(repository, { atMs, topic }) };
    if (topic !== undefined) return await restoreOneTopic(chosen, { ...options, topic }, context);
    await restoreCluster(chosen, { ...options, directory: directory! }, context);
    return ExitCode.DONE;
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
  const chains = await repository.chains(topics.length === 1 ? [topics[0]!.id] : undefined);
  const total = humanBytes(sizeOf(chains, topics));
  const warnings = partialWarnings(topics);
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
  const { pointSnapshot } = await import("../../features/backup/point_snapshot.ts");
  const { writeDirectory } = await import("../../features/restore/data_directory.ts");
  const namesakes = () => findNamesakes(repository, { point, topics: userTopicsOf(point) });
  const clusterId = await reading(
    { repository, topics: point.topics },
    context,
    async (source, warn) => {
      checkEmpty(context, directory);
      const snapshot = pointSnapshot(source, point, warn);
      if (dryRun) return null;
      const write = () => writeDirectory(snapshot, context.platform, { directory, nodeId: asNodeId(nodeId) });
      await fillNewDirectory(context, directory, write);
      return snapshot.metadata.clusterId;
    },
  );
  const time = timeOf(point.timeMs);
  const topics = userTopicNamesOf(point);
  const records = recordCountOf(userTopicsOf(point));
  const { patterns, excludedTopics = [] } = point;
  const omitted = omittedParts(point);
  if (context.isJson) {
    return await printJson(context, {
      time,
      clusterId,
      nodeId,
      topics,
      omitted,
      records,
      namesakes: (await namesakes()).map(namesakeJson),
    });
  }
  const contents = `${counted(topics.length, "topic")} with ${counted(records, "record")} from ${time}`;
  await print(
    context,
    dryRun ? `Would restore ${contents}.\n` : `Restored ${contents} as cluster ${clusterId}.\n` +
      (patterns.length === 0 ? "" : `That point has only the topics ${patterns.join(", ")}.\n`) +
      (excludedTopics.length === 0
        ? ""
        : `That point leaves out the topics ${excludedTopics.join(", ")}.\n`) +
      (omitted.length === 0 ? "" : `That point has no ${omitted.join(" and no ")}.\n`) +
      "The backups of this cluster need a new directory or prefix.\n" +
      "Start the first node with its usual settings, and then let the others join it with empty directories:\n" +
      `  sluice broker --data-dir ${shellWord(directory)} --node-id ${nodeId}\n`,
  );
  // This may read all earlier points, and the node can start meanwhile.
  await print(context, (await namesakes()).map(namesakeLine).join(""));
}

async function restoreOneTopic(
  { repository, point }: Chosen,
  options: Options & { readonly topic: string },
  context: CliContext,
): Promise<number> {
  const { topic, as: name = topic, dryRun } = options;
  const problem = topicNameProblem(name);
  if (problem !== null) throw new UsageError(`--as: ${problem}`);
  if (holdsOwnState(name) && name !== SCHEMAS_TOPIC) {
    throw new UsageError(`topic "${name}" is internal, and is restored only with --data-dir`);
  }
  const alone = aloneOf(point, topic);
  const [saved] = alone;
  const { restoreTopic } = await import("../../features/backup/restore_topic.ts");
  const { checkSchemas } = await import("../../features/backup/restore_schemas.ts");
  const { NO_GROUPS_ADVICE, readSavedGroups } = await import("../../features/backup/restore_groups.ts");
  const { snapshotTopic } = await import("../../features/backup/point_snapshot.ts");
  const readGroups = (source: Source) =>
    readSavedGroups(source, alone).catch((error) => {
      throw error instanceof StoreError && !error.isTransient
        ? new CommandError([error.message, NO_GROUPS_ADVICE])
        : error;
    });
  const { groups, problems } = await withCluster(
    clientOptions(options),
    context,
    (cluster) =>
      reading({ repository, topics: [saved] }, context, async (source, warn) => {
        await checkSchemas(source, { point, topic, cluster });
        const configs = new Map(point.groups.map(({ name, configs }) => [name, configs]));
        const groups = (name !== topic || options.skipsGroups ? [] : await readGroups(source))
          .map((one) => ({ ...one, configs: configs.get(one.group) ?? {} }));
        const { partitions } = snapshotTopic(source, saved);
        return await restoreTopic({ ...saved, partitions, groups }, { cluster, name, dryRun, warn });
      }),
  );
  const namesakes = await findNamesakes(repository, { point, topics: [saved] });
  const time = timeOf(point.timeMs);
  const partitions = offsetRangesOf(saved);
  const records = recordCountOf([saved]);
  const verb = dryRun ? "Would restore" : "Restored";
  if (context.isJson) {
    await printJson(context, {
      time,
      topic: name,
      partitions,
      records,
      groups,
      namesakes: namesakes.map(namesakeJson),
    });
  } else {
    await print(
      context,
      `${verb} topic "${name}" with ${counted(partitions.length, "partition")} and ${
        counted(records, "record")
      } from ${time}.\n` +
        (groups.length === 0
          ? ""
          : `${verb} the offsets of ${counted(groups.length, "group")}: ${
            firstOf(groups, SHOWN_GROUPS)
          }.\n`) +
        namesakes.map(namesakeLine).join(""),
    );
  }
  return await complain(context, ...problems);
}

function namesakeJson({ topic, timeMs, records }: Namesake) {
  return { topic, time: timeOf(timeMs), records };
}

function namesakeLine({ topic, timeMs, records }: Namesake): string {
  return `The name "${topic}" stood for another topic before, which had ${counted(records, "record")}. ` +
    `To restore that one, pass --at ${timeOf(timeMs)}.\n`;
}
