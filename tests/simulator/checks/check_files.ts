/** Checks the files of a stopped node: every segment must contain complete, valid batches without gaps. */

import { decodeCheckpoint } from "../../../src/engine/log/files/checkpoint_file.ts";
import { LOG_START_OFFSET_CHECKPOINT, SPLIT_MARKER } from "../../../src/engine/log/files/file_names.ts";
import { BatchCursor, verifyBatch } from "../../../src/common/records/batch.ts";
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
  const files = [...node.machine.medium.root.files("")];
  const startOffsets = logStartOffsets(files);
  const splitting = new Set(
    files.flatMap(([path]) => path.endsWith(`/${SPLIT_MARKER}`) ? path.slice(0, path.lastIndexOf("/")) : []),
  );
  for (const [path, file] of files) {
    const match = LOG_FILE.exec(path);
    if (match === null || match[1]!.endsWith("-delete") || isFlipped(file)) continue;
    const [, directory, digits] = match;
    // Nobody repairs a log that was set aside.
    if (directory!.endsWith("-stray") && node.machine.wasCorrupt) continue;
    const baseOffset = Number(digits);
    const wanted = next.get(directory!) ?? baseOffset;
    const topic = /([^/]+)-\d+(\.\w+-stray)?$/.exec(directory!)?.[1] ?? "";
    // Corruption in deleted records is not repaired, so it may leave a gap below the log start offset.
    const deletedTo = node.machine.wasCorrupt ? startOffsets.get(directory!) ?? 0 : 0;
    const gapsUpTo = compacts(topic) ? Infinity : deletedTo;
    // While a log is being split, its first file still has the batches that have moved to the second.
    const mayOverlap = splitting.has(directory!) && next.has(directory!) && splitting.delete(directory!);
    world.findings.require(
      wanted === baseOffset || (wanted > baseOffset && mayOverlap) ||
        (wanted < baseOffset && baseOffset <= gapsUpTo),
      "segments leave no gaps",
      () => `${path} begins at ${baseOffset}, wanted ${wanted}`,
    );
    next.set(directory!, checkSegment(world, { path, baseOffset, gapsUpTo }, file.view()));
  }
}

/** The checkpointed log start offsets, by the directory of each log. */
function logStartOffsets(files: readonly (readonly [string, FileContent])[]): Map<string, number> {
  return new Map(
    files.filter(([path]) => path.endsWith(`/${LOG_START_OFFSET_CHECKPOINT}`)).flatMap(([path, file]) =>
      decodeCheckpoint(file.view(), 3).map(([topic, partition, offset]) =>
        [path.replace(LOG_START_OFFSET_CHECKPOINT, `${topic}-${partition}`), Number(offset)] as const
      )
    ),
  );
}

/** Checks the batches of a segment; returns the offset after the last batch. */
function checkSegment(
  world: World,
  segment: { readonly path: string; readonly baseOffset: number; readonly gapsUpTo: number },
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
      cursor.baseOffset === next || (next < cursor.baseOffset && cursor.baseOffset <= segment.gapsUpTo),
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
