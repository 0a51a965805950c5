/** Reads the log of a partition for a share group, from the disk or from tiered storage. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { batches } from "../../../common/records/batch.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { type PartitionReadOptions, readPartition, type ReadParts } from "../fetch/partition_reads.ts";
import type { Partition } from "../replica/partition.ts";
import { ShareBatch } from "./share_batch.ts";

export interface ShareReaderParts extends ReadParts {
  readonly platform: Platform;
}

export interface ShareRead {
  readonly errorCode: number;
  /**
   * The batches that were read. The list is empty at the end of the log, and while the records are still being loaded
   * from tiered storage.
   */
  readonly batches: readonly ShareBatch[];
}

interface ReadLimits {
  readonly offset: number;
  /** The size limit of the read. The first batch is returned even if it exceeds the limit. */
  readonly maxBytes: number;
  /** Whether the group has already got the records, so that their transaction does not matter. */
  readonly wasDelivered?: boolean;
}

/** How often, and at which interval, a read is retried while its records are loaded from tiered storage. */
const REMOTE = { attempts: 100, waitMs: 100 };

export class ShareReader {
  readonly #broker: ShareReaderParts;
  readonly #partition: Partition;
  readonly #readsCommitted: () => boolean;

  constructor(broker: ShareReaderParts, partition: Partition, readsCommitted: () => boolean) {
    this.#broker = broker;
    this.#partition = partition;
    this.#readsCommitted = readsCommitted;
  }

  /** Like {@link read}, but waits for tiered storage. The result has batches or an error. */
  *readWaiting(limits: ReadLimits): Steps<ShareRead> {
    for (let attempt = 1; attempt <= REMOTE.attempts; attempt++) {
      const read = yield* this.read(limits);
      if (read.errorCode !== ErrorCode.NONE || read.batches.length > 0) return read;
      yield this.#broker.platform.timers.sleep(REMOTE.waitMs);
    }
    return { errorCode: ErrorCode.REQUEST_TIMED_OUT, batches: [] };
  }

  *read({ offset, maxBytes, wasDelivered = false }: ReadLimits): Steps<ShareRead> {
    const partition = this.#partition;
    const { topic, topicId, index } = partition;
    const readCommitted = !wasDelivered && this.#readsCommitted();
    const reader: PartitionReadOptions["reader"] = {
      // These reads belong to no connection, so all share groups count as one reader of tiered storage.
      connectionId: -1,
      user: "",
      isReplica: false,
      mayReadFollowers: false,
      readCommitted,
      endOf: () => readCommitted ? partition.lastStableOffset : partition.highWatermark,
      onFetch: () => ErrorCode.NONE,
      onAhead: () => false,
      mustCopyAgain: () => false,
      detour: () => null,
    };
    const { errorCode, records, abortedTransactions } = yield* outcomeOf(readPartition(
      this.#broker,
      {
        topic,
        topicId,
        index,
        fetchOffset: offset,
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
        compactedTo: 0,
        isStale: false,
        isDiskBehind: false,
        logStartOffset: -1,
      },
      { reader, replica: partition, maxBytes, minOneBatch: true, byTopicId: true, isFirst: true },
    ));
    if (records === null) return { errorCode, batches: [] };
    const bytes = new Uint8Array(records.byteLength);
    records.writeTo(bytes);
    const aborted = abortedTransactions?.toSorted((one, other) => other.firstOffset - one.firstOffset) ?? [];
    const aborting = new Set<Long>();
    const work = { loop: this.#broker.platform, what: "ShareFetch" };
    let next = offset;
    const read = Array.from(batches(bytes), (view) => {
      const { lastOffset, producerId } = view;
      while ((aborted.at(-1)?.firstOffset ?? Infinity) <= lastOffset) aborting.add(aborted.pop()!.producerId);
      if (view.isControl) aborting.delete(producerId);
      // In an old message format, the header of a compressed message does not contain its first offset.
      const firstOffset = view.isWrapper ? next : view.baseOffset;
      next = lastOffset + 1;
      return new ShareBatch(view, {
        firstOffset,
        isAborted: view.isTransactional && aborting.has(producerId),
      }, work);
    });
    return { errorCode, batches: read };
  }
}
