/**
 * Decides which cluster owns an object in tiered storage. The cluster id is not enough, because a cluster and its
 * restored copy have the same id.
 *
 * Each time a controller becomes active, it begins a "term" with a random id. A cluster's "history" is the list of its
 * terms. The cluster owns an object if the object was stored during one of these terms.
 *
 * The object's name shows its term. The name contains a version 8 UUID with these fields:
 * - the term (6 bytes)
 * - a constant marker (2 bytes)
 * - the CRC of the segment's last batch (4 bytes)
 * - random data (4 bytes)
 *
 * Kafka and earlier releases of Sluice use version 4 UUIDs, which have no term. Every cluster accepts such objects.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { isForgotten, NO_TERM } from "../../../common/core/store_terms.ts";
import { uuidFromBytes, writeUuid } from "../../../common/core/bytes/uuid.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { BACKUP } from "../backup/backup_keys.ts";
import { idOfKey } from "../catalogue/object_keys.ts";

const MARK = "855c";

/** The fields that Sluice encodes in the id of a stored object. */
export interface IdFields {
  readonly term: string;
  /** The CRC of the last batch; 0 for objects that are not segments. */
  readonly lastCrc: number;
}

export function newObjectId({ term, lastCrc }: IdFields, random: Pick<Random, "bytes">): Uuid {
  const hex = term + MARK + (lastCrc >>> 0).toString(16).padStart(8, "0") + random.bytes(4).toHex();
  return uuidFromBytes(Uint8Array.fromHex(hex));
}

const scratch = new Uint8Array(16);

/**
 * Extracts the term and the CRC from an object id. Returns null for a purely random id, which comes from Kafka or an
 * earlier release.
 */
export function fieldsOfId(id: Uuid): IdFields | null {
  writeUuid(id, scratch);
  if (scratch.subarray(6, 8).toHex() !== MARK) return null;
  return { term: scratch.subarray(0, 6).toHex(), lastCrc: new DataView(scratch.buffer).getUint32(8) };
}

/**
 * Returns the id of the controller term in which an object was stored, or {@link NO_TERM} if the key contains none. For
 * a backup, the term is the start of the file name. For other objects, the term is part of the UUID in the key.
 */
export function termOfKey(key: string): string {
  if (key.startsWith(BACKUP)) return /\/([0-9a-f]{12})_[^/]*$/.exec(key)?.[1] ?? NO_TERM;
  const id = idOfKey(key);
  return (id === null ? null : fieldsOfId(id))?.term ?? NO_TERM;
}

export class History {
  /** The history that accepts all objects. It is used for a store that has no recorded history. */
  static readonly ANY: History = new History([]);
  readonly terms: readonly string[];
  readonly #terms: ReadonlySet<string>;

  constructor(terms: readonly string[]) {
    this.terms = terms;
    this.#terms = new Set(terms);
  }

  get current(): string {
    return this.terms.at(-1) ?? NO_TERM;
  }

  /** Whether `term` belongs to this history. Also true for `NO_TERM`, and for terms older than a full list reaches. */
  has(term: string): boolean {
    return this === History.ANY || term === NO_TERM || this.#terms.has(term) || isForgotten(term, this.terms);
  }

  /** Whether this history contains all controller terms of `earlier`. */
  continues(earlier: History): boolean {
    return earlier === this || earlier.terms.every((term) => this.has(term));
  }

  /** Whether an object was stored in one of the controller terms of this history. */
  owns(key: string): boolean {
    return this.has(termOfKey(key));
  }
}
