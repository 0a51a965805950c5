/**
 * Produces the records of a REST request, with or without a transaction. Each record's outcome is "done", "refused"
 * (certainly not stored) or "unknown" (possibly stored).
 */

import { abortTransaction } from "../../../client/admin/transactions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { ProducerOptions, RecordResult } from "../../../client/producer/options.ts";
import { Producer } from "../../../client/producer/producer.ts";
import { withPinnedTopics } from "../../../client/transactions/pinned_topics.ts";
import { Transaction } from "../../../client/transactions/transaction.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { asError } from "../../../common/core/errors.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import { Problem, problemOf } from "../problem.ts";
import type { InputRecord } from "./input_record.ts";

/** The transaction timeout in milliseconds, after which the brokers abort a transaction. */
const TRANSACTION_TIMEOUT_MS = 30_000;

/** The result of one record. As a problem, a refusal has a status below 500, and an unknown outcome 500 or more. */
export type SendResult = RecordResult & { readonly outcome: "done" | "refused" | "unknown" };

/** A record and the topic that it is for. */
export interface Addressed {
  readonly topic: string;
  readonly record: InputRecord;
}

/**
 * Rejects writes to the topic of deployed applications. Brokers run the code in it, and the HTTP port may be open
 * without authentication even when the Kafka listeners are not.
 */
export function mustBeSendable(topic: string): void {
  if (topic !== APPLICATIONS_TOPIC) return;
  throw new Problem(403, `topic "${topic}" cannot be written over HTTP; use "sluice stream deploy"`);
}

/**
 * Stores records, and returns the result of each. Throws if none is done. The error is then a refusal only if all
 * records were refused, because a caller may send refused records again.
 */
export async function sendRecords(
  producer: Pick<Producer, "send">,
  topic: string,
  records: readonly InputRecord[],
): Promise<SendResult[]> {
  mustBeSendable(topic);
  const results = await sendAll(producer, records.map((record) => ({ topic, record })));
  if (results.some(({ outcome }) => outcome === "done")) return results;
  throw (results.find(({ outcome }) => outcome === "unknown") ?? results[0]!).error;
}

/** Stores all records in one transaction and commits it. On an error, aborts the transaction and rethrows the error. */
export async function sendAtomically(
  cluster: Cluster,
  records: readonly Addressed[],
  { transactionalId, ...options }: Pick<ProducerOptions, "createsTopics" | "maxRequestBytes"> & {
    readonly transactionalId: string;
  },
): Promise<SendResult[]> {
  for (const { topic } of records) mustBeSendable(topic);
  const topics = [...new Set(records.map(({ topic }) => topic))];
  return await withPinnedTopics(
    cluster,
    { topics, createsTopics: options.createsTopics },
    async (checkTopics) => {
      const transaction = await Transaction.begin(cluster, {
        transactionalId,
        timeoutMs: TRANSACTION_TIMEOUT_MS,
        onUnknownPartition: checkTopics,
      });
      const deliveryTimeoutMs = transaction.timeoutMs / 2;
      const producer = new Producer(cluster, { ...options, transaction, lingerMs: 0, deliveryTimeoutMs });
      try {
        const results = await sendAll(producer, records);
        await checkTopics();
        const failed = results.find(({ error }) => error !== null);
        if (failed?.error) throw failed.error;
        await transaction.commit();
        return results;
      } catch (error) {
        await transaction.abort().catch(() => {});
        throw error;
      } finally {
        producer.abort();
      }
    },
  );
}

/** Aborts the open transaction of an id, if it has one, and fences its requests that are still on their way. */
export async function abortSending(cluster: Cluster, transactionalId: string): Promise<void> {
  await abortTransaction(cluster, { transactionalId, timeoutMs: TRANSACTION_TIMEOUT_MS });
}

/**
 * Sends each record to its partition, and a tombstone also to those in `alsoIn`. Superseded records go first, so that
 * compaction keeps the newer ones. A record's result is its first failure, or else that of its own partition.
 */
function sendAll(producer: Pick<Producer, "send">, records: readonly Addressed[]): Promise<SendResult[]> {
  const { promise, resolve } = Promise.withResolvers<SendResult[]>();
  const results = new Array<SendResult>(records.length);
  let pending = sum(records.map(({ record }) => 1 + (record.alsoIn?.length ?? 0)));
  const send = (topic: string, record: InputRecord, index: number, isOwn: boolean) => {
    const onResult = (result: RecordResult) => {
      if (!results[index]?.error && (isOwn || result.error !== null)) results[index] = withOutcome(result);
      if (--pending === 0) resolve(results);
    };
    // `send` rejects when the topic is unavailable. That is the result of this record; earlier ones may be stored.
    producer.send(topic, record, onResult)?.catch((error) =>
      onResult({ partition: -1, offset: -1, logAppendTimeMs: -1, error: asError(error) })
    );
  };
  for (const isEarly of [true, false]) {
    records.forEach(({ topic, record }, index) => {
      if ((record.isSuperseded === true) !== isEarly) return;
      send(topic, record, index, true);
      record.alsoIn?.forEach((partition) => send(topic, { ...record, partition }, index, false));
    });
  }
  return promise;
}

function withOutcome({ partition, offset, logAppendTimeMs, error, mayBeStored }: RecordResult): SendResult {
  if (error === null) return { partition, offset, logAppendTimeMs, error, outcome: "done" };
  const place = { partition, offset, logAppendTimeMs };
  const { status, message, facts } = problemOf(error);
  if (status >= 500) return { ...place, error, outcome: "unknown" };
  if (!mayBeStored) return { ...place, error, outcome: "refused" };
  const unknown = new Problem(503, `${message}; an earlier attempt may have stored the record`, facts);
  return { ...place, error: unknown, outcome: "unknown" };
}
