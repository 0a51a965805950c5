/**
 * Writes responses to a socket without copying large record data into the response buffer. The response only references
 * the records. They are sent directly from the buffer that they were read into, or from their file if the network
 * supports that.
 */

import type { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { type HeldFile, type HeldMemory, recordsCutOff } from "../../../common/platform/network/held_bytes.ts";
import { type Connection, type FileRange } from "../../../common/platform/network/network.ts";
import { WRITE_PIECE_BYTES, writeInPieces } from "../../../common/platform/network/write_in_pieces.ts";

const EMPTY = new Uint8Array(0);

/** Returns the kinds of data that a writer for `stream` may reference instead of copying. */
export function holdingFor(stream: Connection): ByteWriter["holding"] {
  return stream.writeFile === undefined ? "memory" : "memory and files";
}

/** The memory that a response occupies until it is sent. */
export function memoryOf(stream: Connection, { position, held }: ByteWriter): number {
  const rangeBytes = stream.writeFile === undefined ? WRITE_PIECE_BYTES : 0;
  return held.reduce((sum, { bytes }) => sum + ("range" in bytes ? rangeBytes : bytes.byteLength), position);
}

/** Sends a response: the writer's buffer, with the referenced memory and file ranges inserted at their positions. */
export async function writeParts(
  stream: Connection,
  { written, held }: ByteWriter,
  onProgress: () => void,
): Promise<void> {
  let done = 0;
  for (const [index, { at, bytes }] of held.entries()) {
    const before = written.subarray(done, at);
    const isLast = index === held.length - 1;
    const part = bytes as HeldFile | HeldMemory;
    done = at;
    if ("range" in part && stream.writeFile !== undefined) {
      await stream.writeFile(before, part.range, isLast ? written.subarray(at) : EMPTY);
      if (isLast) return;
      onProgress();
      continue;
    }
    await writeInPieces(stream, before, onProgress);
    await ("range" in part
      ? copyRange(stream, part.range, onProgress)
      : writeInPieces(stream, part.bytes, onProgress));
  }
  await writeInPieces(stream, written.subarray(done), onProgress);
}

/** Sends a file range through one small buffer, over a connection that cannot send files, such as one with TLS. */
async function copyRange(stream: Connection, range: FileRange, onProgress: () => void): Promise<void> {
  const buffer = new Uint8Array(WRITE_PIECE_BYTES);
  for (let at = 0; at < range.byteLength; at += buffer.length) {
    const piece = buffer.subarray(0, range.byteLength - at);
    const isWhole = range.isIntact() && await range.file.read(piece, range.position + at) === piece.length;
    if (!isWhole || !range.isIntact()) throw recordsCutOff();
    await writeInPieces(stream, piece, onProgress);
  }
}

/** Releases the memory and file ranges that `writer` references, whether or not they were sent. */
export function releaseHeld(writer: ByteWriter): void {
  for (const { bytes } of writer.held) bytes.release();
  writer.held = [];
}
