/**
 * Writes responses to a socket without copying large record data into the response buffer. The response only references
 * the records. They are sent directly from the buffer that they were read into, or from their file if the network
 * supports that.
 */

import { assert } from "../../core/assert.ts";
import type { ByteWriter } from "../../core/bytes/bytes.ts";
import type { HeldFile, HeldMemory } from "../../platform/network/held_bytes.ts";
import type { Connection } from "../../platform/network/network.ts";

const EMPTY = new Uint8Array(0);

/** Returns the kinds of data that a writer for `stream` may reference instead of copying. */
export function holdingFor(stream: Connection): ByteWriter["holding"] {
  if (stream.writeFile === undefined) return "memory";
  return stream.copiesFiles === true ? "memory, else files" : "memory and files";
}

/** Sends a response: the writer's buffer, with the referenced memory and file ranges inserted at their positions. */
export async function writeParts(stream: Connection, { written, held }: ByteWriter): Promise<void> {
  let done = 0;
  for (const [index, { at, bytes }] of held.entries()) {
    const before = written.subarray(done, at);
    const isLast = index === held.length - 1;
    done = at;
    if ("range" in bytes) {
      const { range } = bytes as HeldFile;
      assert(
        stream.writeFile !== undefined,
        "a response refers to files only where the connection can send them",
      );
      await stream.writeFile(before, range, isLast ? written.subarray(at) : EMPTY);
      if (isLast) return;
      continue;
    }
    if (before.length > 0) await stream.write(before);
    await stream.write((bytes as HeldMemory).bytes);
  }
  if (done < written.length) await stream.write(written.subarray(done));
}

/** Releases the memory and file ranges that `writer` references, whether or not they were sent. */
export function releaseHeld(writer: ByteWriter): void {
  for (const { bytes } of writer.held) bytes.release();
  writer.held = [];
}
