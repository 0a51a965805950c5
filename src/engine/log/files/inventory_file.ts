/**
 * The format of a log's inventory (`.sluice_inventory`), which lists its segments, known corruption and compaction
 * progress, so that startup can detect missing files. Version 2 is one line of JSON, and a line with its checksum.
 * Version 1 is still read; the next change of the inventory writes version 2.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import { boundsUpTo, type SavedBounds } from "../compaction/compaction_bounds.ts";
import { CORRUPTION_KINDS, type CorruptRange, type SavedCorruption } from "../corruption/health.ts";
import { decodeChecked, encodeChecked, expectChecksum, isChecked } from "./checked_text.ts";
import { checkpointNumber, decodeCheckpoint } from "./checkpoint_file.ts";

const VERSION = 2;

/** A closed segment as the inventory lists it. */
export interface ListedSegment {
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

/** The content of a log's inventory file, which lists the segments that the log's directory should contain. */
export interface SavedInventory extends SavedCorruption {
  /**
   * The closed segments, in offset order. Each segment ends where the next one begins. The last one ends at the base
   * offset of `open`.
   */
  readonly closed: readonly ListedSegment[];
  /**
   * The first segment after the `closed` segments; its data may not be durable yet. `writtenTo` is the log end offset
   * at the time when the inventory was saved. Null if the log is empty.
   */
  readonly open: { readonly baseOffset: number; readonly writtenTo: number } | null;
  /**
   * The checksums of the segments' aborted-transaction indexes. Closed segments without such an index are not
   * listed. The open segment is listed only at a clean shutdown, and only if the log has transactions.
   */
  readonly aborted: readonly { readonly baseOffset: number; readonly crc: number }[];
  /** The log's first dirty offset. Null in the inventory of the first release. */
  readonly cleanedTo: number | null;
  readonly compaction: SavedBounds;
  /**
   * The log start offset if it lies inside a segment, so that the files do not show it; otherwise null. `owner`, a
   * checksum of the topic id and the log's name, keeps the inventory of another log from deleting records.
   */
  readonly trim: { readonly offset: number; readonly owner: number } | null;
}

export function encodeInventory(inventory: SavedInventory): Uint8Array {
  return encodeChecked(`${JSON.stringify({ version: VERSION, ...inventory })}\n`);
}

/** Parses the content of an inventory file of any version. Throws DecodeError. */
export function decodeInventory(bytes: Uint8Array): SavedInventory {
  if (!isChecked(bytes)) return decodeVersion1(bytes);
  const { version, ...inventory } = JSON.parse(decodeChecked(bytes));
  if (version !== VERSION) {
    throw new DecodeError(`unsupported inventory version ${version}, expected ${VERSION}`);
  }
  return inventory;
}

/** Version 1 keeps its later fields in `aborted` lines, at base offsets that no log reaches. */
const CHECKSUM = Number.MAX_SAFE_INTEGER;
const CLEANED_TO = CHECKSUM - 1;
const DELETIONS_END = CHECKSUM - 2;
const TRIM_OFFSET = CHECKSUM - 3;
const TRIM_OWNER = CHECKSUM - 4;
const FIRST_FIELD = CHECKSUM - 2 ** 32;

/** Version 1 has the format of Kafka's checkpoint files. Each line has a word and two numbers. */
function decodeVersion1(bytes: Uint8Array): SavedInventory {
  const closed: ListedSegment[] = [];
  const aborted: SavedInventory["aborted"][number][] = [];
  const ranges: CorruptRange[] = [];
  const fields = new Map<number, number>();
  let open: SavedInventory["open"] = null;
  let expectedEnd = 0;
  const entries = decodeCheckpoint(bytes, 3);
  for (const [word, ...numbers] of entries) {
    const [first, second] = numbers.map(checkpointNumber) as [number, number];
    const kind = CORRUPTION_KINDS.find((one) => one === word);
    if (kind !== undefined) ranges.push({ kind, from: first, to: second });
    else if (word === "end") expectedEnd = first;
    else if (word === "aborted" && first >= FIRST_FIELD) fields.set(first, second);
    else if (word === "aborted") aborted.push({ baseOffset: first, crc: second });
    else if (open !== null || first <= (closed.at(-1)?.baseOffset ?? -1)) {
      throw new DecodeError(`cannot read the segment list of the log: segment ${first} is out of order`);
    } else if (word === "closed") closed.push({ baseOffset: first, sizeBytes: second });
    else if (word === "open") open = { baseOffset: first, writtenTo: second };
    else {
      throw new DecodeError(`cannot read the segment list of the log: unknown entry "${word?.slice(0, 40)}"`);
    }
  }
  if (fields.has(CHECKSUM)) {
    expectChecksum(entries.slice(0, -1).map((words) => words.join(" ")).join(), fields.get(CHECKSUM)!);
  }
  if (closed.length > 0 && open === null) {
    throw new DecodeError("cannot read the segment list of the log: the open segment is missing");
  }
  const cleanedTo = fields.get(CLEANED_TO) ?? null;
  const compactedTo = cleanedTo ?? 0;
  const compaction = boundsUpTo(Math.max(compactedTo, fields.get(DELETIONS_END) ?? 0), { compactedTo });
  const offset = fields.get(TRIM_OFFSET) ?? 0;
  const trim = offset > 0 ? { offset, owner: fields.get(TRIM_OWNER) ?? 0 } : null;
  return { closed, open, aborted, ranges, expectedEnd, stale: null, cleanedTo, compaction, trim };
}
