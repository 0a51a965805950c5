/**
 * Reads the size of a file system. statfs(2) counts blocks in units of `f_frsize`. `f_bsize` is the preferred size of a
 * transfer, which is 256 times as large in a shared folder of Docker Desktop.
 */

import * as fs from "node:fs";
import process from "node:process";
import type { DiskSpace } from "../../disk.ts";
import { childProcess } from "../builtins.ts";

/** The block size of local file systems, on which both sizes are equal. */
const USUAL_BLOCK_BYTES = 4096;

/** The results of stat(1), by device. */
const blockSizes = new Map<number, number>();

/** Finds `f_frsize` on runtimes that do not report it. Without a `stat` command, only `f_bsize` is known. */
function blockBytes(path: string, bsize: number): number {
  if (process.platform !== "linux" || bsize <= USUAL_BLOCK_BYTES) return bsize;
  const { dev } = fs.statSync(path);
  if (!blockSizes.has(dev)) {
    const { stdout } = childProcess().spawnSync("stat", ["-f", "-c", "%S", "--", path], { encoding: "utf8" });
    blockSizes.set(dev, Number(stdout) || bsize);
  }
  return blockSizes.get(dev)!;
}

type Counts = Pick<fs.StatsFs, "bsize" | "blocks" | "bavail"> & { readonly frsize?: number };

export function diskSpace(
  path: string,
  { bsize, frsize, blocks, bavail }: Counts = fs.statfsSync(path),
): DiskSpace {
  // Node 20 has no `frsize`, and Deno copies it from `bsize`.
  const unit = frsize && frsize !== bsize ? frsize : blockBytes(path, bsize);
  return { totalBytes: unit * blocks, freeBytes: unit * bavail };
}
