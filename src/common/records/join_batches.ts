/** Concatenates record batches, so that one system call can write them. */

/** Reused for all joins, so that it stays in the CPU cache. Callers limit how much they join. */
let buffer = new Uint8Array(0);

/** Returns the concatenation of `parts`. The result is valid until the next call. */
export function joinBatches(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0]!;
  let length = 0;
  for (const part of parts) length += part.length;
  if (buffer.length < length) buffer = new Uint8Array(2 ** Math.ceil(Math.log2(length)));
  let position = 0;
  for (const part of parts) {
    buffer.set(part, position);
    position += part.length;
  }
  return buffer.subarray(0, length);
}
