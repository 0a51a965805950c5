/**
 * Finds upstream subtopologies: those that write the repartition topics that another subtopology reads. Their progress
 * limits the stream time of the reading subtopology.
 */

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
 * Returns the upstream subtopologies that limit the stream time of `subtopology`. A subtopology that is both upstream
 * and downstream, as in a foreign-key join, is left out. Otherwise the two would wait for each other.
 */
export function upstreamOf(topology: Topology, subtopology: Subtopology): Subtopology[] {
  return writersOf(topology, subtopology).filter((one) => !ancestorsOf(topology, one).has(subtopology));
}

/** Whether anything in a subtopology depends on stream time. */
export function usesTime({ stores, nodes }: Subtopology): boolean {
  return stores.some(({ spec }) => spec.isTimed) || nodes.some(({ hasTimers }) => hasTimers);
}

/**
 * Returns the subtopologies whose stream time must not run ahead of their upstream tasks. A subtopology is included if
 * both conditions hold:
 * - It reads a repartition topic.
 * - It uses stream time, or a subtopology downstream of it does.
 */
export function heldSubtopologies(topology: Topology): ReadonlySet<Subtopology> {
  const concerned = topology.subtopologies.filter(usesTime).flatMap((
    one,
  ) => [one, ...ancestorsOf(topology, one)]);
  return new Set(concerned.filter((one) => upstreamOf(topology, one).length > 0));
}
