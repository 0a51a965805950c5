/**
 * Resolves the subscriptions of consumer and share groups. A subscription may name thousands of topics, so members with
 * equal subscriptions share one list, and each list is examined once for each version of the metadata.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { hashOf } from "./targets.ts";

type Names = readonly string[];
type Members = ReadonlyMap<string, { readonly topicNames: Names }>;

/** Caches a function of two immutable objects, for as long as both are in use. */
export function cachedByPair<A extends object, B extends object, R>(
  compute: (a: A, b: B) => R,
): (a: A, b: B) => R {
  const cache = new WeakMap<A, WeakMap<B, R>>();
  return (a, b) => {
    const results = cache.get(a) ?? new WeakMap<B, R>();
    if (!results.has(b)) cache.set(a, results.set(b, compute(a, b)));
    return results.get(b)!;
  };
}

/** The ids of the named topics that exist. */
export const topicIdsOf = cachedByPair((topics: TopicsImage, names: Names): ReadonlySet<Uuid> => {
  const ids = new Set<Uuid>();
  for (const name of names) {
    const topic = topics.byName.get(name);
    if (topic !== undefined) ids.add(topic.id);
  }
  return ids;
});

export const metadataHashOf = cachedByPair((topics: TopicsImage, names: ReadonlySet<string>): Long =>
  hashOf(names, topics)
);

const concatenated = cachedByPair((one: Names, other: Names) => one.concat(other));

/** The names of both lists. The same lists give the same object. */
export function joinedNames(one: Names, other: Names): Names {
  if (other.length === 0) return one;
  return one.length === 0 ? other : concatenated(one, other);
}

/** Finds an equal list among those of the members. */
export function equalNames(names: Names, members: Members): Names | undefined {
  return listsOf(members).find((other) => isSameList(other, names));
}

/** Returns the list of a member that has an equal one, or else `names`. */
export function sharedNames(names: Names, members: Members): Names {
  return equalNames(names, members) ?? names;
}

/** The subscription that a heartbeat names, sorted and without duplicates. An equal list is reused. */
export function subscriptionOf(
  names: Names,
  { group, member }: {
    readonly group: { readonly members: Members };
    readonly member: { readonly topicNames: Names };
  },
): Names {
  const wanted = names.toSorted().filter((name, index, sorted) => name !== sorted[index - 1]);
  return isSameList(wanted, member.topicNames) ? member.topicNames : sharedNames(wanted, group.members);
}

function listsOf(members: Members): Names[] {
  return [...new Set(Array.from(members.values(), ({ topicNames }) => topicNames))];
}

/** The topics of a whole group. The result stays the same object while the members have the same lists. */
export class SubscribedTopics {
  #lists: readonly Names[] = [];
  #names: ReadonlySet<string> = new Set();

  of(members: Members, matches: Iterable<{ readonly topics: Names }> = []): ReadonlySet<string> {
    const lists = [...listsOf(members), ...Array.from(matches, ({ topics }) => topics)].filter(({ length }) =>
      length > 0
    );
    if (isSameList(lists, this.#lists)) return this.#names;
    const names = new Set<string>();
    for (const list of lists) for (const name of list) names.add(name);
    this.#lists = lists;
    return this.#names = names;
  }
}

/** The subscribers of each topic. Topics with the same subscribers share one list, which can serve as a key. */
export function* subscribersByTopic<Subscriber>(
  subscribers: readonly Subscriber[],
  topicsOf: (subscriber: Subscriber) => ReadonlySet<Uuid>,
): PlainSteps<Map<Uuid, readonly Subscriber[]>> {
  const byTopic = new Map<Uuid, readonly Subscriber[]>();
  for (const [topicIds, alike] of Map.groupBy(subscribers, topicsOf)) {
    const extended = new Map<readonly Subscriber[] | undefined, readonly Subscriber[]>();
    for (const topicId of topicIds) {
      yield;
      const before = byTopic.get(topicId);
      if (!extended.has(before)) extended.set(before, before?.concat(alike) ?? alike);
      byTopic.set(topicId, extended.get(before)!);
    }
  }
  return byTopic;
}
