/** The space that a broker keeps free on each disk. */

/** The reserve is limited to this fraction of the disk's size. This limit matters for small disks. */
const LARGEST_PART = 1 / 20;

/** Returns the bytes that `log.reserved.disk.bytes` reserves on a disk of `totalBytes`. */
export function reserveOf(configuredBytes: number, totalBytes: number): number {
  return Math.min(configuredBytes, totalBytes * LARGEST_PART);
}
