/** Encodes keys and values with the schemas that the request specifies. */

import { addTo } from "../../../../core/collections/lists.ts";
import { printExact } from "../../../../core/text/exact_json.ts";
import { runSteps } from "../../../../core/work/runner.ts";
import { type Steps, waitFor } from "../../../../core/work/steps.ts";
import { refusals, RegistryError } from "../../../../registry/errors.ts";
import {
  checkWriter,
  encoded,
  whyNotEncoded,
  type Writer,
} from "../../../../registry/fence/record_encoder.ts";
import type { Column, FoundSchema } from "../../../../registry/reading/found_schemas.ts";
import { foundSchema } from "../../../../registry/schema_finder.ts";
import type { StoredSchema } from "../../../../registry/records.ts";
import { register } from "../../../../registry/changes/register.ts";
import type { Registry } from "../../../../registry/registry.ts";
import { plainSchema } from "../../../../registry/changes/sent.ts";
import type { RegistryState } from "../../../../registry/state.ts";
import { contextOf, isValidSubject, parseSubject, subjectText } from "../../../../registry/subjects.ts";
import { SchemaError } from "../../../../schemas/schema.ts";
import { RECORD_PARTS, type RecordPart, SCHEMA_HEADERS } from "../../../../schemas/wire_format.ts";
import { demandChange, maySee, maySeeSchema } from "../../../registry/rights.ts";
import type { Sender } from "../../../sender.ts";
import type { RestContext } from "../../context.ts";
import { Problem } from "../../../../admin/problem.ts";
import { type CopiedBytes, misreadings } from "../../../../admin/records/schema_ids.ts";
import { compareCopies, type Copy } from "../../../../admin/records/copies.ts";
import { InvalidValue } from "../../../../admin/schema.ts";
import { remoteSchema, type SchemaChoice } from "../../../../admin/records/schema_choice.ts";
import {
  checkEdit,
  decodedField,
  type NewRecord,
  type ReadyRecord,
} from "../../../../admin/records/new_record.ts";
import {
  checkedCopy,
  copiedBytesOf,
  decodedOf,
  namesSchema,
  originalOf,
  withNewBytes,
  withWarnings,
} from "./copied_records.ts";

/** The maximum number of different schemas that the records of one request may use. */
const MAX_SCHEMAS = 100;

/** The target topic of a produce request, and the sender of the request. */
export interface Destination {
  readonly rest: RestContext;
  readonly sender: Sender;
  readonly topic: string;
}

/** Encodes a record with its schema. Throws `InvalidValue` when the record does not match. */
export type Write = (record: NewRecord) => ReadyRecord;

/**
 * Looks up the schemas that the records specify, and resolves to a function that encodes a record. Returns null if no
 * record specifies a schema or has decoded JSON. Rejects with a {@link Problem}.
 */
export function writerFor(records: readonly NewRecord[], to: Destination): Promise<Write> | null {
  const hasSchemas = records.some((one) =>
    RECORD_PARTS.some((part) => one[`${part}Schema`] !== undefined || decodedOf(one, part) !== undefined)
  );
  return hasSchemas ? openWriter(records, to) : null;
}

async function openWriter(records: readonly NewRecord[], to: Destination): Promise<Write> {
  const party = `writing ${to.topic}`;
  const { copies, unusable, unencoded } = await runSteps(partsOf(records, to), {
    loop: to.rest.http,
    what: "reading records",
  });
  const compared = await compareCopies(copies, party);
  const parts = compared.filter(({ isUnchanged }) => !isUnchanged);
  const warnings = new Map<NewRecord, string[]>();
  for (const { record, warning } of unusable) addTo(warnings, record, warning);
  for (const one of compared) {
    for (const text of one.warnings) addTo(warnings, one.record, `the ${one.part} ${text}`);
  }
  const misread = await misreadings(unencoded, to.topic, {
    readable: to.rest.readable,
    maySee: (schema) => maySeeSchema(to.sender, schema),
  });
  const refused = { key: new Map<NewRecord, string>(), value: new Map<NewRecord, string>() };
  const confirmed = { key: new Set<NewRecord>(), value: new Set<NewRecord>() };
  for (const [index, { record, part }] of unencoded.entries()) {
    const found = misread[index];
    if (found?.isRefused) refused[part].set(record, found.text);
    else if (found) addTo(warnings, record, found.text);
    else confirmed[part].add(record);
  }
  const results = {
    key: new Map<NewRecord, Uint8Array | SchemaError>(),
    value: new Map<NewRecord, Uint8Array | SchemaError>(),
  };
  let done = 0;
  for await (const some of encoded(parts, party)) {
    for (const result of some) {
      const { part, record } = parts[done++]!;
      results[part].set(record, result);
    }
    // Stops at the first error, because one error rejects the whole request.
    if (some.some((one) => one instanceof SchemaError)) break;
  }
  return (record) => {
    let written = withWarnings(record, warnings.get(record) ?? []);
    for (const part of RECORD_PARTS) {
      checkEdit(record, part, record[`${part}Schema`] !== undefined);
      const refusal = refused[part].get(record);
      if (refusal !== undefined) {
        const advice = `to store the JSON, add ${part}Schema; to store the bytes, remove ${
          decodedField(part)
        }`;
        throw new InvalidValue(`${refusal}; ${advice}`).inside(decodedField(part));
      }
      // JSON that the bytes give again has no edit to warn of.
      if (confirmed[part].has(record)) written = { ...written, [decodedField(part)]: undefined };
      if (record[`${part}Schema`] === undefined) continue;
      if (decodedOf(record, part) === undefined) checkAlone(record, part);
      else written = checkedCopy(written, part);
      const result = results[part].get(record);
      if (result instanceof SchemaError) {
        throw new InvalidValue(whyNotEncoded(result, "does not fit its schema")).inside(part);
      }
      if (result !== undefined) written = withNewBytes(written, part, result);
    }
    return written;
  };
}

interface Parts {
  /** The keys and values that have JSON and a schema, in record order. */
  readonly copies: (Copy & { readonly record: NewRecord; readonly part: RecordPart })[];
  /** The keys and values whose original bytes are stored because their schema is unusable. */
  readonly unusable: { readonly record: NewRecord; readonly warning: string }[];
  /** The copied keys and values that select no schema. */
  readonly unencoded: (CopiedBytes & { readonly record: NewRecord })[];
}

function* partsOf(records: readonly NewRecord[], to: Destination): Steps<Parts> {
  const parts: Parts = { copies: [], unusable: [], unencoded: [] };
  const writerOf = writerCache(to);
  const originalWriterOf = writerCache(to);
  for (const record of records) {
    for (const part of RECORD_PARTS) {
      const choice = record[`${part}Schema`];
      const copied = copiedBytesOf(record, part);
      if (copied !== null) parts.unencoded.push({ ...copied, record });
      if (choice === undefined) continue;
      const writer = yield* writerOf(choice, part);
      if (writer === null) {
        throw new Problem(413, `the request uses too many different schemas; the limit is ${MAX_SCHEMAS}`);
      }
      const named = originalOf(record, part);
      const hasSameSchema = namesSchema(named, choice.id);
      if (writer instanceof Problem) {
        // The schema is unusable, for example because this cluster does not have it. But a record that the client has
        // read earlier may include its original bytes. These bytes can be stored without the schema.
        if (!hasSameSchema || choice.required) throw writer;
        const warning = `${writer.message}; the original bytes are stored, so an edit of ${
          decodedField(part)
        } is not`;
        parts.unusable.push({ record, warning });
        continue;
      }
      const decoded = decodedOf(record, part);
      const value = decoded === undefined ? record[part] ?? undefined : decoded;
      if (value === undefined) continue;
      const own = hasSameSchema
        ? writer
        : typeof named?.schema === "number"
        ? yield* originalWriterOf({ id: named.schema }, part)
        : null;
      const schema = own === null || own instanceof Problem ? null : own.schema;
      const original = named && { data: named.data, schema, hasSameSchema };
      parts.copies.push({ record, part, writer, json: printExact(value), original, isExact: choice.exact });
    }
    yield;
  }
  return parts;
}

/** Returns a function that looks up each schema once. It returns null for those beyond {@link MAX_SCHEMAS}. */
function writerCache(to: Destination) {
  const byText = new Map<string, Writer | Problem>();
  // Many records may share one choice with a long schema text.
  const texts = { key: new WeakMap<SchemaChoice, string>(), value: new WeakMap<SchemaChoice, string>() };
  return function* (choice: SchemaChoice, part: RecordPart): Steps<Writer | Problem | null> {
    const text = texts[part].get(choice) ?? `${part} ${JSON.stringify(choice)}`;
    texts[part].set(choice, text);
    if (!byText.has(text) && byText.size < MAX_SCHEMAS) {
      byText.set(text, yield* waitFor(findWriter(choice, part, to)));
    }
    return byText.get(text) ?? null;
  };
}

/**
 * Validates a key or value that specifies a schema. Throws `InvalidValue` if the record also has a base64 field or a
 * schema header for the same key or value.
 */
function checkAlone(record: NewRecord, part: RecordPart): void {
  if (record[`${part}Base64`] !== undefined) {
    throw new InvalidValue(`cannot be used together with ${part}Schema; send the data as JSON in "${part}"`)
      .inside(`${part}Base64`);
  }
  if (record.headers?.some(({ key }) => key === SCHEMA_HEADERS[part])) {
    throw new InvalidValue(`has ${SCHEMA_HEADERS[part]}, which conflicts with ${part}Schema`).inside(
      "headers",
    );
  }
}

/** Resolves to the writer for a schema, or to the reason why that schema cannot be used. */
async function findWriter(
  choice: SchemaChoice,
  part: RecordPart,
  to: Destination,
): Promise<Writer | Problem> {
  const { http } = to.rest;
  try {
    const { id, schema } = "schemas" in http
      ? await remoteSchema(choice, http.schemas, { topic: to.topic, part })
      : await ownSchema(choice, await http.registry(), { ...to, part });
    const writer = { id, schema, message: choice.message };
    await checkWriter(writer, `writing ${to.topic}`);
    return writer;
  } catch (error) {
    if (error instanceof SchemaError) return new Problem(422, `${part}Schema: ${error.message}`);
    if (!(error instanceof RegistryError)) throw error;
    const status = error.code >= 50_000
      ? 503
      : ([403, 409] as const).find((one) => String(error.code).startsWith(String(one))) ?? 422;
    return new Problem(status, `${part}Schema: ${error.message}`);
  }
}

async function ownSchema(
  choice: SchemaChoice,
  registry: Registry,
  to: Destination & Column,
): Promise<FoundSchema> {
  const stored = choice.schema === undefined
    ? await find(choice, registry, to.sender)
    : await registered(choice, choice.schema, registry, to);
  return foundSchema(stored, registry.known.schemas, () => registry.known.state)!;
}

/** Finds a registered schema; it must match everything that the request specifies. Throws `RegistryError`. */
async function find(choice: SchemaChoice, registry: Registry, sender: Sender): Promise<StoredSchema> {
  const { id, subject, version, type } = choice;
  const wanted = subject === undefined ? undefined : subjectText(parseSubject(subject));
  const versionIn = (state: RegistryState) => {
    const all = id === undefined
      ? state.versions(wanted!, "without")
      : state.byId(id, contextOf(wanted ?? ""));
    return all.findLast((one) =>
      (wanted === undefined || one.subject === wanted) &&
      (version === undefined || one.version === version) &&
      (type === undefined || one.schemaType === type) && maySee(sender, one.subject)
    );
  };
  const known = id === undefined ? undefined : versionIn(registry.known.state);
  const found = known ?? versionIn((await registry.newest()).state);
  if (found === undefined) throw refusals.noSchema(JSON.stringify(choice));
  return found;
}

/** Registers a schema unless it is already registered. Throws `RegistryError`. */
async function registered(
  { id, version, subject, type }: SchemaChoice,
  schema: string,
  registry: Registry,
  { sender, topic, part }: Destination & { readonly part: RecordPart },
): Promise<StoredSchema> {
  if (id !== undefined || version !== undefined) {
    throw new SchemaError(
      "cannot use a schema text together with a schema id or version; pass only one of them",
    );
  }
  const name = subject ?? `${topic}-${part}`;
  if (!isValidSubject(name)) throw refusals.invalidSubject(name);
  const place = subjectText(parseSubject(name));
  demandChange(sender, place);
  const sent = plainSchema({ subject: place, schema, schemaType: type ?? "AVRO" });
  return (await registry.change((basis) => register(sent, basis), sender.onSchemaChange)).version;
}
