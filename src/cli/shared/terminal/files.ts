/** Small text files that commands read. */

import { anyText } from "../../../core/text/text_file.ts";
import type { Disk } from "../../../platform/disk.ts";

/** The text of a file, whichever editor has saved it. */
export function readTextFile(disk: Disk, path: string): string {
  return anyText(disk.readFile(path));
}
