/**
 * Starts or previews partition reassignments ("moves") for the `sluice cluster` commands, waits for them, and ends
 * their replication throttle. Ctrl-C stops only the waiting: the reassignments and the throttle stay.
 */

import { type AwaitedMove, failedMoves } from "../../../tools/admin/cluster/moves.ts";
import { listReassignments } from "../../../tools/admin/cluster/reassign.ts";
import type { Reassignment } from "../../../tools/admin/cluster/status.ts";
import { readEarlierThrottles, type ThrottleEnding } from "../../../tools/admin/cluster/throttles.ts";
import { changesIn, type Plan } from "../../../tools/admin/plan.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { complain, ExitCode, warn } from "../../context.ts";
import { type Running, runPlan, sayPreviewWarnings } from "../change.ts";
import { targetBytes } from "./overview_output.ts";
import { endLeftoverThrottles, endThrottle, laterAdvice, waitForEnd } from "./waiting.ts";

type MovePlan = Plan<unknown> & { readonly facts: readonly AwaitedMove[] };

/** Where and how a command moves replicas. */
export interface Moving extends Running {
  readonly throttle?: number | undefined;
  readonly wait?: boolean;
  /** Whether the caller plans again afterwards, so that a cancelled move is only a warning. */
  readonly plansAgain?: boolean;
}

/**
 * Starts the moves, whose partitions are the `facts` of the plan. Waits for them to finish if a throttle is set or the
 * user asks to wait, and then fails if a partition is not where the plan has sent it. Resolves with the exit code.
 */
export async function movePartitions(
  plan: MovePlan,
  moving: Moving,
): Promise<number> {
  const { cluster, context } = moving;
  const ending = await planThrottleEnding(plan, moving);
  const started = await runPlan(plan, moving);
  if (ending === null) return started;
  const code = Math.max(started, await waitForMoves({ places: plan.facts, ending }, moving));
  if (code !== ExitCode.DONE) return code;
  const failures = await failedMoves(cluster, plan.facts);
  if (!moving.plansAgain) return await complain(context, ...failures);
  await warn(context, failures);
  return code;
}

/** Prints the warnings and refusals that a run of the plan would get. The caller has printed the plan itself. */
export async function previewMoves(plan: MovePlan, moving: Moving): Promise<void> {
  await planThrottleEnding(plan, moving);
  await sayPreviewWarnings(plan, moving);
}

/**
 * Reads the existing throttles before the plan runs, to restore them afterwards, and warns if some will be lost.
 * Returns null if the command will not wait.
 */
async function planThrottleEnding(
  plan: MovePlan,
  { cluster, context, wait, throttle }: Moving,
): Promise<ThrottleEnding | null> {
  if (plan.facts.length === 0 || (!wait && throttle === undefined)) return null;
  const topics = [...new Set(plan.facts.map(({ topic }) => topic))];
  const isThrottled = changesIn(plan).some(({ kind }) => kind === "throttle");
  const ending = await readEarlierThrottles(cluster, { topics }, { isThrottled });
  await warn(context, ending.warnings);
  return ending;
}

/**
 * Waits until the partitions in `own` have moved, and then ends their throttle. Without `own`, waits for all partitions
 * and removes the throttles of earlier commands.
 */
export function waitForMoves(
  own: { readonly places: readonly TopicPartition[]; readonly ending: ThrottleEnding } | null,
  { cluster, context }: Moving,
): Promise<number> {
  const { clock } = context.platform;
  const startMs = clock.monotonicMs();
  const wanted = own && new Set(own.places.map(keyOf));
  const stalls = new Stalls(cluster);
  return waitForEnd({
    what: "partition",
    async look() {
      const { reassignments } = await listReassignments.run(cluster, {});
      const open = reassignments.filter((one) => wanted?.has(keyOf(one)) ?? true);
      await warn(context, await stalls.warningsOf(open, clock.monotonicMs()));
      return { count: open.length, progress: progressOfAll(open, clock.monotonicMs() - startMs) };
    },
    finish: () =>
      own ? endThrottle(own.ending, { cluster, context }) : endLeftoverThrottles({ cluster, context }),
    hint: `${laterAdvice(own?.ending ?? { input: null })}\n`,
  }, context);
}

function progressOfAll(moves: readonly Reassignment[], elapsedMs: number): string {
  if (moves.every((one) => one.movedBytes === null)) return `size unknown, ${Math.round(elapsedMs / 1000)} s`;
  const movedBytes = sum(moves.map((one) => one.movedBytes ?? 0));
  const wantedBytes = sum(moves.map((one) => targetBytes(one) ?? 0));
  const share = wantedBytes === 0 ? "" : ` (${Math.min(99, Math.floor(100 * movedBytes / wantedBytes))}%)`;
  return `${humanBytes(movedBytes)} of ${humanBytes(wantedBytes)}${share}, ${Math.round(elapsedMs / 1000)} s`;
}

// Builds warnings for a command that waits for reassignments: a partition has no leader, or no reassignment has made
// progress for a while. The command keeps waiting.

/** How long all moves may stand still without a warning, in milliseconds. */
const STALL_MS = 15_000;
const ADVICE = 'run "sluice doctor"';

export class Stalls {
  readonly #cluster: Pick<Cluster, "refresh" | "known">;
  /** The partitions that have had a warning. */
  readonly #warned = new Set<string>();
  #progress = "";
  #sinceMs = 0;

  constructor(cluster: Pick<Cluster, "refresh" | "known">) {
    this.#cluster = cluster;
  }

  /** Called after each poll with the unfinished reassignments. Returns new warnings, at most one for each partition. */
  async warningsOf(open: readonly Reassignment[], nowMs: number): Promise<string[]> {
    const unwarned = open.filter((one) => !this.#warned.has(keyOf(one)));
    const unsized = unwarned.filter(({ leaderBytes }) => leaderBytes === null);
    if (unsized.length > 0) await this.#cluster.refresh([...new Set(unsized.map(({ topic }) => topic))]);
    const leaderless = unsized.filter(({ topic, partition }) =>
      (this.#cluster.known(topic)?.partitions[partition]?.leaderId ?? 0) < 0
    );
    const progress = open.map(({ movedBytes }) => movedBytes).join();
    if (progress !== this.#progress) {
      this.#progress = progress;
      this.#sinceMs = nowMs;
    }
    const stalled = nowMs - this.#sinceMs < STALL_MS
      ? []
      : unwarned.filter(({ leaderBytes }) => leaderBytes !== null);
    for (const one of [...leaderless, ...stalled]) this.#warned.add(keyOf(one));
    const others = stalled.length > 1 ? ` and ${stalled.length - 1} more` : "";
    return [
      ...leaderless.map((one) => `${keyOf(one)} cannot move while it has no leader; ${ADVICE}`),
      ...stalled.slice(0, 1).map((one) =>
        `no records have been copied for ${STALL_MS / 1000} s of ${
          keyOf(one)
        }${others}; unless a throttle explains that, ${ADVICE}`
      ),
    ];
  }
}
