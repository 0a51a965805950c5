/** Compressed bodies (RFC 9110, 8.4). Other requests are served while a large body is decompressed. */

import { promisify } from "node:util";
import * as zlib from "node:zlib";
import { messageOf } from "../../../../common/core/errors.ts";
import type { Loop } from "../../../../common/core/work/runner.ts";
import { isTooLarge } from "../../../../common/records/compression/codec.ts";
import { decompressPayload } from "../../../../common/records/compression/in_slices.ts";
import { Problem } from "../../../admin/problem.ts";
import type { HttpRequest } from "../../../../common/platform/http_messages.ts";

type Unpack = (bytes: Uint8Array, options: zlib.ZlibOptions) => Promise<Uint8Array>;
const UNPACK: Readonly<Record<string, Unpack>> = {
  gzip: promisify(zlib.gunzip),
  deflate: promisify(zlib.inflate),
  br: promisify(zlib.brotliDecompress),
};

const NAMES = [...Object.keys(UNPACK), "zstd"];
/** The maximum number of stacked content encodings. Each one costs memory and time before the body can be validated. */
const MAX_ENCODINGS = 2;

interface Bounds {
  readonly loop: Loop;
  /** The maximum size of a decompressed body, in bytes. */
  readonly maxBytes: number;
}

/**
 * The encodings of a request's body, in the order in which they were applied. Throws a {@link Problem} for unsupported
 * encodings.
 */
export function encodingsOf({ headers }: HttpRequest): string[] {
  const header = headers.get("content-encoding");
  if (header === null) return [];
  const names = header.toLowerCase().split(",").map((name) => name.trim().replace(/^x-gzip$/, "gzip"));
  const encodings = names.filter((name) => name !== "" && name !== "identity");
  if (encodings.length <= MAX_ENCODINGS && encodings.every((name) => NAMES.includes(name))) return encodings;
  throw new Problem(
    415,
    `unsupported content-encoding "${header}"; expected ${NAMES.join(", ")}, or none`,
    { headers: { "accept-encoding": NAMES.join(", ") } },
  );
}

/** The decompressed body. Throws a {@link Problem}: 413 when it is too large, 400 when it is corrupt. */
export async function unpacked(
  body: Uint8Array,
  encodings: readonly string[],
  bounds: Bounds,
): Promise<Uint8Array> {
  let bytes = body;
  for (const encoding of encodings.toReversed()) bytes = await unpack(bytes, encoding, bounds);
  return bytes;
}

async function unpack(bytes: Uint8Array, encoding: string, { loop, maxBytes }: Bounds): Promise<Uint8Array> {
  try {
    if (encoding === "zstd") {
      return await decompressPayload("zstd", bytes, {
        loop,
        what: "unpacking a body",
        maxOutputBytes: maxBytes,
      });
    }
    return await UNPACK[encoding]!(bytes, { maxOutputLength: maxBytes });
  } catch (error) {
    if (isTooLarge(error) || (error as { code?: unknown }).code === "ERR_BUFFER_TOO_LARGE") {
      throw new Problem(413, `the body holds more than ${maxBytes} bytes after decompression`);
    }
    throw new Problem(
      400,
      `the body has the content-encoding ${encoding}, but cannot be decompressed: ${messageOf(error)}`,
    );
  }
}
