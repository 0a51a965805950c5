/** Finds the aborted transactions that a fetch response must list for a read_committed consumer (KIP-98). */

import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { PartitionLog } from "../partition_log.ts";

/**
 * Returns the aborted transactions that have records between `offset` and `read.endOffset`, ordered by their last
 * offset.
 *
 * `read.endOffset` may be a getter that has to scan batches. This function reads it only if the log has aborted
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
      // `entry.lastStableOffset` is the last stable offset at the time of this abort. Every transaction that was
      // aborted later begins at or after that offset. So once that offset reaches `endOffset`, no later entry can
      // match.
      if (entry.lastStableOffset >= endOffset) return found;
    }
  }
  return found;
}
