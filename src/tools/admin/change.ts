/** The changes of a plan and their results, as previews, errors and the log of changes show them. */

import { counted } from "../../common/core/text/amounts.ts";
import type { changeResult, shownPlanSchema } from "./change_schema.ts";
import { effectsText, listed, sentenceOf } from "./effects.ts";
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

/** The detail of a change with which nothing happens. Such a change also has an empty list of effects. */
export const NO_CHANGE = "no change";

/** The kind of a change in the words of the manual. The API calls a stream application a program. */
export const kindText = (kind: string) => kind === "program" ? "application" : kind;

/** Names what changes of one action and kind apply to, such as "3 topics". */
function objectOf(changes: readonly Change[]): string {
  const { kind } = changes[0]!;
  if (kind === "config") return "the configs of all brokers";
  if (kind === "acl") return counted(changes.length, "ACL");
  return kind === "records" ? kind : counted(new Set(changes.map(({ name }) => name)).size, kindText(kind));
}

/** Whether a summary names a change. Its effects replace it, unless it concerns a whole topic, group or cluster. */
function isNamed({ kind, effects }: Change): boolean {
  return effects === undefined || (effects.length > 0 && ["topic", "group", "config"].includes(kind));
}

/**
 * Sums up a plan for the commands and the dashboard: "This deletes 1 topic. About 3 MiB will be freed." With `isDone`,
 * the text reports a plan that has run.
 */
export function summaryOf(changes: readonly Change[], { isDone = false } = {}): string {
  const actions = [
    ...Map.groupBy(changes.filter(isNamed), ({ action, kind }) => `${action} ${kind}`).values(),
  ]
    .map((same) => `${same[0]!.action}${isDone ? "d" : "s"} ${objectOf(same)}`);
  const sentences = [
    actions.length === 0 ? null : sentenceOf(`${isDone ? "" : "this "}${listed(actions)}`),
    effectsText(changes, { isDone }),
  ].filter((text) => text !== null);
  return sentences.join(" ") || (isDone ? "Nothing was changed." : "This changes nothing.");
}
