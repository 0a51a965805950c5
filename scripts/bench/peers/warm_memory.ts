/**
 * Linux in a virtual machine hands free blocks of 2 MiB back to the host within seconds, and whoever touches them next
 * pays several times as much. That is neither peer's doing, and would decide a run that writes a gigabyte. Smaller free
 * blocks stay with the machine, and are used first. So the benchmark uses memory once, and keeps a page of each block.
 */

const PAGE_BYTES = 4096;
/** Blocks of 2^9 pages and more go back to the host. */
const RETURNED_ORDER = 9;
/** Between two kept pages: a little less than a block, so that none is skipped. */
const GAP_BYTES = (2 ** RETURNED_ORDER - 2) * PAGE_BYTES;

/** Holds the kept pages until this program ends. */
let kept: Deno.FsFile | undefined;

/** A file in memory that is gone when it is closed. */
function memoryFile(): Deno.FsFile {
  const path = Deno.makeTempFileSync({ dir: "/dev/shm" });
  const file = Deno.openSync(path, { write: true });
  Deno.removeSync(path);
  return file;
}

/** How much memory is free in blocks that stay with the machine. */
function warmBytes(): number {
  let pages = 0;
  for (const zone of Deno.readTextFileSync("/proc/buddyinfo").trim().split("\n")) {
    const counts = zone.trim().split(/ +/).slice(4, 4 + RETURNED_ORDER);
    counts.forEach((count, order) => pages += Number(count) * 2 ** order);
  }
  return pages * PAGE_BYTES;
}

/** Makes so many bytes of free memory warm, unless they are. */
export function warmFreeMemory(bytes: number): void {
  if (warmBytes() >= bytes) return;
  const gap = new Uint8Array(GAP_BYTES);
  try {
    kept ??= memoryFile();
    using used = memoryFile();
    for (let written = 0; written < bytes * 1.25; written += gap.length) {
      used.writeSync(gap);
      kept.writeSync(gap.subarray(0, PAGE_BYTES));
    }
  } catch {
    // A container may have little room in /dev/shm: the figures then scatter more.
  }
}
