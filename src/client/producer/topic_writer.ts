/** The partitions of one topic that a producer writes to, and the choice among them. */

import { UsageError } from "../../common/core/errors.ts";
import type { Random } from "../../common/platform/platform.ts";
import type { TopicMetadata } from "../cluster.ts";
import { PARTITIONERS, StickyPartitioner } from "../partitioner.ts";
import type { ProducerOptions, ProducerRecord } from "./options.ts";
import { PartitionQueue } from "./queue.ts";

export class TopicWriter {
  readonly name: string;
  /**
   * A queue for each partition that the topic ever had. None is removed, because a new queue would repeat sequence
   * numbers, and a broker that still knows them would drop its records as duplicates.
   */
  readonly queues: PartitionQueue[] = [];
  topicId = "";
  partitionCount = 0;
  /** Records wait for a lookup unless the topic exists. The lookup of a doubted topic does not create it. */
  state: "exists" | "doubted" | "missing" = "exists";
  /** True after the cluster was replaced, until the topic is found in the new one. */
  isOfFormerCluster = false;
  readonly sticky: StickyPartitioner;
  readonly #options: ProducerOptions;
  /** Partitions that have a leader. */
  #usable: readonly number[] = [];
  /** When the topic was last looked up for a record, on the monotonic clock. */
  openedMs = 0;

  constructor(name: string, options: ProducerOptions, random: Random) {
    this.name = name;
    this.#options = options;
    this.sticky = new StickyPartitioner(random, options.batchBytes);
  }

  /** Whether the topic has no pending batch, and has not been used since `sinceMs`. */
  isIdleSince(sinceMs: number): boolean {
    return this.openedMs < sinceMs &&
      this.queues.every(({ waiting, inFlight, storedMs }) =>
        waiting.size + inFlight.length === 0 && storedMs < sinceMs
      );
  }

  /** Takes over the topic's partitions. Their number shrinks only with a new topic id; otherwise the metadata is stale. */
  update({ topicId, partitions }: TopicMetadata): void {
    this.partitionCount = Math.max(topicId === this.topicId ? this.partitionCount : 0, partitions.length);
    this.topicId = topicId;
    this.state = "exists";
    this.#usable = partitions.filter((one) => one.leaderId >= 0).map((one) => one.index);
    this.sticky.moveOn();
    while (this.queues.length < this.partitionCount) {
      this.queues.push(new PartitionQueue(this.name, this.queues.length, this.#options));
    }
    for (const queue of this.queues) queue.useTopicId(topicId);
  }

  /**
   * Chooses the partition of a record that is `bytes` long. Throws if the caller's partitioner throws or returns an
   * invalid partition. A partition that the record names is returned unchecked.
   */
  partitionOf(record: ProducerRecord, bytes: number): number {
    const count = this.partitionCount;
    if (record.partition !== undefined) return record.partition;
    const { partitioner } = this.#options;
    const chosen = partitioner === undefined
      ? record.key === null ? null : PARTITIONERS[record.hash ?? "java"](record.key, count)
      : partitioner(record, this.name, count);
    if (chosen === null) return this.sticky.next(bytes, this.#usable, count);
    if (Number.isInteger(chosen) && chosen >= 0 && chosen < count) return chosen;
    throw new UsageError(
      `the partitioner returned ${chosen} for topic "${this.name}"; expected an integer from 0 to ${
        count - 1
      }`,
    );
  }
}
