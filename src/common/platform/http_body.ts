/** Reads the body of an HTTP response into memory, with a size limit and a check for truncation. */

import { concatenate } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";

/**
 * The body of a response. Rejects with DecodeError when it is longer than `maxBytes`, and with another error when it is
 * truncated.
 */
export async function bodyOf(response: Response, maxBytes: number): Promise<Uint8Array<ArrayBuffer>> {
  const announced = announcedBytes(response.headers);
  if (announced > maxBytes) {
    await response.body?.cancel();
    throw new DecodeError(`the response has ${announced} bytes, expected at most ${maxBytes}`);
  }
  const body = announced > 0
    ? new Uint8Array(await response.arrayBuffer())
    : await partsOf(response, maxBytes);
  checkEnd(response.headers, body.length);
  return body;
}

/** Throws if `byteLength`, the number of bytes received, is less than the length that the response announced. */
export function checkEnd(headers: Headers, byteLength: number): void {
  const announced = announcedBytes(headers);
  if (byteLength < announced) throw new Error(`the response ended after ${byteLength} of ${announced} bytes`);
}

/**
 * The length of the body, or 0 if unknown. It is unknown for a compressed response, whose header has only the
 * compressed length.
 */
function announcedBytes(headers: Headers): number {
  return headers.has("content-encoding") ? 0 : Number(headers.get("content-length") ?? 0);
}

async function partsOf({ body }: Response, maxBytes: number): Promise<Uint8Array<ArrayBuffer>> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of body ?? []) {
    length += part.length;
    if (length > maxBytes) throw new DecodeError(`the response exceeds ${maxBytes} bytes`);
    parts.push(part);
  }
  return concatenate(parts);
}
