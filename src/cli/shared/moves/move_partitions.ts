/** Carries out a plan that moves partitions, and shows the progress while it waits. */

import { type AwaitedMove, failedMoves, throttleWarnings } from "../../../admin/cluster/moves.ts";
import { listReassignments, removeThrottles } from "../../../admin/cluster/reassign.ts";
import type { Reassignment } from "../../../admin/cluster/status.ts";
import type { Plan } from "../../../admin/plan.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../core/collections/lists.ts";
import { humanBytes } from "../../../core/text/amounts.ts";
import { type CliContext, complain, ExitCode, sayLine } from "../../context.ts";
import { runPlan } from "../change.ts";
import { targetBytes } from "./overview_output.ts";
import { waitForEnd } from "./waiting.ts";

/** Where and how a command moves replicas. */
export interface Moving {
  readonly cluster: Cluster;
  readonly context: CliContext;
  readonly throttle?: number | undefined;
  readonly wait?: boolean;
  readonly dryRun?: boolean;
  /** Whether the caller plans again afterwards, so that a cancelled move is only a warning. */
  readonly plansAgain?: boolean;
}

/**
 * Starts the moves, whose partitions are the `facts` of the plan. Waits for them to finish if a throttle is set or the
 * user asks to wait, and then fails if a partition is not where the plan has sent it. Resolves with the exit code.
 */
export async function movePartitions(
  plan: Plan<unknown> & { readonly facts: readonly AwaitedMove[] },
  moving: Moving,
): Promise<number> {
  const { cluster, context } = moving;
  await warnOfThrottles(plan.facts, moving);
  const started = await runPlan(plan, moving);
  if (!mustWait(plan.facts, moving)) return started;
  const code = Math.max(started, await waitForMoves(plan.facts, moving));
  if (code !== ExitCode.DONE) return code;
  const failures = await failedMoves(cluster, plan.facts);
  if (!moving.plansAgain) return await complain(context, ...failures);
  for (const text of failures) await sayLine(context, `warning: ${text}`);
  return code;
}

function mustWait(moves: readonly TopicPartition[], { wait, throttle }: Moving): boolean {
  return moves.length > 0 && (wait || throttle !== undefined);
}

/** Names the existing throttles, with their values, if the command will remove them after these moves. */
export async function warnOfThrottles(moves: readonly TopicPartition[], moving: Moving): Promise<void> {
  if (!mustWait(moves, moving)) return;
  for (const text of await throttleWarnings(moving.cluster, moves)) {
    await sayLine(moving.context, `warning: ${text}`);
  }
}

/**
 * Waits until the partitions in `places` have moved. If `places` is null, waits for all partitions. Then removes the
 * throttle.
 */
export function waitForMoves(
  places: readonly TopicPartition[] | null,
  { cluster, context }: Moving,
): Promise<number> {
  const { clock } = context.platform;
  const startMs = clock.monotonicMs();
  const wanted = places && new Set(places.map(keyOf));
  return waitForEnd({
    what: "partition",
    async look() {
      const { reassignments } = await listReassignments.run(cluster, {});
      const open = reassignments.filter((one) => wanted?.has(keyOf(one)) ?? true);
      return { count: open.length, progress: progressOfAll(open, clock.monotonicMs() - startMs) };
    },
    // A command that has waited for all moves removes every throttle, including those of earlier commands.
    finish: () => removeThrottles.run(cluster, { topics: places?.map(({ topic }) => topic) }),
    hint: 'Run "sluice cluster reassign --wait" to keep waiting and to remove the throttle afterwards.\n',
  }, context);
}

function progressOfAll(moves: readonly Reassignment[], elapsedMs: number): string {
  const movedBytes = sum(moves.map((one) => one.movedBytes ?? 0));
  const wantedBytes = sum(moves.map((one) => targetBytes(one) ?? 0));
  const share = wantedBytes === 0 ? "" : ` (${Math.min(99, Math.floor(100 * movedBytes / wantedBytes))}%)`;
  return `${humanBytes(movedBytes)} of ${humanBytes(wantedBytes)}${share}, ${Math.round(elapsedMs / 1000)} s`;
}
