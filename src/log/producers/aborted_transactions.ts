/** Finds the aborted transactions that a fetch response must list for a read_committed consumer (KIP-98). */

import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { PartitionLog } from "../partition_log.ts";

/**
 * Returns the aborted transactions that have records between `offset` and `read.endOffset`, ordered by their last
 * offset. Computing `read.endOffset` may scan the batches, so that property is read only if there are aborted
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
  // Searches this and all later segments, because an aborted transaction is indexed in the segment where it ends.
  for (let number = log.segments.indexOf(offset); number < list.length; number++) {
    const { abortedTxns } = list[number]!;
    if (abortedTxns === null || abortedTxns.count === 0) continue;
    if (endOffset < 0) endOffset = read.endOffset;
    for (let at = abortedTxns.ceiling(offset); at < abortedTxns.count; at++) {
      const entry = abortedTxns.at(at);
      if (entry.firstOffset < endOffset) found.push(entry);
      // Stops the search. The transactions of all later entries began at or after this entry's last stable offset. That
      // offset is beyond the range that is being read.
      if (entry.lastStableOffset >= endOffset) return found;
    }
  }
  return found;
}
