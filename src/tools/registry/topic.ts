/**
 * Reads and writes the single-partition topic `_schemas`. To get the latest state, a request reads the topic to its
 * end.
 *
 * Only one node can write at a time, although there is no leader. All nodes share one transactional id, and a write has
 * three steps:
 * - The node initializes the id, unless it still has the producer of its last write. This fences the previous writer
 *   and aborts its open transaction (KIP-98).
 * - The node reads all records and decides what to write.
 * - The node commits. The commit fails if another node has fenced this node in the meantime.
 */

import type { Logger } from "../../common/core/logger.ts";
import { SCHEMAS_TOPIC } from "../../common/core/topic_names.ts";
import type { Loop } from "../../common/core/work/runner.ts";
import { SharedRuns } from "../../common/core/work/shared_runs.ts";
import { createMissingTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { TopicFollower } from "../../client/consumer/topic_follower.ts";
import { BrokerError, UnreachableError } from "../../client/errors.ts";
import { Producer } from "../../client/producer/producer.ts";
import { storeRecords } from "../../client/producer/store_records.ts";
import { Transaction } from "../../client/transactions/transaction.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { decodeRecord, encodeRecord, type RegistryRecord } from "./records.ts";
import { RegistryState } from "./state.ts";

const TRANSACTIONAL_ID = "schema-registry";
/** The transaction timeout in milliseconds, after which the brokers abort a transaction. */
const TIMEOUT_MS = 10_000;
/** The interval between checks whether a committed record is visible, in milliseconds. */
const CHECK_INTERVAL_MS = 2;

export interface TopicParts {
  readonly loop: Loop;
  readonly logger?: Pick<Logger, "warn">;
  /** Returns the client that reads the topic. Its requests must not have to wait behind a long-polling fetch. */
  readonly reading: () => Cluster;
  /** The client for produce requests, and for requests to the transaction coordinator and the controller. */
  readonly writing: () => Cluster;
  readonly replicationFactor: () => number;
}

interface Writer {
  readonly transaction: Transaction;
  readonly producer: Producer;
}

export class SchemasTopic {
  readonly #parts: TopicParts;
  #state = new RegistryState();
  /**
   * The state that records are applied to. It is the same object as `#state`, except while the topic is read from its
   * beginning.
   */
  #loadingState = new RegistryState();
  readonly #follower: TopicFollower;
  readonly #reads = new SharedRuns(() => this.#readToEnd());
  /** The offset of the last record that this node wrote, and whether that record has been read back. */
  #written: { readonly offset: number; isRead: boolean } | null = null;
  /** This node's producer. It is kept until a write fails, for example because another node has fenced it. */
  #writer: Writer | null = null;

  constructor(parts: TopicParts) {
    this.#parts = parts;
    this.#follower = new TopicFollower(SCHEMAS_TOPIC, {
      clear: () => void (this.#loadingState = new RegistryState()),
      apply: (fetched) =>
        fetched.forEachInSlices(({ offset, timestamp, key, value }) => {
          const record = decodeRecord(key, value, Number(timestamp));
          if (record?.type === "UNREADABLE") {
            parts.logger?.warn("a schema in _schemas is invalid and is not served", {
              offset,
              subject: record.subject,
              id: record.id,
            });
          }
          if (record !== null) this.#loadingState.apply(record);
          if (offset === this.#written?.offset) this.#written.isRead = true;
          return true;
        }, { loop: parts.loop, what: "reading schemas" }),
    });
  }

  /** For a process that only reads the topic, such as a command. */
  static forReading(cluster: Cluster): SchemasTopic {
    const client = () => cluster;
    return new SchemasTopic({
      loop: cluster.options,
      reading: client,
      writing: client,
      replicationFactor: () => 1,
    });
  }

  /** The registry state as of the last {@link read}. */
  get state(): RegistryState {
    return this.#state;
  }

  /** Reads the topic to its end. Afterwards, {@link state} includes everything that was committed before the call. */
  read(): Promise<void> {
    return this.#reads.run();
  }

  async #readToEnd(): Promise<void> {
    try {
      await this.#follower.read(this.#parts.reading());
    } catch (error) {
      // The topic may be missing, because it is created when the first schema is registered.
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error;
    }
    this.#state = this.#loadingState;
  }

  /**
   * Prepares a write. If this node has no transactional producer yet, creates one, which fences the producers of the
   * other nodes. Then reads the topic to its end.
   *
   * The returned `write` function stores records in one transaction. It fails if another node has fenced this node in
   * the meantime.
   */
  async take(): Promise<{ write(records: readonly RegistryRecord[]): Promise<void> }> {
    const writer = this.#writer ??= await this.#newWriter();
    await this.read();
    return { write: (records) => this.#write(writer, records) };
  }

  /**
   * Whether this node's last write is committed.
   *
   * A write that failed may still have been committed. To find out, call {@link take} before reading this value: `take`
   * ends the open transaction and reads the topic.
   */
  get hasWritten(): boolean {
    return this.#written?.isRead === true;
  }

  async #newWriter(): Promise<Writer> {
    const cluster = this.#parts.writing();
    const options = { transactionalId: TRANSACTIONAL_ID, timeoutMs: TIMEOUT_MS };
    const transaction = await Transaction.begin(cluster, options);
    const producer = new Producer(cluster, {
      transaction,
      lingerMs: 0,
      deliveryTimeoutMs: TIMEOUT_MS / 2,
      createsTopics: false,
    });
    return { transaction, producer };
  }

  async #write(writer: Writer, records: readonly RegistryRecord[]): Promise<void> {
    this.#written = null;
    try {
      if (!this.#follower.exists) await this.#create(this.#parts.writing());
      const encoded = records.flatMap(encodeRecord).map((record) => ({ ...record, partition: 0 }));
      const offsets = await storeRecords(writer.producer, SCHEMAS_TOPIC, encoded);
      this.#written = { offset: offsets.at(-1)!, isRead: false };
      await writer.transaction.commit();
      await this.#untilRead();
    } catch (error) {
      this.#writer = null;
      writer.producer.abort();
      throw error;
    }
  }

  /**
   * Polls until this node's last record can be read. A successful commit is not enough: the coordinator responds before
   * it writes the commit marker that makes the records visible.
   */
  async #untilRead(): Promise<void> {
    const { clock, timers } = this.#parts.reading().options;
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS;
    for (await this.read(); !this.hasWritten; await this.read()) {
      if (clock.monotonicMs() > deadlineMs) {
        throw new UnreachableError("timeout while reading a committed record back from _schemas");
      }
      await timers.sleep(CHECK_INTERVAL_MS);
    }
  }

  async #create(cluster: Cluster): Promise<void> {
    await cluster.refresh([]);
    await createMissingTopics(cluster, [{
      name: SCHEMAS_TOPIC,
      partitions: 1,
      replicationFactor: Math.max(1, Math.min(this.#parts.replicationFactor(), cluster.brokers.size)),
      configs: [["cleanup.policy", "compact"]],
    }]);
  }
}
