/** Finds records that retention may delete as soon as they are stored, because they keep an old timestamp. */

import type { Long } from "../../core/bytes/long.ts";

/** Kafka's default of `retention.ms`, which is assumed for a topic whose configs cannot be read. */
const DEFAULT_RETENTION_MS = 604_800_000;

export interface Expiry {
  isExpired(timestamp: Long | undefined, nowMs: number): boolean;
  /** The words after "older than" in a warning. They omit the value, which the sender may not be authorized to read. */
  readonly limit: string;
}

/** `configs` are those of the topic; empty if they cannot be read. */
export function expiryOf(configs: ReadonlyMap<string, string | null>): Expiry {
  const known = configs.get("retention.ms") ?? null;
  const retentionMs = Number(known ?? DEFAULT_RETENTION_MS);
  const deletes = retentionMs >= 0 && (configs.get("cleanup.policy") ?? "delete").includes("delete") &&
    configs.get("message.timestamp.type") !== "LogAppendTime";
  return {
    isExpired: (timestamp, nowMs) =>
      deletes && timestamp !== undefined && timestamp >= 0 && timestamp < nowMs - retentionMs,
    limit: known === null
      ? "the default retention of 7 days (the topic's retention.ms could not be read)"
      : "the topic's retention.ms",
  };
}
