/**
 * Finds the schemas with which the records of a produce request are encoded, with the permissions of its sender. A
 * schema that is given as text is registered. A node uses its own registry, and `sluice dashboard` the remote one. A
 * `Writer` is a schema with its id and Protobuf message type.
 */

import { refusals, RegistryError } from "../../../../registry/errors.ts";
import { checkWriter, type Writer } from "../../../../registry/sandbox/record_jobs.ts";
import type { Column, FoundSchema } from "../../../../registry/reading/found_schemas.ts";
import { foundSchema } from "../../../../registry/schema_finder.ts";
import type { StoredSchema } from "../../../../registry/records.ts";
import { register } from "../../../../registry/changes/register.ts";
import type { Registry } from "../../../../registry/registry.ts";
import { plainSchema } from "../../../../registry/changes/sent.ts";
import type { RegistryState } from "../../../../registry/state.ts";
import { contextOf, isValidSubject, parseSubject, subjectText } from "../../../../registry/subjects.ts";
import { SchemaError } from "../../../../../common/schemas/schema.ts";
import type { RecordPart } from "../../../../../common/schemas/wire_format.ts";
import { changeOptionsOf, demandChange, maySee, maySeeSchema } from "../../../registry/permissions.ts";
import type { Sender } from "../../../sender.ts";
import type { RestContext } from "../../context.ts";
import { Problem } from "../../../../admin/problem.ts";
import { type Encoding, SchemaResolver } from "../../../../admin/records/input/encode.ts";
import { remoteSchema, type SchemaChoice } from "../../../../admin/records/schema_choice.ts";
import { OPTION_NAMES } from "./topic_writers.ts";

/** The maximum number of different schemas that the records of one request may use. */
const MAX_SCHEMAS = 100;

/** The target topic of a produce request, and the sender of the request. */
export interface Destination {
  readonly rest: RestContext;
  readonly sender: Sender;
  readonly topic: string;
}

export function encodingFor(to: Destination): Encoding {
  let choices = 0;
  let originals = 0;
  const schemas = new SchemaResolver({
    async writerOf(choice, part) {
      if (++choices <= MAX_SCHEMAS) return await findWriter(choice, part, to);
      throw new Problem(413, `the request uses too many different schemas; the limit is ${MAX_SCHEMAS}`);
    },
    async subjectWriter(part) {
      const writer = await findWriter({ subject: `${to.topic}-${part}` }, part, to);
      return writer instanceof Problem && writer.status !== 503 ? null : writer;
    },
    async schemaOf(name, part) {
      if (typeof name !== "number" || ++originals > MAX_SCHEMAS) return null;
      const writer = await findWriter({ id: name }, part, to);
      return writer instanceof Problem ? null : writer.schema;
    },
  });
  return {
    topic: to.topic,
    names: OPTION_NAMES,
    schemas,
    reader: { readable: to.rest.readable, maySee: (schema) => maySeeSchema(to.sender, schema) },
    // One error rejects the whole request.
    stopsAtError: true,
  };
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
      : await localSchema(choice, await http.registry(), { ...to, part });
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

async function localSchema(
  choice: SchemaChoice,
  registry: Registry,
  to: Destination & Column,
): Promise<FoundSchema> {
  const stored = choice.schema === undefined
    ? await find(choice, registry, to.sender)
    : await registerSchema(choice, choice.schema, registry, to);
  return foundSchema(stored, registry.known.schemas, () => registry.known.state)!;
}

/** Finds a registered schema; it must match everything that the request specifies. Throws `RegistryError`. */
async function find(choice: SchemaChoice, registry: Registry, sender: Sender): Promise<StoredSchema> {
  const { id, subject, version, type } = choice;
  const versionIn = (state: RegistryState) => {
    const wanted = subject === undefined ? undefined : state.resolveAlias(subjectText(parseSubject(subject)));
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
async function registerSchema(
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
  const registered = await registry.change((basis) => {
    const canonicalSubject = basis.state.resolveAlias(subjectText(parseSubject(name)));
    demandChange(sender, canonicalSubject);
    const sent = plainSchema({ subject: canonicalSubject, schema, schemaType: type ?? "AVRO" });
    return register(sent, basis);
  }, changeOptionsOf(sender));
  return registered.version;
}
