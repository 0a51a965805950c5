/**
 * Aborts the open transactions of dead instances. Such a transaction blocks the reading of committed offsets and
 * changelogs. Without the abort, other instances would wait until the transaction times out.
 *
 * The group leader does this each time it assigns tasks.
 */

import { abortTransaction, listTransactions } from "../../../client/admin/transactions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { Retries } from "../../../common/platform/time/retries.ts";

/**
 * The transaction timeout in the request that aborts a dead instance's transaction, in milliseconds. Any valid value
 * will do, because that transactional id is never used again. It is also the time limit for retries.
 */
const TIMEOUT_MS = 60_000;

/** Creates a unique transactional id: the application id followed by a random UUID. */
export function newTransactionalId(applicationId: string, random: Random): string {
  return `${applicationId}-${uuidFromRandom((length) => random.bytes(length))}`;
}

/** A generation of the application's group. */
export interface Generation {
  /** The transactional ids of all members of this group generation. */
  readonly living: ReadonlySet<string>;
  /**
   * Returns false once the group has moved to a newer generation. The leader of that generation is then responsible for
   * aborting abandoned transactions.
   */
  readonly isCurrent: () => boolean;
}

/** Aborts the application's open transactions that belong to no current member. Runs in the background. */
export function endAbandoned(cluster: Cluster, applicationId: string, generation: Generation): void {
  void (async () => {
    // Retries only for a limited time, because the brokers abort the transactions anyway when they time out.
    const retries = new Retries(cluster.options, { timeoutMs: TIMEOUT_MS });
    do {
      try {
        return await abortAll(cluster, applicationId, generation);
      } catch (error) {
        cluster.options.logger.debug("could not abort old transactions", { reason: messageOf(error) });
      }
    } while (generation.isCurrent() && await retries.next());
  })();
}

async function abortAll(
  cluster: Cluster,
  applicationId: string,
  { living, isCurrent }: Generation,
): Promise<void> {
  // Recognizes this application's transactional ids by prefix and length. The prefix is not enough: the ids of
  // application "orders-eu" also begin with "orders-".
  const { length } = newTransactionalId(applicationId, cluster.options.random);
  for (const { transactionalId } of await listTransactions(cluster, { states: ["Ongoing"] })) {
    const isOurs = transactionalId.startsWith(`${applicationId}-`) && transactionalId.length === length;
    if (!isCurrent()) return;
    if (!isOurs || living.has(transactionalId)) continue;
    cluster.options.logger.debug("aborting the transaction of a dead instance", { transactionalId });
    await abortTransaction(cluster, { transactionalId, timeoutMs: TIMEOUT_MS });
  }
}
