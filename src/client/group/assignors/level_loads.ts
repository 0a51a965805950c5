/**
 * Makes the partition counts (loads) of the members as equal as their subscriptions allow.
 *
 * Sometimes no direct transfer between two members helps, but a chain of transfers does: A gives a partition to B, and
 * B gives another partition to C. A chain helps if C has at least two fewer partitions than A.
 *
 * When no such chain is left, the sum of the squared loads is minimal (Harvey et al., "Semi-matchings for bipartite
 * graphs and load balancing", 2003).
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { NOBODY } from "./ownership.ts";

/**
 * An assignment in progress. Partitions are identified by their number, and members by their rank (their index in the
 * sorted member list).
 */
export interface Dealt {
  /** The topic of each partition. */
  readonly topics: readonly string[];
  /** The owner of each partition before this rebalance. The partition preferably stays with that member. */
  readonly previous: Int32Array;
  /** The current owner of each partition. `levelLoads` modifies this array. */
  readonly owners: Int32Array;
  /** The number of partitions of each member. `levelLoads` modifies this array. */
  readonly loads: Int32Array;
  /** For each topic, the members that subscribe to it. */
  readonly candidates: ReadonlyMap<string, readonly number[]>;
}

/** One step in a chain of transfers: a member receives a partition of `topic` from the member `from`. */
interface Link {
  readonly from: number;
  readonly topic: string;
}

/** Evens out the members' partition counts. Only the partitions in `movable` are moved. */
export function levelLoads(dealt: Dealt, movable: readonly number[]): void {
  const { owners, loads, topics } = dealt;
  const held = Array.from(loads, () => new Map<string, number[]>());
  for (const number of movable) addTo(held[owners[number]!]!, topics[number]!, number);
  // Marks the members that cannot pass a partition to a less loaded member, so that later searches do not start from
  // them. A search that finds no transfer marks every member that it has visited.
  const settled = new Uint8Array(loads.length);
  for (let giver = heaviest(loads, settled); giver !== NOBODY; giver = heaviest(loads, settled)) {
    const links = new Map<number, Link>();
    const taker = findTaker(dealt, held, giver, links);
    if (taker !== NOBODY) {
      passOn(dealt, held, links, giver, taker);
      continue;
    }
    settled[giver] = 1;
    for (const rank of links.keys()) settled[rank] = 1;
  }
}

/**
 * Searches breadth-first for a member that has at least two fewer partitions than `giver`. Returns that member, or
 * NOBODY if there is none. Fills `links` with the path from that member back to `giver`.
 */
function findTaker(
  { loads, candidates }: Dealt,
  held: readonly ReadonlyMap<string, readonly number[]>[],
  giver: number,
  links: Map<number, Link>,
): number {
  const seen = new Set<string>();
  const reached = [giver];
  for (const from of reached) {
    for (const topic of held[from]!.keys()) {
      if (seen.has(topic)) continue;
      seen.add(topic);
      const takers = candidates.get(topic)!;
      for (const rank of takers) {
        if (rank === giver || links.has(rank)) continue;
        links.set(rank, { from, topic });
        reached.push(rank);
      }
      const least = leastLoaded(takers, loads);
      if (loads[least]! <= loads[giver]! - 2) return least;
    }
  }
  return NOBODY;
}

/** Moves one partition along each link of the chain from `giver` to `taker`. */
function passOn(
  { topics, previous, owners, loads }: Dealt,
  held: readonly Map<string, number[]>[],
  links: ReadonlyMap<number, Link>,
  giver: number,
  taker: number,
): void {
  loads[giver]!--;
  loads[taker]!++;
  for (let to = taker; to !== giver;) {
    const { from, topic } = links.get(to)!;
    const number = letGo(held[from]!, topic, (one) => {
      if (previous[one] === to) return 2;
      return previous[one] === from ? 0 : 1;
    });
    owners[number] = to;
    addTo(held[to]!, topics[number]!, number);
    to = from;
  }
}

/**
 * Picks the partition of `topic` that has the highest `willingness` to move. Removes that partition from `held` and
 * returns it.
 */
function letGo(held: Map<string, number[]>, topic: string, willingness: (number: number) => number): number {
  const numbers = held.get(topic)!;
  let best = 0;
  for (let index = 1; index < numbers.length; index++) {
    if (willingness(numbers[index]!) > willingness(numbers[best]!)) best = index;
  }
  const [number] = numbers.splice(best, 1);
  if (numbers.length === 0) held.delete(topic);
  return number!;
}

function heaviest(loads: Int32Array, settled: Uint8Array): number {
  let found = NOBODY;
  for (let rank = 0; rank < loads.length; rank++) {
    if (settled[rank] === 0 && (found === NOBODY || loads[rank]! > loads[found]!)) found = rank;
  }
  return found;
}

/** Returns the member among `ranks` that has the fewest partitions; the first one on a tie. */
export function leastLoaded(ranks: readonly number[], loads: Int32Array): number {
  let least = ranks[0]!;
  for (const rank of ranks) if (loads[rank]! < loads[least]!) least = rank;
  return least;
}
