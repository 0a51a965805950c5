/** The results of the coordinator's tasks. */

import { type MirrorNotice, withCause } from "../../../common/protocol/own/mirrors.ts";

export interface SyncResult {
  readonly notices: readonly MirrorNotice[];
  /** The number of topics, groups or schema ids of the source that were compared; -1 if the task has failed. */
  readonly compared: number;
}

/** A "note" only informs. The others block a promotion: "pending" may end by itself, and "skipped" needs the user. */
export type Severity = "note" | "pending" | "skipped";

export function noticeOf(
  severity: Severity,
  fields: Pick<MirrorNotice, "kind" | "name" | "topic" | "reason">,
): MirrorNotice {
  return { ...fields, blocksPromotion: severity !== "note", isSkipped: severity === "skipped" };
}

export function topicNotice(
  severity: Severity,
  { name, reason }: Pick<MirrorNotice, "name" | "reason">,
): MirrorNotice {
  return noticeOf(severity, { kind: "topic", name, topic: name, reason });
}

/** `name` is empty for the whole registry. */
export function subjectNotice(
  severity: Severity,
  { name, reason }: Pick<MirrorNotice, "name" | "reason">,
): MirrorNotice {
  return noticeOf(severity, { kind: "schemas", name, topic: null, reason });
}

/** The result of a task that has thrown `error`. */
export function failedResult(kind: MirrorNotice["kind"], error: unknown): SyncResult {
  const reason = withCause("the comparison with the source has failed", error);
  return { notices: [noticeOf("pending", { kind, name: "", topic: null, reason })], compared: -1 };
}
