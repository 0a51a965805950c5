/** Fetches records together with the state of their transactions. */

import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce, type FetchOnceOptions } from "../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { partitionPoint } from "../../core/collections/lists.ts";

/**
 * The reasons why read_committed consumers may not see a transactional record:
 * - `aborted`: its transaction was aborted.
 * - `pending`: its own transaction, or an earlier transaction in the partition, is still open.
 */
export const TRANSACTION_STATES = ["aborted", "pending"] as const;
export type TransactionState = (typeof TRANSACTION_STATES)[number];

export interface FetchedWithStates {
  readonly fetched: FetchedRecords;
  /** Undefined for a committed record, and for a record outside of transactions. */
  stateAt(offset: number): TransactionState | undefined;
}

/**
 * Like `fetchOnce`, but also reports the transaction state of each record. Throws the same errors.
 *
 * Brokers list aborted transactions only in read_committed responses. So records below the last stable offset are
 * fetched with read_committed, even if the caller asks for read_uncommitted.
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

/**
 * Finds the transaction states of records that were fetched with read_uncommitted. It fetches them again if some were
 * written in a transaction.
 */
export async function statesOf(
  cluster: Cluster,
  fetched: FetchedRecords,
): Promise<FetchedWithStates["stateAt"]> {
  const written = fetched.batches.filter(({ isTransactional }) => isTransactional);
  const states = new Map<number, TransactionState | undefined>();
  const options = { maxBytes: fetched.sizeBytes, isolation: "read_committed", keepsAborted: true } as const;
  let stable: FetchedRecords | undefined;
  for (const { baseOffset, lastOffset } of written) {
    const offset = Math.max(baseOffset, fetched.fromOffset);
    if (stable === undefined || (offset >= stable.nextOffset && offset < stable.endOffset)) {
      stable = await fetchOnce(cluster, fetched, { ...options, offset });
    }
    const isKnown = lastOffset < stable.nextOffset && !stable.isEmpty;
    states.set(baseOffset, !isKnown ? "pending" : stable.isAborted(offset) ? "aborted" : undefined);
  }
  return (offset) => {
    const batch = written[partitionPoint(written.length, (index) => written[index]!.lastOffset < offset)];
    return batch !== undefined && batch.baseOffset <= offset ? states.get(batch.baseOffset) : undefined;
  };
}
