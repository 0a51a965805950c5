/**
 * Writes the batches of pipelined Produce requests with one system call for each partition.
 *
 * A group holds the requests that one read from a socket has returned. It is filled and written without yielding, and
 * before any of its responses is encoded. So no request waits for a later one to arrive, and no other code runs while a
 * log has staged batches.
 *
 * Waiting for the end of the event-loop iteration would also combine the batches of several connections, but costs a
 * single request more CPU time than it saves for many.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { refused } from "../../log/append/log_appender.ts";
import type { AppendRefused, AppendResult } from "../../log/append/append_result.ts";
import type { Partition } from "../replica/partition.ts";
import type { Offer } from "./admission.ts";

/** For a larger batch, the copy that joins it with others costs more than a system call of its own. */
const MAX_BATCH_BYTES = 64 * 1024;
/** These limits bound how long the writes of one group block the event loop. */
const MAX_GROUP_BYTES = 1024 * 1024;
const MAX_PARTITIONS = 128;

/** A batch that is staged in the log of its partition. */
export interface GroupMember {
  readonly partition: Partition;
  onWritten(): void;
  onWriteFailed(failure: AppendRefused): void;
}

export class WriteGroup {
  #partitions: Partition[] = [];
  #members: GroupMember[] = [];
  #sizeBytes = 0;

  get isEmpty(): boolean {
    return this.#members.length === 0;
  }

  /** Stages a batch, or returns null if it cannot join the group. After a success, the caller must call {@link add}. */
  stage({ partition, records, checked }: Offer): AppendResult | null {
    const isFirst = partition.log.stagedBytes === 0;
    if (records.length > MAX_BATCH_BYTES || this.#sizeBytes + records.length > MAX_GROUP_BYTES) return null;
    if (isFirst && this.#partitions.length === MAX_PARTITIONS) return null;
    const result = partition.stage(records, checked);
    if (result?.error === null) {
      this.#sizeBytes += records.length;
      if (isFirst) this.#partitions.push(partition);
    }
    return result;
  }

  add(member: GroupMember): void {
    this.#members.push(member);
  }

  /**
   * Writes all staged batches. If the write of a partition fails, all its batches in the group fail. An unexpected error
   * is thrown only after the other partitions are done, because their batches would otherwise stay unreadable.
   */
  readonly write = (): void => {
    const partitions = this.#partitions;
    const members = this.#members;
    this.#partitions = [];
    this.#members = [];
    this.#sizeBytes = 0;
    const failures = new Failures();
    const sizes = partitions.map(({ log }) => log.stagedBytes);
    for (const partition of partitions) {
      try {
        const failure = partition.log.writeStaged();
        if (failure !== null) failures.add(partition, failure);
      } catch (error) {
        partition.log.discardStaged();
        failures.addThrown(partition, error);
      }
    }
    // Readers are woken only after the last write, because a reader may append to another log of the group.
    for (let index = 0; index < partitions.length; index++) {
      const partition = partitions[index]!;
      try {
        if (partition.isLeader && failures.of(partition) === undefined) partition.onWritten(sizes[index]!);
      } catch (error) {
        failures.addThrown(partition, error);
      }
    }
    for (const member of members) {
      try {
        if (failures.of(member.partition) === undefined) member.onWritten();
      } catch (error) {
        failures.addThrown(member.partition, error);
      }
      // A response reports success until it is told otherwise, and the connection may outlive an error.
      const failure = failures.of(member.partition);
      if (failure !== undefined) member.onWriteFailed(failure);
    }
    failures.throwFirst();
  };
}

/** The partitions of one write that have failed. There are normally none. */
class Failures {
  #byPartition: Map<Partition, AppendRefused> | undefined;
  #firstThrown: { readonly error: unknown } | undefined;

  of(partition: Partition): AppendRefused | undefined {
    return this.#byPartition?.get(partition);
  }

  add(partition: Partition, failure: AppendRefused): void {
    (this.#byPartition ??= new Map()).set(partition, failure);
  }

  addThrown(partition: Partition, error: unknown): void {
    this.#firstThrown ??= { error };
    this.add(partition, refused("storage-error", `append: ${messageOf(error)}`));
  }

  throwFirst(): void {
    if (this.#firstThrown !== undefined) throw this.#firstThrown.error;
  }
}
