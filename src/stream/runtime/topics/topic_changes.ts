/** Detects topic changes that invalidate running tasks. The instance polls for them, and then restarts its session. */

import type { Cluster } from "../../../client/cluster.ts";
import { changelogsOf, topicsRead, type Topology } from "../../graph/topology.ts";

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
