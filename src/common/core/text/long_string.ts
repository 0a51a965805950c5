/** A JSON string that is too long to be converted at once. */

/**
 * A long string is converted to JSON in parts of this many bytes. The size is a multiple of 3, so that base64 parts
 * need no padding.
 */
const PART_BYTES = 49_152;

/**
 * A long string that stays in memory as bytes. Its JSON form can be six times as large, so it is converted piece by
 * piece while the client reads the response.
 */
export class LongString {
  readonly bytes: Uint8Array;
  /** Whether the bytes are written as base64. If false, they are UTF-8 text. */
  readonly isBase64: boolean;

  constructor(bytes: Uint8Array, { isBase64 }: { readonly isBase64: boolean }) {
    this.bytes = bytes;
    this.isBase64 = isBase64;
  }

  *texts(): Generator<string> {
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    yield '"';
    for (let at = 0; at < this.bytes.length; at += PART_BYTES) {
      const part = this.bytes.subarray(at, at + PART_BYTES);
      yield this.isBase64
        ? part.toBase64()
        : JSON.stringify(decoder.decode(part, { stream: true })).slice(1, -1);
    }
    yield '"';
  }
}
