/** `sluice backup list`, `show` and `verify`. */

import { warn } from "../../tools/access/caller.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import { millisecondsOf } from "../../tools/admin/positions.ts";
import type { Chains } from "../../features/backup/chains.ts";
import {
  logsOf,
  omittedParts,
  type Point,
  recordCountOf,
  type SavedTopic,
  stalePartitionsOf,
} from "../../features/backup/point.ts";
import { intactOf } from "../../features/backup/repository.ts";
import { choosePoint } from "../../features/backup/restore.ts";
import { sizeOf } from "../../features/backup/saved_batches.ts";
import { verify } from "../../features/backup/verify.ts";
import { compareTexts } from "../../common/core/collections/lists.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode, print } from "../context.ts";
import {
  outputFlags,
  printJson,
  printResult,
  printTable,
  sizeCell,
  tableOf,
} from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { message } from "../shared/values/options.ts";
import { atFlag, openRepository, repositoryFlags, urlArgument } from "./repository_flags.ts";

const SHOWN_TOPICS = 5;
const SHOWN_PARTITIONS = 10;

const common = {
  options: { url: urlArgument },
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: outputFlags,
};

export const timeOf = (timeMs: number) => new Date(timeMs).toISOString();

export function userTopicsOf({ topics }: Point): SavedTopic[] {
  return topics.filter(({ name }) => !holdsOwnState(name)).sort((one, other) =>
    compareTexts(one.name, other.name)
  );
}

export const userTopicNamesOf = (point: Point): string[] => userTopicsOf(point).map(({ name }) => name);

export function offsetRangesOf({ partitions }: SavedTopic) {
  return partitions.map(({ startOffset, endOffset }, partition) => ({ partition, startOffset, endOffset }));
}

export function partialWarnings(topics: readonly SavedTopic[]): string[] {
  const stale = stalePartitionsOf(topics);
  return stale.length === 0 ? [] : [
    `this point is partial: it lacks the newest records of ${
      firstOf(stale, SHOWN_PARTITIONS)
    }, so committed offsets ` +
    "and the partitions with new transactions are restored as of the last complete point",
  ];
}

interface Row {
  readonly time: string;
  readonly status: "complete" | "partial" | "corrupt";
  readonly problem: string | null;
  readonly sizeBytes: number | null;
  readonly topics: readonly string[];
  readonly clusterId: string | null;
  readonly omitted: readonly string[];
  readonly records: number | null;
  /** The names that stand for another topic than in the last point that had them. */
  readonly recreated: readonly string[];
}

/** `lastIds` are the topic ids of the earlier points by name, which this adds to. */
function rowOf(point: Point | StoreError, chains: Chains, lastIds: Map<string, string>): Omit<Row, "time"> {
  if (point instanceof StoreError) {
    return {
      sizeBytes: null,
      topics: [],
      clusterId: null,
      omitted: [],
      records: null,
      recreated: [],
      status: "corrupt",
      problem: point.message,
    };
  }
  const topics = userTopicsOf(point);
  const recreated = topics.filter(({ name, id }) => (lastIds.get(name) ?? id) !== id).map(({ name }) => name);
  for (const { name, id } of topics) lastIds.set(name, id);
  const broken = logsOf(point.topics).find((log) => chains.gapIn(log) !== null);
  return {
    sizeBytes: broken ? null : sizeOf(chains, point.topics),
    topics: topics.map(({ name }) => name),
    clusterId: point.clusterId,
    omitted: omittedParts(point),
    records: recordCountOf(topics),
    recreated,
    status: broken ? "corrupt" : stalePartitionsOf(point.topics).length > 0 ? "partial" : "complete",
    problem: broken ? `an object of ${broken.topic.name}-${broken.index} is missing or corrupt` : null,
  };
}

export const listCommand = defineCommand({
  ...common,
  description:
    message`Lists the restore points of a backup, oldest first. The size is what a restore of that point reads; points share their records. RECREATED has the names that stand for another topic than in the points before. It exits with 1 if a point is unreadable, lacks an object, or has one that verify has found corrupt.`,
  examples: [["sluice backup list /mnt/backup", "Show the time, size, topics and records of each point"]],
  async run(options, context) {
    const repository = await openRepository(options, context);
    const names = await repository.existingPoints();
    const chains = intactOf(await repository.chains(), await repository.reports());
    const rows: Row[] = [];
    const lastIds = new Map<string, string>();
    for await (const [{ timeMs }, point] of repository.readPoints(names)) {
      // A missing point has been pruned meanwhile.
      if (!(point instanceof StoreError && point.isMissing)) {
        rows.push({ time: timeOf(timeMs), ...rowOf(point, chains, lastIds) });
      }
    }
    const namesCell = (names: readonly string[]) =>
      context.process.stdout.isTerminal ? firstOf(names, SHOWN_TOPICS) : names.join();
    await printResult(context, rows, {
      TIME: ({ time }) => time,
      SIZE: ({ sizeBytes }) => sizeBytes === null ? "-" : sizeCell(sizeBytes, context),
      TOPICS: ({ topics }) => topics.length,
      NAMES: ({ topics }) => namesCell(topics),
      STATUS: ({ status }) => status,
      RECORDS: "records",
      RECREATED: ({ recreated }) => recreated.length === 0 ? "-" : namesCell(recreated),
    });
    const problems = rows.flatMap(({ problem }) => problem ?? []);
    if (problems.length === 0) return ExitCode.DONE;
    return await complain(
      context,
      `${counted(problems.length, "point")} cannot be restored whole; the newest fails with: ${
        problems.at(-1)
      }`,
    );
  },
});

export const showCommand = defineCommand({
  ...common,
  options: { url: urlArgument, at: atFlag },
  description:
    message`Shows the topics of a restore point, and the committed offsets that a restore of the cluster gives its groups. In a pipe, each line begins with "topic" or "offset".`,
  examples: [
    ["sluice backup show /mnt/backup", "Show the newest point"],
    [
      "sluice backup show /mnt/backup --at -2h -o json",
      "Show an earlier point, with the offsets of each partition",
    ],
  ],
  async run(options, context) {
    const { platform, process } = context;
    const repository = await openRepository(options, context);
    const point = await choosePoint(repository, {
      atMs: millisecondsOf(options.at, platform.clock.wallMs()),
    });
    const { readSavedGroups } = await import("../../features/backup/restore_groups.ts");
    const offsets = (await readSavedGroups({ repository, platform }, point.topics)).flatMap((
      { group, type, offsets },
    ) =>
      offsets.filter(({ offset }) => offset >= 0).map(({ topic, partition, offset }) => ({
        group,
        type,
        topic,
        partition,
        offset,
      }))
    );
    const topics = userTopicsOf(point).map((topic) => ({
      name: topic.name,
      topicId: topic.id,
      records: recordCountOf([topic]),
      partitions: offsetRangesOf(topic),
    }));
    const [time, omitted, stale] = [
      timeOf(point.timeMs),
      omittedParts(point),
      stalePartitionsOf(point.topics),
    ];
    if (context.isJson) {
      return await printJson(context, { time, clusterId: point.clusterId, omitted, stale, topics, offsets });
    }
    const { isTerminal } = process.stdout;
    if (isTerminal) await print(context, `Restore point ${time} of cluster ${point.clusterId}\n`);
    const kind = (name: string) => !isTerminal && (() => name);
    await printTable(
      context,
      tableOf(topics, {
        KIND: kind("topic"),
        TOPIC: "name",
        PARTITIONS: ({ partitions }) => partitions.length,
        RECORDS: "records",
        ID: "topicId",
      }),
    );
    if (offsets.length > 0) {
      await printTable(
        context,
        tableOf(offsets, {
          KIND: kind("offset"),
          GROUP: "group",
          TYPE: "type",
          TOPIC: "topic",
          PARTITION: "partition",
          OFFSET: "offset",
        }),
      );
    }
    await warn(context, [
      ...omitted.includes("groups") ? ["this point has left out the groups"] : [],
      ...partialWarnings(point.topics),
    ]);
  },
});

export const verifyCommand = defineCommand({
  ...common,
  description:
    message`Reads every restore point of a backup and all its records, and checks every batch. It exits with 1 if something is missing or corrupt, and names the points that cannot be restored whole. The next run of create copies the affected partitions again.`,
  examples: [["sluice backup verify /mnt/backup", "Check the whole backup"]],
  async run(options, context) {
    const repository = await openRepository(options, context);
    let readBytes = 0;
    const progress = showProgress(context, () => `${humanBytes(readBytes)} read`);
    const { points, unreported, ...found } = await verify(repository, (bytes) => void (readBytes += bytes))
      .finally(progress.stop);
    const problems = Array.from(
      found.problems,
      ([problem, times]) => ({ problem, points: times.map(timeOf) }),
    );
    if (unreported !== null) {
      await warn(context, [
        `${unreported.message}; the next run learns what is corrupt only if verify may write to the backup`,
      ]);
    }
    if (context.isJson) await printJson(context, { points, readBytes, problems });
    else if (problems.length === 0) {
      await print(
        context,
        `${counted(points, "restore point")} and ${humanBytes(readBytes)} of records are intact\n`,
      );
    }
    if (problems.length === 0) return ExitCode.DONE;
    return await complain(
      context,
      ...problems.map(({ problem, points }) =>
        `${problem}; this affects the ${points.length === 1 ? "point" : "points"} ${firstOf(points, 3)}`
      ),
    );
  },
});
