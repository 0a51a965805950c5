/**
 * Saves a log's state at a clean shutdown, so that the next start needs no recovery. `PartitionLog.close` calls it, and
 * then closes the files.
 */

import { DiskError } from "../../common/platform/disk.ts";
import {
  LEADER_EPOCH_CHECKPOINT,
  offsetPath,
  PARTITION_METADATA,
  SNAPSHOT_SUFFIX,
} from "./files/file_names.ts";
import type { LogParts } from "./log_parts.ts";
import type { PartitionLog } from "./partition_log.ts";
import { join } from "./files/paths.ts";

/**
 * Flushes everything and writes the indexes, the producer snapshot and the epochs. Returns false if the next start must
 * recover the log. A disk error also takes the log offline.
 */
export async function closeCleanly(log: PartitionLog, parts: LogParts): Promise<boolean> {
  try {
    if (!await log.flush()) return false;
    const { epochs, flusher, producers } = parts;
    await flusher.idle();
    // The close is not clean if the flusher could not write the indexes and producer snapshots of all closed segments,
    // for example on a full disk. The next start rebuilds these files.
    if (flusher.isBehind) return false;
    await flusher.syncDirectories();
    const { active, directory, context, logEndOffset, topicId } = log;
    // Writes the topic id if its file is missing, which can happen for a new log.
    if (topicId !== null && !context.disk.exists(join(directory, PARTITION_METADATA))) {
      await log.saveTopicId(topicId);
    }
    if (epochs.isUnsaved(logEndOffset)) {
      await context.disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
    }
    await parts.inventory.close();
    if (log.clean) return true;
    active.closeTimeIndex();
    await active.saveIndexes({ sync: true });
    // Writes no snapshot for a corrupt log, because the producer state may lack information from the corrupt batches.
    if (log.repair.damage === null) {
      await context.disk.writeFileAtomic(
        offsetPath(directory, logEndOffset, SNAPSHOT_SUFFIX),
        producers.encode(),
      );
    }
    return log.offline === null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    log.fail(error);
    return false;
  }
}
