/**
 * The assignor "cooperative-sticky" (KIP-429). It balances the partitions, and moves as few as the balance allows.
 * Racks (KIP-881) are ignored.
 *
 * Moving a partition takes two rebalances. In the first, the old owner revokes the partition and rejoins. In the
 * second, the new owner gets the partition.
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { type Assignments, type Assignor, emptyAssignments, inOrder, subscribedTopics } from "./assignor.ts";
import { CONTESTED, NOBODY, Ownership } from "./ownership.ts";
import { balanceEqual, balanceUnequal } from "./sticky_balance.ts";

export const cooperativeStickyAssignor: Assignor = {
  name: "cooperative-sticky",
  cooperative: true,
  /**
   * Puts the generation into the user data as an int32. Group leaders with an older client version read it from there,
   * because they do not know the subscription's generation field.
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
 * Whether the partition's previous owner must revoke it before the new owner can get it. `previous` and `rank` are the
 * member indexes of the previous and the new owner.
 */
function isStillHeld(previous: number, rank: number): boolean {
  return previous === CONTESTED || (previous !== NOBODY && previous !== rank);
}
