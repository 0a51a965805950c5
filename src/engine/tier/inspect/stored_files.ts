/** Presents stored objects as files, so that the verification of local logs can also read them. */

import { DiskError } from "../../../common/platform/disk.ts";
import type { ReadableFile, SegmentFiles } from "../../log/inspect/corrupt_batches.ts";
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from "../../log/files/file_names.ts";
import { INDEXES, LOG } from "../catalogue/object_keys.ts";
import { type ObjectStore, StoreError } from "../store/object_store.ts";
import { acquireBuffer, releaseBuffer } from "../store/transfers.ts";
import type { IndexPart, TieredSegment } from "../catalogue/segment_manifest.ts";

const indexParts: Readonly<Record<string, IndexPart>> = {
  [OFFSET_INDEX_SUFFIX]: "offset",
  [TIME_INDEX_SUFFIX]: "timestamp",
  [TXN_INDEX_SUFFIX]: "transaction",
};

/**
 * Presents the objects of a stored segment as segment files. `key` has no suffix. Store failures are thrown as
 * DiskError, as for local files.
 */
export async function filesOfSegment(
  store: ObjectStore,
  key: string,
  segment: TieredSegment,
): Promise<SegmentFiles> {
  const indexes = await asDisk(key, () => store.get(key + INDEXES));
  const suffixOf = (path: string) => path.slice(path.lastIndexOf("."));
  const rangeOf = (path: string) => segment.indexes[indexParts[suffixOf(path)] ?? "leaderEpoch"];
  return {
    open: () => new ObjectFile(store, key + LOG, segment.sizeBytes),
    exists: (path) => rangeOf(path) !== null,
    fileSize: (path) => suffixOf(path) === LOG_SUFFIX ? segment.sizeBytes : rangeOf(path)?.byteLength ?? 0,
    readFile(path) {
      const { position, byteLength } = rangeOf(path)!;
      return indexes.slice(position, position + byteLength);
    },
  };
}

/** Reads an object from its beginning to its end in large pieces, because each request has a high latency. */
export class ObjectFile implements ReadableFile {
  readonly size: number;
  readonly #store: ObjectStore;
  readonly #key: string;
  #piece: Uint8Array = new Uint8Array(0);
  #pieceAt = 0;
  #buffer: Uint8Array | null = null;

  constructor(store: ObjectStore, key: string, size: number) {
    this.#store = store;
    this.#key = key;
    this.size = size;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length && position + done < this.size) {
      const at = position + done;
      if (at < this.#pieceAt || at >= this.#pieceAt + this.#piece.length) await this.#load(at);
      const part = this.#piece.subarray(at - this.#pieceAt).subarray(0, target.length - done);
      target.set(part, done);
      done += part.length;
    }
    return done;
  }

  async #load(position: number): Promise<void> {
    this.close();
    // After a failure the buffer does not return to the pool, because a late response may still write to it.
    const into = acquireBuffer(this.size - position);
    const range = { position, byteLength: into.length };
    this.#piece = await asDisk(this.#key, () => this.#store.get(this.#key, range, into));
    this.#pieceAt = position;
    this.#buffer = into;
  }

  close(): void {
    if (this.#buffer !== null) releaseBuffer(this.#buffer);
    this.#buffer = null;
    this.#piece = new Uint8Array(0);
  }
}

async function asDisk<T>(key: string, task: () => Promise<T>): Promise<T> {
  try {
    return await task();
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new DiskError(error.isMissing ? "not-found" : "io", key, error.message);
  }
}
