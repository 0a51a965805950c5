/** Bugs that the simulator must find: each is a change of one place in the sources. */

import type { FaultKind } from "../../tests/simulator/faults/fault_kinds.ts";
import type { ClientChoice } from "../../tests/simulator/workload.ts";
import { clientMutations } from "./client_mutations.ts";
import { clusterMutations } from "./cluster_mutations.ts";
import { corruptionMutations } from "./corruption_mutations.ts";
import { operatorMutations } from "./operator_mutations.ts";
import { powerMutations } from "./power_mutations.ts";
import { queueMutations } from "./queue_mutations.ts";
import { forwardMutations } from "./forward_mutations.ts";
import { groupMutations } from "./group_mutations.ts";
import { mirrorMutations } from "./mirror_mutations.ts";
import { streamMutations } from "./stream_mutations.ts";
import { tierMutations } from "./tier_mutations.ts";
import { transactionMutations } from "./transaction_mutations.ts";
import { alertMutations } from "./alert_mutations.ts";

/** A change of one place in the sources. */
export interface Edit {
  /** The function, constant or class member where the place is: `restoreStore`, `Broker.start`, `Partition.#advance`. */
  readonly in: string;
  /** Code that is there once. White space, line breaks and trailing commas do not matter. */
  readonly find: string;
  readonly replace: string;
}

/** A bug to plant. */
export interface Mutation extends Edit {
  readonly name: string;
  /** More places: where a second check makes up for the first one, both must go to make a bug. */
  readonly and?: readonly Edit[];
  /** How many nodes can show it, as `--nodes` of the simulator; 1 unless set. */
  readonly nodes?: string;
  /** What may go wrong, when what provokes the bug is rare: each seed picks some of these. */
  readonly kinds?: readonly FaultKind[];
  /** Exactly what goes wrong. */
  readonly exactly?: readonly FaultKind[];
  /** Who uses the cluster; everybody unless set. */
  readonly clients?: ClientChoice;
  /** Whether the seeds are those of generated stream applications, which the reference model judges. */
  readonly generated?: boolean;
  /** Whether the seeds are migrations between two clusters. */
  readonly mirrored?: boolean;
  /** Whether each seed is one power cut, at some disk operation of a fixed scene. */
  readonly powerCuts?: boolean;
  /** Whether the nodes share an object store in any case; some do unless set. */
  readonly tiered?: boolean;
  /** Whether the seeds are calm days, on which nothing fails. */
  readonly calm?: boolean;
  /** Whether the seeds are those of an operator who performs procedures of the manual. */
  readonly operator?: boolean;
  /** Whether the seeds end with backlogs on slow links. */
  readonly backlogs?: boolean;
  /** For how long things go wrong, in virtual seconds, unless what is asked for on the command line is enough. */
  readonly seconds?: number;
  /** Within how many seeds it must be found. */
  readonly seeds?: number;
}

const disks: readonly Mutation[] = [
  {
    name: "acknowledge without a sync",
    in: "LogFlusher.#syncSegments",
    find: "if (active !== null) await latency.time(active.sync());",
    replace: "",
  },
  {
    name: "forget to sync the directory of a new segment",
    exactly: ["power-cut", "crash-after-answer"],
    in: "LogFlusher.#sync",
    find: "await this.syncDirectories();",
    replace: "",
  },
  {
    name: "show consumers what is not on the disk yet",
    exactly: ["slow-disk", "power-cut"],
    seconds: 20,
    in: "Partition.localEndOffset",
    find: "this.acksNeedFlush ? this.log.flushedOffset : this.log.logEndOffset",
    replace: "this.log.logEndOffset",
  },
  {
    name: "acknowledge a sync that failed",
    exactly: ["disk-errors", "forgotten-sync", "power-cut"],
    seconds: 30,
    seeds: 60,
    in: "LogFlusher.#syncSegments",
    find: "await latency.time(active.sync());",
    replace: "await latency.time(active.sync()).catch(() => {});",
    and: [{
      in: "JournalFile.commit",
      find: "await open.file.sync();",
      replace: "await open.file.sync().catch(() => {});",
    }],
  },
  {
    name: "group writes: acknowledge the batches of a failed write",
    exactly: ["disk-full"],
    seeds: 60,
    in: "WriteGroup.write",
    find: "if (failure !== null) failures.add(partition, failure);",
    replace: "",
  },
  {
    name: "group writes: take a retry for a new batch",
    seeds: 60,
    in: "StagedBatches.continuesProducer",
    find: "batch.baseSequence ===",
    replace: "batch.baseSequence <=",
  },
  {
    name: "acknowledge before the append",
    in: "ProducedBatch.#tryAppend",
    find:
      "const result = staged ?? partition.append(this.records, { guard: this.guard, checked: this.checked });",
    replace: "const { logEndOffset, logStartOffset } = partition.log; " +
      "if (!staged) void this.broker.platform.timers.sleep(1).then(() => partition.append(this.records.slice())); " +
      "const result = staged ?? { error: null, baseOffset: logEndOffset, lastOffset: logEndOffset - 1, logAppendTimeMs: -1, " +
      "logStartOffset, duplicate: false } as AppendResult;",
  },
  {
    name: "let the recovery skip checksums",
    in: "recoverSegment",
    find: "checkCrc: true });",
    replace: "checkCrc: false });",
  },
  {
    name: "trust the files after a crash",
    in: "loadLog",
    find: "const { directory } = options;",
    replace: 'options = { ...options, lastEnd: "closed" }; const { directory } = options;',
  },
  {
    name: "leave the marker of a clean shutdown",
    exactly: ["restart", "kill", "power-cut"],
    seconds: 40,
    seeds: 100,
    in: "LogDirectory.takeCleanShutdownMarker",
    find: "this.#disk.remove(path);",
    replace: "",
  },
  {
    name: "leave a torn end in place",
    in: "finishSegment",
    find: "segment.truncate(end); yield* resumeSegment(segment);",
    replace: "",
  },
  {
    name: "recover without a sync",
    exactly: ["forgotten-sync", "kill", "power-cut"],
    seconds: 30,
    in: "finishSegment",
    find:
      "if (isDurable) yield* rewrite(segment, { from: unflushedFrom, to: end }); if (isDurable && !isSealed) renewSize(segment.file(), end); if (isSealed || isDurable) yield segment.file().sync();",
    replace: "",
  },
  {
    name: "serve clients before what a killed process had written is flushed",
    exactly: ["kill"],
    seconds: 40,
    seeds: 40,
    in: "Broker.start",
    find: "await this.#untilReadable();",
    replace: "",
  },
  {
    name: "append duplicates",
    in: "AppendCheck.#checkProducer",
    find: "this.duplicate = isClient ? this.#producers.findDuplicate(batch) : null;",
    replace: "",
  },
  {
    name: "check no sequences",
    exactly: ["partition"],
    seconds: 60,
    seeds: 60,
    in: "AppendCheck.#checkProducer",
    find: "this.#producers.check(batch)",
    replace: "null as ProducerFault | null",
  },
  {
    name: "lose the producers at a restart",
    in: "restoreState",
    find: "const loaded = {",
    replace: "producers.clear(); const loaded = {",
  },
  {
    name: "answer a commit before it is on the disk",
    exactly: ["crash-after-answer"],
    seeds: 80,
    in: "ShardWriter.#awaitCommitted",
    find: "replicated === true",
    replace: "replicated !== null",
  },
  {
    name: "take commits of an old generation",
    exactly: ["pause"],
    seconds: 60,
    seeds: 100,
    in: "validateClassicCommit",
    find: "if (errorCode !== ErrorCode.NONE) return errorCode;",
    replace: "",
  },
  {
    name: "forget the last commits of a group at a restart",
    in: "replayLog",
    find: "visit(batch);",
    replace: "if (batch.nextOffset < log.highWatermark) visit(batch);",
  },
  {
    name: "commit metadata before it is on the disk",
    in: "Driver.#sync",
    find: "this.#log.flushedTo(logEnd.offset)",
    replace: "Promise.resolve(true)",
  },
  {
    name: "remove one segment too many",
    in: "LogSegments.#firstBefore",
    find: "this.#list[count + 1]",
    replace: "this.#list[count]",
  },
  {
    name: "give a producer id twice",
    // A single node requests a second block only after an election, which skips blocks.
    nodes: "3",
    in: "allocateProducerIdsApi",
    find: "producerIdStart + BLOCK_SIZE",
    replace: "producerIdStart",
  },
  {
    name: "take what is left of a deleted topic for the new one",
    nodes: "3",
    exactly: ["kill", "restart"],
    seconds: 40,
    seeds: 80,
    in: "ReplicaManager.#open",
    find: "existing.topicId !== null && !namesTopic(existing.topicId, id)",
    replace: "existing.topicId === null",
  },
  {
    name: "act on metadata that is history",
    in: "MetadataPublisher.constructor",
    find: "options.context.metadata.image",
    replace: "null",
  },
  {
    name: "forget a waiting fetch",
    in: "WaitingFetches.onHighWatermark",
    find: "this.readers.onReadable(bytes);",
    replace: "",
  },
  {
    name: "serve from memory beyond the high watermark",
    in: "LogTail.#findSlice",
    find: "batchesEnd(first, from, maxBytes, upTo)",
    replace: "batchesEnd(first, from, maxBytes, Infinity)",
  },
];

/** Of what logs do with old records, producers and epochs. */
const upkeep: readonly Mutation[] = [
  {
    name: "compaction: drop the last record of a key",
    in: "BatchFilter.#judgeSome",
    find: "map.isReplaced(cursor.payload, cursor.keyAt, cursor.keyEnd, offset)",
    replace: "offset <= map.get(cursor.payload, cursor.keyAt, cursor.keyEnd)",
  },
  {
    name: "compaction: drop tombstones at once",
    exactly: ["restart"],
    seconds: 40,
    seeds: 60,
    in: "BatchFilter.#readRecords",
    find: "!this.#mayLoseDeletions(batch)",
    replace: "false",
  },
  {
    name: "compaction: give up what a crash has left half done",
    exactly: ["crash-in-operation"],
    seconds: 60,
    seeds: 200,
    in: "finishSwaps",
    find: "completeSwaps(names)",
    replace: "[]",
  },
  {
    name: "compaction: replace segments before the new one is on the disk",
    exactly: ["power-cut"],
    seconds: 60,
    seeds: 100,
    in: "swapSegments",
    find: "await compacted.sync();",
    replace: "",
  },
  {
    name: "retention: remove one segment too many",
    in: "endOfSurplus",
    find: "left < segment.sizeBytes || !mayGo(log, segment)",
    replace: "left < 0 || !mayGo(log, segment)",
  },
  {
    name: "producers: save only the last batch",
    exactly: ["partition", "restart"],
    seconds: 30,
    in: "ProducerEntry.writeTo",
    find: "ONLY_MARKERS : this.batches",
    replace: "ONLY_MARKERS : this.batches.slice(-1)",
  },
  {
    name: "producers: take a snapshot for all there is",
    in: "rebuildProducers",
    find: "if (reached < end) yield*",
    replace: "if (reached < 0) yield*",
  },
  {
    name: "producers: forget them after a few seconds",
    in: "ProducerState.expire",
    find: "nowMs - entry.lastTimestampMs >= expirationMs",
    replace: "nowMs - entry.lastTimestampMs >= expirationMs / 20_000",
  },
  {
    name: "delete records: save no log start offset",
    in: "deleteRecordsApi",
    find: "if (yield* waitFor(broker.replicas.saveLogStartOffsets(deleted))) return { topics };",
    replace: "return { topics };",
    // The log's inventory records a trim too.
    and: [{
      in: "decideStart",
      find: "Math.max(saved.logStartOffset, trimmedTo)",
      replace: "saved.logStartOffset",
    }],
  },
];

const groups: readonly Mutation[] = [
  {
    name: "groups: hand out assignments before they are in the log",
    exactly: ["slow-disk", "power-cut"],
    seconds: 20,
    in: "persistAssignments",
    find: "group.assignmentAppendId = appendId",
    replace: "onAssignmentsSettled(shard, group, assignments, ErrorCode.NONE)",
  },
  {
    name: "groups: let members live for ever",
    exactly: ["slow-disk"],
    seconds: 10,
    seeds: 60,
    nodes: "3..5",
    in: "onSessionDeadline",
    find: "dropMember(shard, group, member, departure)",
    replace: "return",
  },
  {
    name: "groups: load only the last segment",
    in: "replayLog",
    find: "log.logStartOffset",
    replace: "log.active.baseOffset",
  },
  {
    name: "groups: pass over tombstones when loading",
    in: "applyRecord",
    find: "): void {",
    replace: '): void { if (record.value === null && shard.phase === "loading") return;',
  },
];

/** Of replicas and of what is replicated, which several nodes must show. */
const replicas: readonly Mutation[] = [
  {
    name: "replication: remove what is not replicated",
    exactly: ["cut-leader"],
    seconds: 60,
    seeds: 60,
    in: "mayGo",
    find: "end <= log.highWatermark && (!isTiered(log) || end <= log.copiedTo)",
    replace: "true",
  },
  {
    name: "replication: compact by what is not replicated",
    exactly: ["cut-leader"],
    seconds: 20,
    in: "planCompaction",
    find: "log.lastStableOffset, log.recoveryPoint",
    replace: "log.recoveryPoint",
  },
  {
    name: "replication: keep the epochs of what was cut off",
    exactly: ["cut-leader", "leader-after-leader"],
    seconds: 30,
    seeds: 60,
    in: "LogTruncation.#begin",
    find: "epochs.truncateFromEnd(endOffset);",
    replace: "",
    // A replica that is told once more to cut where its log ends already would forget them then.
    and: [{
      in: "LogTruncation.truncateTo",
      find: "epochs.truncateFromEnd(state.logEndOffset);",
      replace: "",
    }],
  },
  {
    name: "replication: tell the end of the log for that of any epoch",
    in: "LeaderEpochCache.endOffsetFor",
    find: "entries[next]!.startOffset",
    replace: "logEndOffset",
  },
  {
    name: "replication: follow without the producers",
    in: "LogAppender.appendAsFollower",
    find: "const refusal =",
    replace: "this.#parts.producers.clear(); const refusal =",
  },
  {
    name: "replication: keep the producers of what was cut off",
    exactly: ["cut-leader", "leader-after-leader", "kill-leader"],
    seconds: 60,
    seeds: 100,
    in: "LogTruncation.#endAt",
    find: "yield* rebuildProducers(",
    replace: "if (endOffset < 0) yield* rebuildProducers(",
  },
  {
    name: "replication: answer a commit before the followers have it",
    in: "ShardWriter.#awaitCommitted",
    find: "replicated === true",
    replace: "replicated !== null",
  },
  {
    name: "replication: delete records only on the leader (KIP-107)",
    in: "whenDeleted",
    find: "partition.deleted(offset)",
    replace: "partition.deleted(0)",
  },
  {
    name: "replication: take no notice of new partitions",
    // Each restart and each new leader mends it, so nothing else may go wrong.
    exactly: [],
    seconds: 20,
    in: "ReplicaManager.apply",
    find: "topic.partitions);",
    replace: "topic.partitions.filter((index) => index < (topic.before?.partitions.length ?? Infinity)));",
  },
  {
    name: "replication: serve consumers all that a follower has (KIP-392)",
    in: "ConsumerReader.endOf",
    find: "return this.readCommitted",
    replace: "if (!partition.isLeader) return partition.log.logEndOffset; return this.readCommitted",
  },
  {
    name: "replication: leave out of a session what has grown (KIP-227)",
    in: "FetchedPartition.onReadable",
    find: "session.change(this);",
    replace: "",
  },
  {
    name: "replication: remember where a session began to fetch (KIP-227)",
    in: "FetchedPartition.update",
    find: "this.fetchOffset = requested.fetchOffset;",
    replace: "if (this.fetchOffset < 0) this.fetchOffset = requested.fetchOffset;",
  },
  {
    name: "replication: leave out of a session what found no room (KIP-227)",
    exactly: ["kill"],
    seconds: 5,
    nodes: "3",
    in: "RoundBuilder.#keepInMind",
    find: "session.change(wanted);",
    replace: "return;",
  },
  {
    name: "replication: forget in a compaction where epochs begin",
    exactly: ["kill-leader", "wipe"],
    seconds: 40,
    seeds: 60,
    in: "Compaction.#copySegment",
    find: "if (this.#beginsEpoch(batch)) kept ??= BatchFilter.placeOf(batch);",
    replace: "",
  },
  {
    name: "pass over a batch that does not fit into the response",
    in: "readSegment",
    find: "segment.readBuffers.release(bytes); return EMPTY;",
    replace: "segment.readBuffers.release(bytes); return null;",
  },
];

export const mutations: readonly Mutation[] = [
  ...disks,
  ...upkeep,
  ...groups,
  ...replicas.map((mutation) => ({ nodes: "3..5", ...mutation })),
  ...clusterMutations,
  ...forwardMutations,
  ...corruptionMutations,
  ...transactionMutations,
  ...groupMutations,
  ...streamMutations,
  ...clientMutations,
  ...queueMutations,
  ...powerMutations,
  ...tierMutations,
  ...alertMutations,
  ...mirrorMutations,
  ...operatorMutations,
];
