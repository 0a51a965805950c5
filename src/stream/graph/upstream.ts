/**
 * Finds upstream subtopologies: those that write the repartition topics that another subtopology reads. Their progress
 * limits the stream time of the reading subtopology.
 */

import { reachable } from "../../common/core/collections/reachable.ts";
import { Flow, holdsBack } from "./flow.ts";
import type { Node } from "./node.ts";
import { type Subtopology, topicOf, type Topology } from "./topology.ts";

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

/**
 * Whether `subtopology` gets results that an operator has held back, and has then emitted with their old timestamps.
 * Delays in other branches of the upstream tasks do not count.
 */
export function getsDelayed(topology: Topology, subtopology: Subtopology): boolean {
  const flow = new Flow(topology);
  const delays = [...ancestorsOf(topology, subtopology)].flatMap(({ nodes }) => nodes).filter(holdsBack);
  return flow.behind(delays).some((node) => node.source !== undefined && subtopology.nodes.includes(node));
}

const hasProcessor = ({ nodes }: Subtopology) => nodes.some(({ hasTimers }) => hasTimers);

/**
 * How far the stream time of `subtopology` stays behind that of its upstream tasks, so that the results which these
 * still hold back are not late. The timers of a processor follow its records, so its time does not stay behind.
 */
export function delayBefore(topology: Topology, subtopology: Subtopology): number {
  if (hasProcessor(subtopology)) return 0;
  const longest = new Map<Node, number>();
  // The largest sum of delays on a way from `node` to the subtopology; -Infinity if there is no way.
  const from = (node: Node): number => {
    const { sink, children, delayMs = 0 } = node;
    if (sink?.repartition && subtopology.sources.includes(topicOf(topology.applicationId, sink))) {
      return delayMs;
    }
    if (!longest.has(node)) longest.set(node, delayMs + Math.max(...children.map(from)));
    return longest.get(node)!;
  };
  return Math.max(0, ...upstreamOf(topology, subtopology).flatMap(({ nodes }) => nodes.map(from)));
}

/** Whether a {@link delayBefore} keeps the stream time of `subtopology` back: its own, or one further upstream. */
export function hasDelayedStreamTime(topology: Topology, subtopology: Subtopology): boolean {
  if (hasProcessor(subtopology)) return false;
  return delayBefore(topology, subtopology) > 0 ||
    upstreamOf(topology, subtopology).some((one) => hasDelayedStreamTime(topology, one));
}

/** Whether anything in a subtopology depends on stream time. */
export function usesTime({ stores, nodes }: Subtopology): boolean {
  return stores.some(({ spec }) => spec.isTimed) || nodes.some(({ hasTimers }) => hasTimers);
}

/**
 * Returns the subtopologies whose stream time is limited by the progress of their upstream tasks. Such a subtopology
 * meets both conditions:
 * - It reads a repartition topic whose writer is not in a cycle with it.
 * - It uses stream time itself, or feeds a subtopology that uses stream time.
 */
export function heldSubtopologies(topology: Topology): ReadonlySet<Subtopology> {
  const concerned = topology.subtopologies.filter(usesTime).flatMap((
    one,
  ) => [one, ...ancestorsOf(topology, one)]);
  return new Set(concerned.filter((one) => upstreamOf(topology, one).length > 0));
}
