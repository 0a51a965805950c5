/** Reads and writes Kafka's primitive types. Nearly every layer needs this, so it is a single import. */

export { ByteReader, fitsString, MAX_ARRAY_ELEMENTS, MAX_STRING_BYTES } from "./byte_reader.ts";
export { type BytesSource, ByteWriter, concatenate, type HeldBytes, type HeldPart } from "./byte_writer.ts";
export { decodeUtf8, encodeUtf8, textOf } from "./utf8.ts";
