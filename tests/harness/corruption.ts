/** Corrupts the files of a log, and reads what a consumer gets of it afterwards. */

import { batches } from "../../src/common/records/batch.ts";
import { batch } from "./batches.ts";
import { commands } from "./command.ts";

/** The paths of the segments in a log's directory, ascending. */
export function segmentsIn(directory: string): string[] {
  return [...Deno.readDirSync(directory)].map(({ name }) => `${directory}/${name}`)
    .filter((path) => path.endsWith(".log")).sort();
}

/** Flips a bit in the batch with this number, by default in its last byte. Returns its offsets, the last included. */
export function flipBit(path: string, number = 0, byte = -1): [first: number, last: number] {
  const bytes = Deno.readFileSync(path);
  const batch = [...batches(bytes)].at(number)!;
  const offsets: [number, number] = [batch.baseOffset, batch.lastOffset];
  const position = batch.at + (byte < 0 ? batch.sizeBytes + byte : byte);
  using file = Deno.openSync(path, { write: true });
  file.seekSync(position, Deno.SeekMode.Start);
  file.writeSync(Uint8Array.of(bytes[position]! ^ 16));
  return offsets;
}

/** Removes a segment with its indexes and its producer snapshot. */
export function removeSegment(path: string): void {
  for (const suffix of [".log", ".index", ".timeindex", ".txnindex", ".snapshot"]) {
    try {
      Deno.removeSync(path.replace(/\.log$/, suffix));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}

/** The numbers from `from` up to `to` as texts. */
export function numbers(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => String(from + index));
}

/** All values of a topic. */
export async function consumed(bootstrap: string, topic: string): Promise<string[]> {
  return (await commands(bootstrap).output(`consume ${topic} --from start --exit`)).split("\n").slice(0, -1);
}

/** A batch of ten numbers. Its time is later than that of the numbers before, which {@link SMALL_SEGMENTS} needs. */
export function tenFrom(from: number): Uint8Array {
  const timestamp = Date.now() - 1000 + from;
  return batch(numbers(from, from + 10).map((value) => ({ value, timestamp })));
}

/** Settings of a topic whose segments hold three batches each: then their time index is full. */
export const SMALL_SEGMENTS = { "segment.index.bytes": "24", "index.interval.bytes": "0" };
