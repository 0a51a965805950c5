/**
 * The schema registry's handlers that list schemas, get a schema by id or GUID, and list or delete contexts. A schema
 * that the sender may not see is reported as not found.
 */

import { addTo } from "../../../../common/core/collections/lists.ts";
import { listsOf } from "../../../registry/changes/data_contract.ts";
import { refusals } from "../../../registry/errors.ts";
import type { RuleSet, StoredSchema } from "../../../registry/records.ts";
import type { RegistryState } from "../../../registry/state.ts";
import { deleteContext } from "../../../registry/changes/settings.ts";
import {
  contextOf,
  contextPrefix,
  DEFAULT_CONTEXT,
  parseSubject,
  subjectText,
} from "../../../registry/subjects.ts";
import { SCHEMA_TYPES } from "../../../../common/schemas/schema.ts";
import { flag, idIn, type RegistryRequest } from "../request.ts";
import { contextNamed } from "../context_path.ts";
import { demandChange, maySee, maySeeShared } from "../permissions.ts";
import { contentOf, newerFieldsOf, tagsJson, textOf, versionJson } from "../schema_json.ts";
import { matchingSubjects, pageOf } from "./subjects.ts";

/**
 * Returns the schema versions that have this `id`. `subject` may consist of a context, a name, or both:
 * - Without a name, the id is looked up in the context.
 * - With a name, the id must also be registered under that name.
 * - With a name in the default context, all contexts are searched.
 */
function versionsWith(state: RegistryState, id: number, subject: string): readonly StoredSchema[] {
  const { context, name } = parseSubject(subject);
  if (name === "") return state.byId(id, context);
  for (const one of context === DEFAULT_CONTEXT ? state.contexts : [context]) {
    const found = state.byId(id, one);
    if (found.some((version) => parseSubject(version.subject).name === name)) return found;
  }
  return [];
}

/**
 * Returns the schema versions for the id in the request's path. Includes only versions that the sender may see. Throws
 * `RegistryError` if there are none.
 */
async function byId(
  request: RegistryRequest,
  { mayUseCache }: { readonly mayUseCache: boolean },
): Promise<readonly StoredSchema[]> {
  const id = idIn(request);
  const subject = subjectText(parseSubject(request.query.get("subject") ?? ""));
  const seen = (versions: readonly StoredSchema[]) =>
    versions.filter((one) => maySee(request.sender, one.subject));
  const seenIn = (state: RegistryState) => seen(versionsWith(state, id, state.resolveAlias(subject)));
  // An id always refers to the same schema, so the cached state is good enough for a known id. The newest state is
  // fetched from a broker only if the id is not in the cache.
  const known = mayUseCache ? seenIn(request.registry.known.state) : [];
  if (known.length > 0) return known;
  const { state } = await request.registry.newest();
  const found = seenIn(state);
  if (found.length > 0) return found;
  // The id is not registered under the given subject, so other subjects are searched too. Some clients send a subject
  // name that differs slightly from the registered name.
  const others = contextOf(subject) === DEFAULT_CONTEXT ? seen(state.byId(id)) : [];
  if (others.length === 0) throw refusals.noSchema(id);
  return others;
}

export async function getSchema(request: RegistryRequest): Promise<object> {
  const versions = await byId(request, { mayUseCache: !flag(request, "fetchMaxId") });
  const { name } = parseSubject(request.query.get("subject") ?? "");
  const named = versions.filter(({ subject }) => parseSubject(subject).name === name);
  const candidates = named.length > 0 ? named : versions;
  const schema = candidates.find((one) => !one.deleted) ?? candidates[0]!;
  const { state } = request.registry.known;
  return {
    ...(request.isTolerant ? { subject: schema.subject, version: schema.version } : {}),
    ...contentOf(schema, request),
    schema: await textOf(schema, request),
    ...newerFieldsOf(schema, request),
    ...await tagsJson(schema, request),
    ...(flag(request, "fetchMaxId") ? { maxId: state.maxId(contextOf(schema.subject)) } : {}),
  };
}

export async function getSchemaText(request: RegistryRequest): Promise<Response> {
  const [schema] = await byId(request, { mayUseCache: true });
  return new Response(await textOf(schema!, request));
}

async function listedVersionsOfId(request: RegistryRequest): Promise<readonly StoredSchema[]> {
  const found = await byId(request, { mayUseCache: false });
  return found.filter((one) => flag(request, "deleted") || !one.deleted);
}

export async function listSubjectsOfId(request: RegistryRequest): Promise<readonly string[]> {
  return pageOf(
    request,
    [...new Set((await listedVersionsOfId(request)).map(({ subject }) => subject))].sort(),
  );
}

export async function listVersionsOfId(request: RegistryRequest): Promise<readonly object[]> {
  return pageOf(
    request,
    (await listedVersionsOfId(request)).map(({ subject, version }) => ({ subject, version })),
  );
}

async function byGuid(request: RegistryRequest): Promise<readonly StoredSchema[]> {
  const guid = request.params["guid"]!.toLowerCase();
  await request.registry.newest();
  await request.registry.indexGuids();
  const found = request.registry.known.state.byGuid(guid).filter((one) =>
    maySee(request.sender, one.subject)
  );
  if (found.length === 0) throw refusals.noSchema(guid);
  return found;
}

export async function getSchemaOfGuid(request: RegistryRequest): Promise<object> {
  const [schema] = await byGuid(request);
  return {
    ...contentOf(schema!, request),
    schema: await textOf(schema!, request),
    ...newerFieldsOf(schema!, request),
  };
}

export async function listIdsOfGuid(request: RegistryRequest): Promise<object[]> {
  const ids = new Map((await byGuid(request)).map(({ subject, id }) => [contextOf(subject), id]));
  return [...ids].sort().map(([context, id]) => ({ context, id }));
}

export function listTypes(): readonly string[] {
  return SCHEMA_TYPES;
}

export async function listSchemas(request: RegistryRequest): Promise<readonly object[]> {
  const { state } = await request.registry.newest();
  const deleted = flag(request, "deleted") ? "with" : "without";
  const aliases = flag(request, "aliases") ? aliasesIn(request, state) : new Map<string, string[]>();
  const subjects = new Set([...matchingSubjects(request, state.subjects(deleted), ""), ...aliases.keys()]);
  const versions = [...subjects].sort().flatMap((subject) =>
    state.versions(subject, deleted).slice(flag(request, "latestOnly") ? -1 : 0)
  );
  const type = request.query.get("ruleType") || null;
  const found = type === null ? versions : versions.filter(({ ruleSet }) => hasRule(ruleSet, type));
  return pageOf(request, found).map((one) => {
    const names = aliases.get(one.subject);
    return { ...versionJson(one, request), ...(names === undefined ? {} : { aliases: names }) };
  });
}

/** Returns the aliases that match the request's prefix, grouped by the subject that they stand for. */
function aliasesIn(request: RegistryRequest, state: RegistryState): Map<string, string[]> {
  const found = new Map<string, string[]>();
  for (const name of matchingSubjects(request, state.aliases, "")) {
    const subject = state.resolveAlias(name);
    if (maySee(request.sender, subject)) addTo(found, subject, name);
  }
  return found;
}

function hasRule(rules: RuleSet | null, type: string): boolean {
  return listsOf(rules).some(([, list]) => list.some((one) => one.type === type));
}

export async function listContexts(request: RegistryRequest): Promise<readonly string[]> {
  const { state } = await request.registry.newest();
  const prefix = request.query.get("contextPrefix") ?? "";
  const { sender } = request;
  const seen = maySeeShared(sender)
    ? null
    : new Set(state.subjects("with").filter((one) => maySee(sender, one)).map(contextOf));
  const contexts = state.contexts.filter((one) => one === DEFAULT_CONTEXT || seen === null || seen.has(one));
  return pageOf(request, contexts.filter((one) => one.startsWith(prefix)));
}

export async function removeContext(request: RegistryRequest): Promise<Response> {
  const context = contextNamed(request.params["context"]!);
  demandChange(request.sender, contextPrefix(context));
  await request.change((basis) => deleteContext(context, basis));
  return new Response(null, { status: 204 });
}
