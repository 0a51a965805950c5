/**
 * The assignor "cooperative-sticky" (KIP-429). Its first priority is balance, and its second is to move few partitions.
 * Moving a partition takes two rebalances. The first rebalance only revokes the partition from its owner, which then
 * joins again. The second rebalance assigns the partition to its new owner. Racks (KIP-881) are ignored.
 */

import { addTo } from "../../../core/collections/lists.ts";
import { ByteWriter } from "../../../core/bytes/bytes.ts";
import { type Assignments, type Assignor, emptyAssignments, inOrder, subscribedTopics } from "./assignor.ts";
import { CONTESTED, NOBODY, Ownership } from "./ownership.ts";
import { balanceEqual, balanceUnequal } from "./sticky_balance.ts";

export const cooperativeStickyAssignor: Assignor = {
  name: "cooperative-sticky",
  cooperative: true,
  /**
   * Encodes the generation as an int32, for group leaders that are too old to read the subscription's generation field.
   */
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

/**
 * Whether a partition still belongs to another member. That member must revoke the partition before the member with
 * index `rank` can get it.
 */
function isStillHeld(previous: number, rank: number): boolean {
  return previous === CONTESTED || (previous !== NOBODY && previous !== rank);
}
