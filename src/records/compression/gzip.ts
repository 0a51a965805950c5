/** gzip with node:zlib. Concatenated gzip members decompress to one output, as in Java. */

import * as zlib from "node:zlib";
import type { Loop } from "../../core/work/runner.ts";
import { asUint8Array, decompressThrough, IN_PIECES, runZlib, sendThrough } from "./node_zlib.ts";
import type { Output } from "./output.ts";

/** Throws DecompressError. */
export function gzipDecompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array<ArrayBuffer> {
  return runZlib("gzip", maxOutputBytes, (maxOutputLength) => zlib.gunzipSync(bytes, { maxOutputLength }));
}

/** `level` is 1 to 9, or -1 for zlib's default. */
export function gzipCompress(bytes: Uint8Array, level: number): Uint8Array<ArrayBuffer> {
  return asUint8Array(zlib.gzipSync(bytes, { level }));
}

/** {@link gzipDecompress} into `output`, in steps. */
export function gzipDecompressInSlices(bytes: Uint8Array, output: Output, loop: Loop): Promise<void> {
  return decompressThrough(zlib.createGunzip(IN_PIECES), bytes, { codec: "gzip", output, loop });
}

/** {@link gzipCompress} into `output`, in steps. */
export function gzipCompressInSlices(
  bytes: Uint8Array,
  level: number,
  to: { readonly output: Output; readonly loop: Loop },
): Promise<void> {
  return sendThrough(zlib.createGzip({ level }), bytes, to);
}
