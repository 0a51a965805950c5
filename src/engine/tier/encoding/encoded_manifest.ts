/**
 * Converts the manifests of compressed and encrypted segments, so that the rest of the broker sees only manifests of
 * plain segments. The compression and encryption fields are removed when a manifest is read, and added before it is
 * stored.
 */

import { fromBase64 } from "../../../common/core/bytes/base64.ts";
import { concatenate, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { isSameList } from "../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { ManifestFields } from "../catalogue/manifest_fields.ts";
import { plainChunks } from "../catalogue/segment_manifest.ts";
import type { ObjectRange } from "../store/object_store.ts";
import { type ChunkIndex, decodeChunkIndex, encodeChunkIndex } from "./chunks.ts";
import { SEAL_BYTES } from "./segment_cipher.ts";

/** How a segment was stored. */
export interface SegmentEncoding {
  readonly chunks: ChunkIndex;
  readonly isCompressed: boolean;
  /**
   * The encryption parameters; null if the segment is not encrypted. `dataKey` is itself encrypted, as returned by
   * {@link KeyRing.wrap}.
   */
  readonly encryption: { readonly dataKey: string; readonly aad: Uint8Array } | null;
  /**
   * The byte ranges of each index. `stored` is the range in the actual object. `plain` is the range that the index
   * would have without encryption.
   */
  readonly indexes: readonly { readonly plain: ObjectRange; readonly stored: ObjectRange }[];
}

type JsonRange = { readonly position: number; readonly size: number } | null;

/**
 * Converts a stored manifest to the manifest of the equivalent plain segment. Also returns the segment's encoding,
 * which is null if it is neither compressed nor encrypted. Throws DecodeError.
 */
export function plainManifest(bytes: Uint8Array): { plain: Uint8Array; encoding: SegmentEncoding | null } {
  const manifest = ManifestFields.parse(bytes);
  const isEncrypted = (manifest.value("encryption") ?? null) !== null;
  const isCompressed = manifest.value("compression") === true;
  if (!isEncrypted && !isCompressed) return { plain: bytes, encoding: null };
  const chunks = decodeChunkIndex(manifest.fields("chunkIndex"));
  const { ranges, indexes } = resizedIndexes(
    manifest.fields("segmentIndexes"),
    isEncrypted ? -SEAL_BYTES : 0,
  );
  const plain = {
    ...manifest.all,
    chunkIndex: plainChunks(chunks.totalBytes),
    segmentIndexes: ranges,
    compression: false,
    encryption: undefined,
    isEncoded: true,
  };
  const encryption = isEncrypted ? encryptionIn(manifest.fields("encryption")) : null;
  return {
    plain: encodeUtf8(JSON.stringify(plain)),
    encoding: { chunks, isCompressed, encryption, indexes },
  };
}

function encryptionIn(fields: ManifestFields): SegmentEncoding["encryption"] {
  const aad = fromBase64(String(fields.value("aad")));
  if (aad === null) {
    throw new DecodeError(
      "cannot read manifest: its field aad (additional authenticated data) is not Base64",
    );
  }
  return { dataKey: String(fields.value("dataKey")), aad };
}

/**
 * Converts the manifest of an unencoded segment to a manifest that describes the segment's compression and encryption.
 */
export function encodedManifest(
  plain: Uint8Array,
  { chunks, isCompressed, encryption }: Omit<SegmentEncoding, "indexes">,
): Uint8Array {
  const { version, segmentIndexes: _, remoteLogSegmentMetadata } = ManifestFields.parse(plain).all;
  const indexes = ManifestFields.parse(plain).fields("segmentIndexes");
  return encodeUtf8(JSON.stringify({
    version,
    chunkIndex: encodeChunkIndex(chunks, isCompressed),
    segmentIndexes: resizedIndexes(indexes, encryption === null ? 0 : SEAL_BYTES).ranges,
    compression: isCompressed,
    ...(encryption !== null && {
      encryption: { dataKey: encryption.dataKey, aad: encryption.aad.toBase64() },
    }),
    remoteLogSegmentMetadata,
  }));
}

/** Recomputes the byte ranges of the indexes, assuming that each non-empty index changes in size by `more` bytes. */
function resizedIndexes(fields: ManifestFields, more: number) {
  const ranges: Record<string, JsonRange> = {};
  const indexes: { plain: ObjectRange; stored: ObjectRange }[] = [];
  let position = 0;
  for (const [name, value] of Object.entries(fields.all)) {
    if (value === null) {
      ranges[name] = null;
      continue;
    }
    const range = new ManifestFields(value, name);
    const stored = { position: range.number("position"), byteLength: range.number("size") };
    const byteLength = stored.byteLength === 0 ? 0 : stored.byteLength + more;
    if (byteLength < 0) {
      throw new DecodeError(
        `cannot read manifest: ${name} has an invalid size of ${stored.byteLength} bytes`,
      );
    }
    ranges[name] = { position, size: byteLength };
    indexes.push({ plain: { position, byteLength }, stored });
    position += byteLength;
  }
  return { ranges, indexes };
}

// Keeps a second copy of a segment's compression and encryption parameters, so that the batches stay readable if the
// manifest is lost.
//
// The copy is appended to the index object and ends with a marker. This is compatible with Aiven's tiered storage
// plugin, which reads only the byte ranges of the indexes.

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
