/** Prepares the data directory that a command fills for a new node. */

import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { FILLING_MARK } from "../../../engine/data_dir/filling_mark.ts";
import { isLogFileName, parsePartitionDirectoryName } from "../../../engine/log/files/file_names.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import type { CliContext } from "../../context.ts";

const NODE_FILE =
  /^(\.sluice_.+|(\.kafka_cleanshutdown|meta\.properties|[a-z-]+-offset-checkpoint)(\.tmp)?)$/;

/** The names of the files and logs that a command has written into a data directory. */
function ownEntries(disk: Disk, directory: string): string[] {
  const isLog = (name: string) =>
    parsePartitionDirectoryName(name) !== null &&
    disk.list(`${directory}/${name}`).every((file) => isLogFileName(file.name));
  return disk.list(directory).filter(({ name, isDirectory }) =>
    isDirectory ? isLog(name) : NODE_FILE.test(name)
  )
    .map(({ name }) => name);
}

/**
 * Throws unless the directory is missing, is empty, or has only what an unfinished command has written. `lost+found` and
 * `.lock` are ignored.
 */
export function checkEmpty({ platform: { disk } }: CliContext, directory: string): void {
  try {
    const entries = disk.exists(directory) ? disk.list(directory) : [];
    const isUnfinished = entries.some(({ name }) => name === FILLING_MARK);
    const ignored = new Set(["lost+found", ".lock", ...isUnfinished ? ownEntries(disk, directory) : []]);
    const first = entries.find(({ name }) => !ignored.has(name));
    if (first === undefined) return;
    throw new CommandError(
      `"${directory}" is not empty (it contains ${first.name}); use an empty or new directory`,
    );
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== "not-a-directory") throw error;
    throw new UsageError(`"${directory}" is a file; use an empty or new directory`);
  }
}

/** Creates and locks a directory, which must be empty, and runs `fill`. If that fails, the directory is emptied again. */
export async function fillNewDirectory<T>(
  context: CliContext,
  directory: string,
  fill: () => Promise<T>,
): Promise<T> {
  const { disk } = context.platform;
  checkEmpty(context, directory);
  disk.makeDirectory(directory);
  const lock = disk.lockDirectory(directory);
  try {
    checkEmpty(context, directory);
    const mark = `${directory}/${FILLING_MARK}`;
    const clear = () => {
      for (const name of ownEntries(disk, directory)) {
        if (name !== FILLING_MARK) disk.remove(`${directory}/${name}`);
      }
    };
    clear();
    await disk.writeFileAtomic(mark, new Uint8Array(0));
    const result = await fill().catch((error) => {
      clear();
      disk.remove(mark);
      throw error;
    });
    disk.remove(mark);
    await disk.syncDirectory(directory);
    return result;
  } finally {
    lock.release();
  }
}
