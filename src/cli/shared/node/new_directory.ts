/** Prepares the data directory that a command fills for a new node. */

import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { FILLING_MARK } from "../../../engine/data_dir/filling_mark.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { CliContext } from "../../context.ts";

const isOwnEntry = (name: string) => name !== "lost+found" && name !== ".lock";

/** Throws unless the directory is missing, empty, or incomplete. `lost+found` and `.lock` are ignored. */
export function checkEmpty({ platform: { disk } }: CliContext, directory: string): void {
  try {
    const first = (disk.exists(directory) ? disk.list(directory) : []).find(({ name }) => isOwnEntry(name));
    if (first === undefined || disk.exists(`${directory}/${FILLING_MARK}`)) return;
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
      for (const { name } of disk.list(directory)) {
        if (isOwnEntry(name) && name !== FILLING_MARK) disk.remove(`${directory}/${name}`);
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
