/** Carries out a plan that moves partitions, and shows the progress while it waits. */

import { listReassignments, removeThrottles } from "../../../admin/cluster/reassign.ts";
import type { Reassignment } from "../../../admin/cluster/status.ts";
import type { Plan } from "../../../admin/plan.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../core/collections/lists.ts";
import { humanBytes } from "../../../core/text/amounts.ts";
import type { CliContext } from "../../context.ts";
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
}

/**
 * Starts the moves, whose partitions are the `facts` of the plan. Waits for them to finish if a throttle is set or the
 * user asks to wait. Resolves with the exit code.
 */
export async function movePartitions(
  plan: Plan<unknown> & { readonly facts: readonly TopicPartition[] },
  moving: Moving,
): Promise<number> {
  const code = await runPlan(plan, moving);
  const mustWait = plan.facts.length > 0 && (moving.wait || moving.throttle !== undefined);
  return mustWait ? Math.max(code, await waitForMoves(plan.facts, moving)) : code;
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
