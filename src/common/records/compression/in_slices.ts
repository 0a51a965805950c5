/**
 * Versions of {@link decompress} and {@link compress} for large payloads. They work in steps, so that they do not block
 * the event loop.
 */

import { runSteps, type Work } from "../../core/work/runner.ts";
import {
  checkedLevel,
  compress,
  compressAtOnceBytes,
  type CompressionName,
  decompress,
  decompressAtOnce,
} from "./codec.ts";
import { gzipCompressInSlices, gzipDecompressInSlices } from "./gzip.ts";
import { lz4CompressSteps, lz4Steps } from "./lz/lz4_frame.ts";
import { Output } from "./output.ts";
import { snappyCompressSteps, snappySteps } from "./lz/snappy.ts";
import { zstdCompressInSlices, zstdDecompressInSlices } from "./zstd.ts";

/**
 * Whether the code runs in a simulation, which must compress synchronously. Blocking does no harm there, because no
 * simulated time passes. Using other threads would make the simulation non-deterministic.
 */
function isSimulated({ loop }: Work): boolean {
  return loop.timers.work !== undefined;
}

interface Decompression extends Work {
  readonly maxOutputBytes: number;
  /** Returns a buffer to reuse for a large output. By default, each has a new one. */
  readonly allocate?: (length: number) => Uint8Array<ArrayBuffer>;
}

/**
 * Like {@link decompress}, but yields to the event loop between steps. `bytes` must not change until the promise
 * resolves.
 */
export async function decompressInSlices(
  codec: CompressionName,
  bytes: Uint8Array,
  { maxOutputBytes, allocate, ...work }: Decompression,
): Promise<Uint8Array> {
  if (codec === "none" || isSimulated(work)) return decompress(codec, bytes, maxOutputBytes);
  // Allocates the maximum size up front. The operating system provides memory pages only when they are written, so this
  // is cheap. Growing the buffer later would copy many megabytes and block the event loop.
  const output = new Output(codec, maxOutputBytes, allocate?.(maxOutputBytes) ?? maxOutputBytes);
  switch (codec) {
    case "gzip":
      await gzipDecompressInSlices(bytes, output, work.loop);
      break;
    case "zstd":
      await zstdDecompressInSlices(bytes, output, work.loop);
      break;
    case "snappy":
      await runSteps(snappySteps(bytes, output), work);
      break;
    case "lz4":
      await runSteps(lz4Steps(bytes, output), work);
  }
  return output.buffer.subarray(0, output.length);
}

/** Runs {@link decompress} synchronously for a small output. For a large one, works in steps and returns a promise. */
export function decompressPayload(
  codec: CompressionName,
  bytes: Uint8Array,
  work: Decompression,
): Uint8Array | Promise<Uint8Array> {
  return decompressAtOnce(codec, bytes, work) ?? decompressInSlices(codec, bytes, work);
}

/**
 * Runs {@link compress} synchronously for a small payload. For a large payload, works in steps and returns a promise.
 */
export function compressPayload(
  codec: CompressionName,
  bytes: Uint8Array,
  work: Work & { readonly level: number | undefined },
): Uint8Array | Promise<Uint8Array> {
  return bytes.length <= compressAtOnceBytes(codec, work.level)
    ? compress(codec, bytes, work.level)
    : compressInSlices(codec, bytes, work);
}

/**
 * Like {@link compress}, but yields to the event loop between steps. `bytes` must not change until the promise
 * resolves.
 */
export async function compressInSlices(
  codec: CompressionName,
  bytes: Uint8Array,
  { level, ...work }: Work & { readonly level: number | undefined },
): Promise<Uint8Array> {
  if (codec === "none" || isSimulated(work)) return compress(codec, bytes, level);
  if (codec === "snappy") return await runSteps(snappyCompressSteps(bytes), work);
  const usedLevel = checkedLevel(codec, level);
  if (codec === "lz4") return await runSteps(lz4CompressSteps(bytes), work);
  // An upper bound of the compressed size. Even incompressible data grows by far less than this margin.
  const mostBytes = bytes.length + (bytes.length >>> 6) + 1024;
  const to = { output: new Output(codec, mostBytes, mostBytes), loop: work.loop };
  await (codec === "gzip" ? gzipCompressInSlices : zstdCompressInSlices)(bytes, usedLevel, to);
  return to.output.bytes();
}
