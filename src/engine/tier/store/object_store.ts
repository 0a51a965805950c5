/**
 * The storage for closed segments: a flat space of objects, such as a bucket. An object appears either completely or
 * not at all. It can be replaced, but not modified. All failures are {@link StoreError}. Callers retry after a failure,
 * so a store does not have to.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import { StoreError } from "../../../common/core/store_error.ts";

export { StoreError };

/** See {@link StoreError.isLocal}. */
export function isLocalError(error: unknown): boolean {
  return error instanceof StoreError && error.isLocal;
}

/** See {@link StoreError.isTransient}. */
export function isTransientError(error: unknown): boolean {
  return error instanceof StoreError && error.isTransient;
}

/** An object's bytes differ from those that were stored. */
export class CorruptObjectError extends StoreError {
  constructor(key: string, what: string) {
    super(`read ${key}: the object is corrupt: ${what}`);
  }
}

/** The content of an object to upload. The object store reads it in order, and may start again from the beginning. */
export interface ObjectContent {
  readonly byteLength: number;
  /**
   * Fills `target` with the content from `position` on. Rejects if the bytes are no longer available. Resolves with their
   * CRC-32C in hexadecimal, if it has computed that anyway.
   */
  read(target: Uint8Array, position: number): Promise<string | void>;
  /** Set if the content consists of parts that will later be read separately. Lists the length of each part. */
  readonly parts?: readonly number[];
}

export interface StoredObject {
  readonly key: string;
  readonly sizeBytes: number;
  /** The time at which the object was stored, in Unix milliseconds. */
  readonly storedMs: number;
}

/** A range of an object, in bytes. */
export interface ObjectRange {
  readonly position: number;
  readonly byteLength: number;
}

export interface ListOptions {
  /**
   * Limits the listing to complete objects whose keys sort after this key. It is only a hint: a store may return other
   * objects too.
   */
  readonly after?: string;
}

/** The most objects in one removal. It is the limit of S3's DeleteObjects. */
export const OBJECTS_PER_REMOVAL = 1_000;

export interface ObjectStore {
  /**
   * Stores an object; resolves when it is durable. Resolves with the object's version only if the object store is known
   * to have verified the content against checksums.
   */
  put(key: string, content: ObjectContent): Promise<string | void>;
  /** The version of an object that is not empty. It changes when the content is replaced. Null if it is unknown. */
  versionOf?(key: string): Promise<string | null>;
  /**
   * Returns exactly the bytes of `range`, or the whole object if `range` is omitted.
   *
   * `into` is an optional buffer with the same length as `range`. The object store may fill and return that buffer
   * instead of allocating a new one.
   */
  get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array>;
  /** The objects whose keys begin with `prefix`, which ends with a slash. */
  list(prefix: string, options?: ListOptions): Promise<StoredObject[]>;
  /** Lists the top-level folders. A folder is the part of a key before the first slash; each folder is listed once. */
  folders(): Promise<string[]>;
  /**
   * Removes up to {@link OBJECTS_PER_REMOVAL} objects in any order, and skips those that are absent. After a failure,
   * some may be removed.
   */
  remove(...keys: string[]): Promise<void>;
  /**
   * Removes the objects whose keys begin with `prefix`, which ends with a slash, and pass `isOwn`. The folder goes too
   * if nothing else is in it. Resolves with the number of removed objects.
   */
  removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number>;
  /**
   * Opens a compressed or encrypted segment without using its manifest, so that its batches can be read. A store that
   * never compresses or encrypts omits this method.
   *
   * `key` is the segment's object key without a suffix. Resolves with the size of the batches after decoding, or with
   * null if the segment seems to be stored in plain form.
   */
  openWithoutManifest?(key: string): Promise<number | null>;
}

/**
 * Whether an object exists, even if it cannot be decoded. The check reads the object, or only `range` if that is given.
 * Throws StoreError.
 */
export async function hasObject(store: ObjectStore, key: string, range?: ObjectRange): Promise<boolean> {
  try {
    return await getIfPresent(store, key, range) !== null;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return true;
  }
}

/**
 * Returns the key that an unfinished upload would have got, and any other key unchanged. A listing shows such an upload
 * with a suffix: that of a temporary file in a directory, or the id of a multipart upload in a bucket.
 */
export function finishedKeyOf(key: string): string {
  return key.replace(/(\.unfinished(-[0-9a-f]{8})?|\?uploadId=.*)$/, "");
}

/** Bytes in memory as the content of an object. */
export function contentOf(bytes: Uint8Array): ObjectContent {
  return {
    byteLength: bytes.length,
    read(target, position) {
      target.set(bytes.subarray(position, position + target.length));
      return Promise.resolve();
    },
  };
}

/** Reads an object or a range of it. Returns null if the object does not exist. Throws StoreError. */
export async function getIfPresent(
  store: ObjectStore,
  key: string,
  range?: ObjectRange,
): Promise<Uint8Array | null> {
  try {
    return await store.get(key, range);
  } catch (error) {
    if (error instanceof StoreError && error.isMissing) return null;
    throw error;
  }
}
