/** The findings that follow from comparing a group's subscriptions with the topics and with its assignment. */

import { CONSUMER_PROTOCOL } from "../../../../client/group/consumer_protocol.ts";
import { subscribedTopics } from "../../../../client/group/group_admin.ts";
import { flatten, keyOf } from "../../../../client/group/topic_partitions.ts";
import { counted, firstOf } from "../../../../common/core/text/amounts.ts";
import { shortMemberId } from "../../../../common/core/text/member_ids.ts";
import { type GroupFacts, type GroupFinding, isSettled, MAX_NAMES } from "./facts.ts";

/** The partition count of each topic that the user may describe; 0 if the topic does not exist. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The assignors that give every subscribed partition to one member. Others may leave members idle on purpose. */
const PLAIN_ASSIGNORS = /^(range|round-?robin(assigner)?|(cooperative-)?sticky|uniform)$/i;

export function* subscriptionFindings(facts: GroupFacts, counts: PartitionCounts): Generator<GroupFinding> {
  const { subscriptions = [], state, protocolType, protocol, members } = facts.description;
  const topics = subscribedTopics(facts.description).filter((topic) => counts.has(topic));
  const missing = topics.filter((topic) => counts.get(topic) === 0);
  if (missing.length > 0) {
    const what = missing.length === 1 ? "a topic that does" : "topics that do";
    const text = `it subscribes to ${what} not exist: ${firstOf(missing, MAX_NAMES)}`;
    yield { kind: "missing-topic", text, mayBeNormal: false };
  }
  const hasPlainAssignment = protocolType === CONSUMER_PROTOCOL && PLAIN_ASSIGNORS.test(protocol) &&
    members.every(({ assigned }) => assigned !== null);
  if (state !== "Stable" || !hasPlainAssignment) return;

  const sets = Array.from(new Set(subscriptions), (names) => new Set(names));
  const unshared = topics.filter((topic) => sets.some((names) => !names.has(topic)));
  if (unshared.length > 0) {
    const text = `only some of its members subscribe to ${firstOf(unshared, MAX_NAMES)}; ` +
      "different applications need different group ids";
    yield { kind: "different-subscriptions", text, mayBeNormal: true };
  }
  const assigned = new Set(members.flatMap((one) => flatten(one.assigned!).map(keyOf)));
  const unassigned = topics
    .flatMap((topic) =>
      Array.from({ length: counts.get(topic)! }, (_, partition) => keyOf({ topic, partition }))
    )
    .filter((key) => !assigned.has(key));
  if (unassigned.length > 0) {
    const text = `no member is assigned ${firstOf(unassigned, MAX_NAMES)}; ` +
      "the group leader may have other subscriptions, or may not have seen new partitions yet (metadata.max.age.ms)";
    yield { kind: "unassigned-partitions", text, mayBeNormal: !isSettled(facts) };
    return;
  }
  const lacksAllTopics = (names: ReadonlySet<string>) =>
    names.size > 0 && [...names].every((topic) => counts.get(topic) === 0);
  const isExplained = missing.length > 0 && (assigned.size === 0 || sets.some(lacksAllTopics));
  if (!isExplained) yield* idleMembers(facts, assigned.size);
}

function* idleMembers(
  { description: { members, protocol } }: GroupFacts,
  partitionCount: number,
): Generator<GroupFinding> {
  const idle = members.filter(({ assigned }) => flatten(assigned!).length === 0);
  if (idle.length === 0) return;
  const isOversized = partitionCount > 0 && members.length > partitionCount;
  const otherCause = partitionCount === 0
    ? "its subscription matches no topic"
    : `the assignor "${protocol}" does not use all members`;
  const cause = isOversized
    ? `it has more members than partitions (${members.length} members, ${
      counted(partitionCount, "partition")
    })`
    : otherCause;
  const text = `${cause}, so ${firstOf(idle.map(shortMemberId), MAX_NAMES)} ${
    idle.length === 1 ? "is" : "are"
  } idle`;
  yield { kind: "idle-members", text, mayBeNormal: !isOversized };
}
