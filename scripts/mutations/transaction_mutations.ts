/** Bugs in transactions that the simulator must find; see mutations.ts. */

import type { Mutation } from "./mutations.ts";

const log: readonly Mutation[] = [
  {
    name: "transactions: tell consumers nothing of what was aborted",
    in: "finish",
    find: "abortedTransactions(partition.log, firstServedOffset(wanted, records), records)",
    replace: "[]",
  },
  {
    name: "transactions: tell consumers of the first that was aborted only",
    in: "abortedTransactions",
    find: "if (entry.lastStableOffset >= endOffset) return found;",
    replace: "return found;",
  },
  {
    name: "transactions: let committed reads go on to the high watermark",
    in: "ConsumerReader.endOf",
    find: "this.readCommitted ? partition.lastStableOffset : partition.highWatermark",
    replace: "partition.highWatermark",
  },
  {
    name: "transactions: show what was aborted (client)",
    in: "visibility",
    find: "!(batch.isTransactional && open.has(batch.producerId))",
    replace: "true",
  },
  {
    name: "transactions: forget at a restart which are open",
    in: "ProducerState.load",
    find: "this.#listOngoing();",
    replace: "",
  },
  {
    name: "transactions: forget at a restart which were aborted",
    in: "LogFiles.#segmentAt",
    find: "this.loadAbortedTxns(segment);",
    replace: "",
    // The checksum in the inventory would reveal the empty index, and the log would rebuild it.
    and: [{ in: "dropChangedTxnIndexes", find: "!isListed ||", replace: "true ||" }],
  },
  {
    name: "transactions: do not look in a recovery for what was aborted",
    in: "scanAndIndex",
    find: "hasMarkers ? null : new TxnIndex()",
    replace: "new TxnIndex()",
  },
];

const groups: readonly Mutation[] = [
  {
    name: "transactions: let offsets take effect at once",
    in: "applyOffset",
    find: "if (producerId >= 0 && value !== null) return pendingOffsets.add(producerId, key, value);",
    replace: "",
  },
  {
    name: "transactions: keep offsets that were aborted",
    in: "applyMarker",
    find: "committed && value !== null",
    replace: "value !== null",
  },
  {
    name: "transactions: pass over markers when groups are loaded",
    in: "GroupRunner.replay",
    find: "if (marker !== null) this.shard.replayMarker({ producerId, committed: !marker.aborted });",
    replace: "",
  },
  {
    name: "transactions: tell offsets that are not decided (KIP-447)",
    in: "fetchOffsets",
    find: "shard.pendingOffsets.has(groupId, topic, index)",
    replace: "shard.pendingOffsets.has(groupId, topic, -1)",
  },
];

const coordinator: readonly Mutation[] = [
  {
    name: "transactions: let two processes have a transactional id",
    in: "successor",
    find: "producerEpoch: producerEpoch + 1",
    replace: "producerEpoch",
  },
  {
    name: "transactions: write the marker of the first partition only",
    in: "onCommitted",
    find: "[...current.partitions]",
    replace: "[...current.partitions].slice(0, 1)",
  },
  {
    name: "transactions: leave those open that take too long",
    in: "abortOverdue",
    find: ">= wallMs",
    replace: ">= wallMs - 1e9",
  },
  {
    name: "transactions: forget at a restart which were decided",
    in: "onLoaded",
    find: "for (const transaction of state.transactions.values()) onCommitted(state, transaction);",
    replace: "",
  },
  {
    name: "transactions: abort what was committed when its client comes again",
    in: "onCommitted",
    find: 'isCommit: status === "PrepareCommit",',
    replace: 'isCommit: status === "PrepareCommit" && current.partitions.size < 3,',
  },
  {
    name: "transactions: write no marker again that got no answer",
    in: "MarkerSender.#deliver",
    find: "for (const share of shares) this.#retry(share);",
    replace: "",
    // The request must fail while its coordinator keeps running.
    exactly: ["cut-link", "reset", "pause"],
    nodes: "3",
    seconds: 20,
  },
];

export const transactionMutations: readonly Mutation[] = [...log, ...groups, ...coordinator].map(
  (mutation) => ({ clients: "transactions", ...mutation }),
);
