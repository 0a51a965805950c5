/** The findings that follow from a group's committed offsets. */

import type { Cluster } from "../../../../client/cluster.ts";
import { CONSUMER_PROTOCOL } from "../../../../client/group/consumer_protocol.ts";
import { boundsOf } from "../../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../../client/group/start_offsets.ts";
import { flatten, keyOf } from "../../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import {
  type GroupPartitions,
  lacksOffsets,
  lagAt,
  uncommittedAmong,
  unlistedPartitions,
} from "../../../../common/core/lag.ts";
import { firstOf } from "../../../../common/core/text/amounts.ts";
import { type GroupFacts, type GroupFinding, isSettled, MAX_NAMES } from "./facts.ts";
import { causeOfMissingOffsets } from "./fetches.ts";

/**
 * Returns, for each group, the partitions of its topics that have records but no committed offset. Only the client's
 * `auto.offset.reset` says whether those records will be read. The metadata of the topics must be cached.
 */
export async function uncommittedPartitions(
  cluster: Cluster,
  groups: readonly GroupPartitions[],
): Promise<TopicPartition[][]> {
  const unlisted = groups.map((group) =>
    unlistedPartitions(group, (topic) => cluster.known(topic)?.partitions.length ?? 0)
  );
  const boundsAt = await boundsOf(cluster, [
    ...new Map(unlisted.flat().map((one) => [keyOf(one), one])).values(),
  ]);
  const withLag = (place: TopicPartition) => {
    const bounds = boundsAt(place);
    return { ...place, lag: bounds === undefined ? null : lagAt(null, bounds.start, bounds.end) };
  };
  return groups.map((group, index) => uncommittedAmong(group, unlisted[index]!.map(withLag)));
}

export function* offsetFindings(facts: GroupFacts): Generator<GroupFinding> {
  const { description, partitions, uncommitted } = facts;
  const namesOf = (places: readonly TopicPartition[]) => firstOf(places.map(keyOf), MAX_NAMES);
  const committed = partitions.filter(({ committedOffset }) => committedOffset !== null);
  if (lacksOffsets({ ...description, partitions }, uncommitted)) {
    const where = committed.length > 0 ? ` for ${namesOf(uncommitted)}` : "";
    const cause = causeOfUnread(facts) ?? causeOfMissingOffsets(facts) ??
      "its consumers may not have committed yet, or may skip the existing records, as they do with auto.offset.reset=latest";
    const text = `it has no committed offsets${where}, so its lag is unknown; ${cause}`;
    yield { kind: "no-offsets", text, mayBeNormal: committed.length > 0 || !isSettled(facts) };
  }
  if (
    description.members.length > 0 && partitions.length > 0 &&
    partitions.every(({ endOffset }) => endOffset === 0)
  ) {
    const topics = firstOf([...new Set(partitions.map(({ topic }) => topic))], MAX_NAMES);
    const text = `no record has been produced to ${topics} yet`;
    yield { kind: "empty-topics", text, mayBeNormal: true };
  }
  if (description.protocolType === SHARE_PROTOCOL) return;

  const known = committed.filter(({ endOffset, lag }) => endOffset !== null && lag !== null);
  const ahead = known.filter((one) => one.committedOffset! > one.endOffset!);
  if (ahead.length > 0) {
    const text = `its committed offset is beyond the end of ${
      namesOf(ahead)
    }; correct it with "sluice group reset"`;
    yield { kind: "offset-beyond-end", text, mayBeNormal: false };
  }
  // The lag does not count deleted records.
  const overtaken = known.filter((one) => Number(one.committedOffset) + one.lag! < one.endOffset!);
  if (overtaken.length > 0) {
    const text =
      `its committed offset is before the start of ${
        namesOf(overtaken)
      }, whose older records were deleted; ` +
      "auto.offset.reset decides where it continues, except after a cluster reset";
    yield { kind: "offset-before-start", text, mayBeNormal: true };
  }
}

/** Says so if no consumer can read the partitions without offsets, whatever its `auto.offset.reset` is. */
function causeOfUnread({ description, uncommitted }: GroupFacts): string | null {
  const { state, protocolType, members, subscriptions } = description;
  if (
    state !== "Stable" || protocolType !== CONSUMER_PROTOCOL ||
    members.some(({ assigned }) => assigned === null)
  ) {
    return null;
  }
  const sets = new Map(Array.from(new Set(subscriptions), (topics) => [topics, new Set(topics)]));
  // A subscription by pattern names no topics.
  const subscribed = subscriptions?.map((topics) => sets.get(topics)!);
  const maySubscribe = (index: number, topic: string) =>
    subscribed?.length !== members.length || subscribed[index]!.size === 0 || subscribed[index]!.has(topic);
  const read = new Set(
    members.flatMap(({ assigned }, index) =>
      flatten(assigned!).filter(({ topic }) => maySubscribe(index, topic)).map(keyOf)
    ),
  );
  const unread = uncommitted.map(keyOf).filter((key) => !read.has(key));
  if (unread.length === 0) return null;
  return `no member that subscribes to the topic is assigned ${firstOf(unread, MAX_NAMES)}`;
}
