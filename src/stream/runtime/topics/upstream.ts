/**
 * Finds upstream subtopologies: those that write the repartition topics that another subtopology reads. Their progress
 * limits the stream time of the reading subtopology.
 */

import { reachable } from "../../../core/collections/reachable.ts";
import type { Subtopology, Topology } from "../../graph/topology.ts";

function writersOf({ subtopologies }: Topology, { sources }: Subtopology): Subtopology[] {
  return subtopologies.filter(({ repartitions }) =>
    repartitions.some(({ topic }) => sources.includes(topic))
  );
}

function ancestorsOf(topology: Topology, subtopology: Subtopology): ReadonlySet<Subtopology> {
  return reachable(writersOf(topology, subtopology), (one) => writersOf(topology, one));
}

/**
 * Returns the upstream subtopologies that limit the stream time of `subtopology`.
 *
 * Two subtopologies can write to each other, as in a foreign-key join. They do not limit each other, because each would
 * wait for the other forever.
 */
export function upstreamOf(topology: Topology, subtopology: Subtopology): Subtopology[] {
  return writersOf(topology, subtopology).filter((one) => !ancestorsOf(topology, one).has(subtopology));
}

/** Whether an operator before `subtopology` holds results back, and then emits them with their old timestamps. */
export function getsDelayed(topology: Topology, subtopology: Subtopology): boolean {
  return [...ancestorsOf(topology, subtopology)].some(({ nodes }) => nodes.some(({ delays }) => delays));
}

/** Whether anything in a subtopology depends on stream time. */
export function usesTime({ stores, nodes }: Subtopology): boolean {
  return stores.some(({ spec }) => spec.isTimed) || nodes.some(({ hasTimers }) => hasTimers);
}

/**
 * Returns the subtopologies whose stream time is limited by the progress of their upstream tasks. Such a subtopology
 * meets both conditions:
 * - It reads a repartition topic.
 * - It uses stream time itself, or feeds a subtopology that uses stream time.
 */
export function heldSubtopologies(topology: Topology): ReadonlySet<Subtopology> {
  const concerned = topology.subtopologies.filter(usesTime).flatMap((
    one,
  ) => [one, ...ancestorsOf(topology, one)]);
  return new Set(concerned.filter((one) => upstreamOf(topology, one).length > 0));
}
