/**
 * The framing of record values in the metadata log (KIP-631) and in `__remote_log_metadata` (KIP-405). A value begins
 * with three unsigned varints: the frame version, the record type and the record version. The body follows.
 */

import { type ByteReader, ByteWriter } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";
import { codecOf } from "./codec.ts";
import type { Encodable, Message } from "./schema.ts";

const FRAME_VERSION = 1;

/** The type and version of a framed record. */
export interface RecordFrame {
  readonly apiKey: number;
  readonly version: number;
}

const writer = new ByteWriter(512);

export function encodeFramed<M extends Message>(
  { message, apiKey, version }: RecordFrame & { readonly message: M },
  body: Encodable<M>,
): Uint8Array<ArrayBuffer> {
  writer.reset();
  writer.writeUvarint(FRAME_VERSION);
  writer.writeUvarint(apiKey);
  writer.writeUvarint(version);
  codecOf(message, version).encode(writer, body);
  return writer.toBytes();
}

/** Reads the frame header and leaves `reader` at the start of the body. Throws {@link DecodeError}. */
export function readFrame(reader: ByteReader): RecordFrame {
  const frame = reader.readUvarint();
  if (frame !== FRAME_VERSION) {
    throw new DecodeError(`cannot read metadata record: unsupported frame version ${frame}, expected 1`);
  }
  return { apiKey: reader.readUvarint(), version: reader.readUvarint() };
}
