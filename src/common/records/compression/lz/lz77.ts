/**
 * Compresses and decompresses snappy elements and LZ4 blocks in WebAssembly (see lz77.wat). Data is copied to and from
 * the module one block at a time, so that the module's memory stays small.
 */

import { bomb, corrupt } from "../output.ts";
import { SCALAR_WASM_BASE64, TABLE_BYTES, WASM_BASE64 } from "./lz77_wasm.ts";

/** Padding after each buffer, because the WebAssembly copy loops may overrun their range by this many bytes. */
const SLACK_BYTES = 64;
const INPUT_AT = TABLE_BYTES + SLACK_BYTES;
const PAGE_BYTES = 65536;
/**
 * The WebAssembly instance is discarded after use if its memory exceeds this size, because that memory never shrinks.
 */
const MAX_REUSED_MEMORY_BYTES = 4 * 1024 * 1024;
/** The module's memory is limited to this size, because its loops use signed pointers. */
const MAX_MEMORY_BYTES = 1 << 30;

const MAX_TABLE_BITS = 14;
const MIN_TABLE_BITS = 8;

/** The approximate number of output bytes per step of {@link snappyElementSteps}. */
const STEP_BYTES = 1024 * 1024;

/** The return value of the decompressors for malformed input. */
const MALFORMED = 0;
const LZ4_TOO_LARGE = 1;

interface Module {
  readonly memory: WebAssembly.Memory;
  readonly lz4Compress: Compressor;
  readonly snappyCompress: Compressor;
  readonly lz4Decompress: (
    at: number,
    end: number,
    historyAt: number,
    outAt: number,
    outEnd: number,
  ) => number;
  readonly snappyDecompress: (
    at: number,
    end: number,
    outAt: number,
    outEnd: number,
    historyAt: number,
    pauseAt: number,
  ) => number;
  /** The end position of the output of the last {@link snappyDecompress} call. */
  readonly reached: WebAssembly.Global<"i32">;
}

type Compressor = (from: number, to: number, out: number, shift: number) => number;

let compiled: WebAssembly.Module | undefined;
let sharedInstance: Instance | undefined;

interface Instance {
  readonly module: Module;
  bytes: Uint8Array<ArrayBuffer>;
}

/** Bun has no SIMD on an x64 processor without AVX, which is the default of many virtual machines. */
function compile(): WebAssembly.Module {
  const vector = Uint8Array.fromBase64(WASM_BASE64);
  return new WebAssembly.Module(
    WebAssembly.validate(vector) ? vector : Uint8Array.fromBase64(SCALAR_WASM_BASE64),
  );
}

function instantiate(): Instance {
  compiled ??= compile();
  const module = new WebAssembly.Instance(compiled).exports as unknown as Module;
  return { module, bytes: new Uint8Array(module.memory.buffer as ArrayBuffer) };
}

/** Returns the shared WebAssembly instance, with at least `byteLength` bytes of memory. */
function moduleWith(codec: string, byteLength: number): Instance {
  return grown(sharedInstance ??= instantiate(), codec, byteLength);
}

/** Grows the memory of `instance` to at least `byteLength` bytes, and updates its `bytes` view. */
function grown(instance: Instance, codec: string, byteLength: number): Instance {
  const { memory } = instance.module;
  const missing = byteLength - instance.bytes.length;
  if (missing <= 0) return instance;
  if (byteLength > MAX_MEMORY_BYTES) throw bomb(codec, MAX_MEMORY_BYTES);
  memory.grow(Math.ceil(missing / PAGE_BYTES));
  instance.bytes = new Uint8Array(memory.buffer as ArrayBuffer);
  return instance;
}

function discardIfOversized(): void {
  if (sharedInstance !== undefined && sharedInstance.bytes.length > MAX_REUSED_MEMORY_BYTES) {
    sharedInstance = undefined;
  }
}

/** Returns the position of the output in the module's memory. The output follows an input of `inputBytes` bytes. */
function outputAt(inputBytes: number): number {
  return INPUT_AT + inputBytes + SLACK_BYTES;
}

/**
 * Compresses a range of `source`, of at most 64 KiB. The range starts at `from` and ends at `to`. The returned view is
 * valid until the next call.
 */
function compressBlock(codec: "lz4" | "snappy", source: Uint8Array, from: number, to: number): Uint8Array {
  const length = to - from;
  const out = outputAt(length);
  // Reserves room for the worst case. In both formats, the output is smaller than 7/6 of the input plus 64 bytes.
  const { module, bytes } = moduleWith(codec, out + length + (length >>> 2) + 2 * SLACK_BYTES);
  let tableBits = MIN_TABLE_BITS;
  while (tableBits < MAX_TABLE_BITS && 1 << tableBits < length) tableBits++;
  bytes.set(source.subarray(from, to), INPUT_AT);
  const run = codec === "lz4" ? module.lz4Compress : module.snappyCompress;
  return bytes.subarray(out, run(INPUT_AT, INPUT_AT + length, out, 32 - tableBits));
}

/**
 * Compresses the range [`from`, `to`) of `source` into one LZ4 block. The range is at most 64 KiB. The returned view is
 * valid until the next call.
 */
export function lz4CompressBlock(source: Uint8Array, from: number, to: number): Uint8Array {
  return compressBlock("lz4", source, from, to);
}

/**
 * Compresses the range [`from`, `to`) of `source` into snappy elements. The range is at most 64 KiB. The returned view
 * is valid until the next call.
 */
export function snappyCompressBlock(source: Uint8Array, from: number, to: number): Uint8Array {
  return compressBlock("snappy", source, from, to);
}

/**
 * Decompresses the LZ4 block in the range [`from`, `to`) of `source`. The returned view is valid until the next call.
 * The block's back-references may point into `history`, which is the preceding output. Throws DecompressError if the
 * block is malformed or its output exceeds `maxBytes`.
 */
export function lz4DecompressBlock(
  source: Uint8Array,
  from: number,
  to: number,
  limits: { readonly history: Uint8Array | null; readonly maxBytes: number },
): Uint8Array {
  const { history, maxBytes } = limits;
  const historyAt = outputAt(to - from);
  const out = historyAt + (history?.length ?? 0);
  const { module, bytes } = moduleWith("lz4", out + maxBytes + SLACK_BYTES);
  bytes.set(source.subarray(from, to), INPUT_AT);
  if (history !== null) bytes.set(history, historyAt);
  const end = module.lz4Decompress(INPUT_AT, INPUT_AT + to - from, historyAt, out, out + maxBytes);
  discardIfOversized();
  if (end === MALFORMED) throw corrupt("lz4", "a block is malformed");
  if (end === LZ4_TOO_LARGE) throw bomb("lz4", maxBytes);
  return bytes.subarray(out, end);
}

/**
 * Decompresses snappy elements into `target`, in steps of about a millisecond. The elements are in the range [`from`,
 * `to`) of `source`. Throws DecompressError unless the output fills `target` exactly.
 */
export function* snappyElementSteps(
  source: Uint8Array,
  from: number,
  to: number,
  target: Uint8Array,
): Generator<void, void> {
  const out = outputAt(to - from);
  const size = out + target.length + SLACK_BYTES;
  // A decompression that takes several steps gets its own WebAssembly instance, because other calls may use the shared
  // instance between two steps.
  const { module, bytes } = target.length > STEP_BYTES
    ? grown(instantiate(), "snappy", size)
    : moduleWith("snappy", size);
  bytes.set(source.subarray(from, to), INPUT_AT);
  const end = INPUT_AT + to - from;
  const outEnd = out + target.length;
  let at = INPUT_AT;
  let done = out;
  while (at < end) {
    if (done > out) yield;
    at = module.snappyDecompress(at, end, done, outEnd, out, done + STEP_BYTES);
    if (at === MALFORMED) break;
    const reached = module.reached.value >>> 0;
    target.set(bytes.subarray(done, reached), done - out);
    done = reached;
  }
  discardIfOversized();
  if (at !== end || done !== outEnd) {
    throw corrupt("snappy", `the data is malformed or does not decompress to ${target.length} bytes`);
  }
}
