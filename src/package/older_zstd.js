/**
 * Zstandard for Node 20, whose zlib has none: the reference library as WebAssembly. The package's own loader is
 * asynchronous, and every start would pay for it, so its module is instantiated here at the first use. The short names
 * are those of the pinned version.
 */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const PAGE_BYTES = 65_536;
/** The memory of an instance never shrinks, so a larger one is dropped after its use. */
const KEPT_BYTES = 32 * 1024 * 1024;
/** ZSTD_error_dstSize_tooSmall, as a result. */
const TOO_SMALL = -70;

let compiled = null;
let library = null;

function instantiate() {
  const folder = dirname(createRequire(import.meta.url).resolve("@bokuweb/zstd-wasm"));
  compiled ??= new WebAssembly.Module(readFileSync(join(folder, "zstd.wasm")));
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

/** The output of a function of the library; null when it needs more than `capacity` bytes. */
function run(name, { bytes, capacity, level }) {
  const used = library ?? instantiate();
  // An instance that has thrown is not used again.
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

/** See `SpareZstd` in src/records/compression/zstd.ts. */
export const spareZstd = {
  compress: (bytes, level) => run("compress", { bytes, level }),
  decompress: (bytes, capacity) => run("decompress", { bytes, capacity }),
};
