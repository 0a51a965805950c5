/** Fills a cluster with the topics and groups of a company, for the tests and the benchmark of large clusters. */

import { createMissingTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { mustSucceed } from "../../src/client/errors.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import type { TopicPartition } from "../../src/client/leaders.ts";
import { findOffsets, LATEST } from "../../src/client/offsets.ts";
import { LimitedRuns } from "../../src/common/core/work/limited_runs.ts";
import { eventually } from "./eventually.ts";

const PARTITIONS_PER_TOPIC = 5;
const TOPICS_PER_REQUEST = 100;

export interface Company {
  /** Both lists are sorted. Each group has committed offset 0 in all partitions of two topics, in this order. */
  readonly topics: readonly string[];
  readonly groups: readonly string[];
}

export function partitionsOf(topics: readonly string[]): TopicPartition[] {
  return topics.flatMap((topic) =>
    Array.from({ length: PARTITIONS_PER_TOPIC }, (_, partition) => ({ topic, partition }))
  );
}

/** Size 1 has 200 topics, 1,000 partitions and 100 groups. */
export async function createCompany(cluster: Cluster, { size = 1, replicationFactor = 1 }): Promise<Company> {
  const named = (prefix: string, length: number) =>
    Array.from({ length }, (_, index) => `${prefix}-${String(index).padStart(4, "0")}`);
  const topics = named("company.orders.events", 200 * size);
  const groups = named("service", 100 * size);
  for (let at = 0; at < topics.length; at += TOPICS_PER_REQUEST) {
    const names = topics.slice(at, at + TOPICS_PER_REQUEST);
    await createMissingTopics(
      cluster,
      names.map((name) => ({ name, partitions: PARTITIONS_PER_TOPIC, replicationFactor, configs: [] })),
    );
    await eventually(async () => {
      await cluster.refresh(names);
      await findOffsets(cluster, partitionsOf(names), { timestamp: LATEST });
    });
  }
  const runs = new LimitedRuns(16);
  await Promise.all(groups.map((group, index) =>
    runs.run(async () => {
      const offsets = partitionsOf(topics.slice(2 * index, 2 * index + 2)).map((place) => ({
        ...place,
        offset: 0,
      }));
      for (const result of await new GroupAdmin(cluster, group).commit(offsets)) {
        mustSucceed(`cannot commit for ${group}`, result);
      }
    })
  ));
  return { topics, groups };
}
