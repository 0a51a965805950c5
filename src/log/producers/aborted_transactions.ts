/** Finds the aborted transactions that a fetch response must list for a read_committed consumer (KIP-98). */

import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { PartitionLog } from "../partition_log.ts";

/**
 * Returns the aborted transactions that have records between `offset` and `read.endOffset`, ordered by their last
 * offset.
 *
 * `read.endOffset` is accessed only if the log has aborted transactions, because its getter may have to scan batches.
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
      // Stops early if possible. `lastStableOffset` was recorded at this abort, so the transactions of all later
      // entries begin at or after it. If it is beyond the range of the read, none of them can match.
      if (entry.lastStableOffset >= endOffset) return found;
    }
  }
  return found;
}
