/** gzip with node:zlib. Concatenated gzip members decompress to one output, as in Java. */

import { Buffer } from "node:buffer";
import type { Loop } from "../../core/work/runner.ts";
import {
  asUint8Array,
  chunkSizeFor,
  decompressThrough,
  IN_PIECES,
  runZlib,
  sendThrough,
  zlib,
} from "./node_zlib.ts";
import type { Output } from "./output.ts";
import type { Framing } from "./frames.ts";
import { uint32At } from "./little_endian.ts";

/** Decompresses gzip data. Throws DecompressError if the data is corrupt or the output exceeds `maxOutputBytes`. */
export function gzipDecompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array<ArrayBuffer> {
  const chunkSize = chunkSizeFor(Math.max(bytes.length, lastMemberBytes(bytes)));
  return runZlib(
    "gzip",
    maxOutputBytes,
    (maxOutputLength) => zlib().gunzipSync(bytes, { maxOutputLength, chunkSize }),
  );
}

function lastMemberBytes(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : uint32At(bytes, bytes.length - 4);
}

/** The trailer of an empty member, and the magic number of the next one. */
const AFTER_EMPTY_MEMBER = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0x1f, 0x8b);

/**
 * librdkafka silently skips the records of all members but the first. The trailer has the size of the last member, so
 * if that is the size of all records, any earlier member is empty.
 */
export function gzipFraming(bytes: Uint8Array, recordsBytes: number | undefined): Framing {
  const expectedBytes = lastMemberBytes(bytes);
  const isPortable = expectedBytes === recordsBytes &&
    !Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(AFTER_EMPTY_MEMBER as Buffer);
  return { expectedBytes, isPortable };
}

/** Compresses `bytes` with gzip. `level` is 1 to 9, or -1 for zlib's default. */
export function gzipCompress(bytes: Uint8Array, level: number): Uint8Array<ArrayBuffer> {
  return asUint8Array(zlib().gzipSync(bytes, { level }));
}

/** Like {@link gzipDecompress}, but appends to `output` and yields to the event loop between chunks. */
export function gzipDecompressInSlices(bytes: Uint8Array, output: Output, loop: Loop): Promise<void> {
  return decompressThrough(zlib().createGunzip(IN_PIECES), bytes, { codec: "gzip", output, loop });
}

/** Like {@link gzipCompress}, but appends to `to.output` and yields to the event loop between chunks. */
export function gzipCompressInSlices(
  bytes: Uint8Array,
  level: number,
  to: { readonly output: Output; readonly loop: Loop },
): Promise<void> {
  return sendThrough(zlib().createGzip({ level }), bytes, to);
}
