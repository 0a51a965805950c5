/** The check of `sluice doctor` for a busy topic whose only partition keeps it on one broker, and so on one CPU core. */

import type { LogDirDescription } from "../../../client/admin/cluster.ts";
import type { TopicMetadata } from "../../../client/cluster.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import type { Finding } from "./finding.ts";

/** Less traffic than this does not count as load. */
const MIN_BYTES_PER_SECOND = 1024 * 1024;

/** Reports each such topic that has more than one broker's even share of the traffic. */
export function busyTopicFindings(
  dirs: readonly LogDirDescription[],
  topics: readonly TopicMetadata[],
): Finding[] {
  const brokers = new Set(dirs.map(({ brokerId }) => brokerId)).size;
  const partitionsOf = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const leaders = dirs.flatMap(({ replicas }) => replicas)
    .filter(({ topic, partition, brokerId }) => partitionsOf.get(topic)?.[partition]?.leaderId === brokerId)
    .map(({ topic, storage }) => ({ topic, rate: storage?.bytesPerSecond ?? 0 }));
  const limit = Math.max(MIN_BYTES_PER_SECOND, sum(leaders.map(({ rate }) => rate)) / brokers);
  return leaders.filter(({ topic, rate }) => rate > limit && partitionsOf.get(topic)!.length === 1)
    .map(({ topic, rate }) => ({
      status: "note",
      check: `load of ${topic}`,
      detail:
        `the topic has one partition, so one CPU core serves its ${
          humanBytes(rate)
        }/s; to use all brokers, run ` +
        `"sluice topic alter ${topic} --partitions ${brokers}", which sends some keys to other partitions`,
    }));
}
