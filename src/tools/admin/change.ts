/** The changes of a plan and their results, as previews, errors and the log of changes show them. */

import { sum } from "../../common/core/collections/lists.ts";
import { counted } from "../../common/core/text/amounts.ts";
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

/** The words in the details of changes that {@link summaryOf} reads. The first three follow a count. */
export const DETAIL_WORDS = {
  readAgain: "read again",
  skipped: "skipped",
  sentBack: "sent back",
  unchanged: "no change",
  noRecords: "none",
} as const;

const listed = (parts: readonly string[]) =>
  parts.length < 2 ? parts.join() : `${parts.slice(0, -1).join(", ")} and ${parts.at(-1)}`;

/** Adds up the counts of the details that end with `words`. */
function totalOf(changes: readonly Change[], words: string): number {
  const details = changes.flatMap((one) => one.details).filter((detail) => detail.endsWith(` ${words}`));
  return sum(details.map((detail) => parseInt(detail)));
}

/** The kind of a change in the words of the manual. The API calls a stream application a program. */
export const kindText = (kind: string) => kind === "program" ? "application" : kind;

/** Names what changes of one action and kind apply to, such as "3 offsets". */
function objectOf(changes: readonly Change[]): string {
  const { action, kind } = changes[0]!;
  if (kind === "config") return "the configs of all brokers";
  if (kind === "acl") return counted(changes.length, "ACL");
  const names = new Set(changes.map(({ name }) => name)).size;
  if (kind !== "records") return counted(names, kindText(kind));
  if (action === "create") return counted(totalOf(changes, DETAIL_WORDS.sentBack), "record");
  // Compaction and transactions leave offsets without a record, so the count is an upper bound.
  const offsets = sum(
    changes.flatMap(({ details }) => details).map((detail) => {
      const [, from, to = from] = /^offsets? (\d+)(?: to (\d+))?/.exec(detail) ?? [];
      return from === undefined ? 0 : Number(to) - Number(from) + 1;
    }),
  );
  return offsets === 0 ? "records" : `up to ${counted(offsets, "record")} in ${counted(names, "partition")}`;
}

/**
 * Sums up a plan in one sentence, for the commands and the dashboard: "This changes 3 offsets, so up to 1200 records are
 * read again." With `isDone`, the sentence reports a plan that has run.
 */
export function summaryOf(all: readonly Change[], { isDone = false } = {}): string {
  const changes = all.filter(({ details }) =>
    details.at(-1) !== DETAIL_WORDS.unchanged && details[0] !== DETAIL_WORDS.noRecords
  );
  if (changes.length === 0) return isDone ? "Nothing was changed." : "This changes nothing.";
  const actions = [...Map.groupBy(changes, ({ action, kind }) => `${action} ${kind}`).values()]
    .map((same) => `${same[0]!.action}${isDone ? "d" : "s"} ${objectOf(same)}`);
  const offsets = changes.filter(({ kind }) => kind === "offset");
  const effects = [DETAIL_WORDS.readAgain, DETAIL_WORDS.skipped].flatMap((effect) => {
    const records = totalOf(offsets, effect);
    return records === 0
      ? []
      : `up to ${counted(records, "record")} ${records === 1 ? "is" : "are"} ${effect}`;
  });
  const text = `${listed(actions)}${effects.length > 0 ? `, so ${listed(effects)}` : ""}.`;
  return isDone ? text[0]!.toUpperCase() + text.slice(1) : `This ${text}`;
}
