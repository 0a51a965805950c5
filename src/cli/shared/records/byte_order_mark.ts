/**
 * Removes the byte order mark that editors, spreadsheets and PowerShell write in front of text, so that it does not
 * become part of the first record. Text marked as UTF-16 is converted to UTF-8.
 */

import { encodeUtf8Into } from "../../../common/core/bytes/utf8.ts";
import { encodingOf } from "../../../common/core/text/text_file.ts";
import type { ByteSource } from "./lines.ts";

/** Wraps `source` so that it yields UTF-8 without a byte order mark. Input without a mark is passed through unchanged. */
export function withoutMark(source: ByteSource): ByteSource {
  let current: ByteSource | null = null;
  return {
    async read(target) {
      if (current !== null) return await current.read(target);
      // Use only half of the buffer, because UTF-16 text may grow when it is converted to UTF-8.
      const count = await source.read(target.subarray(0, target.length >> 1));
      current = source;
      const [first, second, third] = target.subarray(0, count);
      const encoding = encodingOf(target.subarray(0, count));
      if (encoding !== "utf-8") {
        current = fromUtf16(source, encoding, target.slice(2, count));
        return await current.read(target);
      }
      if (first !== 0xef || second !== 0xbb || third !== 0xbf) return count;
      target.copyWithin(0, 3, count);
      // Reads again if the data was only the mark, because returning zero bytes would signal the end of the input.
      return count > 3 ? count - 3 : await source.read(target);
    },
  };
}

/**
 * Converts a UTF-16 stream to UTF-8. `begun` holds the bytes that were already read. A character may be split between
 * two reads.
 */
function fromUtf16(source: ByteSource, encoding: "utf-16le" | "utf-16be", begun: Uint8Array): ByteSource {
  const decoder = new TextDecoder(encoding, { ignoreBOM: true });
  let pending: Uint8Array | null = begun;
  return {
    async read(target) {
      for (;;) {
        const piece: Uint8Array = pending ?? new Uint8Array(target.length >> 1);
        const count: number = pending?.length ?? await source.read(piece);
        const isEnd = pending === null && count === 0;
        pending = null;
        const text = decoder.decode(piece.subarray(0, count), { stream: !isEnd });
        if (isEnd || text !== "") return encodeUtf8Into(text, target);
      }
    },
  };
}
