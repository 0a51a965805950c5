/** Explains why the consumers of groups may receive no records, for `group describe`, the dashboard and `doctor`. */

import type { Cluster } from "../../../../client/cluster.ts";
import { subscribedTopics } from "../../../../client/group/group_admin.ts";
import { runSteps } from "../../../../common/core/work/runner.ts";
import { mapSteps } from "../../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { GroupFacts, GroupFinding } from "./facts.ts";
import { fetchFindings } from "./fetches.ts";
import { memberFindings } from "./members.ts";
import { positionsToRead, progressFindings, readNextBatches } from "./progress.ts";
import { offsetFindings, uncommittedPartitions } from "./offsets.ts";
import { type PartitionCounts, subscriptionFindings } from "./subscriptions.ts";
import { findBlocked, mayReadCommitted, transactionFindings } from "./transactions.ts";

/** Returns the findings of each group. Only share groups, and groups that do not advance, cost requests of their own. */
export async function diagnose(
  cluster: Cluster,
  groups: readonly Omit<GroupFacts, "uncommitted">[],
): Promise<GroupFinding[][]> {
  const counts = await partitionCounts(
    cluster,
    groups.flatMap(({ description }) => subscribedTopics(description)),
  );
  const uncommitted = await uncommittedPartitions(
    cluster,
    groups.map(({ description, partitions }) => ({ ...description, partitions })),
  );
  const mayBeBlocked = await Promise.all(
    groups.map(({ description }) => mayReadCommitted(cluster, description)),
  );
  const blocked = await findBlocked(
    cluster,
    groups.flatMap(({ partitions }, index) => mayBeBlocked[index] ? partitions : []),
  );
  const allFacts = groups.map((group, index) => ({ ...group, uncommitted: uncommitted[index]! }));
  const work = { loop: cluster.options, what: "diagnosis of groups" };
  const positions = await runSteps(mapSteps(allFacts, positionsToRead), work);
  const batchAt = await readNextBatches(cluster, positions.flat());
  const findings = mapSteps(allFacts, (facts, index) => [
    ...facts.activity === undefined ? [] : memberFindings(facts.activity),
    ...subscriptionFindings(facts, counts),
    ...mayBeBlocked[index] ? transactionFindings(facts.partitions, blocked) : [],
    ...offsetFindings(facts),
    ...fetchFindings(facts),
    ...progressFindings(facts, batchAt),
  ]);
  return await runSteps(findings, work);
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
