/** Moves replicas, with a throttle if requested, and shows the progress while it waits. */

import type { Outcome } from "../../../client/admin/call.ts";
import { describeLogDirs, replicasByBroker } from "../../../client/admin/cluster.ts";
import { progressOf, type ReassignmentProgress } from "../../../client/admin/overview.ts";
import { alterReassignments, listReassignments } from "../../../client/admin/moves/reassignments.ts";
import {
  removeThrottle,
  setThrottle,
  type ThrottledMove,
  throttledTopics,
} from "../../../client/admin/moves/throttle.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { humanBytes } from "../../../core/text/amounts.ts";
import { sum } from "../../../core/collections/lists.ts";
import type { ValuesOf } from "../../command.ts";
import { type CliContext, ExitCode } from "../../context.ts";
import { CommandError } from "../../exit.ts";
import { exitCodeForOutcomes } from "../../refused.ts";
import type { moveFlags } from "./flags.ts";
import type { Move } from "./moves.ts";
import { targetBytes } from "./overview_output.ts";
import { waitForEnd } from "./waiting.ts";

export type MoveOptions = ValuesOf<typeof moveFlags>;

/**
 * Starts the moves. Waits for them to finish if a throttle is set or the user asks to wait. Resolves with the exit
 * code.
 */
export async function movePartitions(
  cluster: Cluster,
  moves: readonly Move[],
  options: MoveOptions,
  context: CliContext,
): Promise<number> {
  if (moves.length === 0) return ExitCode.DONE;
  if (options.throttle !== undefined) {
    check("set the throttle", await setThrottle(cluster, moves.map(throttled), options.throttle));
  }
  const code = await exitCodeForOutcomes(
    (name) => `move ${name}`,
    await alterReassignments(cluster, moves),
    context,
  );
  const mustWait = options.wait || options.throttle !== undefined;
  if (!mustWait) return code;
  return Math.max(code, await waitForMoves(cluster, moves, context));
}

function throttled({ topic, partition, current, adding }: Move): ThrottledMove {
  return { topic, partition, sources: current, adding };
}

function check(action: string, outcomes: readonly Outcome[]): void {
  for (const outcome of outcomes) mustSucceed(`cannot ${action} on "${outcome.name}"`, outcome);
}

/**
 * Waits until the partitions in `places` have moved. If `places` is null, waits for all partitions. Then removes the
 * throttle.
 */
export function waitForMoves(
  cluster: Cluster,
  places: readonly TopicPartition[] | null,
  context: CliContext,
): Promise<number> {
  const { clock } = context.platform;
  const startMs = clock.monotonicMs();
  const topics = new Set(places?.map((one) => one.topic));
  return waitForEnd({
    what: "partition",
    async look() {
      const open = await openMoves(cluster, places);
      for (const { topic } of open) topics.add(topic);
      return { count: open.length, progress: progressOfAll(open, clock.monotonicMs() - startMs) };
    },
    async finish() {
      // If the command waited for all moves (`places` is null), it removes every throttle, including those of earlier
      // commands.
      const throttled = places === null ? await throttledTopics(cluster) : [...topics];
      check("remove the throttle", await removeThrottle(cluster, throttled));
    },
    hint: RESUME,
  }, context);
}

/** Removes the throttle, unless a reassignment is still in progress. */
export async function endThrottle(cluster: Cluster): Promise<void> {
  if ((await listReassignments(cluster)).length > 0) return;
  const throttled = await throttledTopics(cluster);
  if (throttled.length > 0) check("remove the throttle", await removeThrottle(cluster, throttled));
}

const RESUME =
  'Run "sluice cluster reassign --wait" to keep waiting and to remove the throttle afterwards.\n';

/** The unfinished moves and their progress. */
async function openMoves(
  cluster: Cluster,
  places: readonly TopicPartition[] | null,
): Promise<ReassignmentProgress[]> {
  const wanted = places === null ? null : new Set(places.map(keyOf));
  const moves = (await listReassignments(cluster)).filter((one) => wanted?.has(keyOf(one)) ?? true);
  if (moves.length === 0) return [];
  const [topics, dirs] = await Promise.all([listTopics(cluster), describeLogDirs(cluster, moves)]);
  const sizes = replicasByBroker(dirs);
  return moves.map((one) => progressOf(one, topics, sizes));
}

function progressOfAll(moves: readonly ReassignmentProgress[], elapsedMs: number): string {
  const movedBytes = sum(moves.map((one) => one.movedBytes ?? 0));
  const wantedBytes = sum(moves.map((one) => targetBytes(one) ?? 0));
  const share = wantedBytes === 0 ? "" : ` (${Math.min(99, Math.floor(100 * movedBytes / wantedBytes))}%)`;
  return `${humanBytes(movedBytes)} of ${humanBytes(wantedBytes)}${share}, ${Math.round(elapsedMs / 1000)} s`;
}

/** Throws if the controller does not know one of the brokers in `ids`. */
export function checkBrokers(ids: Iterable<number>, known: ReadonlySet<number>): void {
  for (const id of ids) {
    if (known.has(id)) continue;
    const there = [...known].sort((a, b) => a - b).join(", ");
    throw new CommandError(`unknown broker ${id}; the brokers of the cluster are ${there}`);
  }
}
