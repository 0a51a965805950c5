/** A finding of `sluice doctor`. */

import { counted } from "../../../common/core/text/amounts.ts";
import { type Infer, oneOf, string, struct } from "../schema.ts";

export const finding = struct({
  status: oneOf(["ok", "note", "wrong"]),
  check: string({ description: "What was checked, such as `clock` or `broker 1`." }),
  detail: string({ description: "The result, with advice when something is wrong." }),
});
export type Finding = Infer<typeof finding>;

/** The most partitions or topics that one check names. */
export const MAX_NAMED_PARTITIONS = 20;

/** Shortens a long list of findings of one kind. A last finding, named `check`, counts the omitted ones. */
export function shortened(findings: readonly Finding[], check: string): Finding[] {
  const omitted = findings.slice(MAX_NAMED_PARTITIONS);
  if (omitted.length === 0) return [...findings];
  const status = omitted.some((one) => one.status === "wrong") ? "wrong" : "note";
  const detail = `${counted(omitted.length, "more finding")} of this kind`;
  return [...findings.slice(0, MAX_NAMED_PARTITIONS), { status, check, detail }];
}

/** The finding of a check that needs brokers which cannot be reached. */
export function notRun(check: string, brokerIds: readonly number[]): Finding {
  const brokers = `${brokerIds.length === 1 ? "broker" : "brokers"} ${brokerIds.join(", ")}`;
  return { status: "note", check, detail: `not run, because ${brokers} cannot be reached` };
}
