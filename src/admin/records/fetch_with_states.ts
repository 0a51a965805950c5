/** Fetches records together with the state of their transactions. */

import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce, type FetchOnceOptions } from "../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";

/**
 * The reasons why readers of committed records do not see a record of a transaction. `pending` means that the
 * transaction is open, or that an open transaction comes before it in the partition.
 */
export const TRANSACTION_STATES = ["aborted", "pending"] as const;
export type TransactionState = (typeof TRANSACTION_STATES)[number];

export interface FetchedWithStates {
  readonly fetched: FetchedRecords;
  /** Undefined for a committed record, and for a record outside of transactions. */
  stateAt(offset: number): TransactionState | undefined;
}

/**
 * Returns the same records as `fetchOnce`, and throws its errors. A broker names the aborted transactions only to
 * readers of committed records, so the log is read as such a reader up to the last stable offset.
 */
export async function fetchWithStates(
  cluster: Cluster,
  place: TopicPartition,
  options: FetchOnceOptions,
): Promise<FetchedWithStates> {
  const keepsAborted = options.isolation === "read_uncommitted";
  const stable = await fetchOnce(cluster, place, { ...options, isolation: "read_committed", keepsAborted });
  if (!keepsAborted || !stable.isEmpty || options.offset < stable.endOffset) {
    return { fetched: stable, stateAt: (offset) => stable.isAborted(offset) ? "aborted" : undefined };
  }
  const fetched = await fetchOnce(cluster, place, options);
  return { fetched, stateAt: (offset) => fetched.isTransactional(offset) ? "pending" : undefined };
}
