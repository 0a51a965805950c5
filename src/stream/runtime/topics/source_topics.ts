/** Finds the topics and partitions that an application reads, and notices when they change. */

import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { FirstTopics } from "../../../client/group/member/options.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { changelogsOf, internalTopics, matches, topicsRead, type Topology } from "../../graph/topology.ts";
import type { StreamOptions } from "../options.ts";
import { positionsOf } from "../state/state_checks.ts";

// Finds the topics that match the patterns of an application.

/**
 * The topology with the currently matching topics added to its sources. Throws {@link UsageError} when a pattern
 * matches no topic.
 */
export async function withMatchingTopics(cluster: Cluster, options: StreamOptions): Promise<Topology> {
  const { topology, deadLetterTopic, lateTopic } = options;
  if (topology.subtopologies.every(({ patterns }) => patterns.length === 0)) return topology;
  const names = (await listTopics(cluster)).map(({ name }) => name).sort()
    .filter((name) => name !== deadLetterTopic && name !== lateTopic);
  const subtopologies = topology.subtopologies.map((subtopology) => {
    const found = subtopology.patterns.flatMap((pattern) => {
      const matching = names.filter((name) => matches(topology, pattern, name));
      if (matching.length === 0) throw new UsageError(`no topic matches ${pattern}`);
      return matching;
    });
    return { ...subtopology, sources: [...new Set([...subtopology.sources, ...found])] };
  });
  const sources = subtopologies.flatMap((one) => one.sources);
  const twice = sources.find((topic, index) => sources.indexOf(topic) !== index);
  if (twice !== undefined) {
    throw new UsageError(
      `topic "${twice}" matches a pattern and is also read by another stream; only one stream may read it`,
    );
  }
  return { ...topology, subtopologies };
}

// Detects topic changes that invalidate running tasks. The instance polls for them, and then restarts its session.

/**
 * Notes the topics as `cluster` knows them now. The returned function tells whether a source has more partitions since,
 * or a changelog was created again.
 *
 * A source that was created again is no such change. Its reader notices that, and must not commit its old positions.
 */
export function watchTopics(cluster: Cluster, topology: Topology): () => Promise<boolean> {
  const changelogs = changelogsOf(topology).map(({ topic }) => topic);
  const before = new Map([...topicsRead(topology), ...changelogs].map((name) => [name, cluster.known(name)]));
  return async () => {
    await cluster.refresh([...before.keys()]);
    return [...before].some(([name, then]) => {
      const now = cluster.known(name);
      if (then === undefined || now === undefined) return false;
      if (now.topicId !== then.topicId) return changelogs.includes(name);
      return now.partitions.length > then.partitions.length;
    });
  };
}

// For an application with `auto.offset.reset=latest`, finds the partitions to which that setting applies: those that
// existed when it first started. Partitions added later, and internal topics, are read from their beginning.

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
