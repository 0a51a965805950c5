/**
 * Copies the `.cut` files of a log that moves to another data directory. These files hold bytes that recovery, repair
 * or truncation removed from the log, and may be the last copy of acknowledged records.
 */

import { join } from "../files/paths.ts";
import type { PartitionLog } from "../partition_log.ts";
import { cutFilesOf } from "../recovery/cut_records.ts";

const COPY_BYTES = 1024 * 1024;

/** A `.cut` file of a log. */
export interface CutFile {
  readonly name: string;
  readonly sizeBytes: number;
}

function cutFilesIn({ context: { disk }, directory }: PartitionLog): CutFile[] {
  return cutFilesOf(disk.list(directory).map(({ name }) => name))
    .map((name) => ({ name, sizeBytes: disk.fileSize(join(directory, name)) }));
}

/** Returns the `.cut` files of `log` that `copy` lacks, or has only in part. Throws DiskError. */
export function missingCutFiles(log: PartitionLog, copy: PartitionLog): CutFile[] {
  const wanted = cutFilesIn(log);
  const copied = wanted.length === 0 ? [] : cutFilesIn(copy);
  return wanted.filter(({ name, sizeBytes }) =>
    !copied.some((one) => one.name === name && one.sizeBytes === sizeBytes)
  );
}

/** Copies one `.cut` file and syncs it. Throws DiskError. */
export async function copyCutFile(log: PartitionLog, copy: PartitionLog, { name }: CutFile): Promise<void> {
  const source = log.context.disk.open(join(log.directory, name));
  try {
    const path = join(copy.directory, name);
    copy.context.disk.remove(path);
    const target = copy.context.disk.open(path, { create: true });
    try {
      const buffer = new Uint8Array(COPY_BYTES);
      for (let at = 0, length; (length = await source.read(buffer, at)) > 0; at += length) {
        target.write(buffer.subarray(0, length), at);
      }
      await target.sync();
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}
