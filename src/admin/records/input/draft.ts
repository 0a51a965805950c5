/**
 * The first step from a JSON record to bytes, for commands and REST: decides which fields hold the key and the value.
 * Those that need a schema are left to `encodeDrafts`.
 */

import { printExact } from "../../../core/text/exact_json.ts";
import {
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
} from "../../../schemas/wire_format.ts";
import { InvalidValue } from "../../schema.ts";
import { placeholderIn } from "../binary_placeholders.ts";
import {
  decodedField,
  fieldsOf,
  headersOf,
  type NewRecord,
  type OnWarning,
  originOf,
  partBytes,
} from "../new_record.ts";
import type { InputRecord } from "../originals.ts";
import { isPlainReading, isSameJson } from "../same_json.ts";
import type { SchemaChoice } from "../schema_choice.ts";
import { type Draft, JsonPart, type WithSchemas } from "./json_part.ts";

type Headers = NonNullable<InputRecord["headers"]>;

/** How messages name the options that select the schema of keys, the schema of values, and the partitioner. */
export type OptionNames = Readonly<Record<RecordPart | "partitioner", string>>;

export interface Reading {
  readonly names: OptionNames;
  /** Whether the caller has a schema for all keys, and for all values. It overrides those of the record. */
  readonly schemas: WithSchemas;
  /** Whether the schemas that a record names can be looked up. Otherwise its bytes are used. */
  readonly hasRegistry: boolean;
}

interface Drafting {
  readonly reading: Reading;
  readonly headers: Headers;
  readonly onWarning: OnWarning;
}

export const unusedDecoded = (part: RecordPart, names: OptionNames) =>
  `the field "${decodedField(part)}" was not used; an edit of it is stored only with ${names[part]}`;

/** Throws `InvalidValue` if the fields of the record conflict. */
export function draftOf(given: NewRecord, reading: Reading): Draft & { readonly headers: Headers } {
  let warnings: string[] | undefined;
  const onWarning = (text: string) => {
    if (!warnings?.includes(text)) (warnings ??= []).push(text);
  };
  const headers = headersOf(given, onWarning);
  const drafting = { reading, headers, onWarning };
  const { schemas } = reading;
  const key = partOf(given, "key", drafting);
  const value = partOf(given, "value", drafting);
  // The caller's schema replaces one that a header names.
  const isObsolete = (name: string) =>
    (schemas.key && name === SCHEMA_HEADERS.key) || (schemas.value && name === SCHEMA_HEADERS.value);
  return {
    key,
    value,
    headers: schemas.key || schemas.value ? headers.filter((one) => !isObsolete(one.key)) : headers,
    partition: given.partition ?? undefined,
    timestamp: given.timestamp ?? undefined,
    origin: originOf(given),
    keyHash: given.keyHash ?? undefined,
    warnings,
  };
}

function partOf(given: NewRecord, part: RecordPart, drafting: Drafting): Draft[RecordPart] {
  const { reading, headers, onWarning } = drafting;
  const { value, base64, text, decoded, choice } = fieldsOf(given, part);
  // Binary data has no stored text.
  const placeholder = typeof text === "string" ? undefined : placeholderIn(value);
  if (placeholder !== undefined) {
    const field = decoded === undefined ? `${part}Base64` : decodedField(part);
    throw new InvalidValue(
      `contains "${placeholder}", the placeholder for binary data; put the new ${part} in "${field}" instead`,
    ).inside(part);
  }
  const schema = reading.schemas[part] ? "caller" : reading.hasRegistry ? choice : undefined;
  if (decoded !== undefined && (schema !== undefined || reading.hasRegistry)) {
    return decodedPart(given, part, { ...drafting, schema });
  }
  if (value !== undefined && base64 !== undefined && originOf(given)) throw conflict(given, part);
  if (schema === undefined || (base64 ?? value ?? null) === null) return partBytes(given, part, onWarning);
  if (schema !== "caller" && schema.id !== undefined && (base64 !== undefined || originOf(given))) {
    if (originalOf(given, part, headers)?.schema === schema.id) return partBytes(given, part, onWarning);
  }
  if (base64 !== undefined) {
    throw new InvalidValue(`cannot be used with a schema; send the data as JSON in "${part}"`).inside(
      `${part}Base64`,
    );
  }
  if (schema !== "caller" && hasSchemaHeader(headers, part)) {
    throw new InvalidValue(`has ${SCHEMA_HEADERS[part]}, which conflicts with ${part}Schema`).inside(
      "headers",
    );
  }
  return new JsonPart(printExact(value), { schema, otherwise: jsonIn(value) });
}

/** Reads a key or value that has decoded JSON beside its bytes. Either may have been edited. */
function decodedPart(
  given: NewRecord,
  part: RecordPart,
  { schema, reading, headers, onWarning }: Drafting & {
    readonly schema: SchemaChoice | "caller" | undefined;
  },
): Draft[RecordPart] {
  const { value, base64, decoded } = fieldsOf(given, part);
  const json = printExact(decoded);
  const original = originalOf(given, part, headers);
  // An export has the bytes as base64 or as text. They are JSON only if no schema id precedes them.
  const isJsonText = original === null && jsonIn(value) !== null;
  const isReplacedText = schema !== "caller" &&
    (isJsonText || (original === null && schema?.id !== undefined));
  const isReplaced = value !== undefined &&
    (base64 !== undefined || value === null ||
      (typeof value === "string" ? isReplacedText && value !== decoded : !hasSchemaHeader(headers, part)));
  if (isReplaced && originOf(given)) {
    if (value !== null) {
      const edited = printExact(value);
      if (schema === "caller" && base64 === undefined && !isSameJson(json, edited)) {
        onWarning(`the field "${decodedField(part)}" was not used; "${part}" was stored instead`);
      }
      const fallback = base64 === undefined ? partBytes(given, part) : conflict(given, part, reading.names);
      return new JsonPart(edited, {
        schema: schema ?? "topic",
        original,
        otherwise: jsonIn(value),
        fallback: schema ? null : fallback,
      });
    }
    if (base64 !== undefined || schema !== undefined) throw conflict(given, part);
  }
  if (schema !== undefined) {
    if (
      value === null || (value !== undefined && base64 !== undefined) ||
      (isJsonText && value !== json && value !== decoded)
    ) {
      onWarning(`the field "${part}" was not used; "${decodedField(part)}" was stored instead`);
    }
    return new JsonPart(json, { schema, original, fallback: original && partBytes(given, part) });
  }
  const bytes = partBytes(given, part, onWarning);
  if (isPlainReading(decoded, bytes)) return bytes;
  if (original !== null) return new JsonPart(json, { schema: "original", original, fallback: bytes });
  onWarning(unusedDecoded(part, reading.names));
  return bytes;
}

const hasSchemaHeader = (headers: Headers, part: RecordPart) =>
  headers.some(({ key }) => key === SCHEMA_HEADERS[part]);

/** Without a schema, an export has a JSON value as a string. */
function jsonIn(value: unknown): string | null {
  return typeof value === "string" && /^\s*[[{]/.test(value) && value.isWellFormed() ? value : null;
}

/** The error for an edit of an exported key or value that its other fields contradict. */
function conflict(given: NewRecord, part: RecordPart, names?: OptionNames): InvalidValue {
  const others = ([`${part}Base64`, decodedField(part)] as const).filter((name) => given[name] !== undefined);
  const goal = names ? `to encode it, pass ${names[part]}; to store it without a schema` : "to store it";
  return new InvalidValue(`conflicts with the exported ${part}; ${goal}, remove "${others.join('" and "')}"`)
    .inside(part);
}

function originalOf(given: NewRecord, part: RecordPart, headers: Headers): SchemaData | null {
  try {
    return schemaDataOf(part, partBytes(given, part), headers);
  } catch (error) {
    // With a schema, the JSON is enough to write the record. Without one, the caller reads the bytes again.
    if (error instanceof InvalidValue) return null;
    throw error;
  }
}
