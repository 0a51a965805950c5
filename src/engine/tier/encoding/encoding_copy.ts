/**
 * Keeps a second copy of a segment's compression and encryption parameters, so that the batches stay readable if the
 * manifest is lost.
 *
 * The copy is appended to the index object and ends with a marker. This is compatible with Aiven's tiered storage
 * plugin, which reads only the byte ranges of the indexes.
 */

import { concatenate, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { isSameList } from "../../../common/core/collections/lists.ts";
import { encodedManifest, plainManifest, type SegmentEncoding } from "./encoded_manifest.ts";

const MARK = encodeUtf8("sluice-encoding-1");
const LENGTH_BYTES = 4;

/**
 * Appends a copy of the compression and encryption parameters to the indexes. The copy is a manifest with only these
 * parameters, followed by the manifest's length and a marker.
 */
export function withEncodingCopy(
  indexes: Uint8Array,
  encoding: Omit<SegmentEncoding, "indexes">,
): Uint8Array {
  const manifest = encodedManifest(encodeUtf8('{"segmentIndexes":{}}'), encoding);
  const length = new Uint8Array(LENGTH_BYTES);
  new DataView(length.buffer).setUint32(0, manifest.length);
  return concatenate([indexes, manifest, length, MARK]);
}

/**
 * Reads the copy of the encoding parameters from the end of an index object. Returns null if there is no copy. Throws
 * DecodeError.
 */
export function encodingCopyIn(object: Uint8Array): SegmentEncoding | null {
  const end = object.length - MARK.length - LENGTH_BYTES;
  if (end < 0 || !isSameList(object.subarray(end + LENGTH_BYTES), MARK)) return null;
  const length = new DataView(object.buffer, object.byteOffset + end).getUint32(0);
  return plainManifest(object.subarray(Math.max(0, end - length), end)).encoding;
}
