/** Finds the subtopologies that write the repartition topics of others, and so hold back their time. */

import type { Subtopology, Topology } from "../../graph/topology.ts";

function writersOf({ subtopologies }: Topology, { sources }: Subtopology): Subtopology[] {
  return subtopologies.filter(({ repartitions }) =>
    repartitions.some(({ topic }) => sources.includes(topic))
  );
}

function ancestorsOf(topology: Topology, subtopology: Subtopology): ReadonlySet<Subtopology> {
  const found = new Set(writersOf(topology, subtopology));
  for (const one of found) for (const writer of writersOf(topology, one)) found.add(writer);
  return found;
}

/**
 * The subtopologies whose time this subtopology follows. Subtopologies in a cycle, as in a foreign-key join, are
 * excluded, because they would wait for each other.
 */
export function upstreamOf(topology: Topology, subtopology: Subtopology): Subtopology[] {
  return writersOf(topology, subtopology).filter((one) => !ancestorsOf(topology, one).has(subtopology));
}

/** Whether anything in a subtopology depends on stream time. */
export function usesTime({ stores, nodes }: Subtopology): boolean {
  return stores.some(({ spec }) => spec.isTimed) || nodes.some(({ hasTimers }) => hasTimers);
}

/**
 * The subtopologies whose time follows other subtopologies. These are the subtopologies that use time after a
 * repartition, and everything upstream of them.
 */
export function heldSubtopologies(topology: Topology): ReadonlySet<Subtopology> {
  const concerned = topology.subtopologies.filter(usesTime).flatMap((
    one,
  ) => [one, ...ancestorsOf(topology, one)]);
  return new Set(concerned.filter((one) => upstreamOf(topology, one).length > 0));
}
