/**
 * The "range" assignor gives each member a range of consecutive partitions of each topic. If two topics have the same
 * number of partitions and the same subscribers, a member gets the same partition numbers in both, as stream joins
 * require.
 *
 * Racks (KIP-881) are ignored.
 */

import { type Assignments, type Assignor, emptyAssignments, inOrder, subscribedTopics } from "./assignor.ts";

export const rangeAssignor: Assignor = {
  name: "range",
  cooperative: false,
  userData: () => null,
  assign(partitionCounts, members): Assignments {
    const assignments = emptyAssignments(members);
    const ordered = inOrder(members);
    for (const topic of subscribedTopics(partitionCounts, members)) {
      const subscribers = ordered.filter(({ subscription }) => subscription.topics.has(topic));
      const count = partitionCounts.get(topic) ?? 0;
      const each = Math.floor(count / subscribers.length);
      const extra = count % subscribers.length;
      let next = 0;
      for (const [rank, { memberId }] of subscribers.entries()) {
        const length = each + (rank < extra ? 1 : 0);
        const run = Array.from({ length }, (_, index) => next + index);
        if (length > 0) assignments.get(memberId)?.set(topic, run);
        next += length;
      }
    }
    return assignments;
  },
};
