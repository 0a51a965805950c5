/**
 * Shared functions of the codecs that use node:zlib. Ordinary payloads use synchronous calls, because asynchronous
 * calls would make simulations non-deterministic. Large payloads use asynchronous streams, but never in a simulation.
 */

import type { Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { messageOf } from "../../core/errors.ts";
import { lazily } from "../../core/work/lazily.ts";
import type { Loop } from "../../core/work/runner.ts";
import { bomb, corrupt, DecompressError, type Output } from "./output.ts";

/**
 * The size of a stream's input and output chunks. Chunks are kept small, because the first access to a much larger
 * block of memory can take a millisecond.
 */
const STREAM_CHUNK_BYTES = 256 * 1024;
export const IN_PIECES = { chunkSize: STREAM_CHUNK_BYTES };

/** The `chunkSize` for a synchronous call. An output that fits into one chunk is not copied. */
export function chunkSizeFor(expectedBytes: number): number {
  return Math.min(expectedBytes, 4 * STREAM_CHUNK_BYTES) + zlib().constants.Z_MIN_CHUNK;
}

/**
 * The highest `maxOutputLength` that is passed to node:zlib. node:zlib rejects a value above the runtime's maximum
 * buffer size. Every supported runtime allows at least this value.
 */
const MAX_BUFFER_BYTES = 0x7fffffff;

/**
 * Runs a decompressor of node:zlib. `run` receives the limit to pass as `maxOutputLength`. Errors of node:zlib are
 * thrown as DecompressError.
 */
export function runZlib(
  codec: string,
  maxOutputBytes: number,
  run: (maxOutputLength: number) => Uint8Array,
): Uint8Array<ArrayBuffer> {
  let output: Uint8Array;
  try {
    output = run(Math.min(MAX_BUFFER_BYTES, Math.max(1, maxOutputBytes)));
  } catch (error) {
    if ((error as { code?: unknown } | null)?.code === "ERR_BUFFER_TOO_LARGE") {
      throw bomb(codec, maxOutputBytes);
    }
    throw corrupt(codec, messageOf(error));
  }
  if (output.length > maxOutputBytes) throw bomb(codec, maxOutputBytes);
  return asUint8Array(output);
}

/**
 * Returns a plain Uint8Array view of `buffer`. This avoids Node's Buffer, whose `slice` shares memory instead of
 * copying.
 */
export function asUint8Array(buffer: Uint8Array): Uint8Array<ArrayBuffer> {
  return new Uint8Array(buffer.buffer as ArrayBuffer, buffer.byteOffset, buffer.byteLength);
}

/** {@link runZlib} for large payloads: `stream` decompresses `bytes` into `output` in steps. */
export async function decompressThrough(
  stream: Transform,
  bytes: Uint8Array,
  { codec, output, loop }: { readonly codec: string; readonly output: Output; readonly loop: Loop },
): Promise<void> {
  try {
    await sendThrough(stream, bytes, { output, loop });
  } catch (error) {
    throw error instanceof DecompressError ? error : corrupt(codec, messageOf(error));
  }
}

/** Pipes `bytes` through `stream` into `output`, and yields to the event loop after each chunk. */
export async function sendThrough(
  stream: Transform,
  bytes: Uint8Array,
  { output, loop: { timers } }: { readonly output: Output; readonly loop: Loop },
): Promise<void> {
  await pipeline(piecesOf(bytes, timers), stream, async (made: AsyncIterable<Uint8Array>) => {
    for await (const piece of made) {
      output.append(piece, 0, piece.length);
      await timers.yield();
    }
  });
}

async function* piecesOf(bytes: Uint8Array, timers: Loop["timers"]): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += STREAM_CHUNK_BYTES) {
    yield bytes.subarray(at, at + STREAM_CHUNK_BYTES);
    await timers.yield();
  }
}

import process from "node:process";

/** Loads node:zlib at its first use. On Bun it touches 3 MiB, and most commands and many brokers compress nothing. */
export const zlib = lazily(() => process.getBuiltinModule("node:zlib"));
