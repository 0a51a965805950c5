/** The aborted transactions that a consumer of committed records must know of (KIP-98). */

import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { PartitionLog } from "../partition_log.ts";

/**
 * Returns the aborted transactions that have records between `offset` and the end of the read, ordered by where they
 * end. Computing the end of the read may need a scan of the batches, so it is done only if there are aborted
 * transactions.
 */
export function abortedTransactions(
  log: PartitionLog,
  offset: number,
  read: { readonly endOffset: number },
): TxnIndexEntry[] {
  const found: TxnIndexEntry[] = [];
  let endOffset = -1;
  const { list } = log.segments;
  // An aborted transaction is in the index of the segment in which it ends.
  for (let number = log.segments.indexOf(offset); number < list.length; number++) {
    const { abortedTxns } = list[number]!;
    if (abortedTxns === null || abortedTxns.count === 0) continue;
    if (endOffset < 0) endOffset = read.endOffset;
    for (let at = abortedTxns.ceiling(offset); at < abortedTxns.count; at++) {
      const entry = abortedTxns.at(at);
      if (entry.firstOffset < endOffset) found.push(entry);
      // The search can stop: transactions that end later began after this entry's last stable offset.
      if (entry.lastStableOffset >= endOffset) return found;
    }
  }
  return found;
}
