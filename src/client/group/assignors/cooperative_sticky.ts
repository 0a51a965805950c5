/**
 * The assignor "cooperative-sticky" (KIP-429): first balances as well as possible, then moves as little as possible. A
 * partition that moves is at first only revoked from its owner. The owner then joins again, and this second rebalance
 * assigns the partition to its new owner. Racks (KIP-881) are ignored.
 */

import { addTo } from "../../../core/collections/lists.ts";
import { ByteWriter } from "../../../core/bytes/bytes.ts";
import { type Assignments, type Assignor, emptyAssignments, inOrder, subscribedTopics } from "./assignor.ts";
import { CONTESTED, NOBODY, Ownership } from "./ownership.ts";
import { balanceEqual, balanceUnequal } from "./sticky_balance.ts";

export const cooperativeStickyAssignor: Assignor = {
  name: "cooperative-sticky",
  cooperative: true,
  /** The generation as an int32, for leaders that do not know that field of the subscription. */
  userData(generationId) {
    const writer = new ByteWriter(4);
    writer.writeInt32(generationId);
    return writer.toBytes();
  },
  assign(partitionCounts, members): Assignments {
    const assignments = emptyAssignments(members);
    const topics = subscribedTopics(partitionCounts, members);
    const ordered = inOrder(members);
    const ownership = new Ownership(topics, partitionCounts, ordered);
    const alike = ordered.every(({ subscription }) =>
      topics.every((topic) => subscription.topics.has(topic))
    );
    const owners = alike ? balanceEqual(ownership) : balanceUnequal(ownership);
    for (const [number, rank] of owners.entries()) {
      if (isStillHeld(ownership.previous[number]!, rank)) continue;
      const assigned = assignments.get(ordered[rank]!.memberId)!;
      addTo(assigned, ownership.topics[number]!, ownership.indexes[number]!);
    }
    return assignments;
  },
};

/** Whether another member must give up a partition before `rank` may have it. */
function isStillHeld(previous: number, rank: number): boolean {
  return previous === CONTESTED || (previous !== NOBODY && previous !== rank);
}
