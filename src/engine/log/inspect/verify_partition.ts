/** Verifies the directory of one partition: its segments with their indexes, snapshots and small files. */

import { DecodeError } from "../../../common/core/errors.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { readControlKey } from "../../../common/records/control_record.ts";
import { recordsOf } from "../../../common/records/record.ts";
import { isReported } from "../corruption/health.ts";
import { rangeText } from "../offset_range.ts";
import { decodeInventory } from "../files/inventory_file.ts";
import { checkInventory } from "../corruption/inventory_check.ts";
import {
  CUT_SUFFIX,
  INVENTORY,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  offsetOfName,
  offsetPath,
  SPLIT_MARKER,
} from "../files/file_names.ts";
import type { EpochEntry } from "../files/leader_epoch_cache.ts";
import { join } from "../files/paths.ts";
import { decodeProducerSnapshot } from "../producers/producer_snapshot.ts";
import { knownFile } from "./file_kind.ts";
import type { VerifyReport } from "./finding.ts";
import { reportingReader, type SegmentFiles } from "./corrupt_batches.ts";
import { textEntries } from "./text_files.ts";
import { verifySegment } from "./verify_segment.ts";

/** What the checkpoint files and markers of the data directory say about one partition. */
export interface PartitionFacts {
  /** A broker uses the directory now: the last segment may change while it is read. */
  readonly isLive: boolean;
  /** The last broker did not stop cleanly, so records after the recovery point may be torn. */
  readonly isUnclean: boolean;
  /** The offsets from the checkpoint files. Each is undefined if its file has no entry for the partition. */
  readonly recoveryPoint: number | undefined;
  readonly logStartOffset: number | undefined;
  readonly highWatermark: number | undefined;
  /** The log has been compacted, so offsets may be missing anywhere. */
  readonly isCompacted: boolean;
  readonly firstDirtyOffset?: number | undefined;
}

export interface VerifyPartitionOptions extends PartitionFacts {
  readonly disk: Disk;
  readonly report: VerifyReport;
  readonly directory: string;
  readonly deep: boolean;
}

/** Verifies one partition and adds the findings to the report. */
export async function verifyPartition(options: VerifyPartitionOptions): Promise<void> {
  const { disk, report, directory } = options;
  report.counts.partitions++;
  const names = report.attempt(directory, () => disk.list(directory).map((entry) => entry.name)) ?? [];
  const epochs = verifySmallFiles(options, names);
  const nextOffset = await verifySegments(options, names, epochs);
  if (nextOffset !== null) compareCheckpoints(options, nextOffset);
  if (names.includes(INVENTORY) && !names.includes(SPLIT_MARKER)) {
    compareInventory(options, { names, epochs });
  }
  for (const name of names) {
    const path = join(directory, name);
    const kind = knownFile(path)?.kind;
    if (/\.(deleted|cleaned|swap|tmp|part)$/.test(name)) {
      if (!options.isLive) {
        report.note(path, "left over from an interrupted operation; the next start cleans it up");
      }
    } else if (name.endsWith(CUT_SUFFIX)) {
      report.note(
        path,
        "bytes that a recovery or a repair removed from the log; delete the file once you have inspected it",
      );
    } else if (kind === "producer-snapshot") verifySnapshot(options, path);
    else if (kind === "metadata-snapshot") await verifyMetadataSnapshot(options, path);
  }
}

/** Verifies the partition's small text files, and returns the entries of `leader-epoch-checkpoint`. */
function verifySmallFiles(
  { disk, report, directory }: VerifyPartitionOptions,
  names: readonly string[],
): EpochEntry[] {
  let epochs: EpochEntry[] = [];
  for (const name of names) {
    const path = join(directory, name);
    const kind = knownFile(path)?.kind;
    if (kind !== "epoch-checkpoint" && kind !== "partition-metadata" && kind !== "quorum-state") continue;
    const entries = report.attempt(path, () => textEntries(kind, disk.readFile(path)));
    if (name === LEADER_EPOCH_CHECKPOINT && entries !== null) epochs = entries as unknown as EpochEntry[];
  }
  return epochs;
}

/** Verifies all segments in order. Returns the offset after the last segment, or null when it is unknown. */
async function verifySegments(
  options: VerifyPartitionOptions,
  names: readonly string[],
  epochs: readonly EpochEntry[],
): Promise<number | null> {
  const { disk, report, directory, deep, isLive, recoveryPoint = 0 } = options;
  // The cleaner checkpoint lists a log only after its first compaction has ended. To detect a first compaction that is
  // still running, this also looks for `.cleaned`, `.swap` and `.deleted` files.
  const isCompacted = options.isCompacted ||
    isLive && names.some((name) => /\.(cleaned|swap|deleted)$/.test(name));
  const bases = names.map((name) => offsetOfName(name, LOG_SUFFIX)).filter((offset) => offset !== null)
    .sort((a, b) => a - b);
  if (names.includes(SPLIT_MARKER) && bases.length > 1) {
    report.note(
      offsetPath(directory, bases.shift()!, LOG_SUFFIX),
      "not verified, because a deletion within it is unfinished; the broker finishes it, at the latest at its next start",
    );
  }
  let nextOffset = bases[0] ?? null;
  let hasGaps = isCompacted;
  for (const [index, baseOffset] of bases.entries()) {
    const path = offsetPath(directory, baseOffset, LOG_SUFFIX);
    if (nextOffset !== null && baseOffset > nextOffset && !hasGaps) {
      report.damage(path, `offsets ${nextOffset} to ${baseOffset - 1} are missing before it`);
    }
    const next = bases[index + 1];
    // True if this segment may legitimately have a partial last batch or a stale index. This applies to:
    // - a segment that is still being written, or was being written when the broker crashed
    // - any segment of a compacted log on a running broker, because compaction replaces the files one at a time
    const isUnfinished = (isLive && (next === undefined || isCompacted)) ||
      (options.isUnclean && (next === undefined || next > recoveryPoint));
    const found = await verifySegment({
      disk,
      report,
      directory,
      baseOffset,
      epochs,
      isLive,
      isUnfinished,
      deep,
      lacksEpochs: isLive || options.isUnclean,
      nextOffset: nextOffset ?? baseOffset,
      firstOffset: bases[0]!,
      endOffset: next,
    });
    if (found.gapAt !== null) {
      if (!hasGaps) {
        report.note(path, "offsets are missing, which is expected only in a compacted topic", found.gapAt);
      }
      hasGaps = true;
    }
    nextOffset = found.isCut ? null : found.nextOffset;
  }
  return nextOffset;
}

/**
 * Compares the partition's files with its inventory file. The inventory lists the expected closed segments, and the
 * corruption that the broker has already found.
 */
function compareInventory(
  options: VerifyPartitionOptions,
  { names, epochs }: { readonly names: readonly string[]; readonly epochs: readonly EpochEntry[] },
): void {
  const { disk, report, directory, logStartOffset = 0, recoveryPoint = 0, firstDirtyOffset = 0 } = options;
  const path = join(directory, INVENTORY);
  report.attempt(path, () => {
    const inventory = decodeInventory(disk.readFile(path));
    for (const range of inventory.ranges) {
      if (isReported(range)) {
        report.damage(directory, `its broker has marked ${rangeText(range)} as ${range.kind}`);
      }
    }
    // Skips the comparison for a running broker, because it may change the files between two reads.
    if (options.isLive) return;
    const sizeOf = (name: string) => disk.fileSize(join(directory, name));
    // Kafka's checkpoint omits a start offset that equals the base offset of a segment.
    const startOffset = Math.max(logStartOffset, epochs[0]?.startOffset ?? 0);
    const found = { names, sizeOf, startOffset, recoveryPoint, isAllWritten: !options.isUnclean };
    // Kafka and early releases compact a log without a change to its inventory.
    const changedTo = firstDirtyOffset > (inventory.cleanedTo ?? 0) ? firstDirtyOffset : 0;
    for (
      const range of checkInventory(inventory, found).corruptions.filter(({ from }) => from >= changedTo)
    ) {
      report.damage(directory, `${range.reason}: ${rangeText(range)}`);
    }
  });
}

/** Checks that the log contains all offsets that the broker has recorded in its checkpoints. */
function compareCheckpoints(options: VerifyPartitionOptions, endOffset: number): void {
  const { report, directory, isLive } = options;
  if (isLive) return;
  const promises = [
    ["recovery point", options.recoveryPoint],
    ["high watermark", options.highWatermark],
    ["log start offset", options.logStartOffset],
  ] as const;
  for (const [name, offset] of promises) {
    if (offset === undefined || offset <= endOffset) continue;
    report.damage(directory, `the log ends at offset ${endOffset}, but its ${name} is ${offset}`);
  }
}

function verifySnapshot({ disk, report }: VerifyPartitionOptions, path: string): void {
  const producers = report.attempt(path, () => decodeProducerSnapshot(disk.readFile(path)));
  const offset = knownFile(path)!.baseOffset;
  for (const { producerId, lastOffset } of producers ?? []) {
    if (lastOffset < offset) continue;
    report.damage(
      path,
      `producer ${producerId} wrote offset ${lastOffset}, after the snapshot's own offset ${offset}`,
    );
  }
}

/**
 * Verifies a snapshot of the metadata log. It must consist of valid batches between a header and a footer (KIP-630).
 */
export async function verifyMetadataSnapshot(
  { disk, report }: { readonly disk: Pick<SegmentFiles, "open">; readonly report: VerifyReport },
  path: string,
): Promise<void> {
  const file = report.attempt(path, () => disk.open(path, { readOnly: true }));
  if (file === null) return;
  try {
    const reader = reportingReader(file, {
      onCorruption: ({ position, what }) => report.damage(path, what, position),
    });
    let hasHeader = false;
    let hasFooter = false;
    do {
      while (reader.next()) {
        const types = controlTypes(reader.batch);
        hasHeader ||= reader.position === 0 && types[0] === "SnapshotHeader";
        hasFooter = types.at(-1) === "SnapshotFooter";
      }
    } while (await reader.fill());
    if (!hasHeader || !hasFooter) report.damage(path, "the snapshot has no header or no footer");
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof DiskError)) throw error;
    report.damage(path, error.message);
  } finally {
    file.close();
  }
}

function controlTypes(batch: BatchView): (string | undefined)[] {
  if (!batch.isControl) return [];
  return [...recordsOf(batch)].map(({ key }) => readControlKey(key).type);
}
