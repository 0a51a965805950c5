/**
 * The records of the topic `_schemas`. They have the format of Confluent's registry, so a registry can be migrated by
 * copying its topic. The fields of keys must keep this order, because compaction compares keys as bytes.
 */

import { decodeUtf8, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { isFields } from "../../common/core/text/exact_json.ts";
import type { SchemaType } from "../../common/schemas/schema.ts";

export interface SchemaReference {
  /** The name under which the referring schema uses this reference. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface Metadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  readonly sensitive?: readonly string[];
}

/** Lists of rules that clients apply to data, and settings for them such as `enableAt`. */
export type RuleSet = Readonly<Record<string, unknown>>;

export interface Rule {
  readonly name?: string;
  readonly doc?: string;
  readonly kind?: string;
  readonly mode?: string;
  readonly type?: string;
  readonly tags?: readonly string[];
  readonly params?: Readonly<Record<string, string>>;
  readonly expr?: string;
  readonly onSuccess?: string;
  readonly onFailure?: string;
  readonly disabled?: boolean;
}

/** A version of a subject. */
export interface StoredSchema {
  readonly subject: string;
  readonly version: number;
  /** The schema id. Identical schemas have the same id in all subjects of a context. */
  readonly id: number;
  readonly schemaType: SchemaType;
  readonly references: readonly SchemaReference[];
  readonly metadata: Metadata | null;
  readonly ruleSet: RuleSet | null;
  readonly schema: string;
  /** Whether it was soft-deleted. Such a schema can still be looked up by its id. */
  readonly deleted: boolean;
  /** The GUID assigned by another registry, if the schema was imported. */
  readonly guid?: string;
  /** The fields of the record that Sluice does not know. They are preserved when the record is written again. */
  readonly others?: object;
  /** The timestamp of this version's Kafka record, in milliseconds. It is not part of the record's JSON value. */
  readonly writtenMs?: number;
}

/** The possible modes of a subject, a context or the whole registry. */
export const MODES = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", "FORWARD"] as const;

/** The settings of a subject, a context, or the whole registry. */
export interface RegistryConfig {
  readonly compatibilityLevel?: string;
  readonly normalize?: boolean;
  readonly validateFields?: boolean;
  readonly validateNewSchemas?: boolean;
  /** `validateRules` and `aliasForDeks` have no effect in Sluice. They are only stored and returned to clients. */
  readonly validateRules?: boolean;
  readonly aliasForDeks?: string;
  readonly alias?: string;
  readonly compatibilityGroup?: string;
  readonly compatibilityPolicy?: string;
  readonly defaultMetadata?: Metadata;
  readonly overrideMetadata?: Metadata;
  readonly defaultRuleSet?: RuleSet;
  readonly overrideRuleSet?: RuleSet;
}

/** The content of a registry record. A null value marks a deletion. A null subject means the whole registry. */
export type RegistryRecord =
  | {
    readonly type: "SCHEMA";
    readonly subject: string;
    readonly version: number;
    readonly value: StoredSchema | null;
  }
  | { readonly type: "CONFIG"; readonly subject: string | null; readonly value: RegistryConfig | null }
  | {
    readonly type: "MODE";
    readonly subject: string | null;
    readonly value: { readonly mode: string } | null;
  }
  | {
    readonly type: "DELETE_SUBJECT";
    readonly subject: string;
    readonly value: { readonly version: number } | null;
  }
  | { readonly type: "CLEAR_SUBJECT"; readonly subject: string | null; readonly value: object | null }
  | { readonly type: "CONTEXT"; readonly context: string; readonly value: object | null }
  /**
   * A NOOP record stores the highest schema id ever assigned in each context. Confluent's registry ignores this record.
   * Sluice uses it to avoid reusing the id of a deleted schema, because existing data may still refer to that id.
   */
  | { readonly type: "NOOP"; readonly value: { readonly maxIds: Readonly<Record<string, number>> } | null };

/** A schema record that is malformed and cannot be served. Its id stays reserved, so that no other schema gets it. */
export interface UnreadableRecord {
  readonly type: "UNREADABLE";
  readonly subject: string;
  readonly id: number | null;
}

/** The serialized key and value of a registry record. */
export interface EncodedRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

const TENANT = "default";

const json = (value: unknown) => encodeUtf8(JSON.stringify(value));

/**
 * Serializes a registry record to JSON keys and values. The order of the key's fields must not change, because
 * compaction compares keys as bytes.
 */
export function encodeRecord(record: RegistryRecord): EncodedRecord[] {
  const encoded = { key: json(keyOf(record)), value: record.value === null ? null : json(valueOf(record)) };
  if (record.type !== "MODE") return [encoded];
  // An older format of the MODE key has no `prefix` field. Compaction treats the two formats as different keys, so a
  // tombstone for the older key is written too.
  const former = json({ keytype: record.type, subject: record.subject, magic: 0 });
  return [{ key: former, value: null }, encoded];
}

function keyOf(record: RegistryRecord): object {
  const keytype = record.type;
  switch (record.type) {
    case "SCHEMA":
      return { keytype, subject: record.subject, version: record.version, magic: 1 };
    case "CONTEXT":
      return { keytype, tenant: TENANT, context: record.context, magic: 0 };
    case "MODE":
      return { keytype, subject: record.subject, prefix: false, magic: 0 };
    case "NOOP":
      return { keytype, magic: 0 };
    default:
      return { keytype, subject: record.subject, magic: 0 };
  }
}

function valueOf(record: RegistryRecord): object {
  switch (record.type) {
    case "SCHEMA":
      return schemaValue(record.value!);
    case "CONTEXT":
      return { tenant: TENANT, context: record.context };
    case "NOOP":
      return record.value!;
    default:
      return { ...(record.subject === null ? {} : { subject: record.subject }), ...record.value };
  }
}

/**
 * Builds the JSON value of a SCHEMA record. Omits empty fields, and omits `schemaType` for Avro, which is the default.
 */
function schemaValue(
  { schemaType, references, metadata, ruleSet, schema, deleted, ...version }: StoredSchema,
): object {
  return {
    subject: version.subject,
    version: version.version,
    id: version.id,
    ...(version.guid === undefined ? {} : { guid: version.guid }),
    ...(schemaType === "AVRO" ? {} : { schemaType }),
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
    schema,
    deleted,
    ...version.others,
  };
}

/**
 * Parses a record of `_schemas`. Returns null if the record is not a known registry record, for example because another
 * program wrote it. A malformed SCHEMA record gives an {@link UnreadableRecord} instead.
 */
export function decodeRecord(
  key: Uint8Array | null,
  value: Uint8Array | null,
  writtenMs?: number,
): RegistryRecord | UnreadableRecord | null {
  const name = key === null ? null : jsonOf(key);
  const content = value === null || value.length === 0 ? null : jsonOf(value);
  const record = recordOf(name, content);
  if (record === null && name?.keytype === "SCHEMA") {
    const id = Number(content?.id);
    return { type: "UNREADABLE", subject: String(name.subject), id: Number.isSafeInteger(id) ? id : null };
  }
  if (record?.type !== "SCHEMA" || record.value === null || writtenMs === undefined) return record;
  return { ...record, value: { ...record.value, writtenMs } };
}

/** Parses JSON bytes. Returns undefined if they are invalid. */
// deno-lint-ignore no-explicit-any -- callers check its type
function jsonOf(bytes: Uint8Array): any {
  try {
    return JSON.parse(decodeUtf8(bytes, 0, bytes.length));
  } catch {
    return undefined;
  }
}

// deno-lint-ignore no-explicit-any -- JSON that is looked at here
function recordOf(key: any, value: any): RegistryRecord | null {
  const subject = key?.subject ?? null;
  if (subject !== null && typeof subject !== "string" || value !== null && !isFields(value)) return null;
  switch (key?.keytype) {
    case "SCHEMA": {
      const { version } = key;
      if (subject === null || !Number.isSafeInteger(version)) return null;
      if (value === null) return { type: "SCHEMA", subject, version, value };
      if (!isSchema(value)) return null;
      return { type: "SCHEMA", subject, version, value: storedSchema(subject, version, value) };
    }
    case "DELETE_SUBJECT":
      return subject === null ? null : { type: "DELETE_SUBJECT", subject, value };
    case "CONTEXT":
      return typeof key.context === "string" ? { type: "CONTEXT", context: key.context, value } : null;
    case "CONFIG":
    case "CLEAR_SUBJECT":
      return { type: key.keytype, subject, value: withoutSubject(value) };
    case "NOOP":
      return Object.values(value?.maxIds ?? {}).every(Number.isSafeInteger) ? { type: "NOOP", value } : null;
    case "MODE":
      return { type: "MODE", subject, value: value === null ? null : { mode: String(value.mode) } };
    default:
      return null;
  }
}

// deno-lint-ignore no-explicit-any -- JSON that is looked at here
function isSchema({ id, schema, references }: any): boolean {
  const list = references ?? [];
  return Number.isSafeInteger(id) && typeof schema === "string" && Array.isArray(list) &&
    list.every(isReference);
}

function isReference(value: unknown): boolean {
  const { name, subject, version } = isFields(value) ? value : {};
  return typeof name === "string" && typeof subject === "string" && Number.isSafeInteger(version);
}

// deno-lint-ignore no-explicit-any -- JSON that is looked at here
function storedSchema(subject: string, version: number, value: any): StoredSchema {
  const {
    subject: _,
    version: __,
    id,
    schemaType,
    references,
    metadata,
    ruleSet,
    schema,
    deleted,
    guid,
    ...others
  } = value;
  return {
    subject,
    version,
    id,
    schemaType: schemaType ?? "AVRO",
    references: references ?? NO_REFERENCES,
    metadata: isFields(metadata) ? metadata : null,
    ruleSet: isFields(ruleSet) ? ruleSet : null,
    schema,
    deleted: deleted === true,
    ...(typeof guid === "string" ? { guid } : {}),
    ...(Object.keys(others).length === 0 ? {} : { others }),
  };
}

const NO_REFERENCES: readonly SchemaReference[] = [];

function withoutSubject(value: Record<string, unknown> | null): RegistryConfig | null {
  if (value === null) return null;
  const { subject: _, ...settings } = value;
  return settings;
}
