/**
 * Aborts the transactions that were open in a partition when its topic was deleted. Their markers may have found no topic.
 * The records would then block consumers, and the producer's next commit would take them along. Each leader does this
 * before it appends anything, so no producer can come in between.
 */

import { txnMarkerBatch } from "../../../common/records/txn_marker.ts";
import type { AppendResult } from "../../log/append/append_result.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { MarkerOptions } from "../../log/producers/producer_state.ts";

interface Leader {
  readonly log: PartitionLog;
  appendMarker(batch: Uint8Array, marker: MarkerOptions): AppendResult;
}

/** `undeletedEpoch` is the first leader epoch after the undelete. */
export function abortUndeletedTransactions(leader: Leader, undeletedEpoch: number): void {
  const { log } = leader;
  const { producers, epochs } = log;
  if (producers.ongoingTxns === 0 || epochs.earliestEpoch >= undeletedEpoch) return;
  const { endOffset } = epochs.endOffsetFor(undeletedEpoch - 1, log.logEndOffset);
  for (let open = producers.firstUndecided; open !== undefined; open = producers.firstUndecided) {
    const { producerId, producerEpoch, coordinatorEpoch, currentTxnFirstOffset } = open;
    if (currentTxnFirstOffset >= endOffset) return;
    const marker = txnMarkerBatch({
      producerId,
      producerEpoch,
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
      committed: false,
      timestamp: log.context.clock.wallMs(),
    });
    const result = leader.appendMarker(marker, { transactionVersion: 0 });
    if (result.error === null) continue;
    const message =
      `cannot abort the transaction at offset ${currentTxnFirstOffset} of the undeleted ${log.name}`;
    return log.context.report({ kind: "failed", log: log.name, message: `${message}: ${result.message}` });
  }
}
