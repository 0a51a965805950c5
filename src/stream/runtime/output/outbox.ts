/**
 * Passes the output of all tasks to the writer in order, and applies custom partitioners and partition keys. While the
 * writer or a topic's metadata is not ready, records wait in an unbounded queue, and `busy` tells the tasks to pause.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import { copyOfRecord, type SinkRecord } from "../../records.ts";
import type { Writer } from "./writer.ts";

interface Waiting {
  readonly topic: string;
  readonly record: SinkRecord;
}

/** The partitioners of the topics that an application writes. */
export interface Partitioners {
  /** Undefined for a topic that a function has chosen, until {@link findHash} has resolved. */
  hashOf(topic: string): PartitionerName | undefined;
  findHash(topic: string): Promise<void>;
}

const JAVA: Partitioners = { hashOf: () => "java", findHash: () => Promise.resolve() };

export class Outbox {
  readonly #cluster: Cluster;
  readonly #writer: Writer;
  readonly #partitioners: Partitioners;
  readonly #waiting = new Deque<Waiting>();
  #sending: Promise<void> | null = null;
  /** Set to true by every send. The commit code resets it, to detect whether there is new output to commit. */
  isUsed = false;

  constructor(cluster: Cluster, writer: Writer, partitioners = JAVA) {
    this.#partitioners = partitioners;
    this.#cluster = cluster;
    this.#writer = writer;
  }

  /** Runs the record's custom partitioner if the topic's metadata is already known, so that its errors come now. */
  withPartition(topic: string, record: SinkRecord): SinkRecord {
    if (record.partitioner === undefined || this.#cluster.known(topic) === undefined) return record;
    return { ...record, partition: this.#partitioned(topic, record).partition, partitioner: undefined };
  }

  /** Sends a record. The caller may reuse the record's bytes after the call. */
  send(topic: string, record: SinkRecord): void {
    this.isUsed = true;
    if (this.#sending === null && this.#isReadyFor(topic, record)) {
      // The writer's `send` returns a promise only if the writer is not ready. It is ready here, so there is nothing to
      // await.
      void this.#writer.send(topic, this.#partitioned(topic, record));
      return;
    }
    const partitionKey = record.partitionKey?.slice();
    this.#waiting.pushLast({ topic, record: { ...copyOfRecord(record), partitionKey } });
    this.#sending ??= this.#sendWaiting();
    // Prevents an unhandled rejection. The caller gets the error through `busy`.
    this.#sending.catch(() => {});
  }

  /**
   * Null if the producer can accept more records now. Otherwise a promise to await before sending more. The promise
   * rejects if a topic is not available.
   */
  get busy(): Promise<void> | null {
    return this.#sending;
  }

  #isReadyFor(topic: string, record: SinkRecord): boolean {
    const { partitionKey, partitioner } = record;
    const isPlaced = (partitionKey ?? partitioner) === undefined || this.#cluster.known(topic) !== undefined;
    return isPlaced && !this.#lacksHash(topic, record) && this.#writer.isReadyFor(topic);
  }

  #lacksHash(topic: string, { key, partition, partitioner }: SinkRecord): boolean {
    return key !== null && (partition ?? partitioner) === undefined &&
      this.#partitioners.hashOf(topic) === undefined;
  }

  async #sendWaiting(): Promise<void> {
    for (let next = this.#waiting.takeFirst(); next !== undefined; next = this.#waiting.takeFirst()) {
      const { topic, record } = next;
      const lacksHash = this.#lacksHash(topic, record);
      if (lacksHash || (record.partitionKey ?? record.partitioner)) {
        await this.#cluster.topic(topic, { allowAutoCreate: true });
      }
      if (lacksHash) await this.#partitioners.findHash(topic);
      await this.#writer.send(topic, this.#partitioned(topic, record));
    }
    this.#sending = null;
  }

  #partitioned(topic: string, record: SinkRecord): SinkRecord & { readonly hash?: PartitionerName } {
    const { key, value, timestamp, headers, partitionKey, partitioner } = record;
    const hash = this.#partitioners.hashOf(topic) ?? "java";
    if (partitionKey === undefined && partitioner === undefined) {
      return hash === "java" ? record : { ...record, hash };
    }
    const count = this.#cluster.known(topic)!.partitions.length;
    const partition = partitioner?.(count) ?? PARTITIONERS[hash](partitionKey!, count);
    return { key, value, timestamp, headers, partition };
  }
}
