/** Removes replication throttles after a command has waited for reassignments or disk moves, or has cancelled them. */

import {
  readLeftoverThrottles,
  removeThrottles,
  settingText,
  splitRemoval,
  type ThrottleEnding,
} from "../../../tools/admin/cluster/throttles.ts";
import { planOf } from "../../../tools/admin/plan.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ExitCode, sayLine, warn } from "../../context.ts";
import { type Running, runPlan } from "../change.ts";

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
