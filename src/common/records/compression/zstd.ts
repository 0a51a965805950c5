/**
 * Zstandard compression (RFC 8878) with node:zlib.
 *
 * This module splits the input into frames itself and decompresses each frame separately, for two reasons:
 * - node:zlib does not reject truncated frames.
 * - In Deno, node:zlib stops after the first frame.
 */

import type { ZstdOptions } from "node:zlib";
import type { Loop } from "../../core/work/runner.ts";
import { bomb, corrupt, Output } from "./output.ts";
import { findFrame, type Framing, need } from "./frames.ts";
import { uint32At, uint64At } from "./little_endian.ts";
import {
  asUint8Array,
  chunkSizeFor,
  decompressThrough,
  IN_PIECES,
  runZlib,
  sendThrough,
  zlib,
} from "./node_zlib.ts";

const MAGIC = 0xfd2fb528;
const RLE_BLOCK = 1;
const RESERVED_BLOCK = 3;
const MAX_BLOCK_BYTES = 131_072;
/** The window descriptor for 128 MiB. */
const MAX_PORTABLE_WINDOW = 17 << 3;

interface Frame {
  readonly bytes: Uint8Array;
  /** The decompressed size that the frame header declares; null if the header omits it. */
  readonly contentBytes: number | null;
  readonly blockCount: number;
  /** The window descriptor; 0 if the frame has none. */
  readonly window: number;
}

/** Finds the end of the frame whose magic is at `frameAt`. */
function frameAt(bytes: Uint8Array, frameAt: number): Frame {
  const from = frameAt + 4;
  need("zstd", bytes, from, 1, "a frame header");
  const descriptor = bytes[from]!;
  if ((descriptor & 8) !== 0) throw corrupt("zstd", "a reserved bit is set");
  const isSingleSegment = (descriptor & 0x20) !== 0;
  let at = from + 1 + (isSingleSegment ? 0 : 1);
  at += [0, 1, 2, 4][descriptor & 3]!;
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >>> 6]!;
  need("zstd", bytes, at, sizeBytes, "a frame header");
  const contentBytes = readContentBytes(bytes, at, sizeBytes);
  at += sizeBytes;
  let blockCount = 0;
  for (let isLast = false; !isLast; blockCount++) {
    need("zstd", bytes, at, 3, "a block header");
    const header = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
    const type = (header >>> 1) & 3;
    if (type === RESERVED_BLOCK) throw corrupt("zstd", "a block of a reserved type");
    const size = type === RLE_BLOCK ? 1 : header >>> 3;
    need("zstd", bytes, at + 3, size, "a block");
    at += 3 + size;
    isLast = (header & 1) !== 0;
  }
  if ((descriptor & 4) !== 0) {
    need("zstd", bytes, at, 4, "a checksum");
    at += 4;
  }
  return {
    bytes: bytes.subarray(frameAt, at),
    contentBytes,
    blockCount,
    window: isSingleSegment ? 0 : bytes[from + 1]!,
  };
}

function readContentBytes(bytes: Uint8Array, at: number, sizeBytes: number): number | null {
  switch (sizeBytes) {
    case 0:
      return null;
    case 1:
      return bytes[at]!;
    case 2:
      return (bytes[at]! | (bytes[at + 1]! << 8)) + 256;
    case 4:
      return uint32At(bytes, at);
    default:
      return uint64At(bytes, at);
  }
}

/** Java refuses a window of more than 128 MiB. Throws DecompressError. */
export function zstdFraming(bytes: Uint8Array): Framing {
  let expectedBytes = 0;
  let isPortable = true;
  for (const { contentBytes, blockCount, window } of framesOf(bytes)) {
    expectedBytes += contentBytes ?? (blockCount - 1) * MAX_BLOCK_BYTES;
    isPortable &&= window <= MAX_PORTABLE_WINDOW;
  }
  return { expectedBytes, isPortable };
}

/** Decompresses all frames in `bytes`. Throws DecompressError. */
export function zstdDecompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array<ArrayBuffer> {
  let output: Output | undefined;
  for (const frame of framesOf(bytes)) {
    const room = maxOutputBytes - (output?.length ?? 0);
    if (frame.contentBytes !== null && frame.contentBytes > room) throw bomb("zstd", maxOutputBytes);
    const content = decompressFrame(frame, room);
    // Fast path: the input is nearly always a single frame, whose output can be returned without a copy.
    if (frame.bytes.length === bytes.length) return content;
    output ??= new Output("zstd", maxOutputBytes);
    output.append(content, 0, content.length);
  }
  return output?.bytes() ?? new Uint8Array(0);
}

/** Decompresses all frames in `bytes` into `output`. Throws DecompressError. */
export async function zstdDecompressInSlices(
  bytes: Uint8Array,
  output: Output,
  loop: Loop,
): Promise<void> {
  for (const { bytes: frame, contentBytes } of framesOf(bytes)) {
    if (contentBytes !== null && contentBytes > output.room) throw bomb("zstd", output.maxBytes);
    const startedAt = output.length;
    await decompressThrough(zlib().createZstdDecompress(IN_PIECES), frame, { codec: "zstd", output, loop });
    checkContent(contentBytes, output.length - startedAt);
  }
}

/**
 * Yields the frames in `bytes`, except skippable frames. Throws DecompressError if a frame is truncated or malformed.
 */
function* framesOf(bytes: Uint8Array): Generator<Frame> {
  let at = 0;
  do {
    at = findFrame("zstd", bytes, at, MAGIC);
    if (at === bytes.length) return;
    const frame = frameAt(bytes, at);
    yield frame;
    at += frame.bytes.length;
  } while (at < bytes.length);
}

function decompressFrame(frame: Frame, room: number): Uint8Array<ArrayBuffer> {
  const { bytes, contentBytes } = frame;
  const chunkSize = chunkSizeFor(contentBytes ?? Math.max(16_384, (frame.blockCount - 2) * MAX_BLOCK_BYTES));
  const content = runZlib(
    "zstd",
    room,
    (maxOutputLength) => zlib().zstdDecompressSync(bytes, { maxOutputLength, chunkSize }),
  );
  checkContent(contentBytes, content.length);
  return content;
}

function checkContent(declaredBytes: number | null, bytes: number): void {
  if (declaredBytes === null || declaredBytes === bytes) return;
  throw corrupt("zstd", `got ${bytes} bytes, but the frame declares ${declaredBytes}`);
}

/** Compresses `bytes` with Zstandard. `level` is -131072 to 22. */
export function zstdCompress(bytes: Uint8Array, level: number): Uint8Array<ArrayBuffer> {
  return asUint8Array(zlib().zstdCompressSync(bytes, optionsFor(bytes, level)));
}

/** Like {@link zstdCompress}, but appends to `to.output` and yields to the event loop between chunks. */
export async function zstdCompressInSlices(
  bytes: Uint8Array,
  level: number,
  to: { readonly output: Output; readonly loop: Loop },
): Promise<void> {
  await sendThrough(zlib().createZstdCompress(optionsFor(bytes, level)), bytes, to);
}

/**
 * Returns the zlib options. They put the content size into the frame header, so that readers know how much to allocate.
 */
function optionsFor(
  bytes: Uint8Array,
  level: number,
): ZstdOptions {
  const { ZSTD_c_compressionLevel, ZSTD_c_targetLength } = zlib().constants;
  // node:zlib takes the value -1 for "not set". The negative levels differ only in their target length.
  const params = level === -1
    ? { [ZSTD_c_compressionLevel]: -2, [ZSTD_c_targetLength]: 1 }
    : { [ZSTD_c_compressionLevel]: level };
  return { params, pledgedSrcSize: bytes.length };
}
