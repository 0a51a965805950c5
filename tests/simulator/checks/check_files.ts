/** Checks the files of a stopped node: every segment must contain complete, valid batches without gaps. */

import { BatchCursor, verifyBatch } from "../../../src/records/batch.ts";
import type { FileContent } from "../disk/file_content.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";

const LOG_FILE = /^(.*)\/(\d{20})\.log$/;

/** Facts that excuse a file that would otherwise be invalid. */
export interface FileExcuses {
  /** Whether a topic may have gaps. */
  readonly compacts: (topic: string) => boolean;
  /** Whether the last segment of a log has a flipped bit that nothing has read. */
  readonly isFlipped: (file: FileContent) => boolean;
}

/** Checks the segments of all logs on a node's disk. */
export function checkFiles(world: World, node: SimNode, { compacts, isFlipped }: FileExcuses): void {
  /** Where the next segment of each directory must begin. */
  const next = new Map<string, number>();
  for (const [path, file] of node.machine.medium.root.files("")) {
    const match = LOG_FILE.exec(path);
    if (match === null || match[1]!.endsWith("-delete") || isFlipped(file)) continue;
    const [, directory, digits] = match;
    // Nobody repairs a log that was set aside.
    if (directory!.endsWith("-stray") && node.machine.wasDamaged) continue;
    const baseOffset = Number(digits);
    const wanted = next.get(directory!) ?? baseOffset;
    const mayHaveGaps = compacts(/([^/]+)-\d+(\.\w+-stray)?$/.exec(directory!)?.[1] ?? "");
    world.findings.require(
      wanted === baseOffset || (mayHaveGaps && wanted < baseOffset),
      "segments leave no gaps",
      () => `${path} begins at ${baseOffset}, wanted ${wanted}`,
    );
    next.set(directory!, checkSegment(world, { path, baseOffset, mayHaveGaps }, file.view()));
  }
}

/** Checks the batches of a segment; returns the offset after the last batch. */
function checkSegment(
  world: World,
  segment: { readonly path: string; readonly baseOffset: number; readonly mayHaveGaps: boolean },
  bytes: Uint8Array,
): number {
  const { path } = segment;
  const cursor = new BatchCursor(bytes);
  let next = segment.baseOffset;
  while (cursor.next()) {
    const fault = verifyBatch(bytes, cursor.at);
    const at = cursor.at;
    world.findings.require(fault === null, "log files verify", () => `${path} at ${at}: ${fault}`);
    world.findings.require(
      cursor.baseOffset === next || (segment.mayHaveGaps && cursor.baseOffset > next),
      "batches leave no gaps",
      () => `${path} at ${at}: offset ${cursor.baseOffset}, wanted ${next}`,
    );
    next = cursor.nextOffset;
  }
  world.findings.require(
    cursor.fault === null && cursor.nextAt === bytes.length,
    "log files verify",
    () => `${path} at ${cursor.nextAt}: ${cursor.fault}, the file has ${bytes.length} bytes`,
  );
  return next;
}
