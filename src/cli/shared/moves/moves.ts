/** Parses replica moves from user input, and displays them before they are executed. */

import type { DirectoryMove } from "../../../tools/admin/cluster/disks.ts";
import { bytesToCopy, type WantedMove } from "../../../tools/admin/cluster/moves.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { counted, humanBytes } from "../../../common/core/text/amounts.ts";
import { type CliContext, sayOnTerminal } from "../../context.ts";
import { printResult, sizeCell } from "../terminal/output.ts";
import { valueOf } from "../values/options.ts";

/** A partition as a user names it, with its new brokers if the user gives them. */
interface ReplicasWanted extends TopicPartition {
  readonly replicas: readonly number[] | null;
}

/** Parses `TOPIC:PARTITION`, or `TOPIC:PARTITION=ID,ID,...` with the target replicas. */
export function parseReplicasWanted(text: string): ReplicasWanted {
  const match = /^([^:=\s]+):(\d{1,9})(?:=(\d+(?:,\d+)*))?$/.exec(text);
  if (match === null) {
    throw new UsageError(
      `invalid partition "${text}"; expected TOPIC:PARTITION=ID,..., such as orders:0=1,2,3`,
    );
  }
  const replicas = match[3]?.split(",").map(Number) ?? null;
  if (replicas !== null && new Set(replicas).size < replicas.length) {
    throw new UsageError(`duplicate broker in "${text}"; a broker can hold only one replica of a partition`);
  }
  return { topic: match[1]!, partition: Number(match[2]), replicas };
}

export const replicasWanted = valueOf("TOPIC:PARTITION=ID,...", parseReplicasWanted);

/** One partition in a reassignment plan. It may also specify a target log directory for each replica. */
export interface PlannedReplicas extends ReplicasWanted {
  readonly directories: readonly DirectoryMove[];
}

/** The `log_dirs` value in a plan that lets the broker choose the directory. */
const ANY_DIRECTORY = "any";

/** Reads a plan in the format of kafka-reassign-partitions. */
export function parsePlan(text: string, name: string): PlannedReplicas[] {
  const wrong = (what: string) => new UsageError(`${name}: ${what}`);
  let plan: unknown;
  try {
    plan = JSON.parse(text);
  } catch (error) {
    throw wrong(`not JSON: ${(error as Error).message}`);
  }
  const { version = 1, partitions } = (plan ?? {}) as { version?: unknown; partitions?: unknown };
  if (version !== 1) throw wrong(`unsupported version ${JSON.stringify(version)}; expected 1`);
  if (!Array.isArray(partitions)) throw wrong('expected {"version": 1, "partitions": [...]}');
  return partitions.map((one: Record<string, unknown> | null) => {
    const { topic, partition, replicas, log_dirs: paths } = one ?? {};
    const isId = (id: unknown) => Number.isInteger(id) && (id as number) >= 0;
    if (typeof topic !== "string" || !isId(partition)) {
      throw wrong(`invalid partition ${JSON.stringify(one)}; expected "topic", "partition" and "replicas"`);
    }
    if (!Array.isArray(replicas) || replicas.length === 0 || !replicas.every(isId)) {
      throw wrong(`replicas of ${topic}-${partition} are ${JSON.stringify(replicas)}; expected broker ids`);
    }
    const place = { topic, partition: partition as number };
    const isPaths = Array.isArray(paths) && paths.length === replicas.length &&
      paths.every((path) => typeof path === "string");
    if (paths !== undefined && !isPaths) {
      throw wrong(
        `log_dirs of ${topic}-${partition} are ${JSON.stringify(paths)}; expected one for each replica`,
      );
    }
    const directories = ((paths ?? []) as string[])
      .map((directory, at) => ({ ...place, brokerId: replicas[at] as number, directory }))
      .filter(({ directory }) => directory !== ANY_DIRECTORY);
    return { ...place, replicas: replicas as number[], directories };
  });
}

export async function printMoves(moves: readonly WantedMove[], context: CliContext): Promise<void> {
  const shown = moves.map((one) => (
    {
      topic: one.topic,
      partition: one.partition,
      current: one.from,
      replicas: one.to ?? [],
      bytes: bytesToCopy(one),
    }
  ));
  if (moves.length === 0 && !context.isJson) return;
  await printResult(context, shown, {
    TOPIC: "topic",
    PARTITION: "partition",
    FROM: (one) => one.current.join(","),
    TO: (one) => one.replicas.join(","),
    "TO COPY": (one) => sizeCell(one.bytes, context),
  });
}

/** Prints the summary of a plan, and says that nothing was changed. */
export async function tellPlan(moves: readonly WantedMove[], context: CliContext): Promise<void> {
  await sayOnTerminal(
    context,
    "",
    `${summaryOfMoves(moves)}. Nothing was changed; run without --plan to apply.`,
  );
}

/** Summarizes moves in one line, such as "12 partitions, 1.2 GiB to copy". */
export function summaryOfMoves(moves: readonly WantedMove[]): string {
  const sizes = moves.map(bytesToCopy);
  const known = sizes.filter((bytes) => bytes !== null);
  const total = known.length === 0 && moves.length > 0
    ? "an unknown size"
    : `${known.length < sizes.length ? "at least " : ""}${humanBytes(sum(known))}`;
  return `${counted(moves.length, "partition")}, ${total} to copy`;
}
