/** Finds the open transactions that stop a group's consumers if they read with `read_committed`. */

import { topicsAllowing } from "../../../../client/admin/access/permissions.ts";
import { describeConfigs } from "../../../../client/admin/configs.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import {
  BrokerError,
  isConnectionError,
  NotServedError,
  UnreachableError,
} from "../../../../client/errors.ts";
import type { GroupDescription } from "../../../../client/group/group_admin.ts";
import type { PartitionLag } from "../../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../../client/group/start_offsets.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import { LATEST, reachableOffsets } from "../../../../client/offsets.ts";
import { ConfigResourceType } from "../../../../common/protocol/config_resources.ts";
import { firstOf } from "../../../../common/core/text/amounts.ts";
import { inWords } from "../../../../common/core/text/durations.ts";
import { AclOperation } from "../../../../common/security/acl/names.ts";
import { type OpenTransaction, openTransactions } from "../../open_transactions.ts";
import { type GroupFinding, LASTING_MS, MAX_NAMES } from "./facts.ts";

export interface BlockedPartitions {
  /** The last stable offset of each partition that has an open transaction, by `keyOf`. */
  readonly stableOffsets: ReadonlyMap<string, number>;
  /** The long-running transactions, as far as the user may see them. */
  readonly transactions: readonly OpenTransaction[];
  readonly nowMs: number;
}

/** A share group has its isolation level in its config. For other groups, or without permission, it is unknown. */
export async function mayReadCommitted(
  cluster: Cluster,
  { groupId, protocolType }: GroupDescription,
): Promise<boolean> {
  if (protocolType !== SHARE_PROTOCOL) return true;
  try {
    const configs = await describeConfigs(cluster, { type: ConfigResourceType.GROUP, name: groupId });
    return configs.find(({ name }) => name === "share.isolation.level")?.value !== "read_uncommitted";
  } catch (error) {
    if (error instanceof BrokerError) return true;
    throw error;
  }
}

/** Costs one request for each leader of a lagging partition, and more only if a transaction is open there. */
export async function findBlocked(
  cluster: Cluster,
  partitions: readonly PartitionLag[],
): Promise<BlockedPartitions> {
  const lagging = [
    ...new Map(partitions.filter(({ lag, endOffset }) => lag && endOffset).map((one) => [keyOf(one), one]))
      .values(),
  ];
  const stable = await reachableOffsets(cluster, lagging, LATEST, "read_committed");
  const blocked = lagging.filter((one) => (stable.get(keyOf(one)) ?? Infinity) < one.endOffset!);
  const readable = await topicsAllowing(cluster, blocked.map(({ topic }) => topic), AclOperation.READ);
  const transactions = await transactionsIn(cluster, blocked.filter(({ topic }) => readable.has(topic)));
  const named = new Set(transactions?.flatMap(({ holds }) => holds.map(keyOf)));
  // If a successful lookup does not list a partition, its transaction has only just begun.
  const reported = blocked.filter((one) =>
    transactions === null || !readable.has(one.topic) || named.has(keyOf(one))
  );
  return {
    stableOffsets: new Map(reported.map((one) => [keyOf(one), stable.get(keyOf(one))!])),
    transactions: transactions ?? [],
    nowMs: cluster.brokerWallMs(),
  };
}

/** Returns null if the lookup fails. The finding then lacks only the name of the transaction. */
async function transactionsIn(
  cluster: Cluster,
  blocked: readonly PartitionLag[],
): Promise<OpenTransaction[] | null> {
  if (blocked.length === 0) return [];
  try {
    return await openTransactions(cluster, blocked);
  } catch (error) {
    const isUnavailable = [BrokerError, UnreachableError, NotServedError].some((type) =>
      error instanceof type
    );
    if (isUnavailable || isConnectionError(error)) return null;
    throw error;
  }
}

export function* transactionFindings(
  partitions: readonly PartitionLag[],
  { stableOffsets, transactions, nowMs }: BlockedPartitions,
): Generator<GroupFinding> {
  // A group that has committed beyond the last stable offset reads uncommitted records.
  const held = partitions.filter((one) =>
    (one.committedOffset ?? 0) <= (stableOffsets.get(keyOf(one)) ?? -Infinity)
  );
  if (held.length === 0) return;
  const blockers = new Map(transactions.flatMap((one) => one.holds.map((place) => [keyOf(place), one])));
  const oldestFirst = [...Map.groupBy(held, (one) => blockers.get(keyOf(one)))].sort(([a], [b]) =>
    (a?.startMs ?? nowMs) - (b?.startMs ?? nowMs)
  );
  for (const [transaction, places] of oldestFirst.slice(0, MAX_NAMES)) {
    const openMs = nowMs - (transaction?.startMs ?? nowMs);
    const what = transaction?.transactionalId
      ? `transaction "${transaction.transactionalId}", open for ${inWords(openMs)},`
      : "an open transaction";
    const where = firstOf(
      places.map((one) => `${keyOf(one)} at offset ${stableOffsets.get(keyOf(one))}`),
      MAX_NAMES,
    );
    const command = `sluice transaction list${transaction?.transactionalId === null ? " --hanging" : ""}`;
    const text =
      `${what} holds back consumers with isolation.level=read_committed in ${where}; see "${command}"`;
    yield { kind: "open-transaction", text, mayBeNormal: openMs < LASTING_MS };
  }
  if (oldestFirst.length <= MAX_NAMES) return;
  const text = `only the oldest ${MAX_NAMES} of ${oldestFirst.length} blocking transactions are listed`;
  yield { kind: "open-transaction", text, mayBeNormal: true };
}
