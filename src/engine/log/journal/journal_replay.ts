/**
 * Empties the journal that an earlier process has left in a data directory, before any log is opened. After any
 * unclean stop, the entries are written back into their segments. The logs are then recovered as usual.
 */

import { hexOfUuid } from "../../../common/core/bytes/uuid.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { mapInGroups, type Steps } from "../../../common/core/work/steps.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";
import {
  BATCH_HEADER_BYTES,
  batchBytes,
  batches,
  BatchView,
  verifyBatch,
} from "../../../common/records/batch.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import { markedName } from "../files/directory_entries.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  JOURNAL,
  LOG_SUFFIX,
  offsetPath,
  parsePartitionDirectoryName,
  PARTITION_METADATA,
} from "../files/file_names.ts";
import { decodePartitionMetadata, namesTopic } from "../files/partition_metadata.ts";
import { join } from "../files/paths.ts";
import type { Shutdown } from "../recovery/last_run.ts";
import { decodeLabel, type JournalEntry, readEntries, type SegmentName } from "./journal_format.ts";

/** Makes the journal's entries durable in their segments, and removes the journal. Throws DiskError. */
export function* replayJournal(disk: Disk, directory: string, shutdown: Shutdown): Steps<void> {
  const path = join(directory, JOURNAL);
  const bytes = readIfPresent(disk, path);
  if (bytes === null) return;
  const bySegment = Map.groupBy(readEntries(bytes, path), ({ label }) => label);
  yield* mapInGroups([...bySegment], async ([label, entries]) => {
    const segmentPath = findSegment(disk, directory, decodeLabel(label));
    if (segmentPath === undefined) return;
    const file = disk.open(segmentPath);
    try {
      // Beside the marker of a clean stop, the journal is from before the run of another program.
      if (!shutdown.isClean) redo(file, entries.sort((a, b) => a.position - b.position));
      await file.sync();
    } finally {
      file.close();
    }
  });
  disk.remove(path);
  yield disk.syncDirectory(directory);
}

/** Returns the path of a segment, unless it was deleted. Its topic may have been deleted and kept for an undelete. */
function findSegment(disk: Disk, directory: string, segment: SegmentName): string | undefined {
  const { topicId, log, baseOffset } = segment;
  const partition = parsePartitionDirectoryName(log);
  if (partition === null) return undefined;
  return [log, markedName(partition, hexOfUuid(topicId), DELETE_DIRECTORY_SUFFIX)]
    .map((name) => join(directory, name))
    .filter((path) => isOfTopic(disk, path, segment))
    .map((path) => offsetPath(path, baseOffset, LOG_SUFFIX))
    .find((path) => disk.exists(path));
}

/** A log gets entries only once its topic id is durable. So a directory without that id belongs to a later topic. */
function isOfTopic(disk: Disk, path: string, { topicId }: SegmentName): boolean {
  const bytes = readIfPresent(disk, join(path, PARTITION_METADATA));
  try {
    return bytes !== null && namesTopic(decodePartitionMetadata(bytes), topicId);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // Recovery reports the file. The entry's overlap still has to match.
    return true;
  }
}

/**
 * Writes the entries that continue the file. Bytes that seem to be there are written too, because the operating system
 * may have dropped them after a failed sync, and still shows them.
 */
function redo(file: DiskFile, entries: readonly JournalEntry[]): void {
  for (const entry of entries) {
    if (follows(file, entry) && !replacesOtherBatch(file, entry)) file.write(entry.batches, entry.position);
  }
}

function follows(file: DiskFile, { position, overlap }: JournalEntry): boolean {
  const found = read(file, position - overlap.length, overlap.length);
  return found.length === overlap.length && found.every((byte, at) => byte === overlap[at]);
}

/** Kafka or an earlier release may have used the directory since, and ignored the journal. */
function replacesOtherBatch(file: DiskFile, entry: JournalEntry): boolean {
  return batches(entry.batches).some(({ at, crc }) => {
    const position = entry.position + at;
    const header = read(file, position, BATCH_HEADER_BYTES);
    if (header.length < BATCH_HEADER_BYTES || new BatchView(header).crc === crc) return false;
    const sizeBytes = batchBytes(header, 0);
    return sizeBytes > 0 && position + sizeBytes <= file.size &&
      verifyBatch(read(file, position, sizeBytes), 0) === null;
  });
}

function read(file: DiskFile, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  return bytes.subarray(0, file.readNow(bytes, position));
}
