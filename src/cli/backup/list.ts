/** `sluice backup list` and `sluice backup verify`. */

import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import type { Piece } from "../../node/backup/chains.ts";
import { type Point, savedLog } from "../../node/backup/point.ts";
import type { PointName, Repository } from "../../node/backup/repository.ts";
import { sizeOf, verifyPiece } from "../../node/backup/saved_batches.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode, print } from "../context.ts";
import { outputFlags, printJson, printResult, sizeCell } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { message } from "../shared/values/options.ts";
import { openRepository, repositoryFlags, urlArgument } from "./repository_flags.ts";

const SHOWN_TOPICS = 5;
const READS = { atOnce: 4 };

const common = {
  options: { url: urlArgument },
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: outputFlags,
};

const timeOf = ({ timeMs }: PointName) => new Date(timeMs).toISOString();

export function userTopicsOf({ topics }: Point): string[] {
  return topics.map(({ name }) => name).filter((name) => !holdsOwnState(name)).sort();
}

export const listCommand = defineCommand({
  ...common,
  description:
    message`Lists the restore points of a backup, oldest first. The size is what a restore of that point reads; points share their records.`,
  examples: [["sluice backup list /mnt/backup", "Show the time, size and topics of each point"]],
  async run(options, context) {
    const repository = await openRepository(options, context);
    const names = await repository.existingPoints();
    const chains = await repository.chains();
    const rows = await mapConcurrently(names, async (name) => {
      const point = await repository.readPoint(name);
      const { clusterId, omitted } = point;
      return {
        time: timeOf(name),
        sizeBytes: sizeOf(chains, point.topics),
        topics: userTopicsOf(point),
        clusterId,
        omitted,
      };
    }, READS);
    await printResult(context, rows, {
      TIME: ({ time }) => time,
      SIZE: ({ sizeBytes }) => sizeCell(sizeBytes, context),
      TOPICS: ({ topics }) => topics.length,
      NAMES: ({ topics }) =>
        context.process.stdout.isTerminal ? firstOf(topics, SHOWN_TOPICS) : topics.join(),
    });
  },
});

export const verifyCommand = defineCommand({
  ...common,
  description:
    message`Reads every restore point of a backup and all its records, and checks every batch. It exits with 1 if something is missing or corrupt, and names the points that cannot be restored whole.`,
  examples: [["sluice backup verify /mnt/backup", "Check the whole backup"]],
  async run(options, context) {
    const repository = await openRepository(options, context);
    let readBytes = 0;
    const progress = showProgress(context, () => `${humanBytes(readBytes)} read`);
    const { points, problems } = await verify(repository, (bytes) => void (readBytes += bytes)).finally(
      progress.stop,
    );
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

/** Reads each object once, and returns each problem with the times of the points that it affects. */
async function verify(repository: Repository, onRead: (bytes: number) => void) {
  const names = await repository.existingPoints();
  const chains = await repository.chains();
  const verdicts = new Map<Piece, string | null>();
  const affected = new Map<string, string[]>();
  for (const name of names) {
    const problems = new Set<string>();
    const noting = async <T>(read: () => T | Promise<T>): Promise<T | null> => {
      try {
        return await read();
      } catch (error) {
        problems.add(problemOf(error));
        return null;
      }
    };
    for (const topic of (await noting(() => repository.readPoint(name)))?.topics ?? []) {
      for (const index of topic.partitions.keys()) {
        const chain = await noting(() => chains.chainOf(savedLog(topic, index))) ?? [];
        await mapConcurrently(chain.filter((piece) => !verdicts.has(piece)), async (piece) => {
          verdicts.set(piece, await verifyPiece(repository, piece).then(() => null, problemOf));
          onRead(piece.sizeBytes);
        }, READS);
        for (const problem of chain.flatMap((piece) => verdicts.get(piece) ?? [])) {
          problems.add(`${topic.name}-${index}: ${problem}`);
        }
      }
    }
    for (const problem of problems) addTo(affected, problem, timeOf(name));
  }
  return {
    points: names.length,
    problems: Array.from(affected, ([problem, points]) => ({ problem, points })),
  };
}

/** Rethrows an error that says nothing about the backup, such as an outage of the bucket. */
function problemOf(error: unknown): string {
  if (error instanceof DecodeError || (error instanceof StoreError && !error.isTransient)) {
    return error.message;
  }
  throw error;
}
