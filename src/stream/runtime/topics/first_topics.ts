/** Finds the partitions for which `auto.offset.reset` counts: those that were there when the application began. */

import type { Cluster } from "../../../client/cluster.ts";
import type { FirstTopics } from "../../../client/group/member/options.ts";
import { internalTopics, type Topology } from "../../graph/topology.ts";
import { positionsOf } from "../state/state_checks.ts";

/**
 * An application that begins at the end commits all its positions at once. So a partition beyond them was added while it
 * was stopped, and so was a topic without one that only a pattern names. `declared` lacks the topics of patterns.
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
