/**
 * Determines, from remote storage alone, which records of a partition a rebuilt cluster recovers, which offsets are
 * missing, and which transactions were left open. It only reads.
 */

import { DecodeError } from "../../../../common/core/errors.ts";
import type { Long } from "../../../../common/core/bytes/long.ts";
import type { Loop } from "../../../../common/core/work/runner.ts";
import type { OffsetRange } from "../../../log/offset_range.ts";
import { decodeProducerSnapshot } from "../../../log/producers/producer_snapshot.ts";
import { TxnIndex } from "../../../log/segments/txn_index.ts";
import { baseOffsetOf, INDEXES, LOG, segmentKey } from "../../catalogue/object_keys.ts";
import { CorruptObjectError, getIfPresent, type ObjectStore } from "../../store/object_store.ts";
import { BatchSurvey } from "../../repair/batch_survey.ts";
import type { IndexPart, SegmentEntry, TieredSegment } from "../../catalogue/segment_manifest.ts";
import { ANY_LINEAGE, gapsIn, segmentsInForce } from "../../catalogue/segments_in_force.ts";
import type { StoredPartition } from "../../stored_partition.ts";

export interface RecoveredPartition extends StoredPartition {
  /** The segments that lack a manifest but have valid batches. The rebuilt cluster recreates their manifests. */
  readonly repairable: readonly SegmentEntry[];
  /** The keys of corrupt `.log` objects that have no manifest. They may have held some of the missing offsets. */
  readonly unreadable: readonly string[];
  readonly missing: readonly OffsetRange[];
  /** Whether the partition's last segment shows that transactional producers have written to it. */
  readonly hasTransactions: boolean;
  /**
   * The transactions whose commit or abort marker never reached remote storage. Consumers will see their records as
   * committed.
   */
  readonly cutTransactions: readonly CutTransaction[];
}

export interface CutTransaction {
  readonly producerId: Long;
  readonly firstOffset: number;
}

type Transactions = Pick<RecoveredPartition, "hasTransactions" | "cutTransactions">;

/**
 * Determines which records of a partition can be recovered. A segment that has no manifest is scanned if it may fill a
 * gap. Throws StoreError.
 */
export async function recoverPartition(
  store: ObjectStore,
  stored: StoredPartition,
  loop: Loop,
): Promise<RecoveredPartition> {
  const surveys = new Map<SegmentEntry, BatchSurvey>();
  const unreadable: string[] = [];
  const holes = gapsIn(stored.inForce, { from: stored.deletedTo, to: Infinity });
  for (const { key, sizeBytes } of stored.withoutManifest) {
    const baseOffset = baseOffsetOf(key);
    const before = (offset: number) =>
      stored.inForce.findLast(({ to }) => to <= offset)?.segment.baseOffset ?? -1;
    if (!holes.some(({ from, to }) => baseOffset < to && baseOffset > before(from))) continue;
    try {
      const { survey, segment } = await BatchSurvey.of(
        store,
        { key: key.slice(0, -LOG.length), sizeBytes, hasManifest: false },
        loop,
      );
      if (segment.endOffset > stored.deletedTo) surveys.set(segment, survey);
    } catch (error) {
      if (!(error instanceof CorruptObjectError)) throw error;
      unreadable.push(key);
    }
  }
  const repairable = [...surveys.keys()];
  const inForce = segmentsInForce(
    [...stored.inForce.map(({ segment }) => segment), ...repairable],
    ANY_LINEAGE,
  );
  const first = Math.min(
    stored.endOffset > stored.startOffset ? stored.startOffset : Infinity,
    inForce[0]?.from ?? Infinity,
  );
  const endOffset = Math.max(stored.endOffset, inForce.at(-1)?.to ?? 0);
  const startOffset = Math.min(Math.max(stored.deletedTo, first), endOffset);
  const last = inForce.at(-1)?.segment;
  return {
    ...stored,
    startOffset,
    endOffset,
    repairable,
    unreadable,
    missing: gapsIn(inForce, { from: startOffset, to: endOffset }),
    ...last === undefined
      ? { hasTransactions: false, cutTransactions: [] }
      : surveys.has(last)
      ? transactionsOfSurvey(surveys.get(last)!)
      : await transactionsAtEnd(store, { stored, segment: stored.inForce.at(-1)!.segment, loop }),
  };
}

function transactionsOfSurvey({ open }: BatchSurvey): Transactions {
  const cutTransactions = [...open].map(([producerId, firstOffset]) => ({ producerId, firstOffset }));
  return { hasTransactions: open.size > 0, cutTransactions };
}

/**
 * Finds the transactions that are open at the end of `segment` and were not aborted later.
 *
 * Reads them from the segment's producer snapshot and aborted-transaction index. If those files are missing or cannot
 * be decoded, scans the segment's batches instead.
 */
async function transactionsAtEnd(
  store: ObjectStore,
  { stored, segment, loop }: {
    readonly stored: StoredPartition;
    readonly segment: TieredSegment;
    readonly loop: Loop;
  },
): Promise<Transactions> {
  const key = segmentKey(stored, segment.baseOffset, segment.id);
  const sizeBytes = stored.objects.segments.get(key)?.[INDEXES]?.sizeBytes ?? Infinity;
  const read = (part: IndexPart) => {
    const range = segment.indexes[part];
    if (range === null || range.byteLength === 0) return new Uint8Array(0);
    const isTruncated = range.position + range.byteLength > sizeBytes;
    return isTruncated ? null : getIfPresent(store, key + INDEXES, range);
  };
  const snapshot = await read("producerSnapshot");
  const index = await read("transaction");
  const aborted = index && TxnIndex.decode(index);
  try {
    if (snapshot === null || aborted === null) {
      throw new DecodeError(`the index object ${key}${INDEXES} is missing or corrupt`);
    }
    const producers = snapshot.length === 0 ? [] : decodeProducerSnapshot(snapshot);
    const abortedLater = Array.from({ length: aborted.count }, (_, at) => aborted.at(at))
      .filter(({ lastOffset }) => lastOffset >= segment.endOffset).map(({ producerId }) => producerId);
    const open = producers.filter((one) => one.currentTxnFirstOffset >= 0);
    return {
      hasTransactions: open.length > 0 || producers.some(({ coordinatorEpoch }) => coordinatorEpoch >= 0),
      cutTransactions: open.filter(({ producerId }) => !abortedLater.includes(producerId))
        .map(({ producerId, currentTxnFirstOffset }) => ({ producerId, firstOffset: currentTxnFirstOffset })),
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return transactionsOfSurvey(
      (await BatchSurvey.of(store, { key, sizeBytes: segment.sizeBytes, hasManifest: true }, loop)).survey,
    );
  }
}
