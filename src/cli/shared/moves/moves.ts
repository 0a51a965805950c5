/** Parses replica moves from user input, and displays them before they are executed. */

import { addedReplicas, type PartitionMove } from "../../../placement/balance_plan.ts";
import type { ReplicasWanted } from "../../../client/admin/moves/reassignments.ts";
import type { DirectoryWanted } from "../../../client/admin/moves/disk_moves.ts";
import type { ReplicaSize } from "../../../client/admin/cluster.ts";
import type { TopicMetadata } from "../../../client/cluster.ts";
import { humanBytes } from "../../../core/text/amounts.ts";
import { UsageError } from "../../../core/errors.ts";
import { type CliContext, tell } from "../../context.ts";
import { CommandError } from "../../exit.ts";
import { valueOf } from "../values/options.ts";
import { counted, printResult, sizeCell } from "../terminal/output.ts";

/** A partition with its current and its target replicas. */
export interface Move extends ReplicasWanted {
  readonly replicas: readonly number[];
  readonly current: readonly number[];
  /** `adding` lists the brokers that get a new replica. `removing` lists the brokers that lose their replica. */
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** The bytes to copy; null when the size of the partition is unknown. */
  readonly bytes: number | null;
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
  readonly directories: readonly DirectoryWanted[];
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

/**
 * Computes the moves that lead to the wanted assignment. Partitions that already have their wanted replicas are
 * omitted.
 */
export function movesTo(
  wanted: readonly (ReplicasWanted & { readonly replicas: readonly number[] })[],
  topics: readonly TopicMetadata[],
  sizes: readonly ReplicaSize[],
): Move[] {
  const moves = wanted.map(({ topic, partition, replicas }) => {
    const metadata = topics.find((one) => one.name === topic);
    const found = metadata?.partitions[partition];
    if (found === undefined) {
      const last = (metadata?.partitions.length ?? 0) - 1;
      throw new CommandError(`topic "${topic}" has no partition ${partition}; its last one is ${last}`);
    }
    const size = sizes.find((one) =>
      one.topic === topic && one.partition === partition && one.brokerId === found.leaderId
    );
    return {
      topic,
      index: partition,
      from: found.replicas,
      to: replicas,
      ...(size === undefined ? {} : { sizeBytes: size.sizeBytes }),
    };
  }).filter(({ from, to }) => from.join() !== to.join());
  return movesOfPlan(moves);
}

/**
 * Converts the planner's `PartitionMove`s to `Move`s, which also list the added and removed replicas and the bytes to
 * copy.
 */
export function movesOfPlan(plan: readonly PartitionMove[]): Move[] {
  return plan.map((one) => {
    const adding = addedReplicas(one);
    return {
      topic: one.topic,
      partition: one.index,
      replicas: one.to,
      current: one.from,
      adding,
      removing: one.from.filter((id) => !one.to.includes(id)),
      bytes: one.sizeBytes === undefined ? null : one.sizeBytes * adding.length,
    };
  });
}

/** Prints the moves. */
export async function printMoves(moves: readonly Move[], context: CliContext): Promise<void> {
  const shown = moves.map(({ topic, partition, current, replicas, bytes }) => ({
    topic,
    partition,
    current,
    replicas,
    bytes,
  }));
  if (moves.length === 0 && !context.isJson) return;
  await printResult(context, shown, {
    TOPIC: (one) => one.topic,
    PARTITION: (one) => one.partition,
    FROM: (one) => one.current.join(","),
    TO: (one) => one.replicas.join(","),
    "TO COPY": (one) => sizeCell(one.bytes, context),
  });
}

/** Prints the summary of a plan, and says that nothing was changed. */
export async function tellPlan(moves: readonly Move[], context: CliContext): Promise<void> {
  await tell(context, "", `${summaryOfMoves(moves)}. Nothing was changed; run without --plan to apply.`);
}

/** Summarizes moves in one line, such as "12 partitions, 1.2 GiB to copy". */
export function summaryOfMoves(moves: readonly Move[]): string {
  const bytes = moves.reduce((sum, one) => sum + (one.bytes ?? 0), 0);
  return `${counted(moves.length, "partition")}, ${humanBytes(bytes)} to copy`;
}
