/**
 * Makes the loads of members as equal as their subscriptions allow. If no member can take a partition directly from a
 * more loaded member, a chain may help: A gives a partition to B, and B gives another partition to C. A chain helps if
 * its last member has at least two fewer partitions than its first. When no such chain exists, the sum of the squared
 * loads is minimal (Harvey et al., "Semi-matchings for bipartite graphs and load balancing", 2003).
 */

import { addTo } from "../../../core/collections/lists.ts";
import { NOBODY } from "./ownership.ts";

/** Partitions by their number and members by their rank. */
export interface Dealt {
  /** The topic of each partition. */
  readonly topics: readonly string[];
  /** The last owner of each partition, which is preferred. */
  readonly previous: Int32Array;
  /** The owner of each partition now: changed in place. */
  readonly owners: Int32Array;
  /** How many partitions each member has: changed in place. */
  readonly loads: Int32Array;
  /** The members that may have the partitions of each topic. */
  readonly candidates: ReadonlyMap<string, readonly number[]>;
}

/** A link in a chain: a member receives a partition of a topic from the previous member. */
interface Link {
  readonly from: number;
  readonly topic: string;
}

/** Levels the loads by moving only partitions of `movable`. */
export function levelLoads(dealt: Dealt, movable: readonly number[]): void {
  const { owners, loads, topics } = dealt;
  const held = Array.from(loads, () => new Map<string, number[]>());
  for (const number of movable) addTo(held[owners[number]!]!, topics[number]!, number);
  // Marks the members that a failed search has visited. They can neither give nor take a partition, so later chains
  // skip them.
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

/** The nearest member that has at least two fewer partitions than `giver`; `links` then leads back from that member. */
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

/** Removes and returns the partition of a topic that should move first. */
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

/** The first member with the lowest load. */
export function leastLoaded(ranks: readonly number[], loads: Int32Array): number {
  let least = ranks[0]!;
  for (const rank of ranks) if (loads[rank]! < loads[least]!) least = rank;
  return least;
}
