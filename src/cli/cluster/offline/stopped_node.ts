/** Keeps a node from starting while a command works on its directories. */

import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { CliContext } from "../../context.ts";

/** Runs `task` while holding the locks of data directories. Throws when a directory is missing or a node uses it. */
export async function whileStopped<T>(
  context: CliContext,
  directories: readonly string[],
  task: () => Promise<T>,
): Promise<T> {
  const locks = [];
  try {
    for (const directory of directories) locks.push(lockOf(context, directory));
    return await task();
  } finally {
    for (const lock of locks) lock.release();
  }
}

function lockOf({ platform: { disk } }: CliContext, directory: string) {
  if (!disk.exists(directory)) {
    throw new UsageError(`the data directory "${directory}" does not exist`);
  }
  try {
    return disk.lockDirectory(directory);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== "locked") throw error;
    throw new CommandError(`a node is using ${directory}: stop it first`);
  }
}
