/** Finds the topics whose equal keys must be in the same partition, because one task has to get them all. */

import { mergedLists } from "../../common/core/collections/lists.ts";
import { Flow } from "./flow.ts";
import { joinedIn, repartitionOf, type Topology } from "./topology.ts";

export interface KeyGroup {
  /** The topics whose producers choose the partitions. */
  readonly sources: readonly string[];
  /** The repartition topics whose keys the application places by a hash. */
  readonly own: readonly string[];
  /** False if the topics meet only in a sink, where keys from two tasks are just written in another order. */
  readonly hasState: boolean;
}

/**
 * Returns the groups of topics that feed the same join, keyed store or sink. A group that meets only in a sink is
 * returned only if it has both a source topic and a hashed repartition topic.
 */
export function keyGroupsOf(topology: Topology): KeyGroup[] {
  const meetings = [...new Flow(topology).topicsByKeyedNode()];
  const withState = [
    ...joinedIn(topology),
    ...meetings.filter(([{ stores }]) => stores.length > 0).map(([, topics]) => topics),
  ];
  const ofSinks = meetings.map(([, topics]) => topics.filter((topic) => !withState.flat().includes(topic)));
  return [withState, ofSinks].flatMap((lists) =>
    mergedLists(lists).map((topics): KeyGroup => ({
      sources: topics.filter((topic) => !repartitionOf(topology, topic)),
      own: topics.filter((topic) => {
        const { repartition } = repartitionOf(topology, topic) ?? {};
        return repartition !== undefined && !repartition.hasPartitioner;
      }),
      hasState: lists === withState,
    }))
  ).filter(({ sources, own, hasState }) => hasState || (sources.length > 0 && own.length > 0));
}
