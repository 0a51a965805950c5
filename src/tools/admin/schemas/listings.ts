/**
 * The requests that list subjects and schemas. Registries differ: Confluent's limits the length of a list, and ignores
 * the context wildcard before 7.0; Redpanda's has no `GET /schemas`; others send null for absent fields.
 */

import { parseSubject } from "../../registry/subjects.ts";
import { OperationError } from "../errors.ts";
import {
  codeOf,
  type RegistryApi,
  type SchemaEntry,
  type SchemaVersion,
  versionKey,
} from "./registry_api.ts";

const ANY_CONTEXT = ":*:";
const MAX_LISTED = 1_000_000;
/** The statuses with which registries reject a route or a parameter that they do not have. */
const UNSUPPORTED = /^(400|404|405|422|501)/;

export function withoutNulls<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)) as T;
}

export async function listAt<T>(registry: RegistryApi, path: string): Promise<T[]> {
  const response = await registry.ask("GET", path);
  if (Array.isArray(response)) return response;
  throw new OperationError("conflict", `invalid response of the registry to GET ${path}; expected a list`);
}

/** Requests pages until one adds nothing, because a registry does not say that it has shortened a list. */
async function allPages<T>(registry: RegistryApi, path: string, keyOf: (item: T) => string): Promise<T[]> {
  const items = new Map<string, T>();
  while (items.size <= MAX_LISTED) {
    const offset = items.size;
    const page = await listAt<T>(registry, offset === 0 ? path : `${path}&offset=${offset}`);
    for (const item of page) items.set(keyOf(item), item);
    if (items.size === offset) return [...items.values()];
  }
  throw new OperationError("conflict", `the registry lists more than ${MAX_LISTED} items for GET ${path}`);
}

function emptyIfUnsupported(error: unknown): never[] {
  if (UNSUPPORTED.test(String(codeOf(error)))) return [];
  throw error;
}

/** The empty prefix matches in all contexts. Any other prefix without a context matches only in the default one. */
function hasPrefix(subject: string, prefix: string): boolean {
  const { context, name } = parseSubject(subject);
  if (prefix === "" || prefix.startsWith(ANY_CONTEXT)) {
    return name.startsWith(prefix.slice(ANY_CONTEXT.length));
  }
  const wanted = parseSubject(prefix);
  return context === wanted.context && name.startsWith(wanted.name);
}

export async function subjectsOf(
  registry: RegistryApi,
  prefix: string,
  { withDeleted }: { readonly withDeleted: boolean },
): Promise<Set<string>> {
  const path = `/subjects?deleted=${withDeleted}`;
  const plain = await allPages<string>(registry, path, String);
  const inContexts = await allPages<string>(registry, `${path}&subjectPrefix=${ANY_CONTEXT}`, String).catch(
    emptyIfUnsupported,
  );
  return new Set([...plain, ...inContexts].filter((subject) => hasPrefix(subject, prefix)));
}

/** The result of `GET /schemas`. An empty result may also mean that the registry does not support the request. */
export async function listedSchemas(
  registry: RegistryApi,
  prefix: string,
  { newestOnly = false, withDeleted = false } = {},
): Promise<SchemaEntry[]> {
  // Without a prefix, a registry would return only the schemas of the default context.
  const query = new URLSearchParams({ subjectPrefix: prefix || ANY_CONTEXT, latestOnly: String(newestOnly) });
  if (withDeleted) query.set("deleted", "true");
  const found = await allPages<SchemaEntry>(registry, `/schemas?${query}`, versionKey).catch(
    emptyIfUnsupported,
  );
  if (found.some(({ subject }) => typeof subject !== "string")) {
    throw new OperationError(
      "conflict",
      "invalid response of the registry to GET /schemas; expected a subject in each entry",
    );
  }
  return found.filter(({ subject }) => hasPrefix(subject, prefix)).map(withoutNulls);
}

/** Like {@link listedSchemas}, with soft-deleted versions. Registries do not mark them, so two lists are compared. */
export async function listedVersions(registry: RegistryApi, prefix: string): Promise<SchemaVersion[]> {
  const all = await listedSchemas(registry, prefix, { withDeleted: true });
  if (all.length === 0) return [];
  const live = new Set((await listedSchemas(registry, prefix)).map(versionKey));
  return all.map((one) => ({ ...one, deleted: live.has(versionKey(one)) ? undefined : true }));
}
