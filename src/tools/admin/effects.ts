/** The effects of changes on records, jobs, disks and brokers, and the sentence that states them. */

import { sum } from "../../common/core/collections/lists.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import type { Change } from "./change.ts";

export type Effect = NonNullable<Change["effects"]>[number];

/** All effects of one kind in a plan. */
interface Total {
  /** Null if a part is unknown. */
  readonly amount: number | null;
  /** The names of the changes that have the effect. */
  readonly names: string;
  /** Whether the plan has run. */
  readonly isDone: boolean;
}

const MAX_NAMED = 5;

/** Compaction and transactions leave offsets without a record, so a count of offsets is an upper bound. */
const upTo = ({ amount }: Total, noun: string) =>
  amount === null ? `an unknown number of ${noun}s` : `up to ${counted(amount, noun)}`;
const exactly = ({ amount }: Total, noun: string) => counted(amount!, noun);
const size = ({ amount }: Total) => `about ${humanBytes(amount!)}`;
const be = ({ amount, isDone }: Total) => !isDone ? "will be" : amount === 1 ? "was" : "were";

/** The clause for each kind of effect, in the order in which a summary states them. */
const CLAUSES = {
  "records-read-again": (all) => `${upTo(all, "record")} will be read again`,
  "records-skipped": (all) => `${upTo(all, "record")} will be skipped`,
  "records-counted-twice": () => "the application's stores may count records twice",
  "records-deleted": (all) => `${upTo(all, "record")} ${be(all)} deleted`,
  "jobs-run-again": (all) => `${upTo(all, "finished job")} will run again`,
  "jobs-skipped": (all) => `${upTo(all, "job")} will be skipped`,
  "jobs-restarted": (all) =>
    `${upTo(all, "unfinished job")} will lose ${
      all.amount === 1 ? "its" : "their"
    } delivery count and backoff`,
  "jobs-redriven": (all) => `${exactly(all, "dead job")} ${be(all)} redriven`,
  "jobs-dead-again": () => "redriven jobs will count as dead again if the queue is recreated",
  "jobs-cancelled": (all) => `${exactly(all, "job")} ${be(all)} cancelled`,
  "jobs-made-due": (all) => `${exactly(all, "job")} ${be(all)} made due`,
  "bytes-freed": (all) => `${size(all)} ${be(all)} freed`,
  "bytes-kept": (all) => `${size(all)} will stay on the disks until the time for an undelete is over`,
  "partitions-emptied": (all) => `${exactly(all, "partition")} ${be(all)} recreated empty`,
  "partitions-truncated": (all) =>
    `${exactly(all, "partition")} ${be(all)} cut back to an out-of-sync replica`,
  "partitions-offline": (all) => `${exactly(all, "partition")} will stay without a leader`,
  "reassignments-started": (all) => `${exactly(all, "reassignment")} ${be(all)} started`,
  "reassignments-cancelled": (all) => `${exactly(all, "reassignment")} ${be(all)} cancelled`,
  "broker-cordoned": ({ names }) => `broker ${names} will take no new replicas`,
  "broker-uncordoned": ({ names }) => `broker ${names} will take new replicas again`,
  "application-paused": (all) => `application ${all.names} ${be(all)} paused`,
  "application-resumed": (all) => `application ${all.names} ${be(all)} resumed`,
} satisfies Record<string, (all: Total) => string>;

export const EFFECT_KINDS = Object.keys(CLAUSES) as (keyof typeof CLAUSES)[];

/** Returns a list with the effect, or an empty list if its amount is 0. Infinity stands for an unknown amount. */
export function effect(kind: Effect["kind"], amount = 1): Effect[] {
  return amount > 0 ? [{ kind, amount: amount === Infinity ? null : amount }] : [];
}

export const listed = (parts: readonly string[]): string =>
  parts.length < 2 ? parts.join() : `${parts.slice(0, -1).join(", ")} and ${parts.at(-1)}`;

export const sentenceOf = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1)}.`;

/** States the effects of changes: "Up to 1200 records will be read again." Returns null if they have none. */
export function effectsText(changes: readonly Change[], { isDone = false } = {}): string | null {
  const all = changes.flatMap(({ name, effects = [] }) => effects.map((one) => ({ ...one, name })))
    .sort((a, b) => EFFECT_KINDS.indexOf(a.kind) - EFFECT_KINDS.indexOf(b.kind));
  const clauses = [...Map.groupBy(all, ({ kind, ifStartsAt }) => `${kind} ${ifStartsAt}`).values()].map(
    (same) => {
      const { kind, ifStartsAt } = same[0]!;
      const amounts = same.flatMap(({ amount }) => amount ?? []);
      const clause = CLAUSES[kind]({
        amount: amounts.length < same.length ? null : sum(amounts),
        names: firstOf([...new Set(same.map(({ name }) => name))], MAX_NAMED),
        isDone,
      });
      return ifStartsAt === undefined
        ? clause
        : `${clause} if the group restarts at the ${ifStartsAt} offset`;
    },
  );
  return clauses.length === 0 ? null : sentenceOf(listed(clauses));
}
