/**
 * The description of a consumer or share group repeats the subscribed topics for each member: 600,000 names for 300
 * members and 2,000 topics. Sluice's client asks the broker to send each list only once.
 */

import { DecodeError } from "../core/errors.ts";

interface DescribedMember {
  readonly subscribedTopicNames: readonly string[];
  readonly sameTopicsAs?: number | undefined;
}

/** Compares the lists by identity, because the coordinator keeps equal lists as one object. */
export function withoutRepeatedSubscriptions<Group extends { readonly members: readonly DescribedMember[] }>(
  group: Group,
): Group {
  const positions = new Map<readonly string[], number>();
  const members = group.members.map((member, index) => {
    const sameTopicsAs = positions.get(member.subscribedTopicNames);
    if (sameTopicsAs !== undefined) return { ...member, subscribedTopicNames: [], sameTopicsAs };
    positions.set(member.subscribedTopicNames, index + 1);
    return member;
  });
  return { ...group, members };
}

/** Returns the topics of each member. A list that was sent once stays one object. */
export function subscriptionsOf(members: readonly DescribedMember[]): (readonly string[])[] {
  const lists: (readonly string[])[] = [];
  for (const { subscribedTopicNames, sameTopicsAs = 0 } of members) {
    const names = sameTopicsAs === 0 ? subscribedTopicNames : lists[sameTopicsAs - 1];
    if (names === undefined) {
      throw new DecodeError(`invalid sameTopicsAs ${sameTopicsAs}; expected 0 to ${lists.length}`);
    }
    lists.push(names);
  }
  return lists;
}
