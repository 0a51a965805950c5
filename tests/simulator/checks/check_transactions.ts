/** Reads all committed records of transactions and compares them with what the clients know. */

import type { ClientOptions } from "../clients/client_context.ts";
import { Session } from "../clients/session.ts";
import { CommittedReader } from "../clients/transactions/committed_reader.ts";
import { committedPosition } from "../clients/transactions/txn_loop.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";
import type { ReadCommitted, Transactions } from "../model/transactions.ts";

/** Loops read from the topic `from` and write to the topic `to`. */
export interface TransactionalTopics {
  readonly from: KnownTopic;
  readonly to: KnownTopic;
  readonly transactions: Transactions;
}

export async function checkTransactions(options: ClientOptions, topics: TransactionalTopics): Promise<void> {
  const session = new Session(options);
  const { from, to, transactions } = topics;
  const there = new Map<string, readonly ReadCommitted[]>();
  for (const topic of [from, to]) {
    for (let partition = 0; partition < topic.partitions; partition++) {
      const reader = new CommittedReader(options.context, session, { topic, partition, rackId: "" });
      there.set(reader.place, await readAll(options, reader, transactions));
    }
  }
  transactions.checkAll(there);
  for (let partition = 0; partition < from.partitions; partition++) {
    const place = `${from.name}-${partition}`;
    let position = await committedPosition(session, { from, partition });
    while (position === null) {
      await options.platform.timers.sleep(100);
      position = await committedPosition(session, { from, partition });
    }
    transactions.checkPosition(place, position, there.get(place)!);
  }
  session.close();
}

async function readAll(
  { context, platform }: ClientOptions,
  reader: CommittedReader,
  transactions: Transactions,
): Promise<ReadCommitted[]> {
  const found: ReadCommitted[] = [];
  while (context.world.findings.first === null && !reader.isAtEnd) {
    const records = await reader.read({ maxWaitMs: 0, maxBytes: 1_000_000 });
    for (const record of records) transactions.onRead(reader.place, record);
    found.push(...records);
    if (records.length === 0 && !reader.isAtEnd) await platform.timers.sleep(100);
  }
  return found;
}
