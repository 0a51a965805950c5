/** Parses and validates the parts of a request to the schema registry. */

import { isFields } from "../../../common/core/text/exact_json.ts";
import { refusals, RegistryError } from "../../registry/errors.ts";
import type { SchemaReference } from "../../registry/records.ts";
import type { Decide, Registry } from "../../registry/registry.ts";
import type { SentSchema } from "../../registry/changes/sent.ts";
import { isValidSubject, parseSubject, subjectText, topicOf } from "../../registry/subjects.ts";
import type { SchemaType } from "../../../common/schemas/schema.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Sender } from "../sender.ts";
import { entityTagsIn, metadataIn, ruleSetIn } from "./contract.ts";
import { type Fields, flagIn, numberIn, objectsIn, textIn } from "./fields.ts";

/** The maximum value of a schema version or a schema id. */
const MAX_VERSION = 2 ** 31 - 1;

export interface RegistryRequest {
  readonly clusterId: string;
  readonly registry: Registry;
  readonly sender: Sender;
  /** Changes the registry, and logs the change with the sender. */
  change<T>(decide: Decide<T>): Promise<T>;
  /** The decoded path parameters, by name. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** The parsed JSON body; null for an empty body. */
  readonly body: unknown;
  /**
   * Whether the client accepts unknown fields in a response. If false, responses contain only the fields that every
   * version of Confluent's registry returns.
   */
  readonly isTolerant: boolean;
}

export function flag({ query }: RegistryRequest, name: string): boolean {
  return query.get(name)?.toLowerCase() === "true";
}

/** Reads an integer query parameter. A malformed value is a 404 error, not a 400. */
export function whole({ query }: RegistryRequest, name: string, otherwise: number): number {
  const text = query.get(name);
  if (text === null || text === "") return otherwise;
  if (!/^[-+]?\d{1,10}$/.test(text)) throw new RegistryError(404, "HTTP 404 Not Found");
  return Number(text);
}

/** Returns the subject in the request's path, in canonical form. */
export function subjectIn({ params }: RegistryRequest): string {
  return subjectText(parseSubject(params["subject"]!));
}

/** Like `subjectIn`, for a subject that is to be changed. Throws `RegistryError` for an invalid subject. */
export function newSubjectIn(request: RegistryRequest): string {
  const subject = request.params["subject"]!;
  if (!isValidSubject(subject)) throw refusals.invalidSubject(subject);
  return subjectIn(request);
}

/** Parses the version in the request's path. Throws `RegistryError` if it is invalid. */
export function versionIn({ params }: RegistryRequest): number | "latest" {
  const text = params["version"]!.trim();
  if (text.toLowerCase() === "latest" || text === "-1") return "latest";
  const version = /^\d{1,10}$/.test(text) ? Number(text) : 0;
  if (version < 1 || version > MAX_VERSION) throw refusals.invalidVersion(text);
  return version;
}

export function idIn({ params }: RegistryRequest): number {
  const text = params["id"]!;
  if (!/^-?\d{1,10}$/.test(text) || Number(text) > MAX_VERSION) {
    throw new RegistryError(404, "HTTP 404 Not Found");
  }
  return Number(text);
}

/** The fields of the body. Throws `RegistryError` for anything but an object. */
export function fieldsIn({ body }: Pick<RegistryRequest, "body">): Fields {
  if (isFields(body)) return body;
  throw new RegistryError(body === null ? 422 : 400, "the body must be a JSON object");
}

/**
 * Parses the schema in a request's body. Throws if the sender may not describe the topics of the subjects that the
 * schema references.
 */
export function schemaIn(request: RegistryRequest, subject: string): SentSchema {
  const body = fieldsIn(request);
  const id = numberIn(body, "id") ?? -1;
  const references = (objectsIn(body, "references") ?? []).map(referenceOf);
  for (const one of references) request.sender.demand(TopicPermission.DESCRIBE, topicOf(one.subject));
  const tagging = {
    toAdd: entityTagsIn(body, "schemaTagsToAdd"),
    toRemove: entityTagsIn(body, "schemaTagsToRemove"),
    areInherited: flagIn(body, "propagateSchemaTags") ?? false,
  };
  const changesTags = tagging.areInherited || tagging.toAdd.length + tagging.toRemove.length > 0;
  return {
    subject,
    schemaType: (textIn(body, "schemaType") ?? "AVRO") as SchemaType,
    schema: textIn(body, "schema") ?? "",
    references,
    metadata: metadataIn(body, "metadata"),
    ruleSet: ruleSetIn(body, "ruleSet"),
    id: id < 0 ? null : id,
    version: numberIn(body, "version") || null,
    normalize: flag(request, "normalize"),
    ...(changesTags ? { tagging } : {}),
  };
}

function referenceOf(fields: Fields): SchemaReference {
  const name = textIn(fields, "name");
  const subject = textIn(fields, "subject");
  const version = numberIn(fields, "version");
  if (name !== null && subject !== null && version !== null) return { name, subject, version };
  throw refusals.invalidSchema("incomplete reference; expected a name, a subject and a version");
}
