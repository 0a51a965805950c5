/**
 * Remembers the bytes that a received record was decoded from, so that `send` can keep them.
 *
 * They are private fields of the record's `rawHeaders` array. There they survive a copy such as `{ ...record, key }`,
 * and the record stays a plain object for JSON, logs and comparisons. A `WeakMap` would double the cost of reading.
 */

import type { RecordHeader } from "../../common/records/record.ts";
import type { Serdes } from "../../common/serdes/serde.ts";

/** A record as it is stored, and the formats with which it was read. */
export interface Source {
  readonly topic: string;
  readonly partition: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestamp: number;
  readonly isJob: boolean;
  readonly serdes: Serdes;
}

/** A constructor that returns its argument makes a subclass add its fields to that argument. */
class Adopting {
  constructor(target: object) {
    return target;
  }
}

class WithSource extends Adopting {
  readonly #source: Source;

  constructor(target: object, source: Source) {
    super(target);
    this.#source = source;
  }

  static of(target: unknown): Source | undefined {
    return Array.isArray(target) && #source in target ? (target as WithSource).#source : undefined;
  }
}

/** Returns the `rawHeaders` of a received record. */
export function headersWithSource(headers: readonly RecordHeader[], source: Source): readonly RecordHeader[] {
  const own = headers.slice();
  new WithSource(own, source);
  return own;
}

/** Returns the source of a record that this client has read, or of a shallow copy; undefined for any other value. */
export function sourceOf(record: unknown): Source | undefined {
  return WithSource.of((record as { readonly rawHeaders?: unknown } | null | undefined)?.rawHeaders);
}
