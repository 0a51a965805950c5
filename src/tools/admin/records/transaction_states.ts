/** The state of the transactions of fetched records. */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";

/**
 * The reasons why read_committed consumers may not see a transactional record:
 * - `aborted`: its transaction was aborted.
 * - `pending`: its own transaction, or an earlier transaction in the partition, is still open.
 */
export const TRANSACTION_STATES = ["aborted", "pending"] as const;
export type TransactionState = (typeof TRANSACTION_STATES)[number];

/** Returns undefined for a committed record, and for a record outside of transactions. */
export type StateAt = (offset: number) => TransactionState | undefined;

/**
 * Finds the transaction states of records that were fetched with read_uncommitted. It fetches them again if some were
 * written in a transaction, because brokers list aborted transactions only in read_committed responses.
 */
export async function statesOf(
  cluster: Cluster,
  fetched: FetchedRecords,
): Promise<StateAt> {
  const written = fetched.batches.filter(({ isTransactional }) => isTransactional);
  const states = new Map<number, TransactionState | undefined>();
  const options = { maxBytes: fetched.sizeBytes, isolation: "read_committed", keepsAborted: true } as const;
  let stable: FetchedRecords | null | undefined;
  for (const { baseOffset } of written) {
    const offset = Math.max(baseOffset, fetched.fromOffset);
    if (stable === undefined || (stable !== null && offset >= stable.nextOffset)) {
      stable = await new RangeReader(cluster, fetched, { ...options, from: offset }).next();
    }
    states.set(baseOffset, stable === null ? "pending" : stable.isAborted(offset) ? "aborted" : undefined);
  }
  return (offset) => {
    const batch = written[partitionPoint(written.length, (index) => written[index]!.lastOffset < offset)];
    return batch !== undefined && batch.baseOffset <= offset ? states.get(batch.baseOffset) : undefined;
  };
}
