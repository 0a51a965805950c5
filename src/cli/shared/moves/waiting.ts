/** Waits for reassignments or moves between disks, shows their progress, and removes their throttles afterwards. */

import {
  readLeftoverThrottles,
  removeThrottles,
  settingText,
  splitRemoval,
  type ThrottleEnding,
} from "../../../tools/admin/cluster/throttles.ts";
import { planOf } from "../../../tools/admin/plan.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type CliContext, ExitCode, say, sayLine, warn } from "../../context.ts";
import { type Running, runPlan } from "../change.ts";
import { listenForInterrupts } from "../terminal/interrupt.ts";
import { showProgress } from "../terminal/progress.ts";

/** How often the progress is requested, in milliseconds. */
const POLL_INTERVAL_MS = 500;

interface RunningMoves {
  /** The noun that progress messages use for the things being moved, such as "partition". */
  readonly what: string;
  /** Fetches the number of items that are still moving, and a text that describes their progress. */
  look(): Promise<{ readonly count: number; readonly progress: string }>;
  /** Called when all moves have finished, to end the throttle. Resolves with the exit code. */
  finish(): Promise<number>;
  /** Advice to print if the user stops waiting with Ctrl-C. */
  readonly hint?: string;
}

/**
 * Waits until the moves finish, and shows their progress. Ctrl-C stops only the waiting, not the moves. Resolves with
 * the exit code.
 */
export async function waitForEnd(
  { what, look, finish, hint = "" }: RunningMoves,
  context: CliContext,
): Promise<number> {
  const interrupts = listenForInterrupts(context);
  let line = "";
  const progress = showProgress(context, () => line);
  try {
    for (let open = await look(); open.count > 0; open = await look()) {
      line = `moving ${counted(open.count, what)}: ${open.progress}`;
      await interrupts.unlessInterrupted(context.platform.timers.sleep(POLL_INTERVAL_MS));
      if (!interrupts.asked) continue;
      await progress.stop();
      await say(
        context,
        `${counted(open.count, what)} still in progress; the reassignments continue.\n${hint}`,
      );
      return ExitCode.INTERRUPTED;
    }
    await progress.stop();
    return await finish();
  } finally {
    await progress.stop();
    interrupts.release();
  }
}

// Removes replication throttles after a command has waited for reassignments or disk moves, or has cancelled them.

function showWarnings({ context }: Running) {
  return ({ warnings = [] }: { readonly warnings?: readonly string[] | undefined }) =>
    warn(context, warnings);
}

/**
 * Removes the command's throttle and restores the earlier settings, except where other reassignments still use the
 * throttle. Does nothing if `input` is null. Resolves with the exit code.
 */
export async function endThrottle({ input }: ThrottleEnding, where: Running): Promise<number> {
  if (input === null) return ExitCode.DONE;
  const { now, stays } = await splitRemoval(where.cluster, input);
  if (stays !== null) {
    await sayLine(
      where.context,
      `warning: the throttle stays, because other reassignments still use it. ${
        laterAdvice({ input: stays })
      }`,
    );
  }
  return await runPlan(await removeThrottles.plan(where.cluster, now), {
    ...where,
    // The throttle of a deleted topic has gone with it.
    ignoredCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    show: showWarnings(where),
  });
}

/** Removes the throttles that earlier commands have set unless a move runs, and names them. Resolves with the exit code. */
export async function endLeftoverThrottles(where: Running): Promise<number> {
  const { input, warnings } = await readLeftoverThrottles(where.cluster);
  await warn(where.context, warnings);
  if (input === null) return await runPlan(planOf(), where);
  const plan = await removeThrottles.plan(where.cluster, input);
  const kept = new Set(input.earlier?.map(settingText));
  const code = await runPlan(plan, { ...where, showsDryRun: true, show: showWarnings(where) });
  const verb = where.dryRun ? "would be" : "was";
  if (code === ExitCode.DONE) {
    await warn(
      where.context,
      plan.facts.map(settingText).filter((one) => !kept.has(one)).map((one) =>
        `a throttle ${verb} removed: ${one}`
      ),
    );
  }
  return code;
}

/** Says how to end the throttle later, with the values that this command can then no longer restore. */
export function laterAdvice({ input }: Pick<ThrottleEnding, "input">): string {
  const earlier = input?.earlier?.map(settingText) ?? [];
  return [
    ...input?.brokers
      ? ["The throttle of the disks stays set."]
      : ['Run "sluice cluster reassign --wait" to keep waiting and to remove the throttle afterwards.'],
    ...earlier.length > 0 ? [`The settings before this command were ${earlier.join(", ")}.`] : [],
  ].join(" ");
}
