/** Starts, commits and aborts the transaction in which `sluice produce --transaction` sends its records. */

import { uuidFromRandom } from "../../core/bytes/uuid.ts";
import type { Cluster } from "../../client/cluster.ts";
import { Transaction } from "../../client/transactions/transaction.ts";
import type { Random } from "../../platform/platform.ts";

/** The transaction timeout in milliseconds. It equals the brokers' default `transaction.max.timeout.ms`. */
const TIMEOUT_MS = 900_000;

/** Starts a transaction with an unused id. */
export async function beginTransaction(cluster: Cluster, random: Random): Promise<Transaction> {
  const transactionalId = `sluice-produce-${uuidFromRandom((length) => random.bytes(length))}`;
  return await Transaction.begin(cluster, { transactionalId, timeoutMs: TIMEOUT_MS });
}

/** Commits the transaction if `shouldCommit` is true, and aborts it otherwise. */
export async function endTransaction(transaction: Transaction, shouldCommit: boolean): Promise<void> {
  if (shouldCommit) return await transaction.commit();
  // A failed abort is ignored: the coordinator aborts the transaction after the timeout, or has already done so.
  await transaction.abort().catch(() => {});
}

/** Waits for `work`. If it fails, aborts the transaction and rethrows the error. */
export async function orAbort(transaction: Transaction | undefined, work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (transaction !== undefined) await endTransaction(transaction, false);
    throw error;
  }
}
