/** The changes of a plan and their results, as previews, errors and the log of changes show them. */

import type { changeResult, shownPlanSchema } from "./change_schema.ts";
import type { Infer } from "./schema.ts";

export type ChangeResult = Infer<typeof changeResult>;
/** One thing that a plan changes. */
export type Change = Omit<ChangeResult, "outcome" | "reason">;
export type ShownPlan = Infer<typeof shownPlanSchema>;

export const RISK_TEXTS = { data: "loses data", access: "may lock out" } as const;

/** Formats the offsets from `from` (inclusive) to `to` (exclusive). */
export function offsetsText(from: number, to: number): string {
  return to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
}

/** Formats a change on one line: `change topic orders retention.ms: 604800000 -> 7`. */
export function changeText({ action, kind, name, details }: Change): string {
  return `${action} ${kind} ${name} ${details.join(", ")}`.trimEnd();
}

/** Formats a change that was made, or may have been, for the log of changes. */
export function loggedText(result: ChangeResult): string {
  return changeText(result) + (result.outcome === "unknown" ? " (outcome unknown)" : "");
}
