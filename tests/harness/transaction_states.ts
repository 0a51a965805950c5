/** Records in every state of a transaction. */

import type { Cluster } from "../../src/client/cluster.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/utf8.ts";

/**
 * Writes the keys "committed", "aborted", "open" and "plain" to partition 0. The third transaction stays open, and the
 * last record is outside of transactions.
 */
export async function writeTransactions(
  cluster: Cluster,
  topic: string,
  transactionalId: string,
): Promise<void> {
  const producer = await TransactionalProducer.init(cluster, { transactionalId, timeoutMs: 600_000 });
  const recordOf = (key: string) => ({ key: encodeUtf8(key), value: null, partition: 0 });
  const write = (key: string) => {
    producer.begin();
    return new Promise((resolve) => void producer.send(topic, recordOf(key), resolve));
  };
  await write("committed");
  await producer.commit();
  await write("aborted");
  await producer.abort();
  await write("open");
  const plain = new Producer(cluster);
  await plain.send(topic, recordOf("plain"));
  await plain.close();
}
