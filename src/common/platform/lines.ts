/** Splits streamed text into lines. */

import type { InputStream } from "./process.ts";

const PIECE_BYTES = 16_384;
/** The maximum length of a buffered incomplete line. A longer line loses its beginning, to limit memory use. */
const MAX_LINE_CHARACTERS = 1 << 20;

/** The lines of a stream until its end, split at "\n". A preceding "\r" is kept. */
export async function* linesOf(stream: Pick<InputStream, "read">): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  const piece = new Uint8Array(PIECE_BYTES);
  let rest = "";
  for (let length = await stream.read(piece); length > 0; length = await stream.read(piece)) {
    const lines = (rest + decoder.decode(piece.subarray(0, length), { stream: true })).split("\n");
    rest = (lines.pop() ?? "").slice(-MAX_LINE_CHARACTERS);
    yield* lines;
  }
  if (rest !== "") yield rest;
}

/**
 * Calls `onLine` for each line that a process prints, one line at a time, until the stream ends. Never rejects: a read
 * error or an error from `onLine` silently stops the reading.
 */
export async function followLines(
  stream: Pick<InputStream, "read">,
  onLine: (line: string) => void | Promise<void>,
): Promise<void> {
  try {
    for await (const line of linesOf(stream)) await onLine(line);
  } catch {
    // A read error means that the process has ended. The caller handles the exit separately.
  }
}
