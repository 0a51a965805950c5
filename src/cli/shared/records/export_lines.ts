/**
 * The fast path of `consume --format json`: writes the JSON line of a text record straight from its bytes. The line is
 * the same as that of `recordFields`, which handles all other records. A placeholder is the text that stands for binary
 * data in an export, such as `<binary: see valueBase64>`; data that contains one needs base64 too.
 */

import {
  containsPlaceholder,
  isPlaceholderAt,
  LESS_THAN,
} from "../../../tools/admin/records/binary_placeholders.ts";
import type { ExportedPartition } from "../../../tools/admin/records/record_fields.ts";
import { type ByteWriter, encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { visible } from "../../../common/core/text/visible.ts";
import type { ReadableRecord } from "../../../tools/registry/reading/readable_records.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { mayNameSchema } from "../../../common/schemas/wire_format.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;

const quoted = (text: string) => visible(JSON.stringify(text));

export class ExportLines {
  /** Consecutive records share their partition and often their timestamp, so the text of both is cached. */
  #place: ExportedPartition | null = null;
  #start = new Uint8Array();
  #timestamp: ReadableRecord["timestamp"] | null = null;
  #afterOffset = new Uint8Array();

  /** Returns false, and writes nothing, for a record with binary or decoded data. */
  write(output: ByteWriter, record: ReadableRecord, place: ExportedPartition): boolean {
    if (record.decodedKey !== undefined || record.decodedValue !== undefined) return false;
    const start = output.position;
    const isWritten = this.#writeFields(output, record, place);
    if (!isWritten) output.position = start;
    return isWritten;
  }

  #writeFields(output: ByteWriter, record: ReadableRecord, place: ExportedPartition): boolean {
    const { key, headers, timestamp } = record;
    if (place !== this.#place) {
      this.#place = place;
      this.#start = encodeUtf8(`{"topic":${quoted(place.topic)},"partition":${place.partition},"offset":`);
    }
    if (timestamp !== this.#timestamp) {
      this.#timestamp = timestamp;
      this.#afterOffset = encodeUtf8(`,"timestamp":${timestamp},"key":`);
    }
    output.writeRaw(this.#start);
    writeAscii(output, String(record.offset));
    output.writeRaw(this.#afterOffset);
    if (!writeText(output, key)) return false;
    writeAscii(output, ',"value":');
    // A view of the value would cost more than copying its bytes.
    const isWritten = record instanceof RecordCursor && record.hasValue &&
      writePrintable(output, record.payload, record.valueAt, record.valueEnd);
    if (!isWritten && !writeText(output, record.value)) return false;
    writeAscii(output, ',"headers":[');
    for (let at = 0; at < headers.length; at++) {
      output.writeRaw(encodeUtf8(`${at > 0 ? "," : ""}{"key":${quoted(headers[at]!.key)},"value":`));
      if (!writeText(output, headers[at]!.value)) return false;
      writeAscii(output, "}");
    }
    const keyHash = key && place.keyHashOf?.(key, place.partition);
    writeAscii(
      output,
      keyHash ? `],"keyHash":{"name":"${keyHash.name}","partition":${keyHash.partition}}}\n` : "]}\n",
    );
    return true;
  }
}

function writeAscii(output: ByteWriter, text: string): void {
  output.ensure(text.length);
  const { buffer, position } = output;
  for (let at = 0; at < text.length; at++) buffer[position + at] = text.charCodeAt(at);
  output.position += text.length;
}

/** Writes a JSON string or null. Returns false if the bytes need base64 or a checksum. */
function writeText(output: ByteWriter, bytes: Uint8Array | null): boolean {
  if (bytes === null) writeAscii(output, "null");
  else if (!writePrintable(output, bytes, 0, bytes.length)) {
    if (mayNameSchema(bytes[0])) return false;
    const text = textOf(bytes);
    if (text === null || containsPlaceholder(bytes)) return false;
    output.writeRaw(encodeUtf8(quoted(text)));
  }
  return true;
}

/** Writes a JSON string if all bytes are printable ASCII without a placeholder, and otherwise returns false. */
function writePrintable(output: ByteWriter, bytes: Uint8Array, start: number, end: number): boolean {
  output.ensure(2 * (end - start) + 2);
  const { buffer } = output;
  let to = output.position;
  buffer[to++] = QUOTE;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte < 0x20 || byte > 0x7e || (byte === LESS_THAN && isPlaceholderAt(bytes, at))) return false;
    if (byte === QUOTE || byte === BACKSLASH) buffer[to++] = BACKSLASH;
    buffer[to++] = byte;
  }
  buffer[to++] = QUOTE;
  output.position = to;
  return true;
}
