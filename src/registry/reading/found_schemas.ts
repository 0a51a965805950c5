/**
 * Finds the schemas that records refer to, and decides whether to trust the reference. Any bytes that begin with 0 look
 * like a reference: the long 17,000,000 reads as schema 1 and three bytes of data.
 */

import { messageOf } from "../../core/errors.ts";
import { RecentMap } from "../../core/collections/recent_map.ts";
import type { Clock, Timers } from "../../platform/platform.ts";
import { within } from "../../platform/time/within.ts";
import type { RecordPart, SchemaData, SchemaName } from "../../schemas/wire_format.ts";
import type { FencedSchema } from "../fence/fenced_schema.ts";
import { parseSubject } from "../subjects.ts";

/** A schema that a finder returned. The finder may add more fields. */
export interface FoundSchema {
  readonly id: number;
  readonly schema: FencedSchema;
  /** The subjects that contain this schema. */
  subjects(): readonly string[];
  /** The subject versions that contain this schema. Omitted when the finder does not know them. */
  versions?(): readonly { readonly subject: string; readonly version: number }[];
}

/** The keys or the values of a topic. */
export interface Column {
  readonly topic: string;
  readonly part: RecordPart;
}

export interface FindOptions<Found extends FoundSchema> {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
  /** Finds the schema that a record refers to; null when it is unknown. Rejects when it cannot be read. */
  find(name: SchemaName, column: Column): Promise<Found | null>;
  /** How long records wait for their schemas, in milliseconds. */
  readonly timeoutMs: number;
}

/** The size of a long or double. */
export const NUMBER_BYTES = 8;

/** A schema to decode with. A foreign schema is not registered under any subject that the topic would use. */
export interface Use<Found> {
  readonly found: Found;
  readonly isForeign: boolean;
  /**
   * Set when the data may be a plain number instead. If one such value fails to decode, all of them count as numbers.
   */
  readonly doubt?: { hasNumbers: boolean };
}

/** The message that explains why data are left as bytes although they could be decoded. */
export function mayBeNumbers(name: SchemaName): string {
  return `schema ${name} is not registered for this topic, so these bytes may be a plain number rather ` +
    "than a schema id";
}

/** How long a schema that no record uses stays cached, in milliseconds. */
const MAX_IDLE_MS = 300_000;
/**
 * The delay before a schema is requested again, in milliseconds. Applies to schemas that are unavailable or may have
 * changed.
 */
const RETRY_MS = 30_000;
/** The retry delay for an unknown schema, which may be imported at any time. */
const UNKNOWN_MS = 1_000;
/** How many schemas are fetched in parallel. */
const MAX_TOGETHER = 100;
/** Error codes from here on mean that the registry failed, and say nothing about the schema. */
const OUTAGES = 50_000;
const REFUSALS = 40_000;
const UNKNOWN = "the registry has no such schema, or this user is not authorized to see it";

/** The answer of the registry for a name. */
interface Known<Found> {
  readonly result: Found | string;
  /** When to ask again, in monotonic milliseconds. */
  readonly untilMs: number;
  /** Whether the schema has decoded data of this column that could not be numbers. */
  isProven: boolean;
}

class ColumnSchemas<Found> {
  readonly byName: RecentMap<SchemaName, Known<Found>>;
  /** No look-ups happen before this time. */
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
   * Looks up the schemas of `named` and returns a function. Given an entry and its size, the function returns the
   * schema, or the reason why the data are left as bytes.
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
        typeof found !== "string" ? await judgeOf(found, known!, { ...column, schemas }) : (_, sizeBytes) => {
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
      for (let at = 0; at < missing.length; at += MAX_TOGETHER) {
        const finding = Promise.all(
          missing.slice(at, at + MAX_TOGETHER).map((name) => this.#findOne(name, column, schemas)),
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
      // Recognizes a registry error by its code, which is present regardless of how the error arrived.
      const { code } = error as { readonly code?: unknown };
      if (typeof code !== "number" || code < REFUSALS || code >= OUTAGES) throw error;
      result = messageOf(error);
    }
    const untilMs = this.#nowMs() + (result === UNKNOWN ? UNKNOWN_MS : RETRY_MS);
    byName.set(name, { result, untilMs, isProven: before?.isProven ?? false });
  }
}

/**
 * Decides whether to trust a schema reference. A schema of this topic is trusted. A schema of another topic, as in
 * copies and dead letters, is trusted unless the data have the size of a number. With that size, keys and plain values
 * are left as bytes, and records are decoded only while all of them match the schema.
 */
async function judgeOf<Found extends FoundSchema>(
  found: Found,
  known: Known<Found>,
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
      ? { found, isForeign: true, doubt: schemas }
      : mayBeNumbers(data.schema);
  };
}
