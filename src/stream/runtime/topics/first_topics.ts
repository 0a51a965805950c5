/**
 * For an application with `auto.offset.reset=latest`, finds the partitions to which that setting applies: those that
 * existed when it first started. Partitions added later, and internal topics, are read from their beginning.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FirstTopics } from "../../../client/group/member/options.ts";
import { internalTopics, type Topology } from "../../graph/topology.ts";
import { positionsOf } from "../state/state_checks.ts";

/**
 * Maps each source topic to its original partitions, or to undefined if it has none.
 *
 * An application that starts at the end commits offsets for all partitions at once. So a higher partition was added
 * later, and so was a topic without offsets that only a pattern matches. `declared` is `topology` without the topics of
 * patterns.
 */
export async function firstTopicsOf(
  cluster: Cluster,
  topology: Topology,
  declared: Topology,
): Promise<FirstTopics> {
  const positions = Map.groupBy(await positionsOf(cluster, topology.applicationId), ({ topic }) => topic);
  const internal = internalTopics(topology);
  const named = declared.subtopologies.flatMap(({ sources }) => sources);
  const firstOf = (topic: string) => {
    const known = cluster.known(topic);
    const own = positions.get(topic);
    if (known === undefined || internal.has(topic)) return undefined;
    if (own === undefined) return positions.size === 0 || named.includes(topic) ? known : undefined;
    const count = own.reduce((most, { partition }) => Math.max(most, partition + 1), 0);
    return { ...known, partitions: known.partitions.slice(0, count) };
  };
  return new Map(topology.subtopologies.flatMap(({ sources }) => sources).map((one) => [one, firstOf(one)]));
}
