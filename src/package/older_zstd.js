/**
 * Zstandard compression for Node 20, whose zlib module lacks it. This file uses the reference library, compiled to
 * WebAssembly (@bokuweb/zstd-wasm).
 *
 * The loader of that package is asynchronous, so it would have to run at every start. This file instead instantiates
 * the WebAssembly module synchronously, on first use. The one-letter import and export names are specific to the pinned
 * version of the package.
 */

import { Buffer } from "node:buffer";
import { brotliDecompressSync } from "node:zlib";
// The build supplies this module: the WebAssembly file, compressed, as Base64.
import packed from "sluice:zstd.wasm";

const PAGE_BYTES = 65_536;
/**
 * The memory of a WebAssembly instance never shrinks. An instance whose memory exceeds this size is therefore discarded
 * after use.
 */
const KEPT_BYTES = 32 * 1024 * 1024;
/** The value that the library returns if the output buffer is too small (ZSTD_error_dstSize_tooSmall). */
const TOO_SMALL = -70;

let compiled = null;
let library = null;

function instantiate() {
  compiled ??= new WebAssembly.Module(brotliDecompressSync(Buffer.from(packed, "base64")));
  const abort = () => {
    throw new Error("the library has aborted");
  };
  const resizeHeap = (bytes) => {
    exports.f.grow(Math.ceil(((bytes >>> 0) - exports.f.buffer.byteLength) / PAGE_BYTES));
    return 1;
  };
  const { exports } = new WebAssembly.Instance(compiled, {
    a: { a: abort, b: abort, c: abort, d: abort, e: resizeHeap },
  });
  const { f: memory, g: initialize, i: compressBound, m: compress, r: decompress, s: malloc, t: free } =
    exports;
  initialize();
  return { memory, compressBound, compress, decompress, malloc, free };
}

/**
 * Calls the library function `name` on `bytes` and returns the output. Returns null if the output needs more than
 * `capacity` bytes.
 */
function run(name, { bytes, capacity, level }) {
  const used = library ?? instantiate();
  // Clears the cached instance until this call succeeds, so that an instance is never reused after an error.
  library = null;
  const { memory, malloc, free } = used;
  capacity ??= used.compressBound(bytes.length);
  const source = malloc(bytes.length + capacity);
  if (source === 0) throw new Error(`cannot allocate ${bytes.length + capacity} bytes`);
  const target = source + bytes.length;
  new Uint8Array(memory.buffer).set(bytes, source);
  const length = used[name](target, capacity, source, bytes.length, level);
  if (length < 0 && length !== TOO_SMALL) throw new Error(`error ${-length} of the library`);
  const output = length < 0 ? null : new Uint8Array(memory.buffer, target, length).slice();
  free(source);
  if (memory.buffer.byteLength <= KEPT_BYTES) library = used;
  return output;
}

/** The fallback implementation of Zstandard. See `SpareZstd` in src/common/records/compression/zstd.ts. */
export const spareZstd = {
  compress: (bytes, level) => run("compress", { bytes, level }),
  decompress: (bytes, capacity) => run("decompress", { bytes, capacity }),
};
