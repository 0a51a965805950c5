/**
 * Balances partitions over members while moving as few partitions as possible (KIP-54). First, every member keeps its
 * partitions, up to its fair share. Then the remaining partitions go to the members that have the fewest.
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { leastLoaded, levelLoads } from "./level_loads.ts";
import { NOBODY, type Ownership } from "./ownership.ts";

/** The new owner of each partition: the array index is the partition's number, and the value is the member's rank. */
export type Owners = Int32Array;

/**
 * Assigns partitions to members that all have the same subscription. Their partition counts differ by at most one, and
 * as few partitions as possible move.
 */
export function balanceEqual(ownership: Ownership): Owners {
  const { members, previous, partitionCount } = ownership;
  const owners: Owners = new Int32Array(partitionCount).fill(NOBODY);
  const fair = Math.floor(partitionCount / members.length);
  /** The number of members that get one partition more than the fair share. */
  let extras = partitionCount % members.length;
  const loads = new Int32Array(members.length);
  for (let number = 0; number < partitionCount; number++) {
    const rank = previous[number]!;
    if (rank < 0) continue;
    if (loads[rank]! > fair || (loads[rank] === fair && extras === 0)) continue;
    if (loads[rank] === fair) extras--;
    loads[rank]!++;
    owners[number] = rank;
  }
  dealOut(owners, loads, fair, extras);
  return owners;
}

/**
 * Assigns the unowned partitions round-robin, until every member has at least `fair` partitions. Of the members that
 * would have exactly `fair` partitions, `extras` members get one more.
 */
function dealOut(owners: Owners, loads: Int32Array, fair: number, extras: number): void {
  const targets = loads.map((load) => Math.max(load, fair));
  for (let rank = 0, left = extras; left > 0; rank++) {
    if (targets[rank] !== fair) continue;
    targets[rank] = fair + 1;
    left--;
  }
  let turn = 0;
  for (let number = 0; number < owners.length; number++) {
    if (owners[number] !== NOBODY) continue;
    while (loads[turn]! >= targets[turn]!) turn = (turn + 1) % loads.length;
    owners[number] = turn;
    loads[turn]!++;
    turn = (turn + 1) % loads.length;
  }
}

/**
 * Assigns partitions as evenly as possible to members with different subscriptions.
 *
 * The result must be optimal, because a cooperative rebalance has two rounds. After an optimal first round, the second
 * round only assigns the revoked partitions. It moves no other partitions, so the group becomes stable.
 */
export function balanceUnequal(ownership: Ownership): Owners {
  const { members, previous, topics } = ownership;
  const owners: Owners = previous.map((rank) => Math.max(rank, NOBODY));
  const loads = new Int32Array(members.length);
  for (const rank of owners) if (rank !== NOBODY) loads[rank]!++;
  const candidates = candidatesByTopic(ownership);
  const all = Array.from(owners, (_, number) => number);
  const free = all.filter((number) => owners[number] === NOBODY);
  for (const number of free) {
    const rank = leastLoaded(candidates.get(topics[number]!)!, loads);
    owners[number] = rank;
    loads[rank]!++;
  }
  const dealt = { topics, previous, owners, loads, candidates };
  levelLoads(dealt, free);
  levelLoads(dealt, all);
  return owners;
}

/** Maps each topic to the members that subscribe to it. A member is identified by its rank: its index in `members`. */
function candidatesByTopic({ members }: Ownership): Map<string, number[]> {
  const found = new Map<string, number[]>();
  for (const [rank, { subscription }] of members.entries()) {
    for (const topic of subscription.topics) addTo(found, topic, rank);
  }
  return found;
}
