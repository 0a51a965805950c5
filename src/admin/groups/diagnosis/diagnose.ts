/** Explains why the consumers of groups may receive no records, for `group describe`, the dashboard and `doctor`. */

import type { Cluster } from "../../../client/cluster.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { GroupFacts, GroupFinding } from "./facts.ts";
import { memberFindings } from "./members.ts";
import { offsetFindings, uncommittedPartitions } from "./offsets.ts";
import { type PartitionCounts, subscriptionFindings } from "./subscriptions.ts";
import { findBlocked, transactionFindings } from "./transactions.ts";

/** Returns the findings of each group. The number of requests does not depend on the number of groups. */
export async function diagnose(
  cluster: Cluster,
  groups: readonly Omit<GroupFacts, "uncommitted">[],
): Promise<GroupFinding[][]> {
  const counts = await partitionCounts(
    cluster,
    groups.flatMap(({ description }) => description.subscriptions?.flat() ?? []),
  );
  const uncommitted = await uncommittedPartitions(
    cluster,
    groups.map(({ description, partitions }) => ({ ...description, partitions })),
  );
  const blocked = await findBlocked(cluster, groups.flatMap(({ partitions }) => partitions));
  return groups.map((group, index) => {
    const facts = { ...group, uncommitted: uncommitted[index]! };
    return [
      ...facts.activity === undefined ? [] : memberFindings(facts.activity),
      ...subscriptionFindings(facts, counts),
      ...transactionFindings(facts.partitions, blocked),
      ...offsetFindings(facts),
    ];
  });
}

async function partitionCounts(cluster: Cluster, names: readonly string[]): Promise<PartitionCounts> {
  if (names.length === 0) return new Map();
  const { topics } = await cluster.refresh([...new Set(names)]);
  const known = topics.filter(({ errorCode }) =>
    errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    errorCode === ErrorCode.INVALID_TOPIC_EXCEPTION
  );
  return new Map(known.map(({ name, partitions }) => [name!, partitions.length]));
}
