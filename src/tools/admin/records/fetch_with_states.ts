/** Fetches records together with the state of their transactions. */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { type RangeOptions, RangeReader } from "../../../client/consumer/range_reader.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";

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
 * Reads the first piece of a range, with the transaction state of each record. Returns null at the end of the log.
 *
 * Brokers list aborted transactions only in read_committed responses. So records below the last stable offset are
 * fetched with read_committed, even if the caller asks for read_uncommitted.
 */
export async function fetchWithStates(
  cluster: Cluster,
  place: TopicPartition,
  options: Omit<RangeOptions, "to">,
): Promise<FetchedWithStates | null> {
  const keepsAborted = options.isolation === "read_uncommitted";
  const stable = await new RangeReader(cluster, place, {
    ...options,
    isolation: "read_committed",
    keepsAborted,
  }).next();
  if (stable !== null) {
    return { fetched: stable, stateAt: (offset) => stable.isAborted(offset) ? "aborted" : undefined };
  }
  const fetched = keepsAborted ? await new RangeReader(cluster, place, options).next() : null;
  return fetched && { fetched, stateAt: (offset) => fetched.isTransactional(offset) ? "pending" : undefined };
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
