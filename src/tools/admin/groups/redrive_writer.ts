/**
 * Commits the records of a redrive together with its offset in the dead-letter topic. All redrives of a group use the
 * transactional id `GROUP.redrive`, so a new redrive fences an earlier one and aborts its unfinished transaction.
 */

import { missingJobSupport } from "../../../client/admin/jobs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import { type OffsetToCommit } from "../../../client/group/group_offsets.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { Producer } from "../../../client/producer/producer.ts";
import { storeRecords } from "../../../client/producer/store_records.ts";
import { Transaction } from "../../../client/transactions/transaction.ts";
import { asError } from "../../../common/core/errors.ts";
import type { Compression } from "./destination.ts";
import { redriveGroupOf } from "./letters.ts";
import { NO_GENERATION } from "../../../client/group/consumer_protocol.ts";

/** The size limit is high, so that only the broker's limit rejects a record. */
const PRODUCER = { createsTopics: false, maxRequestBytes: 104_857_600, deliveryTimeoutMs: 30_000 } as const;
const TRANSACTION_TIMEOUT_MS = 60_000;
const CENTURY_MS = 100 * 365 * 86_400_000;

export interface RedrivenRecords {
  readonly topic: string;
  readonly compression: Compression;
  readonly records: readonly ProducerRecord[];
}

export class RedriveWriter {
  readonly #cluster: Cluster;
  #transaction: Transaction;

  private constructor(cluster: Cluster, transaction: Transaction) {
    this.#cluster = cluster;
    this.#transaction = transaction;
  }

  /** Resolves when every earlier redrive of the group is fenced. */
  static async open(cluster: Cluster, group: string): Promise<RedriveWriter> {
    const options = { transactionalId: redriveGroupOf(group), timeoutMs: TRANSACTION_TIMEOUT_MS };
    return new RedriveWriter(cluster, await Transaction.begin(cluster, options));
  }

  /** Commits the offset and the records, or neither. Throws `BrokerError` if another redrive has fenced this one. */
  async commit(offset: OffsetToCommit, batch?: RedrivenRecords): Promise<void> {
    const { id, identity: previous } = this.#transaction;
    // Each transaction has a new producer, whose sequence numbers need a new epoch.
    const options = { transactionalId: id, timeoutMs: TRANSACTION_TIMEOUT_MS, previous };
    const transaction = this.#transaction = await Transaction.begin(this.#cluster, options);
    const producer = new Producer(this.#cluster, {
      ...PRODUCER,
      compression: batch?.compression ?? "none",
      transaction,
    });
    try {
      const committer = { groupId: id, memberId: "", generationId: NO_GENERATION, groupInstanceId: null };
      await transaction.commitOffsets(committer, [offset]);
      if (batch !== undefined) await storeRecords(producer, batch.topic, batch.records);
    } catch (error) {
      transaction.failure ??= asError(error);
      await producer.flush();
      // If the abort fails too, the next redrive or the timeout aborts the transaction.
      await transaction.abort().catch(() => {});
      throw transaction.failure;
    } finally {
      producer.abort();
    }
    await transaction.commit();
    await this.#keepFromExpiring(offset);
  }

  /** Sluice never expires these offsets. Apache Kafka does, and only a plain commit can ask it for a longer time. */
  async #keepFromExpiring(offset: OffsetToCommit): Promise<void> {
    const cluster = this.#cluster;
    if (await missingJobSupport(cluster, [...cluster.brokers.keys()][0]!) === null) return;
    const { id } = this.#transaction;
    const options = { retentionMs: CENTURY_MS };
    const [result] = await new GroupAdmin(cluster, id).commit([offset], CONSUMER_PROTOCOL, options);
    mustSucceed(`cannot store the offset of the redrive in group "${id}"`, result!);
  }
}
