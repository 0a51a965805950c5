/** The JSON form of schemas in the responses of the schema registry. */

import { guidOf } from "../../registry/guid.ts";
import { refusing } from "../../registry/parsed.ts";
import type { StoredSchema } from "../../registry/records.ts";
import { contextOf, subjectSeenFrom } from "../../registry/subjects.ts";
import type { RegistryRequest } from "./request.ts";

/**
 * Returns the JSON fields of a schema, except its subject, version and id. As clients expect, empty fields are omitted,
 * and `schemaType` is omitted for Avro.
 */
export function contentOf(one: StoredSchema, { query }: Pick<RegistryRequest, "query">): object {
  const context = contextOf(one.subject);
  const references = query.get("referenceFormat")?.toLowerCase() !== "qualified"
    ? one.references
    : one.references.map((it) => ({ ...it, subject: subjectSeenFrom(context, it.subject) }));
  return {
    ...(one.schemaType === "AVRO" ? {} : { schemaType: one.schemaType }),
    ...(references.length === 0 ? {} : { references }),
    ...(one.metadata === null ? {} : { metadata: one.metadata }),
    ...(one.ruleSet === null ? {} : { ruleSet: one.ruleSet }),
    schema: one.schema,
  };
}

/** Returns the fields `guid`, `ts` and `deleted` of a schema, but only for clients that accept unknown fields. */
export function newerFieldsOf(
  one: StoredSchema,
  { isTolerant }: Pick<RegistryRequest, "isTolerant">,
): object {
  if (!isTolerant) return {};
  return {
    guid: guidOf(one),
    ...(one.writtenMs === undefined ? {} : { ts: one.writtenMs }),
    deleted: one.deleted,
  };
}

/** The text of a schema, in the requested format if the schema type supports that format. */
export async function textOf(one: StoredSchema, { query, registry }: RegistryRequest): Promise<string> {
  const form = FORMS.get(query.get("format") ?? "");
  if (form === undefined) return one.schema;
  const { state, schemas } = registry.known;
  return await refusing(schemas.stored(one, state).textIn(form), one) ?? one.schema;
}

/** Maps the values of the `format` query parameter to the output forms of a schema. */
const FORMS: ReadonlyMap<string, "serialized" | "resolved" | "withoutExtensions"> = new Map([
  ["serialized", "serialized"],
  ["resolved", "resolved"],
  ["ignore_extensions", "withoutExtensions"],
]);

/**
 * Builds the response field `schemaTags` from the tags that match the query parameter `findTags`. Returns `{}` without
 * that parameter.
 */
export async function tagsJson(one: StoredSchema, { query, registry }: RegistryRequest): Promise<object> {
  const wanted = query.getAll("findTags").filter((tag) => tag !== "");
  if (wanted.length === 0) return {};
  const { state, schemas } = registry.known;
  const found = (await refusing(schemas.stored(one, state).tags(), one)).filter(({ tags }) =>
    wanted.includes("*") || tags.some((tag) => wanted.includes(tag))
  );
  const schemaTags = found.map(({ entity: { path, type }, tags }) => ({
    schemaEntity: { entityPath: path, entityType: type },
    tags,
  }));
  return { schemaTags };
}

/** Builds the JSON of a schema version. The schema's text has the format that the request asks for. */
export async function versionInFormat(one: StoredSchema, request: RegistryRequest): Promise<object> {
  return {
    ...versionJson(one, request),
    schema: await textOf(one, request),
    ...await tagsJson(one, request),
  };
}

/** Builds the JSON of a schema version, including its subject. */
export function versionJson(one: StoredSchema, request: RegistryRequest): object {
  return { subject: one.subject, ...registeredJson(one, request) };
}

/** Builds the JSON of a schema version without its subject, which the client already knows. */
export function registeredJson(one: StoredSchema, request: RegistryRequest): object {
  return { version: one.version, id: one.id, ...newerFieldsOf(one, request), ...contentOf(one, request) };
}
