/**
 * Looks up and caches the schemas that records refer to by id or GUID, separately for the keys and the values of each
 * topic. `ReadableRecords` uses it before decoding.
 *
 * Also decides whether data really starts with a schema id, because any data with a leading zero byte looks as if it
 * does. For example, the 64-bit integer 17,000,000 looks like schema id 1 followed by three bytes of data.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { RecentMap } from "../../../common/core/collections/recent_map.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { RecordPart, SchemaData, SchemaName } from "../../../common/schemas/wire_format.ts";
import type { SandboxedSchema } from "../sandbox/sandboxed_schema.ts";
import { parseSubject } from "../subjects.ts";

/** The result of a schema look-up. Implementations may add more fields. */
export interface FoundSchema {
  readonly id: number;
  readonly schema: SandboxedSchema;
  /** The subjects that contain this schema. */
  subjects(): readonly string[];
  /** The subject versions that contain this schema. Omitted when the finder does not know them. */
  versions?(): readonly { readonly subject: string; readonly version: number }[];
}

/** Identifies either all keys or all values of a topic. */
export interface Column {
  readonly topic: string;
  readonly part: RecordPart;
}

export interface FindOptions<Found extends FoundSchema> {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
  /**
   * Finds the schema that a record refers to. Resolves with null if the schema is unknown, and rejects if it cannot be
   * read.
   */
  find(name: SchemaName, column: Column): Promise<Found | null>;
  /** How long records wait for their schemas, in milliseconds. */
  readonly timeoutMs: number;
}

/** The size of a serialized long or double, in bytes. */
export const NUMBER_BYTES = 8;

/**
 * The schema chosen to decode a key or value. `isForeign` means that the schema is not registered under a subject of
 * this topic.
 */
export interface Use<Found> {
  readonly found: Found;
  readonly isForeign: boolean;
  /**
   * Set if the data may be a plain number whose first bytes only look like a schema id. The caller tries to decode the
   * data anyway, and sets `hasNumbers` if that fails. After such a failure, all ambiguous keys, or all ambiguous
   * values, of the topic are treated as numbers.
   */
  readonly ambiguity?: { hasNumbers: boolean };
}

/** Returns the message that says that a key or value was not decoded, because it may be a plain number. */
export function mayBeNumbers(name: SchemaName): string {
  return `schema ${name} is not registered for this topic, so these bytes may be a plain number rather ` +
    "than a schema id";
}

/** How long an unused schema stays cached, in milliseconds. */
const MAX_IDLE_MS = 300_000;
/**
 * The delay before the registry is asked again for a schema that was unavailable or may have changed, in milliseconds.
 */
const RETRY_MS = 30_000;
/** The retry delay for an unknown schema, which may be imported at any time. */
const UNKNOWN_MS = 1_000;
/** How many schemas are fetched in parallel. */
const MAX_PARALLEL_LOOKUPS = 100;
/**
 * Registry error codes from this value up are server errors. They do not mean that the schema is missing or invalid.
 */
const MIN_SERVER_ERROR_CODE = 50_000;
const MIN_CLIENT_ERROR_CODE = 40_000;
const UNKNOWN = "the registry has no such schema, or this user is not authorized to see it";

/** A cached result of a schema look-up: the schema, or an error message. */
interface CachedLookup<Found> {
  readonly result: Found | string;
  /** The time when this cache entry expires, in monotonic milliseconds. */
  readonly untilMs: number;
  /**
   * True once this schema id has appeared in a key or value that cannot be a plain number, because of its size. From
   * then on, the id is trusted in this topic, whatever the size of the data.
   */
  isProven: boolean;
}

class ColumnSchemas<Found> {
  readonly byName: RecentMap<SchemaName, CachedLookup<Found>>;
  /** After a registry failure, schema look-ups are paused until this time. */
  pausedUntilMs = -Infinity;
  outage = "";
  hasNumbers = false;

  constructor(nowMs: () => number) {
    this.byName = new RecentMap(MAX_IDLE_MS, nowMs);
  }
}

export class FoundSchemas<Found extends FoundSchema> {
  readonly #options: FindOptions<Found>;
  readonly #nowMs: () => number;
  readonly #columns: RecentMap<string, ColumnSchemas<Found>>;

  constructor(options: FindOptions<Found>) {
    this.#options = options;
    this.#nowMs = () => options.clock.monotonicMs();
    this.#columns = new RecentMap(MAX_IDLE_MS, this.#nowMs);
  }

  /**
   * Looks up the schemas that the keys or values in `named` refer to.
   *
   * Resolves with a function to call for each of these keys or values. That function returns the schema to decode with,
   * or a message that says why decoding is not possible.
   */
  async find(
    named: readonly (SchemaData | null)[],
    { maySee, ...column }: Column & { readonly maySee: (schema: Found) => boolean },
  ): Promise<(data: SchemaData, sizeBytes: number) => Use<Found> | string> {
    const key = `${column.part} ${column.topic}`;
    const schemas = this.#columns.get(key) ?? new ColumnSchemas<Found>(this.#nowMs);
    this.#columns.set(key, schemas);
    const names = new Set<SchemaName>();
    for (const one of named) if (one !== null) names.add(one.schema);
    await this.#findAll([...names], column, schemas);
    const uses = new Map<SchemaName, (data: SchemaData, sizeBytes: number) => Use<Found> | string>();
    for (const name of names) {
      const known = schemas.byName.get(name);
      const result = known?.result ?? schemas.outage;
      const found = typeof result === "string" || maySee(result) ? result : UNKNOWN;
      uses.set(
        name,
        typeof found !== "string"
          ? await idCheckerOf(found, known!, { ...column, schemas })
          : (_, sizeBytes) => {
            schemas.hasNumbers ||= sizeBytes === NUMBER_BYTES && found === UNKNOWN;
            return `schema ${name}: ${found}`;
          },
      );
    }
    return (data, sizeBytes) => uses.get(data.schema)!(data, sizeBytes);
  }

  async #findAll(names: readonly SchemaName[], column: Column, schemas: ColumnSchemas<Found>): Promise<void> {
    const { timers, timeoutMs } = this.#options;
    const nowMs = this.#nowMs();
    if (nowMs < schemas.pausedUntilMs) return;
    const missing = names.filter((name) => nowMs >= (schemas.byName.get(name)?.untilMs ?? -Infinity));
    try {
      for (let at = 0; at < missing.length; at += MAX_PARALLEL_LOOKUPS) {
        const finding = Promise.all(
          missing.slice(at, at + MAX_PARALLEL_LOOKUPS).map((name) => this.#findOne(name, column, schemas)),
        );
        if (await within(timers, timeoutMs, finding) === null) {
          throw new Error(`no response within ${timeoutMs} ms`);
        }
      }
    } catch (error) {
      schemas.pausedUntilMs = this.#nowMs() + RETRY_MS;
      schemas.outage = messageOf(error);
    }
  }

  async #findOne(name: SchemaName, column: Column, { byName }: ColumnSchemas<Found>): Promise<void> {
    const before = byName.get(name);
    let result: Found | string;
    try {
      result = await this.#options.find(name, column) ?? UNKNOWN;
    } catch (error) {
      // Recognizes a registry error by its `code`. The error's class depends on how the registry is accessed, but the
      // code is always present.
      const { code } = error as { readonly code?: unknown };
      if (typeof code !== "number" || code < MIN_CLIENT_ERROR_CODE || code >= MIN_SERVER_ERROR_CODE) {
        throw error;
      }
      result = messageOf(error);
    }
    const untilMs = this.#nowMs() + (result === UNKNOWN ? UNKNOWN_MS : RETRY_MS);
    byName.set(name, { result, untilMs, isProven: before?.isProven ?? false });
  }
}

/**
 * Returns a function that decides whether a key or value really starts with a schema id. The data could also be a plain
 * number whose first bytes look like an id.
 *
 * - An id is always trusted if its schema is registered for this topic, or if the id is in a header.
 * - The id of another topic's schema can occur too, for example in copied records. That id is trusted once it appears
 *   in data that does not have the size of a number (8 bytes) or, for a key, of a UUID (16 bytes).
 *
 * Data with an untrusted id is decoded tentatively, and the result has `ambiguity` set. That needs a schema that
 * describes a record. For a key, the schema's subject must also be named after the record type. After one failure, the
 * caller discards the other tentative results.
 */
async function idCheckerOf<Found extends FoundSchema>(
  found: Found,
  known: CachedLookup<Found>,
  { topic, part, schemas }: Column & { readonly schemas: ColumnSchemas<Found> },
): Promise<(data: SchemaData, sizeBytes: number) => Use<Found> | string> {
  const own = { found, isForeign: false };
  const subjects = new Set(found.subjects().map((subject) => parseSubject(subject).name));
  if (subjects.has(`${topic}-${part}`)) return () => own;
  const recordName = await found.schema.facts().then((facts) => facts.recordName, () => null);
  if (part === "value" && subjects.has(`${topic}-${recordName}`)) return () => own;
  const isRecord = recordName !== null || found.schema.source.type === "JSON";
  return (data, sizeBytes) => {
    if (data.isInHeader) return own;
    known.isProven ||= sizeBytes !== NUMBER_BYTES && (sizeBytes !== 2 * NUMBER_BYTES || part === "value");
    if (known.isProven) return { found, isForeign: true };
    const isNamedSo = subjects.has(`${recordName}`) || subjects.has(`${topic}-${recordName}`);
    return isRecord && (part === "value" || isNamedSo)
      ? { found, isForeign: true, ambiguity: schemas }
      : mayBeNumbers(data.schema);
  };
}
