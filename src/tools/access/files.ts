/** Small text files that commands read. */

import { propertiesText } from "../../common/core/text/text_file.ts";
import type { Disk } from "../../common/platform/disk.ts";

/** Reads a text file, and decodes it in whichever encoding an editor has saved it. */
export function readTextFile(disk: Disk, path: string): string {
  return propertiesText(path, disk.readFile(path));
}
