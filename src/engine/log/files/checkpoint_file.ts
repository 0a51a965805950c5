/**
 * Kafka's checkpoint files: lines of text, first the version (0), then the number of entries, then one entry per
 * line. They are replaced atomically, so that a crash leaves the old or the new content.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { checksumOf, expectChecksum } from "./checked_text.ts";

const VERSION = "0";
/**
 * Kafka's format has no place for a checksum, so it is the name in a last entry with the offset 0. Kafka and earlier
 * releases ignore that entry, and drop it when they write the file. No topic can have this name.
 */
const CHECKSUM_TOPIC = "crc32c:";

/** Encodes `entries` as the content of a checkpoint file. */
export function encodeCheckpoint(entries: readonly string[]): Uint8Array {
  return encodeUtf8([VERSION, String(entries.length), ...entries, ""].join("\n"));
}

/**
 * Parses a checkpoint file into entries, each split at spaces. Throws {@link DecodeError}. An empty file is valid,
 * because Kafka creates its checkpoint files before there is anything to write.
 */
export function decodeCheckpoint(bytes: Uint8Array, fieldsPerEntry: number): string[][] {
  if (bytes.length === 0) return [];
  const lines = new TextDecoder().decode(bytes).split("\n");
  if (lines[0]?.trim() !== VERSION) {
    throw new DecodeError(
      `cannot read checkpoint: unsupported version "${lines[0]?.slice(0, 40)}", expected ${VERSION}`,
    );
  }
  const count = checkpointNumber(lines[1]?.trim());
  const entries: string[][] = [];
  for (const line of lines.slice(2)) {
    if (line.trim() === "") continue;
    const fields = line.trim().split(/\s+/);
    if (fields.length !== fieldsPerEntry) {
      throw new DecodeError(
        `cannot read checkpoint: invalid line "${line.slice(0, 80)}", expected ${fieldsPerEntry} fields`,
      );
    }
    entries.push(fields);
  }
  if (entries.length !== count) {
    throw new DecodeError(
      `cannot read checkpoint: it has ${entries.length} entries, but its header declares ${count}`,
    );
  }
  return entries;
}

/** Parses a non-negative integer of a checkpoint file. Throws {@link DecodeError}. */
export function checkpointNumber(text: string | undefined): number {
  const value = Number(text);
  if (text === undefined || !/^[0-9]{1,16}$/.test(text) || !Number.isSafeInteger(value)) {
    throw new DecodeError(`cannot read checkpoint: "${text}" is not a number in range`);
  }
  return value;
}

/** Offsets by the name of the partition's directory (`topic-partition`). */
export type OffsetsByPartition = Map<string, number>;

/**
 * Reads a checkpoint of offsets per partition (`topic partition offset`). A missing file gives no entries; a
 * corrupt one throws {@link DecodeError}.
 */
export function readOffsetCheckpoint(disk: Disk, path: string): OffsetsByPartition {
  const offsets: OffsetsByPartition = new Map();
  const bytes = readIfPresent(disk, path);
  if (bytes === null) return offsets;
  for (const [topic, partition, offset] of decodeOffsetCheckpoint(bytes)) {
    offsets.set(`${topic}-${checkpointNumber(partition)}`, checkpointNumber(offset));
  }
  return offsets;
}

/** Parses and verifies the entries of a checkpoint of offsets. Throws {@link DecodeError}. */
export function decodeOffsetCheckpoint(bytes: Uint8Array): string[][] {
  const entries = decodeCheckpoint(bytes, 3);
  const [topic = ""] = entries.at(-1) ?? [];
  if (!topic.startsWith(CHECKSUM_TOPIC)) return entries;
  entries.pop();
  expectChecksum(
    entries.map((fields) => fields.join(" ")).join(),
    Number(topic.slice(CHECKSUM_TOPIC.length)),
  );
  return entries;
}

/** Whether the content of a checkpoint of offsets has a checksum, and so was last written by this release. */
export function hasChecksum(bytes: Uint8Array): boolean {
  return new TextDecoder().decode(bytes).includes(`\n${CHECKSUM_TOPIC}`);
}

/**
 * Replaces a checkpoint of offsets per partition; resolves when it is durable. By default, a file without entries gets
 * no checksum.
 */
export function writeOffsetCheckpoint(
  disk: Disk,
  path: string,
  { offsets, isChecked = offsets.size > 0 }: {
    readonly offsets: OffsetsByPartition;
    readonly isChecked?: boolean;
  },
): Promise<void> {
  const entries: string[] = [];
  for (const [name, offset] of offsets) {
    const dash = name.lastIndexOf("-");
    entries.push(`${name.slice(0, dash)} ${name.slice(dash + 1)} ${offset}`);
  }
  if (isChecked) entries.push(`${CHECKSUM_TOPIC}${checksumOf(entries.join())} 0 0`);
  return disk.writeFileAtomic(path, encodeCheckpoint(entries));
}

/** The content of a small file, or null when it is absent. */
export function readIfPresent(disk: Disk, path: string): Uint8Array | null {
  try {
    return disk.readFile(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "not-found") return null;
    throw error;
  }
}
