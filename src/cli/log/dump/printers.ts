/** The output formats of `sluice log dump`. */

import { textOf } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { withCommas } from "../../../common/core/text/amounts.ts";
import { visible } from "../../../common/core/text/visible.ts";
import type { KnownFile } from "../../../engine/log/inspect/file_kind.ts";
import { type BatchView, NO_PRODUCER_ID } from "../../../common/records/batch.ts";
import { compressionName } from "../../../common/records/compression/codec.ts";
import type { KafkaRecord } from "../../../common/records/record.ts";
import type { Style } from "../../shared/terminal/style.ts";
import type { Decoded } from "../decode/coordinator_record.ts";

/** The fields of one dumped entry, such as an index entry, by name. */
export type EntryFields = Readonly<Record<string, unknown>>;

export type Extent = Pick<BatchView, "baseOffset" | "recordsCount">;

/** Formats the parts of files as text. Each call returns lines with their line breaks. */
export interface DumpPrinter {
  file(file: KnownFile, sizeBytes: number): string;
  /**
   * Formats a batch header. `extent` is passed separately, because for old message formats it has to be computed from
   * the records.
   */
  batch(batch: BatchView, position: number, extent: Extent): string;
  /**
   * Formats a record. For a control record or an internal topic, `decoded` is the decoded content, or the reason why
   * decoding failed. It is null if no decoder applies.
   */
  record(record: KafkaRecord, decoded: Decoded | string | null, transaction?: "aborted" | "pending"): string;
  /** Formats one entry of a file without batches, such as an index. `type` is the kind of entry. */
  entry(type: string, fields: EntryFields): string;
}

// Prints a dump for people: one line per item, truncated to the width of a terminal.

const timeFields = new Set(["timestamp"]);

export class TextPrinter implements DumpPrinter {
  readonly #style: Style;
  readonly #width: number;
  #files = 0;

  /** Lines are cut to `width` characters; Infinity leaves them whole. */
  constructor(style: Style, width: number) {
    this.#style = style;
    this.#width = width;
  }

  file({ path, kind, partition }: KnownFile, sizeBytes: number): string {
    const of = partition === null ? "" : ` of ${partition.topic}-${partition.partition}`;
    const gap = this.#files++ === 0 ? "" : "\n";
    const what = `${kind.replaceAll("-", " ")}${of}, ${withCommas(sizeBytes)} bytes`;
    return `${gap}${this.#style.bold(path)}: ${what}\n`;
  }

  batch(batch: BatchView, position: number, { baseOffset, recordsCount }: Extent): string {
    const { lastOffset, sizeBytes, maxTimestamp } = batch;
    const parts = [
      `offsets ${baseOffset} to ${lastOffset}`,
      `${recordsCount} ${recordsCount === 1 ? "record" : "records"}`,
      `${sizeBytes} bytes`,
      compressionName(batch.compressionId) ?? `compression ${batch.compressionId}`,
      `epoch ${batch.partitionLeaderEpoch}`,
      shownTime(maxTimestamp) + (batch.timestampType === "LogAppendTime" ? " (append time)" : ""),
    ];
    const line = fitted(`at ${position}: ${parts.join(", ")}`, this.#width);
    const more = this.#traits(batch);
    return `${this.#style.bold(line)}\n${more === "" ? "" : fitted(`   ${more}`, this.#width) + "\n"}`;
  }

  /** Lists the optional properties of a batch: control and transactional flags, producer, and delete horizon. */
  #traits(batch: BatchView): string {
    const traits: string[] = [];
    if (batch.isControl) traits.push("control");
    if (batch.isTransactional) traits.push("transactional");
    if (batch.producerId !== NO_PRODUCER_ID) {
      const sequences = batch.baseSequence < 0
        ? "no sequence"
        : `sequences ${batch.baseSequence} to ${batch.lastSequence}`;
      traits.push(`producer ${batch.producerId} epoch ${batch.producerEpoch}, ${sequences}`);
    }
    if (batch.hasDeleteHorizon) traits.push(`tombstones stay until ${shownTime(batch.baseTimestamp)}`);
    return traits.join(", ");
  }

  record(record: KafkaRecord, decoded: Decoded | string | null, transaction?: string): string {
    const { offset, timestamp } = record;
    const place = `${String(offset).padStart(8)}  ${shownTime(timestamp)}  ${
      transaction ? `(${transaction}) ` : ""
    }`;
    const headers = record.headers.map(({ key, value }) => `${key}: ${shownBytes(value)}`);
    const tail = headers.length === 0 ? "" : `  [${headers.join(", ")}]`;
    return fitted(place + content(record, decoded) + tail, this.#width) + "\n";
  }

  entry(_type: string, fields: EntryFields): string {
    const parts = Object.entries(fields).map(([name, value]) => {
      const shown = timeFields.has(name) ? shownTime(value as Long) : plain(value);
      return `${name} ${shown}`;
    });
    return fitted(`  ${parts.join("  ")}`, this.#width) + "\n";
  }
}

function content({ key, value }: KafkaRecord, decoded: Decoded | string | null): string {
  const raw = `${shownBytes(key)} = ${shownBytes(value)}`;
  if (decoded === null) return raw;
  if (typeof decoded === "string") return `${raw}  (not decoded: ${decoded})`;
  const name = decoded.key === undefined ? decoded.type : decoded.type + shownValue(decoded.key);
  if (decoded.value === null) return `${name} = null`;
  const version = decoded.version === undefined ? "" : `v${decoded.version} `;
  return decoded.key === undefined
    ? `${name} ${version}${shownValue(decoded.value)}`
    : `${name} = ${version}${shownValue(decoded.value)}`;
}

function plain(value: unknown): string {
  return typeof value === "string" ? value : shownValue(value);
}

/** How many bytes of binary data are shown. */
const SHOWN_BYTES = 32;

/** Formats bytes on one line. Text is quoted; other data is shown as its length and its first bytes in hexadecimal. */
function shownBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return "null";
  const text = textOf(bytes);
  // deno-lint-ignore no-control-regex
  if (text !== null && !/[\0-\x08\x0e-\x1f\x7f]/.test(text)) return JSON.stringify(text);
  const hex = bytes.subarray(0, SHOWN_BYTES).toHex();
  return `<${bytes.length} bytes ${hex}${bytes.length > SHOWN_BYTES ? "…" : ""}>`;
}

/** Formats a timestamp in Unix milliseconds as an ISO date. Negative and out-of-range values are shown as numbers. */
function shownTime(timestampMs: Long): string {
  const date = new Date(Number(timestampMs));
  return timestampMs < 0 || Number.isNaN(date.getTime()) ? String(timestampMs) : date.toISOString();
}

/** Formats a decoded structure on one line, such as `(group: "g", partitions: [1, 2])`. */
function shownValue(value: unknown): string {
  if (value instanceof Uint8Array) return shownBytes(value);
  if (Array.isArray(value)) return `[${value.map(shownValue).join(", ")}]`;
  if (value !== null && typeof value === "object") {
    return `(${Object.entries(value).map(([name, field]) => `${name}: ${shownValue(field)}`).join(", ")})`;
  }
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

/** Returns `text` as one line, truncated to at most `width` characters. */
function fitted(text: string, width: number): string {
  const line = visible(text);
  if (line.length <= width) return line;
  // Does not cut inside a surrogate pair, because half of a pair would be displayed incorrectly.
  const end = /[\ud800-\udbff]/.test(line[width - 2] ?? "") ? width - 2 : width - 1;
  return `${line.slice(0, end)}…`;
}

// Prints a machine-readable dump: one JSON object per line.

export class JsonPrinter implements DumpPrinter {
  #file = "";

  file({ path }: KnownFile): string {
    this.#file = path;
    return "";
  }

  batch(batch: BatchView, position: number, { baseOffset, recordsCount }: Extent): string {
    return this.entry("batch", {
      position,
      sizeBytes: batch.sizeBytes,
      baseOffset,
      lastOffset: batch.lastOffset,
      recordsCount,
      partitionLeaderEpoch: batch.partitionLeaderEpoch,
      magic: batch.magic,
      crc: batch.crc,
      compression: compressionName(batch.compressionId) ?? batch.compressionId,
      timestampType: batch.timestampType,
      baseTimestamp: batch.baseTimestamp,
      maxTimestamp: batch.maxTimestamp,
      ...(batch.hasDeleteHorizon ? { deleteHorizonMs: batch.baseTimestamp } : {}),
      producerId: batch.producerId,
      producerEpoch: batch.producerEpoch,
      baseSequence: batch.baseSequence,
      lastSequence: batch.lastSequence,
      isTransactional: batch.isTransactional,
      isControl: batch.isControl,
    });
  }

  record(
    { offset, timestamp, key, value, headers }: KafkaRecord,
    decoded: Decoded | string | null,
    transaction?: string,
  ): string {
    const meaning = decoded === null
      ? {}
      : typeof decoded === "string"
      ? { notDecoded: decoded }
      : { decoded };
    return this.entry("record", {
      offset,
      timestamp,
      ...jsonBytes("key", key),
      ...jsonBytes("value", value),
      headers: headers.map((header) => ({ key: header.key, ...jsonBytes("value", header.value) })),
      ...meaning,
      transaction,
    });
  }

  entry(type: string, fields: EntryFields): string {
    return JSON.stringify({ file: this.#file, type, ...fields }, plainValue) + "\n";
  }
}

/** A replacer for `JSON.stringify`: writes bytes as base64, and integers beyond 2^53-1 as strings. */
function plainValue(_name: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return value.toBase64();
  if (typeof value !== "bigint") return value;
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : String(value);
}

/** Returns the bytes as text in the field `name` if they are UTF-8, and otherwise in the field `nameBase64`. */
function jsonBytes(name: string, bytes: Uint8Array | null): Record<string, string | null> {
  if (bytes === null) return { [name]: null };
  const text = textOf(bytes);
  return text === null ? { [`${name}Base64`]: bytes.toBase64() } : { [name]: text };
}
