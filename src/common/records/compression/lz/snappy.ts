/**
 * Snappy in the two forms that occur in record batches:
 * - Raw snappy, from librdkafka and franz-go: the uncompressed length as a varint, then the compressed data.
 * - The xerial stream format, from Java clients: a header, then chunks. Each chunk is an int32 length and raw snappy.
 */

import { finish } from "../../../core/work/steps.ts";
import { bomb, corrupt, Output } from "../output.ts";
import { snappyCompressBlock, snappyElementSteps } from "./lz77.ts";
import type { Framing } from "../frames.ts";

/**
 * The header of a xerial stream: the magic bytes 0x82 "SNAPPY" 0, then the version (1) and the compatible version (1)
 * as int32.
 */
const HEADER = Uint8Array.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0, 0, 0, 0, 1, 0, 0, 0, 1);
const MAGIC_BYTES = 8;
/** The uncompressed size of a chunk, as in Java's snappy stream. */
const CHUNK_BYTES = 32768;
/**
 * The maximum overhead per chunk: its int32 size, the varint of a length up to {@link CHUNK_BYTES}, and the worst-case
 * growth of the data.
 */
const CHUNK_OVERHEAD_BYTES = 4 + 3 + 32 + CHUNK_BYTES / 6;
/** Upper bound of snappy's compression ratio. At best, a three-byte element expands to 64 bytes. */
const MAX_RATIO = 22;

function beginsStream(bytes: Uint8Array, at: number): boolean {
  if (bytes.length - at < HEADER.length) return false;
  for (let index = 0; index < MAGIC_BYTES; index++) if (bytes[at + index] !== HEADER[index]) return false;
  return true;
}

/** Decompresses raw snappy or a xerial stream. Throws DecompressError. */
export function snappyDecompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array<ArrayBuffer> {
  const output = new Output("snappy", maxOutputBytes, beginsStream(bytes, 0) ? bytes.length * 3 : 0);
  finish(snappySteps(bytes, output));
  return output.bytes();
}

/**
 * Decompresses raw snappy or a xerial stream into `output`, and yields after each chunk and within large ones. Throws
 * DecompressError.
 */
export function* snappySteps(bytes: Uint8Array, output: Output): Generator<void, void> {
  if (!beginsStream(bytes, 0)) return yield* rawSteps(bytes, 0, bytes.length, output);
  for (let at = 0; at < bytes.length;) {
    // Concatenated streams have further headers between their chunks.
    if (beginsStream(bytes, at)) {
      at += HEADER.length;
      continue;
    }
    const size = chunkSize(bytes, at);
    at += 4;
    yield* rawSteps(bytes, at, at + size, output);
    at += size;
    yield;
  }
}

function chunkSize(bytes: Uint8Array, at: number): number {
  if (bytes.length - at < 4) throw corrupt("snappy", "a chunk length is truncated");
  const size = ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
  if (size > bytes.length - at - 4) throw corrupt("snappy", `a chunk of ${size} bytes is truncated`);
  return size;
}

/** librdkafka cannot read concatenated streams. Throws DecompressError. */
export function snappyFraming(bytes: Uint8Array): Framing {
  // Raw snappy begins with its size, so decompression finds a large payload before it does any work.
  if (!beginsStream(bytes, 0)) return { expectedBytes: 0, isPortable: true };
  let chunks = 0;
  let at = HEADER.length;
  for (; at < bytes.length && !beginsStream(bytes, at); chunks++) at += 4 + chunkSize(bytes, at);
  return {
    expectedBytes: Math.min(chunks * CHUNK_BYTES, bytes.length * MAX_RATIO),
    isPortable: at === bytes.length,
  };
}

function* rawSteps(bytes: Uint8Array, from: number, to: number, output: Output): Generator<void, void> {
  const { outputBytes, elementsAt } = readPreamble(bytes, from, to, output.room);
  yield* snappyElementSteps(bytes, elementsAt, to, output.claim(outputBytes));
}

/**
 * Reads the decompressed size from the start of raw snappy data. Throws if that size is impossible for the input or
 * exceeds `maxBytes`.
 */
function readPreamble(
  bytes: Uint8Array,
  from: number,
  to: number,
  maxBytes: number,
): { readonly outputBytes: number; readonly elementsAt: number } {
  let outputBytes = 0;
  for (let index = 0; index < 5 && from + index < to; index++) {
    const byte = bytes[from + index]!;
    outputBytes += (byte & 127) * 2 ** (7 * index);
    if (byte >= 128) continue;
    if (outputBytes > 0xffffffff) break;
    if (outputBytes > maxBytes) throw bomb("snappy", maxBytes);
    if (outputBytes > (to - from) * MAX_RATIO) {
      throw corrupt("snappy", `invalid uncompressed length ${outputBytes} for ${to - from} bytes of input`);
    }
    return { outputBytes, elementsAt: from + index + 1 };
  }
  throw corrupt("snappy", "the length prefix is malformed");
}

/** Compresses `bytes` into a xerial stream, the only snappy format that every Java client reads. */
export function snappyCompress(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return finish(snappyCompressSteps(bytes));
}

/** Like {@link snappyCompress}, but yields after each chunk. */
export function* snappyCompressSteps(bytes: Uint8Array): Generator<void, Uint8Array<ArrayBuffer>> {
  const chunks = Math.ceil(bytes.length / CHUNK_BYTES);
  const target = new Uint8Array(HEADER.length + bytes.length + Math.ceil(chunks * CHUNK_OVERHEAD_BYTES));
  target.set(HEADER);
  let out = HEADER.length;
  for (let from = 0; from < bytes.length; from += CHUNK_BYTES) {
    const to = Math.min(bytes.length, from + CHUNK_BYTES);
    const sizeAt = out;
    out += 4;
    let rest = to - from;
    for (; rest > 127; rest >>>= 7) target[out++] = (rest & 127) | 128;
    target[out++] = rest;
    const elements = snappyCompressBlock(bytes, from, to);
    target.set(elements, out);
    out += elements.length;
    const size = out - sizeAt - 4;
    target[sizeAt] = size >>> 24;
    target[sizeAt + 1] = size >>> 16;
    target[sizeAt + 2] = size >>> 8;
    target[sizeAt + 3] = size;
    yield;
  }
  return target.slice(0, out);
}
