/** Decides which subscription patterns of a consumer group need a new match against all topic names (KIP-848). */

import type { ConsumerGroupHeartbeatRequest } from "../../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import type { GroupShardState } from "../shard_state.ts";

/**
 * The minimum time between two matches of a pattern, if topics or permissions have changed. Matching is expensive,
 * because it scans every topic.
 */
const MIN_REFRESH_MS = 10_000;

/**
 * Returns the regular expressions that the broker must evaluate before it passes this heartbeat to the shard: the
 * sender's new one, and those with an old result. `topicsVersion` changes with the set of topics and with permissions.
 */
export function patternsToMatch(
  shard: GroupShardState,
  { groupId, memberId, subscribedTopicRegex }: ConsumerGroupHeartbeatRequest,
  { topicsVersion, nowMs }: { readonly topicsVersion: number; readonly nowMs: number },
): string[] {
  const group = shard.groupOf(groupId, "consumer");
  const patterns = new Set<string>();
  const own = subscribedTopicRegex ?? group?.members.get(memberId)?.pattern ?? "";
  if (own !== "" && group?.patterns.has(own) !== true) patterns.add(own);
  for (const [pattern, matched] of group?.patterns ?? []) {
    const isCurrent = matched.topicsVersion === topicsVersion;
    const refreshMs = isCurrent ? shard.config.consumer.patternRefreshMs : MIN_REFRESH_MS;
    // Uses the absolute difference, because the wall clock may have been set back.
    if (Math.abs(nowMs - matched.timestampMs) >= refreshMs) patterns.add(pattern);
  }
  return [...patterns];
}
