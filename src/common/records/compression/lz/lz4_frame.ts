/**
 * The LZ4 frame format as used in record batches of magic 2. The reader supports all of format version 1: linked and
 * independent blocks, all checksums, content sizes, and concatenated frames. The writer produces independent blocks of
 * 64 KiB, which Java clients can read.
 */

import { finish } from "../../../core/work/steps.ts";
import { bomb, corrupt, Output } from "../output.ts";
import { findFrame, type Framing, need } from "../frames.ts";
import { setUint32At, uint32At, uint64At } from "../little_endian.ts";
import { lz4CompressBlock, lz4DecompressBlock } from "./lz77.ts";
import { xxh32, xxh32Steps } from "./xxh32.ts";

const MAGIC = 0x184d2204;
const UNCOMPRESSED_BIT = 0x80000000;

const HEADER_BYTES = 7;
const BLOCK_BYTES = 65536;
const HISTORY_BYTES = 65535;
/** The frame header that the writer uses: format version 1, with independent blocks of at most 64 KiB. */
const FLAGS = 0x60;
const BLOCK_DESCRIPTOR = 0x40;

interface FrameDescriptor {
  readonly blocksIndependent: boolean;
  readonly blockChecksums: boolean;
  readonly contentBytes: number | null;
  readonly contentChecksum: boolean;
  readonly maxBlockBytes: number;
  /** The position after the frame descriptor, where the first block begins. */
  readonly endAt: number;
}

/** Decompresses all frames in `bytes`. Throws DecompressError. */
export function lz4Decompress(bytes: Uint8Array, maxOutputBytes: number): Uint8Array<ArrayBuffer> {
  const output = new Output("lz4", maxOutputBytes, bytes.length * 3);
  finish(lz4Steps(bytes, output));
  return output.bytes();
}

/** Decompresses all frames in `bytes` into `output`, and yields after each block. Throws DecompressError. */
export function* lz4Steps(bytes: Uint8Array, output: Output): Generator<void, void> {
  let at = 0;
  do {
    at = findFrame("lz4", bytes, at, MAGIC);
    if (at < bytes.length) at = yield* readFrame(bytes, at + 4, output);
  } while (at < bytes.length);
}

/**
 * Consumers read only a single frame. Java also needs independent blocks, and takes an empty block for the end. Throws
 * DecompressError.
 */
export function lz4Framing(bytes: Uint8Array): Framing {
  if (findFrame("lz4", bytes, 0, MAGIC) > 0) return { expectedBytes: 0, isPortable: false };
  const frame = readDescriptor(bytes, 4);
  let isPortable = frame.blocksIndependent;
  let blocks = 0;
  let at = frame.endAt;
  for (; at + 4 <= bytes.length && uint32At(bytes, at) !== 0; blocks++) {
    const word = uint32At(bytes, at);
    // A compressed block of one byte has only a token.
    if (word === UNCOMPRESSED_BIT || word === 1) isPortable = false;
    at += 4 + word % UNCOMPRESSED_BIT + (frame.blockChecksums ? 4 : 0);
  }
  return {
    expectedBytes: frame.contentBytes ?? (blocks - 1) * frame.maxBlockBytes,
    isPortable: isPortable && at + (frame.contentChecksum ? 8 : 4) >= bytes.length,
  };
}

function readDescriptor(bytes: Uint8Array, at: number): FrameDescriptor {
  need("lz4", bytes, at, 3, "a frame header");
  const flags = bytes[at]!;
  const descriptor = bytes[at + 1]!;
  if (flags >>> 6 !== 1) throw corrupt("lz4", `unsupported frame version ${flags >>> 6}`);
  if ((flags & 2) !== 0 || (descriptor & 0x8f) !== 0) throw corrupt("lz4", "reserved bits are set");
  if ((flags & 1) !== 0) throw corrupt("lz4", "a frame needs a dictionary");
  const sizeCode = descriptor >>> 4;
  if (sizeCode < 4) throw corrupt("lz4", `invalid block size code ${sizeCode}`);
  let end = at + 2;
  let contentBytes: number | null = null;
  if ((flags & 8) !== 0) {
    need("lz4", bytes, end, 8, "a content size");
    contentBytes = uint64At(bytes, end);
    end += 8;
  }
  need("lz4", bytes, end, 1, "a header checksum");
  if (bytes[end] !== ((xxh32(bytes, at, end) >>> 8) & 255)) {
    throw corrupt("lz4", "header checksum mismatch");
  }
  return {
    blocksIndependent: (flags & 0x20) !== 0,
    blockChecksums: (flags & 0x10) !== 0,
    contentBytes,
    contentChecksum: (flags & 4) !== 0,
    maxBlockBytes: 1 << (8 + 2 * sizeCode),
    endAt: end + 1,
  };
}

/** Reads one frame, starting after its magic, and returns its end position. */
function* readFrame(bytes: Uint8Array, from: number, output: Output): Generator<void, number> {
  const frame = readDescriptor(bytes, from);
  const startedAt = output.length;
  if (frame.contentBytes !== null && frame.contentBytes > output.room) throw bomb("lz4", output.maxBytes);
  let at = frame.endAt;
  while (true) {
    need("lz4", bytes, at, 4, "a block size");
    const word = uint32At(bytes, at);
    at += 4;
    if (word === 0) break;
    const size = word % UNCOMPRESSED_BIT;
    if (size > frame.maxBlockBytes) {
      throw corrupt("lz4", `a block of ${size} bytes exceeds the frame's maximum block size`);
    }
    need("lz4", bytes, at, size + (frame.blockChecksums ? 4 : 0), "a block");
    if (frame.blockChecksums && xxh32(bytes, at, at + size) !== uint32At(bytes, at + size)) {
      throw corrupt("lz4", "block checksum mismatch");
    }
    readBlock(bytes, at, size, { frame, isCompressed: word < UNCOMPRESSED_BIT, startedAt }, output);
    at += size + (frame.blockChecksums ? 4 : 0);
    yield;
  }
  if (frame.contentBytes !== null && output.length - startedAt !== frame.contentBytes) {
    throw corrupt(
      "lz4",
      `got ${output.length - startedAt} bytes, but the frame declares ${frame.contentBytes}`,
    );
  }
  if (!frame.contentChecksum) return at;
  need("lz4", bytes, at, 4, "a content checksum");
  if ((yield* xxh32Steps(output.buffer, startedAt, output.length)) !== uint32At(bytes, at)) {
    throw corrupt("lz4", "content checksum mismatch");
  }
  return at + 4;
}

function readBlock(
  bytes: Uint8Array,
  at: number,
  size: number,
  how: { readonly frame: FrameDescriptor; readonly isCompressed: boolean; readonly startedAt: number },
  output: Output,
): void {
  const { frame, startedAt } = how;
  if (!how.isCompressed) {
    output.append(bytes, at, at + size);
    return;
  }
  const before = output.buffer.subarray(Math.max(startedAt, output.length - HISTORY_BYTES), output.length);
  const block = lz4DecompressBlock(bytes, at, at + size, {
    history: frame.blocksIndependent ? null : before,
    // Each byte of a block expands to at most 255 bytes. This bound keeps a small input from allocating much memory.
    maxBytes: Math.min(frame.maxBlockBytes, size * 255, output.room),
  });
  output.append(block, 0, block.length);
}

/** Compresses `bytes` into one LZ4 frame of independent 64 KiB blocks. */
export function lz4Compress(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return finish(lz4CompressSteps(bytes));
}

/** Like {@link lz4Compress}, but yields after each block. */
export function* lz4CompressSteps(bytes: Uint8Array): Generator<void, Uint8Array<ArrayBuffer>> {
  const blocks = Math.ceil(bytes.length / BLOCK_BYTES);
  const target = new Uint8Array(HEADER_BYTES + bytes.length + (blocks + 1) * 4);
  setUint32At(target, 0, MAGIC);
  target[4] = FLAGS;
  target[5] = BLOCK_DESCRIPTOR;
  target[6] = (xxh32(target, 4, 6) >>> 8) & 255;
  let out = HEADER_BYTES;
  for (let from = 0; from < bytes.length; from += BLOCK_BYTES) {
    const to = Math.min(bytes.length, from + BLOCK_BYTES);
    const compressed = lz4CompressBlock(bytes, from, to);
    const isSmaller = compressed.length < to - from;
    const block = isSmaller ? compressed : bytes.subarray(from, to);
    setUint32At(target, out, isSmaller ? block.length : block.length | UNCOMPRESSED_BIT);
    target.set(block, out + 4);
    out += 4 + block.length;
    yield;
  }
  // The end mark is four zero bytes, which the buffer already contains.
  return target.slice(0, out + 4);
}
