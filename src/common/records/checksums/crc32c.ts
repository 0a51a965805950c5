/**
 * Computes CRC32C (Castagnoli, RFC 3720), the checksum of record batches. Long inputs use WebAssembly (see
 * scripts/generate/crc32c.ts). Short inputs use look-up tables, because copying the input into WebAssembly memory would
 * cost more time than it saves. The tables are also the fallback if WebAssembly is unavailable.
 *
 * The native package @node-rs/crc32 is slower than the WebAssembly module.
 */

import { lazily } from "../../core/work/lazily.ts";
import { BUFFER_AT, CHUNK_BYTES, WASM_BASE64 } from "./crc32c_wasm.ts";

const POLYNOMIAL = 0x82f63b78;
/** The minimum input size for WebAssembly. Measurements show that the look-up tables are faster for shorter inputs. */
const WASM_FROM_BYTES = 192;
/**
 * The WebAssembly module is loaded once the total size of all long inputs reaches this many bytes. Until then, long
 * inputs also use the look-up tables.
 */
const LOAD_FROM_BYTES = 262144;
const TABLE_COUNT = 16;

/** tables[n * 256 + byte] is the checksum of `byte` followed by n zero bytes. */
function makeTables(): Int32Array {
  const tables = new Int32Array(TABLE_COUNT * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    tables[byte] = crc;
  }
  for (let index = 256; index < tables.length; index++) {
    const previous = tables[index - 256]!;
    tables[index] = tables[previous & 255]! ^ (previous >>> 8);
  }
  return tables;
}

const tables = makeTables();

/** The CRC32C of `bytes` from `from` to `to`, as an unsigned 32-bit number. */
export function crc32c(bytes: Uint8Array, from = 0, to: number = bytes.length): number {
  return extendCrc32c(0, bytes, from, to);
}

/** Extends the CRC32C `crc` with `bytes` from `from` to `to`. */
export function extendCrc32c(crc: number, bytes: Uint8Array, from = 0, to: number = bytes.length): number {
  const update = to - from < WASM_FROM_BYTES ? updateByTables : updateLong;
  return ~update(~crc, bytes, from, to) >>> 0;
}

/** Multiplies two polynomials modulo the CRC's polynomial. The highest bit is the coefficient of x^0. */
function multiply(one: number, other: number): number {
  let product = 0;
  for (; one !== 0; one <<= 1) {
    product ^= other & (one >> 31);
    other = (other >>> 1) ^ (POLYNOMIAL & -(other & 1));
  }
  return product;
}

/** shifts[n] is x^(8 * 2^n), which moves a checksum past 2^n bytes. */
const shifts = [1 << 23];

/** The CRC32C of two byte sequences in a row, from their checksums. This is zlib's `crc32_combine`. */
export function combineCrc32c(first: number, second: number, secondBytes: number): number {
  for (let bit = 0, left = secondBytes; left !== 0; bit++, left >>>= 1) {
    shifts[bit] ??= multiply(shifts[bit - 1]!, shifts[bit - 1]!);
    if (left & 1) first = multiply(shifts[bit]!, first);
  }
  return (first ^ second) >>> 0;
}

/** Adds a range of bytes to a running checksum. `start` and the result are the bitwise complement of the CRC. */
type Update = (start: number, bytes: Uint8Array, from: number, to: number) => number;

/** Updates a checksum with look-up tables, eight bytes at a time ("slicing-by-8"). Exported for tests. */
export const updateByTables: Update = (start, bytes, from, to) => {
  let crc = start;
  let at = from;
  for (const last = to - 8; at <= last; at += 8) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc = tables[1792 + (crc & 255)]! ^ tables[1536 + ((crc >>> 8) & 255)]! ^
      tables[1280 + ((crc >>> 16) & 255)]! ^ tables[1024 + (crc >>> 24)]! ^
      tables[768 + bytes[at + 4]!]! ^ tables[512 + bytes[at + 5]!]! ^
      tables[256 + bytes[at + 6]!]! ^ tables[bytes[at + 7]!]!;
  }
  for (; at < to; at++) crc = (crc >>> 8) ^ tables[(crc ^ bytes[at]!) & 255]!;
  return crc;
};

let bytesByTables = 0;

/**
 * The WebAssembly module is loaded only after enough long inputs, because loading takes milliseconds and would slow a
 * cold start. If loading fails, the tables are used permanently.
 */
let updateLong: Update = (start, bytes, from, to) => {
  bytesByTables += to - from;
  if (bytesByTables < LOAD_FROM_BYTES) return updateByTables(start, bytes, from, to);
  try {
    updateLong = loadWasm();
  } catch {
    updateLong = updateByTables;
  }
  return updateLong(start, bytes, from, to);
};

function wasmBytes(): Uint8Array<ArrayBuffer> {
  return Uint8Array.fromBase64(WASM_BASE64);
}

/** CRC32C in hexadecimal, as a `ByteFunction` for another thread. Null if the engine cannot run the module. */
export const crc32cFunction: () => { readonly source: string; readonly data: unknown } | null = lazily(() => {
  const wasm = wasmBytes();
  if (typeof WebAssembly === "undefined" || !WebAssembly.validate(wasm)) return null;
  const source = `({ wasm, tables }) => {
    const { memory, update } = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports;
    new Int32Array(memory.buffer).set(tables);
    const buffer = new Uint8Array(memory.buffer, ${BUFFER_AT});
    return (bytes) => {
      let crc = -1;
      for (let at = 0; at < bytes.length; at += ${CHUNK_BYTES}) {
        const chunk = bytes.subarray(at, at + ${CHUNK_BYTES});
        buffer.set(chunk);
        crc = update(crc, chunk.length);
      }
      return (~crc >>> 0).toString(16).padStart(8, "0");
    };
  }`;
  return { source, data: { wasm, tables } };
});

/** Instantiates the WebAssembly CRC32C module. Throws if the engine cannot run it. Exported for tests. */
export function loadWasm(): Update {
  const module = new WebAssembly.Module(wasmBytes());
  const { memory, update } = new WebAssembly.Instance(module).exports as {
    memory: WebAssembly.Memory;
    update: (crc: number, length: number) => number;
  };
  new Int32Array(memory.buffer, 0, tables.length).set(tables);
  const buffer = new Uint8Array(memory.buffer, BUFFER_AT, CHUNK_BYTES);
  return (start, bytes, from, to) => {
    let crc = start;
    for (let at = from; at < to; at += CHUNK_BYTES) {
      const end = Math.min(to, at + CHUNK_BYTES);
      buffer.set(bytes.subarray(at, end));
      crc = update(crc, end - at);
    }
    return crc;
  };
}
