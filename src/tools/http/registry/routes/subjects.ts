/** The handlers for the subjects of the schema registry and their versions. */

import { deleteSubject, deleteVersion } from "../../../registry/changes/delete.ts";
import { editVersion } from "../../../registry/changes/edit_version.ts";
import { refusals } from "../../../registry/errors.ts";
import { guidOf } from "../../../registry/guid.ts";
import type { StoredSchema } from "../../../registry/records.ts";
import { register } from "../../../registry/changes/register.ts";
import { lookUp } from "../../../registry/changes/sent.ts";
import type { Deleted, RegistryState } from "../../../registry/state.ts";
import { DEFAULT_CONTEXT, parseSubject, subjectText } from "../../../registry/subjects.ts";
import {
  fieldsIn,
  flag,
  newSubjectIn,
  type RegistryRequest,
  schemaIn,
  subjectIn,
  versionIn,
  whole,
} from "../request.ts";
import { entityTagsIn, metadataIn, ruleSetIn } from "../contract.ts";
import { numberIn, textsIn } from "../fields.ts";
import { demandChange, demandDescribe, maySee } from "../permissions.ts";
import { registeredJson, textOf, versionInFormat, versionJson } from "../schema_json.ts";

/**
 * New ids continue after the highest one, for all users. So the upper half of the ids can only be imported with a
 * permission on the cluster, and no owner of a subject can use them up.
 */
const MAX_ID_OF_SUBJECT_OWNER = 2 ** 30;

/** The subject prefix that matches all contexts. */
export const ANY_CONTEXT = ":*:";

/** Returns how a request treats deleted versions: it includes them, excludes them, or asks only for them. */
export function deletedIn(request: RegistryRequest): Deleted {
  return flag(request, "deletedOnly") ? "only" : flag(request, "deleted") ? "with" : "without";
}

/** Applies the request's `offset` and `limit` parameters to a list. */
export function pageOf<T>(request: RegistryRequest, all: readonly T[]): readonly T[] {
  const offset = Math.max(0, whole(request, "offset", 0));
  const limit = whole(request, "limit", -1);
  return all.slice(offset, limit > 0 ? offset + limit : undefined);
}

/**
 * Filters `subjects` by a prefix, and drops those that the sender may not see. The prefix is the request's
 * `subjectPrefix` parameter, which defaults to `otherwise`. A prefix that names no context matches only in the default
 * context.
 */
export function matchingSubjects(
  { query, sender }: RegistryRequest,
  subjects: readonly string[],
  otherwise: string,
): string[] {
  const prefix = query.get("subjectPrefix") ?? otherwise;
  const isAnywhere = prefix.startsWith(ANY_CONTEXT);
  const wanted = parseSubject(isAnywhere ? prefix.slice(ANY_CONTEXT.length) : prefix);
  return subjects.filter((one) => {
    const { context, name } = parseSubject(one);
    return (isAnywhere || context === wanted.context) && name.startsWith(wanted.name) && maySee(sender, one);
  });
}

/**
 * Returns the names to try when looking up a subject. For a subject without an explicit context, the result has one
 * name for each context of the registry, starting with the default context.
 */
function namesInAllContexts({ contexts }: RegistryState, subject: string): string[] {
  const { context, name } = parseSubject(subject);
  return context === DEFAULT_CONTEXT ? contexts.map((one) => subjectText({ context: one, name })) : [subject];
}

export async function listSubjects(request: RegistryRequest): Promise<readonly string[]> {
  const { state } = await request.registry.newest();
  return pageOf(request, matchingSubjects(request, state.subjects(deletedIn(request)), ANY_CONTEXT));
}

export async function listVersions(request: RegistryRequest): Promise<readonly number[]> {
  const subject = subjectIn(request);
  demandDescribe(request.sender, subject);
  const deleted = deletedIn(request);
  const { state } = await request.registry.newest();
  if (!state.has(subject, deleted === "without" ? "without" : "with")) throw refusals.noSubject(subject);
  return pageOf(request, state.versions(subject, deleted).map(({ version }) => version));
}

/** Returns the schema version that is specified in the request's path. Throws `RegistryError` if it does not exist. */
async function requestedVersion(
  request: RegistryRequest,
  deleted: "with" | "without" = flag(request, "deleted") ? "with" : "without",
): Promise<StoredSchema> {
  const subject = subjectIn(request);
  demandDescribe(request.sender, subject);
  const version = versionIn(request);
  const { state } = await request.registry.newest();
  for (const qualifiedName of namesInAllContexts(state, subject)) {
    const found = state.version(qualifiedName, version, deleted);
    if (found !== undefined) return found;
  }
  throw refusals.noVersionOf(subject, version, state.has(subject, deleted));
}

export async function getVersion(request: RegistryRequest): Promise<object> {
  return await versionInFormat(await requestedVersion(request), request);
}

export async function getVersionText(request: RegistryRequest): Promise<Response> {
  return new Response(await textOf(await requestedVersion(request), request));
}

export async function listReferrers(request: RegistryRequest): Promise<readonly number[]> {
  const { subject, version } = await requestedVersion(request, "with");
  const referrers = request.registry.known.state.referrers(subject, version).filter((one) =>
    maySee(request.sender, one.subject)
  );
  return pageOf(request, [...new Set(referrers.map(({ id }) => id))].sort((a, b) => a - b));
}

export async function registerSchema(request: RegistryRequest): Promise<object> {
  const subject = newSubjectIn(request);
  demandChange(request.sender, subject);
  const sent = schemaIn(request, subject);
  if (sent.id !== null && sent.id > MAX_ID_OF_SUBJECT_OWNER) demandChange(request.sender, null);
  const { version, isCompleted } = await request.change((basis) => register(sent, basis));
  if (isCompleted) return registeredJson(version, request);
  // The response omits the schema text. A serializer would replace its own copy of the schema with the text in the
  // response, and that text may be formatted differently.
  return request.isTolerant
    ? { id: version.id, version: version.version, guid: guidOf(version) }
    : { id: version.id };
}

/** Creates a new version from an existing one, with changed tags, metadata or rules. */
export async function tagVersion(request: RegistryRequest): Promise<object> {
  const subject = newSubjectIn(request);
  demandChange(request.sender, subject);
  const version = versionIn(request);
  const body = fieldsIn(request);
  const edit = {
    version: numberIn(body, "newVersion"),
    tagging: {
      toAdd: entityTagsIn(body, "tagsToAdd"),
      toRemove: entityTagsIn(body, "tagsToRemove"),
      areInherited: false,
    },
    metadata: metadataIn(body, "metadata"),
    ruleSet: ruleSetIn(body, "ruleSet"),
    rulesToMerge: ruleSetIn(body, "rulesToMerge"),
    rulesToRemove: textsIn(body, "rulesToRemove") ?? [],
  };
  const made = await request.change((basis) => editVersion(subject, version, edit, basis));
  return versionJson(made, request);
}

export async function lookUpSchema(request: RegistryRequest): Promise<object> {
  const subject = subjectIn(request);
  demandDescribe(request.sender, subject);
  const deleted = flag(request, "deleted") ? "with" : "without";
  const sent = schemaIn(request, subject);
  const basis = await request.registry.newest();
  for (const qualifiedName of namesInAllContexts(basis.state, subject)) {
    if (!basis.state.has(qualifiedName, deleted)) continue;
    const found = await lookUp({ ...sent, subject: qualifiedName }, basis, deleted);
    if (found !== undefined) return await versionInFormat(found, request);
  }
  throw basis.state.has(subject, deleted) ? refusals.noSchema() : refusals.noSubject(subject);
}

export async function getByMetadata(request: RegistryRequest): Promise<object> {
  const subject = subjectIn(request);
  demandDescribe(request.sender, subject);
  const keys = request.query.getAll("key");
  const values = request.query.getAll("value");
  const { state } = await request.registry.newest();
  const versions = state.versions(subject, flag(request, "deleted") ? "with" : "without");
  const found = versions.findLast(({ metadata }) => {
    const { properties } = metadata ?? {};
    return properties !== undefined && keys.every((key, index) => properties[key] === values[index]);
  });
  if (found !== undefined) return await versionInFormat(found, request);
  throw versions.length === 0 ? refusals.noSubject(subject) : refusals.noSchema();
}

export async function removeSubject(request: RegistryRequest): Promise<number[]> {
  const subject = subjectIn(request);
  demandChange(request.sender, subject);
  const isPermanent = flag(request, "permanent");
  return await request.change((basis) => deleteSubject(subject, basis, isPermanent));
}

export async function removeVersion(request: RegistryRequest): Promise<number> {
  const subject = subjectIn(request);
  demandChange(request.sender, subject);
  const version = versionIn(request);
  const isPermanent = flag(request, "permanent");
  return await request.change((basis) => deleteVersion(subject, version, basis, isPermanent));
}
