/** Finds the topics that match the patterns of an application. */

import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { matches, type Topology } from "../../graph/topology.ts";
import type { StreamOptions } from "../options.ts";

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
