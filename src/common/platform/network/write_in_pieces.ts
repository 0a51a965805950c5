/** Writes to a connection so that a slow peer can be told from a silent one. */

import type { Connection } from "./network.ts";

/** The piece that waits for a full socket. It takes half a second at 1 Mbit/s. */
const WAITING_PIECE_BYTES = 64 * 1024;
/** Without `writeNow`, all bytes go in pieces, and smaller ones would cost CPU time on fast links. */
export const WRITE_PIECE_BYTES = 256 * 1024;

/** Like {@link Connection.write}, but calls `onProgress` each time that the system has accepted a part of `bytes`. */
export async function writeInPieces(
  stream: Connection,
  bytes: Uint8Array,
  onProgress: () => void,
): Promise<void> {
  const pieceBytes = stream.writeNow === undefined ? WRITE_PIECE_BYTES : WAITING_PIECE_BYTES;
  for (let rest = bytes; rest.length > 0; rest = rest.subarray(pieceBytes)) {
    if (rest.length > pieceBytes) rest = rest.subarray(stream.writeNow?.(rest, rest.length) ?? 0);
    if (rest.length > 0) await stream.write(rest.subarray(0, pieceBytes));
    onProgress();
  }
}
