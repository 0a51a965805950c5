/** The aborted transactions that a consumer of committed records must know of (KIP-98). */

import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { PartitionLog } from "../partition_log.ts";

/**
 * The aborted transactions with records between `offset` and the end of the read, in the order of their ends. The end
 * of the read is computed only when there are aborted transactions, because it may need a walk over the batches.
 */
export function abortedTransactions(
  log: PartitionLog,
  offset: number,
  read: { readonly endOffset: number },
): TxnIndexEntry[] {
  const found: TxnIndexEntry[] = [];
  let endOffset = -1;
  const { list } = log.segments;
  // A transaction is in the index of the segment that has its end.
  for (let number = log.segments.indexOf(offset); number < list.length; number++) {
    const { abortedTxns } = list[number]!;
    if (abortedTxns === null || abortedTxns.count === 0) continue;
    if (endOffset < 0) endOffset = read.endOffset;
    for (let at = abortedTxns.ceiling(offset); at < abortedTxns.count; at++) {
      const entry = abortedTxns.at(at);
      if (entry.firstOffset < endOffset) found.push(entry);
      // Transactions that end later began after the last stable offset of that time.
      if (entry.lastStableOffset >= endOffset) return found;
    }
  }
  return found;
}
