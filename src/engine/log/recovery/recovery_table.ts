/**
 * The decisions of log recovery, as tables of named cases. In each table, the first row whose `when` matches the facts
 * applies. README.md shows these tables, generated from this file.
 *
 * The callers collect the facts and carry out the actions. Only `when` and `action` affect a decision; the other fields
 * are documentation. The inventory is the file that lists a log's expected segments, and a trim is a DeleteRecords
 * request.
 */

import { assert } from "../../../common/core/assert.ts";

/** The events that lead to a case, with their class in the fault model. */
export const FAULTS = {
  "none": "ordinary",
  "killed process": "ordinary",
  "upgrade or takeover": "ordinary",
  "power cut": "covered",
  "flipped bits": "covered",
  "missing or short file": "covered",
  "restore from a disk snapshot": "covered",
} as const;

/** What recovery can do, as the documentation explains it. */
export const ACTIONS = {
  "keep": "nothing changes",
  "use saved start": "start at the higher offset of the checkpoint and the inventory",
  "use epoch start": "start at the first leader epoch, so that a wrong number deletes nothing; warn",
  "warn of trim": "start at the first segment; warn that a trim may have to be repeated",
  "set aside": "rename the file, so that it is kept but not read",
  "repair": "keep all bytes and later segments, and mark the range for repair from another replica",
  "replace last": "add an empty active segment with the same base offset; report the loss",
  "resume": "append after the last batch, without a scan",
  "scan": "scan the segments from the recovery point on",
  "scan last": "scan the active segment",
  "correct and scan last":
    "correct the last batch's base offset if that explains the difference; scan the active segment",
  "truncate torn write": "truncate there and warn; a write that a kill interrupted was never acknowledged",
  "truncate": "truncate there, and set aside the rest and all later segments",
  "truncate and fetch":
    "truncate there; the partition is unavailable until any other replicas have been queried for the rest",
} as const;

export interface RecoveryCase<Facts, Action extends keyof typeof ACTIONS> {
  readonly name: string;
  readonly fault: keyof typeof FAULTS;
  /** `when` in words. */
  readonly found: string;
  readonly when: Partial<Facts>;
  readonly action: Action;
}

/** Returns the action of the first row that matches. */
export function decide<Facts extends object, Action extends keyof typeof ACTIONS>(
  table: readonly RecoveryCase<Facts, Action>[],
  facts: Facts,
): Action {
  const row = table.find(({ when }) =>
    Object.entries(when).every(([name, value]) => facts[name as keyof Facts] === value)
  );
  assert(row !== undefined, "the last row of a recovery table must match all facts");
  return row.action;
}

export interface StartFacts {
  readonly isClean: boolean;
  /** The saved start offset is above the first leader epoch and the first segment. */
  readonly isAheadOfEpochs: boolean;
  /** The saved start offset is lost, and the first leader epoch begins inside the log. */
  readonly mayHaveLostTrim: boolean;
}

/** Where the log starts. The checkpoint of Apache Kafka has no checksum, so it is compared with the leader epochs. */
export const START_CASES: readonly RecoveryCase<
  StartFacts,
  "use saved start" | "use epoch start" | "warn of trim"
>[] = [
  {
    name: "corrupt start offset",
    fault: "flipped bits",
    found: "after a clean shutdown, the checkpoint is above the offset of the first leader epoch",
    when: { isClean: true, isAheadOfEpochs: true },
    action: "use epoch start",
  },
  {
    name: "lost start offset",
    fault: "missing or short file",
    found: "after a clean shutdown, the checkpoint is lost and only the leader epochs show a trim",
    when: { isClean: true, mayHaveLostTrim: true },
    action: "warn of trim",
  },
  {
    name: "saved start offset",
    fault: "none",
    found: "anything else",
    when: {},
    action: "use saved start",
  },
];

export interface SegmentFacts {
  /** How a range of offsets differs from what was expected. */
  readonly difference: "overlap" | "other size" | "gap" | "no active segment";
  /** The files have all records of the range. */
  readonly hasRecords: boolean;
  /** The range is already marked as corrupt or lost. */
  readonly isMarked: boolean;
  /** A `.deleted` file shows that the segment was removed on purpose. */
  readonly wasDeleted: boolean;
}

/** What happens to each range in which the segment files differ from the inventory, or leave a gap. */
export const SEGMENT_CASES: readonly RecoveryCase<
  SegmentFacts,
  "keep" | "set aside" | "repair" | "replace last"
>[] = [
  {
    name: "obsolete segment",
    fault: "restore from a disk snapshot",
    found:
      "an unlisted file begins among the records of a listed segment, into which compaction had merged it",
    when: { difference: "overlap" },
    action: "set aside",
  },
  {
    name: "outdated inventory",
    fault: "killed process",
    found: "a closed segment is missing or has another size, but the files have all its records",
    when: { difference: "other size", hasRecords: true, isMarked: false },
    action: "keep",
  },
  {
    name: "changed segment",
    fault: "missing or short file",
    found: "any other closed segment is missing or has another size",
    when: { difference: "other size" },
    action: "repair",
  },
  {
    name: "known gap",
    fault: "missing or short file",
    found: "offsets are missing before or between segments, and are already marked",
    when: { difference: "gap", isMarked: true },
    action: "keep",
  },
  {
    name: "new gap",
    fault: "missing or short file",
    found: "other offsets are missing before or between segments",
    when: { difference: "gap" },
    action: "repair",
  },
  {
    name: "interrupted truncation",
    fault: "killed process",
    found: "the listed active segment exists only as a `.deleted` file",
    when: { wasDeleted: true },
    action: "keep",
  },
  {
    name: "missing active segment",
    fault: "missing or short file",
    found: "the listed active segment is missing",
    when: {},
    action: "replace last",
  },
];

export interface EndFacts {
  readonly isClean: boolean;
  /** The batches after the last index entry have valid headers, and end where the file ends. */
  readonly isReadable: boolean;
  /** A clean shutdown saved another log end offset than the last batch has. */
  readonly hasOtherEnd: boolean;
  /** The active segment certainly has no compacted batches, so its offsets have no gaps. */
  readonly isDense: boolean;
}

/** Whether the end of the log must be scanned. */
export const END_CASES: readonly RecoveryCase<
  EndFacts,
  "resume" | "scan" | "scan last" | "correct and scan last"
>[] = [
  {
    name: "unclean shutdown",
    fault: "killed process",
    found: "the process was killed, or the power may have failed",
    when: { isClean: false },
    action: "scan",
  },
  {
    name: "clean shutdown",
    fault: "none",
    found: "the last batches are complete and end at the saved offset; their checksums are not verified",
    when: { isReadable: true, hasOtherEnd: false },
    action: "resume",
  },
  {
    name: "wrong end offset",
    fault: "flipped bits",
    found:
      "an active segment without compacted batches does not end with complete batches at the saved offset",
    when: { hasOtherEnd: true, isDense: true },
    action: "correct and scan last",
  },
  {
    name: "corrupt end",
    fault: "missing or short file",
    found: "anything else",
    when: {},
    action: "scan last",
  },
];

export interface ScanFacts {
  /** The segment is closed, and no crash can have taken any of its writes. */
  readonly isComplete: boolean;
  /** Why the scan stopped before the end of the file; "none" if it did not. */
  readonly stop: "none" | "incomplete batch" | "wrong checksum" | "invalid header";
  /** No crash can have corrupted the batch at which the scan stopped. */
  readonly wasWritten: boolean;
  /** The log has no record from that batch on, except below the start offset. */
  readonly isTrimmed: boolean;
  /** This is the last segment, and the shutdown was unclean. */
  readonly mayBeTorn: boolean;
  /** Offsets are missing before the next segment, and nothing proves that this segment was synced. */
  readonly hasUnsyncedGap: boolean;
  /** The gap may come from the compaction of Apache Kafka, because the segment has other gaps too. */
  readonly mayBeCompacted: boolean;
}

/** What happens to each scanned segment. */
export const SCAN_CASES: readonly RecoveryCase<
  ScanFacts,
  "keep" | "repair" | "truncate" | "truncate torn write" | "truncate and fetch"
>[] = [
  {
    name: "valid segment",
    fault: "none",
    found: "the segment is empty or ends with a valid batch, and no unsynced offsets are missing after it",
    when: { stop: "none", hasUnsyncedGap: false },
    action: "keep",
  },
  {
    name: "compacted by Kafka",
    fault: "upgrade or takeover",
    found: "offsets are missing after a segment that another program has compacted",
    when: { stop: "none", mayBeCompacted: true },
    action: "keep",
  },
  {
    name: "lost end of a segment",
    fault: "power cut",
    found: "other unsynced offsets are missing before the next segment",
    when: { stop: "none" },
    action: "truncate",
  },
  {
    name: "corrupt closed segment",
    fault: "flipped bits",
    found: "a closed segment that was safely written ends with invalid bytes",
    when: { isComplete: true },
    action: "repair",
  },
  {
    name: "torn write",
    fault: "killed process",
    found: "after an unclean shutdown, the last segment ends inside a batch whose start is valid",
    when: { stop: "incomplete batch", mayBeTorn: true },
    action: "truncate torn write",
  },
  {
    name: "corrupt trimmed batch",
    fault: "flipped bits",
    found: "the last batch has a wrong checksum, and both counts in its header end below the start offset",
    when: { stop: "wrong checksum", isTrimmed: true },
    action: "truncate",
  },
  {
    name: "corrupt last batch",
    fault: "flipped bits",
    found: "the last batch is complete and was safely written, but has a wrong checksum",
    when: { stop: "wrong checksum", wasWritten: true },
    action: "truncate and fetch",
  },
  {
    name: "invalid tail",
    fault: "power cut",
    found: "any other invalid bytes, such as a corrupt batch after the recovery point",
    when: {},
    action: "truncate",
  },
];
