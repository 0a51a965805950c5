/** Refers to keys and values inside their batch. A `Uint8Array` view of each would cost more than printing it. */

import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";

const NO_BYTES = new Uint8Array();

/** The bytes from `from` up to `to`. A loop over records can reuse one span, and then allocates nothing. */
export class Span {
  bytes: Uint8Array = NO_BYTES;
  from = 0;
  to = 0;
  #view: Uint8Array | null = null;

  /** Moves to the key or value of a record. Returns null if that is null. */
  select(record: FetchedRecord, part: RecordPart): Span | null {
    if (record instanceof RecordCursor) {
      if (part === "key") return record.hasKey ? this.set(record.payload, record.keyAt, record.keyEnd) : null;
      return record.hasValue ? this.set(record.payload, record.valueAt, record.valueEnd) : null;
    }
    if (record instanceof HeldRecord) return part === "key" ? record.keySpan : record.valueSpan;
    const bytes = record[part];
    return bytes && this.set(bytes);
  }

  set(bytes: Uint8Array, from = 0, to = bytes.length): this {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    this.#view = null;
    return this;
  }

  get length(): number {
    return this.to - this.from;
  }

  get view(): Uint8Array {
    return this.#view ??= this.length === this.bytes.length
      ? this.bytes
      : this.bytes.subarray(this.from, this.to);
  }
}

/** A record that stays valid when its cursor moves on. */
export class HeldRecord implements FetchedRecord {
  readonly offset: number;
  readonly timestamp: FetchedRecord["timestamp"];
  readonly headers: FetchedRecord["headers"];
  readonly keySpan: Span | null;
  readonly valueSpan: Span | null;

  constructor(record: FetchedRecord) {
    this.offset = record.offset;
    this.timestamp = record.timestamp;
    this.headers = record.headers;
    this.keySpan = new Span().select(record, "key");
    this.valueSpan = new Span().select(record, "value");
  }

  get key(): Uint8Array | null {
    return this.keySpan && this.keySpan.view;
  }

  get value(): Uint8Array | null {
    return this.valueSpan && this.valueSpan.view;
  }
}
