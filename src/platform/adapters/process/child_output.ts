/** The output of a child process, read into the caller's buffers. */

import type { ChildProcess } from "../../process.ts";

/** `stream` is null for an output that is not piped. */
export function readerOf(stream: AsyncIterable<Uint8Array> | null): ChildProcess["stdout"] {
  if (stream === null) return { read: () => Promise.resolve(0) };
  const chunks = stream[Symbol.asyncIterator]();
  let rest: Uint8Array = new Uint8Array(0);
  return {
    async read(target) {
      while (rest.length === 0) {
        const { done, value } = await chunks.next();
        if (done === true) return 0;
        rest = value;
      }
      const part = rest.subarray(0, target.length);
      target.set(part);
      rest = rest.subarray(part.length);
      return part.length;
    },
  };
}
