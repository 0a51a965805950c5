/** Verifies a data directory of Sluice or Apache Kafka, or one partition's directory in it. It only reads. */

import type { DirectoryEntry, Disk } from "../../../common/platform/disk.ts";
import { type OffsetsByPartition, readOffsetCheckpoint } from "../files/checkpoint_file.ts";
import { isMarked, namesMarkedAs, partitionIn } from "../files/directory_entries.ts";
import {
  BOOTSTRAP_SNAPSHOT,
  CLEAN_SHUTDOWN_MARKER,
  CLEANER_CHECKPOINT,
  FUTURE_DIRECTORY_SUFFIX,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  LOG_SUFFIX,
  offsetOfName,
  RECOVERY_POINT_CHECKPOINT,
  STRAY_DIRECTORY_SUFFIX,
} from "../files/file_names.ts";
import { baseName, join, parentOf } from "../files/paths.ts";
import { knownFile } from "./file_kind.ts";
import { type Finding, VerifyReport } from "./finding.ts";
import { textEntries } from "./text_files.ts";
import { type PartitionFacts, verifyMetadataSnapshot, verifyPartition } from "./verify_partition.ts";

interface VerifyOptions {
  readonly disk: Disk;
  readonly report: VerifyReport;
  /** True if a running broker is using the directory. */
  readonly isLive: boolean;
  /** Decompress and read the records too. */
  readonly deep: boolean;
  /** Waits before a second read of files that a running broker may be changing. */
  readonly sleep: (ms: number) => Promise<void>;
}

/** The partitions and files to verify. */
export interface VerifyPlan {
  readonly dataDirectory: string;
  /** The paths of the partition directories. */
  readonly partitions: readonly string[];
  /** False if only one partition is verified. The other files of the data directory are then skipped. */
  readonly isWhole: boolean;
}

/**
 * The directory of the metadata log. This log is not checked against a recovery point, because it tracks its durable
 * offset itself, and Raft tracks its committed offset.
 */
const METADATA_DIRECTORY = "__cluster_metadata-0";

/**
 * Finds what to verify under `path`. Returns null if it is neither a data directory nor a partition directory. Throws
 * DiskError.
 */
export function planVerification(disk: Disk, path: string): VerifyPlan | null {
  const entries = disk.list(path);
  if (hasSegments(entries)) {
    return { dataDirectory: parentOf(path), partitions: [path], isWhole: false };
  }
  const known = readCheckpointOrEmpty(disk, join(path, RECOVERY_POINT_CHECKPOINT));
  const partitions = entries
    .filter(({ name, isDirectory }) => isDirectory && partitionIn(disk, path, name, (one) => known.has(one)))
    .map(({ name }) => join(path, name));
  const isKnown = entries.some(({ name }) => name === "meta.properties") ||
    partitions.some((partition) => hasSegments(disk.list(partition)));
  return isKnown ? { dataDirectory: path, partitions, isWhole: true } : null;
}

function hasSegments(entries: readonly DirectoryEntry[]): boolean {
  return entries.some(({ name }) => offsetOfName(name, LOG_SUFFIX) !== null);
}

/** Verifies the logs of a plan and reports the findings. */
export async function verifyDirectory(plan: VerifyPlan, options: VerifyOptions): Promise<void> {
  const { disk, report } = options;
  report.counts.totalBytes = plan.partitions.reduce((sum, path) => sum + segmentBytes(disk, path), 0);
  if (options.isLive) return await verifyLive(plan, options);
  if (plan.isWhole) await verifySmallFiles(plan.dataDirectory, options);
  const factsOf = partitionFacts(plan.dataDirectory, options);
  for (const directory of plan.partitions) {
    await verifyPartition({ ...options, ...factsOf(baseName(directory)), directory });
  }
  if (plan.isWhole) reportMissingLogs(plan.dataDirectory, options);
}

/**
 * Reports the logs without any segment that had records at a clean stop. After a crash, the entries may be outdated.
 */
function reportMissingLogs(directory: string, { disk, report }: VerifyOptions): void {
  if (!disk.exists(join(directory, CLEAN_SHUTDOWN_MARKER))) return;
  const ends = readCheckpointOrEmpty(disk, join(directory, RECOVERY_POINT_CHECKPOINT));
  const names = new Set(ends.keys());
  const retired = new Set(disk.list(directory).flatMap(({ name }) => namesMarkedAs(name, names)));
  for (const [name, end] of ends) {
    const path = join(directory, name);
    if (end === 0 || name === METADATA_DIRECTORY || retired.has(name)) continue;
    report.attempt(path, () => {
      if (disk.exists(path) && hasSegments(disk.list(path))) return;
      report.damage(path, `has no segment, but its recovery point is ${end}`);
    });
  }
}

async function verifyLive(plan: VerifyPlan, options: VerifyOptions): Promise<void> {
  const { disk, report, sleep } = options;
  if (plan.isWhole) {
    await reportConfirmed(
      report,
      sleep,
      (report) => verifySmallFiles(plan.dataDirectory, { ...options, report }),
    );
  }
  const first = partitionFacts(plan.dataDirectory, options);
  for (const directory of plan.partitions) {
    let factsOf = first;
    await reportConfirmed(report, sleep, async (report) => {
      // The directory may be gone because its topic was deleted or its replica was moved.
      if (!disk.exists(directory)) return;
      const facts = factsOf(baseName(directory));
      // Reads the checkpoints again for each attempt, because they may have changed.
      factsOf = (name) => partitionFacts(plan.dataDirectory, options)(name);
      await verifyPartition({ ...options, ...facts, report, directory });
    });
  }
}

/**
 * Returns the total size of a partition's segment files. Returns 0 if they cannot be read, for example because they
 * were just removed.
 */
function segmentBytes(disk: Disk, directory: string): number {
  try {
    return disk.list(directory)
      .filter(({ name }) => offsetOfName(name, LOG_SUFFIX) !== null)
      .reduce((sum, { name }) => sum + disk.fileSize(join(directory, name)), 0);
  } catch {
    return 0;
  }
}

async function verifySmallFiles(directory: string, options: VerifyOptions): Promise<void> {
  const { disk, report } = options;
  for (const { name, isDirectory } of disk.list(directory)) {
    const path = join(directory, name);
    if (isDirectory) {
      noteUnused(path, report);
      continue;
    }
    if (name === BOOTSTRAP_SNAPSHOT) await verifyMetadataSnapshot(options, path);
    const kind = knownFile(path)?.kind;
    const isText = kind === "offset-checkpoint" || kind === "meta-properties" || kind === "clean-shutdown";
    if (isText) report.attempt(path, () => textEntries(kind, disk.readFile(path)));
  }
}

/**
 * Reports stray and future directories. The broker does not serve them, but they use disk space and may hold data that
 * somebody needs.
 */
function noteUnused(path: string, report: VerifyReport): void {
  const name = baseName(path);
  if (isMarked(name, STRAY_DIRECTORY_SUFFIX)) {
    report.note(
      path,
      "is a stray partition that was unknown to the cluster. Delete it if nobody needs it",
    );
  } else if (isMarked(name, FUTURE_DIRECTORY_SUFFIX)) {
    report.note(path, "is an unfinished copy of a replica from another data directory, and is not used");
  }
}

/** Reads an offset checkpoint file. Returns no entries if the file is corrupt; another check reports the corruption. */
function readCheckpointOrEmpty(disk: Disk, path: string): OffsetsByPartition {
  try {
    return readOffsetCheckpoint(disk, path);
  } catch {
    return new Map();
  }
}

/** Reads the checkpoint files, and returns a function that looks up a partition's offsets by its directory name. */
function partitionFacts(
  directory: string,
  { disk, isLive }: VerifyOptions,
): (name: string) => PartitionFacts {
  const read = (name: string) => readCheckpointOrEmpty(disk, join(directory, name));
  const recoveryPoints = read(RECOVERY_POINT_CHECKPOINT);
  const highWatermarks = read(HIGH_WATERMARK_CHECKPOINT);
  const logStartOffsets = read(LOG_START_OFFSET_CHECKPOINT);
  const cleaned = read(CLEANER_CHECKPOINT);
  const isUnclean = !isLive && !disk.exists(join(directory, CLEAN_SHUTDOWN_MARKER));
  return (name) => ({
    isLive,
    isUnclean,
    recoveryPoint: name === METADATA_DIRECTORY ? undefined : recoveryPoints.get(name),
    logStartOffset: logStartOffsets.get(name),
    highWatermark: highWatermarks.get(name),
    isCompacted: cleaned.has(name),
    firstDirtyOffset: cleaned.get(name),
  });
}

// Distinguishes real corruption from the effects of a running broker. Such a broker rolls, compacts, truncates and
// removes segments during the check. Only real corruption is found again when the check is repeated.

/** How many times a problem must be found to count as confirmed. */
const CONFIRMATIONS = 3;
/** The pause between two checks. It is longer than a broker needs to replace the files of a segment. */
const PAUSE_MS = 300;

/**
 * Runs `verify`, and repeats it if it finds corruption. Reports only the corruption that every attempt found, and the
 * notes of the first attempt.
 */
export async function reportConfirmed(
  report: VerifyReport,
  sleep: (ms: number) => Promise<void>,
  verify: (report: VerifyReport) => Promise<void>,
): Promise<void> {
  const found: Finding[] = [];
  await verify(new VerifyReport((finding) => found.push(finding), report.counts));
  let corruptions = found.filter(isCorruption);
  for (let look = 1; look < CONFIRMATIONS && corruptions.length > 0; look++) {
    await sleep(PAUSE_MS);
    const again = new Set<string>();
    await verify(new VerifyReport((finding) => again.add(JSON.stringify(finding))));
    corruptions = corruptions.filter((finding) => again.has(JSON.stringify(finding)));
  }
  for (const finding of found) {
    if (!isCorruption(finding) || corruptions.includes(finding)) report.add(finding);
  }
}

function isCorruption({ severity }: Finding): boolean {
  return severity === "damage";
}
