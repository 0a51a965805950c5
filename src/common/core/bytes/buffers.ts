/** Views of buffers, and the end of their lives. */

/** Up to this length, a loop over the bytes is faster than a call into the engine. */
const LOOPED_BYTES = 32;
/** Up to this size, the garbage collector frees a buffer more cheaply than a call does. */
const COLLECTED_BYTES = 32 * 1024;

/** The bytes from `from` up to `to`: a copy if they are few, and otherwise a view. */
export function partOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  if (to - from > LOOPED_BYTES) return bytes.subarray(from, to);
  const part = new Uint8Array(to - from);
  for (let at = from; at < to; at++) part[at - from] = bytes[at]!;
  return part;
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/**
 * Frees the whole buffer of a large array at once, so that the next allocation gets the same pages. The garbage collector
 * would let dozens of such buffers accumulate, and each new one would cost page faults. No view of the buffer may be
 * used afterwards. A small array may share its buffer, and is left alone.
 */
export function free(bytes: Uint8Array): void {
  if (bytes.length > COLLECTED_BYTES) (bytes.buffer as ArrayBuffer).transfer(0);
}
