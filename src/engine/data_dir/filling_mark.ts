/**
 * The file that a command keeps in a data directory while it fills the directory. After a kill, a node would take the
 * partial content for a new, empty cluster.
 */

import { UsageError } from "../../common/core/errors.ts";
import type { Disk } from "../../common/platform/disk.ts";

export const FILLING_MARK = ".sluice_incomplete";

export function mustBeComplete(disk: Disk, directory: string): void {
  if (!disk.exists(`${directory}/${FILLING_MARK}`)) return;
  throw new UsageError(
    `"${directory}" is incomplete, because the command that restores it has not finished; run that command again`,
  );
}
