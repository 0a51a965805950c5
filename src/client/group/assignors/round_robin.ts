/**
 * The assignor "roundrobin": assigns all partitions of all topics in turn, skipping members that do not subscribe to
 * a topic.
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { type Assignments, type Assignor, emptyAssignments, inOrder, subscribedTopics } from "./assignor.ts";

export const roundRobinAssignor: Assignor = {
  name: "roundrobin",
  cooperative: false,
  userData: () => null,
  assign(partitionCounts, members): Assignments {
    const assignments = emptyAssignments(members);
    const ordered = inOrder(members).map(({ memberId, subscription }) => ({
      assigned: assignments.get(memberId)!,
      topics: subscription.topics,
    }));
    let turn = 0;
    for (const topic of subscribedTopics(partitionCounts, members)) {
      for (let partition = 0; partition < (partitionCounts.get(topic) ?? 0); partition++) {
        // The loop ends, because every topic in the list has at least one subscriber.
        while (!ordered[turn]!.topics.has(topic)) turn = (turn + 1) % ordered.length;
        addTo(ordered[turn]!.assigned, topic, partition);
        turn = (turn + 1) % ordered.length;
      }
    }
    return assignments;
  },
};

/** The same assignor under the name that kafkajs gives it. A member must offer it to join a group of kafkajs. */
export const kafkaJsAssignor: Assignor = { ...roundRobinAssignor, name: "RoundRobinAssigner" };
