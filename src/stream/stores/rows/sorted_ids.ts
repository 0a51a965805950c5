/** A sorted set of row ids. It is split into chunks, so that an insertion or removal moves only a few ids. */

import { partitionPoint } from "../../../common/core/collections/lists.ts";

const CHUNK_LENGTH = 256;

const placeIn = (chunk: readonly string[], id: string) =>
  partitionPoint(chunk.length, (at) => chunk[at]! < id);

export class SortedIds {
  /** The ids in ascending order, split into chunks. No chunk is empty. */
  readonly #chunks: string[][] = [];

  constructor(ids: string[]) {
    ids.sort();
    for (let at = 0; at < ids.length; at += CHUNK_LENGTH) this.#chunks.push(ids.slice(at, at + CHUNK_LENGTH));
  }

  /** Adds an id that is not in the set. */
  add(id: string): void {
    const index = Math.min(this.#chunkOf(id), this.#chunks.length - 1);
    const chunk = this.#chunks[index];
    if (chunk === undefined) return void this.#chunks.push([id]);
    chunk.splice(placeIn(chunk, id), 0, id);
    if (chunk.length >= 2 * CHUNK_LENGTH) this.#chunks.splice(index + 1, 0, chunk.splice(CHUNK_LENGTH));
  }

  /** Removes an id that is in the set. */
  remove(id: string): void {
    const index = this.#chunkOf(id);
    const chunk = this.#chunks[index]!;
    chunk.splice(placeIn(chunk, id), 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /** Up to `limit` ids starting at `id`; fewer at the end of a chunk. */
  from(id: string, limit: number): string[] {
    const chunk = this.#chunks[this.#chunkOf(id)] ?? [];
    const place = placeIn(chunk, id);
    return chunk.slice(place, place + limit);
  }

  /** Returns the index of the first chunk whose last id is at or after `id`. */
  #chunkOf(id: string): number {
    const chunks = this.#chunks;
    return partitionPoint(chunks.length, (at) => chunks[at]![chunks[at]!.length - 1]! < id);
  }
}
