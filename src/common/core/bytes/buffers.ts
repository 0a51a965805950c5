/** Views of buffers, and the end of their lives. */

/** Up to this size, the garbage collector frees a buffer more cheaply than a call does. */
const COLLECTED_BYTES = 32 * 1024;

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
