/** Reads the segment manifests that were found in a listing of remote storage. */

import { DecodeError } from "../../../common/core/errors.ts";
import { MANIFEST } from "./object_keys.ts";
import { type ObjectStore, type StoredObject, StoreError } from "../store/object_store.ts";
import { decodeManifest, MAX_MANIFEST_BYTES, type TieredSegment } from "./segment_manifest.ts";

/** The number of manifests that are read in parallel. */
const PARALLEL_READS = 16;

export interface Manifests {
  /** The segments with a valid manifest, by their key without a suffix. */
  readonly segments: ReadonlyMap<string, TieredSegment>;
  /** The error message for each invalid manifest, by its key. */
  readonly faults: ReadonlyMap<string, string>;
}

/** Reads and decodes the listed manifests. Skips those that were removed after the listing. Throws StoreError. */
export async function readManifests(
  store: ObjectStore,
  manifests: readonly StoredObject[],
): Promise<Manifests> {
  const segments = new Map<string, TieredSegment>();
  const faults = new Map<string, string>();
  const read = async ({ key, sizeBytes }: StoredObject) => {
    try {
      if (sizeBytes > MAX_MANIFEST_BYTES) {
        throw new DecodeError(`the manifest is too large: ${sizeBytes} bytes`);
      }
      // Reads the manifest with a range request, because such a request fails if its response is truncated. A plain
      // read would return the truncated bytes. The manifest would then look corrupt, and the segment would count as
      // deleted.
      if (sizeBytes === 0) throw new DecodeError("the manifest is empty");
      const bytes = await store.get(key, { position: 0, byteLength: sizeBytes });
      segments.set(key.slice(0, -MANIFEST.length), decodeManifest(bytes, key));
    } catch (error) {
      if (error instanceof StoreError && error.isMissing) return;
      if (!(error instanceof DecodeError)) throw error;
      faults.set(key, error.message);
    }
  };
  for (let at = 0; at < manifests.length; at += PARALLEL_READS) {
    await Promise.all(manifests.slice(at, at + PARALLEL_READS).map(read));
  }
  return { segments, faults };
}
