/** Refuses records that retention may delete as soon as they are stored, because they keep an old timestamp. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { OperationError } from "../errors.ts";

/** Kafka's default of `retention.ms`, which is assumed for a topic whose configs cannot be read. */
const DEFAULT_RETENTION_MS = 604_800_000;
/** Younger records are live traffic, which is never refused and needs no request for configs. */
const MIN_AGE_MS = 60_000;

export function mayBeExpired(timestamp: Long | undefined, nowMs: number): boolean {
  return timestamp !== undefined && timestamp >= 0 && timestamp < nowMs - MIN_AGE_MS;
}

/**
 * Returns a function that throws `OperationError` for an expired timestamp. `configs` are those of the topic, or empty if
 * they cannot be read. The message omits the retention, which the sender may not be authorized to read.
 */
export function expiryCheckOf(configs: ReadonlyMap<string, string | null>) {
  const known = configs.get("retention.ms") ?? null;
  const retentionMs = Number(known ?? DEFAULT_RETENTION_MS);
  const deletes = retentionMs >= 0 && (configs.get("cleanup.policy") ?? "delete").includes("delete") &&
    configs.get("message.timestamp.type") !== "LogAppendTime";
  const limit = known === null
    ? "the default retention of 7 days (the topic's retention.ms could not be read)"
    : "the topic's retention.ms";
  return (timestamp: Long | undefined, nowMs: number): void => {
    if (!deletes || !mayBeExpired(timestamp, nowMs) || timestamp! >= nowMs - retentionMs) return;
    throw new OperationError(
      "invalid",
      `the field "timestamp" is older than ${limit}, so the record may be deleted at once; raise the retention, ` +
        "or remove the field",
    );
  };
}
