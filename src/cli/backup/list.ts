/** `sluice backup list` and `sluice backup verify`. */

import { warn } from "../../tools/access/caller.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import type { Chains } from "../../node/backup/chains.ts";
import { logsOf, type Point, stalePartitionsOf } from "../../node/backup/point.ts";
import { intactOf } from "../../node/backup/repository.ts";
import { sizeOf } from "../../node/backup/saved_batches.ts";
import { verify } from "../../node/backup/verify.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode, print } from "../context.ts";
import { outputFlags, printJson, printResult, sizeCell } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { message } from "../shared/values/options.ts";
import { openRepository, repositoryFlags, urlArgument } from "./repository_flags.ts";

const SHOWN_TOPICS = 5;

const common = {
  options: { url: urlArgument },
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: outputFlags,
};

const timeOf = (timeMs: number) => new Date(timeMs).toISOString();

export function userTopicsOf({ topics }: Point): string[] {
  return topics.map(({ name }) => name).filter((name) => !holdsOwnState(name)).sort();
}

interface Row {
  readonly time: string;
  readonly status: "complete" | "partial" | "corrupt";
  readonly problem: string | null;
  readonly sizeBytes: number | null;
  readonly topics: readonly string[];
  readonly clusterId: string | null;
  readonly omitted: readonly string[];
}

function rowOf(point: Point | StoreError, chains: Chains): Omit<Row, "time"> {
  if (point instanceof StoreError) {
    return {
      sizeBytes: null,
      topics: [],
      clusterId: null,
      omitted: [],
      status: "corrupt",
      problem: point.message,
    };
  }
  const { clusterId, omitted } = point;
  const broken = logsOf(point.topics).find((log) => chains.gapIn(log) !== null);
  return {
    sizeBytes: broken ? null : sizeOf(chains, point.topics),
    topics: userTopicsOf(point),
    clusterId,
    omitted,
    status: broken ? "corrupt" : stalePartitionsOf(point.topics).length > 0 ? "partial" : "complete",
    problem: broken ? `an object of ${broken.topic.name}-${broken.index} is missing or corrupt` : null,
  };
}

export const listCommand = defineCommand({
  ...common,
  description:
    message`Lists the restore points of a backup, oldest first. The size is what a restore of that point reads; points share their records. It exits with 1 if a point is unreadable, lacks an object, or has one that verify has found corrupt.`,
  examples: [["sluice backup list /mnt/backup", "Show the time, size and topics of each point"]],
  async run(options, context) {
    const repository = await openRepository(options, context);
    const names = await repository.existingPoints();
    const chains = intactOf(await repository.chains(), await repository.reports());
    const rows: Row[] = [];
    for await (const [{ timeMs }, point] of repository.readPoints(names)) {
      // A missing point has been pruned meanwhile.
      if (!(point instanceof StoreError && point.isMissing)) {
        rows.push({ time: timeOf(timeMs), ...rowOf(point, chains) });
      }
    }
    await printResult(context, rows, {
      TIME: ({ time }) => time,
      SIZE: ({ sizeBytes }) => sizeBytes === null ? "-" : sizeCell(sizeBytes, context),
      TOPICS: ({ topics }) => topics.length,
      NAMES: ({ topics }) =>
        context.process.stdout.isTerminal ? firstOf(topics, SHOWN_TOPICS) : topics.join(),
      STATUS: ({ status }) => status,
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
