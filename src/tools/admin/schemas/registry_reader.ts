/**
 * Reads a registry subject by subject, with the requests that all registries support. `GET /schemas` only saves the
 * requests for single versions. A reader keeps what it has read, so a repeated call continues after a failure and
 * fetches only new versions.
 */

import { parseSubject } from "../../registry/subjects.ts";
import { OperationError } from "../errors.ts";
import {
  codeOf,
  type RegistryApi,
  type SchemaEntry,
  type SchemaVersion,
  settingPath,
  unlessMissing,
  versionKey,
  versionsPath,
} from "./registry_api.ts";

/** The statuses that concern one subject, and not the whole registry. */
const SUBJECT_ERROR = /^(403|404|422)/;

export interface SubjectConfig {
  readonly compatibilityLevel?: string;
  readonly alias?: string;
}

export interface SubjectContent {
  readonly versions: readonly SchemaVersion[];
  readonly config: SubjectConfig | undefined;
}

export class RegistryReader {
  /** By subject, the least recently read first. */
  readonly subjects = new Map<string, SubjectContent>();
  /** The listed subjects that the last call could not read, with the registry's error. */
  readonly failures = new Map<string, unknown>();
  /** The subjects that the registry has last listed. */
  listed: ReadonlySet<string> = new Set();
  readonly #registry: RegistryApi;
  readonly #prefix: string;
  /** By {@link versionKey}; null until the first call. */
  #schemas: Map<string, SchemaEntry> | null = null;

  constructor(registry: RegistryApi, prefix: string) {
    this.#registry = registry;
    this.#prefix = prefix;
  }

  /** Reads all new subjects, and looks for changes in the `rereads` subjects that were read least recently. */
  async read({ rereads = 0 } = {}): Promise<void> {
    const all = await subjectsOf(this.#registry, this.#prefix, { withDeleted: true });
    const live = await subjectsOf(this.#registry, this.#prefix, { withDeleted: false });
    this.#schemas ??= new Map(
      (await listedSchemas(this.#registry, this.#prefix, { withDeleted: true })).map((
        one,
      ) => [versionKey(one), one]),
    );
    for (const subject of live) all.add(subject);
    this.listed = all;
    for (const [key, { subject }] of this.#schemas) if (!all.has(subject)) this.#schemas.delete(key);

    for (const subject of this.subjects.keys()) if (!all.has(subject)) this.subjects.delete(subject);
    this.failures.clear();
    const unread = [...all].filter((subject) => !this.subjects.has(subject));
    for (const subject of [...unread, ...[...this.subjects.keys()].slice(0, rereads)]) {
      this.subjects.delete(subject);
      try {
        this.subjects.set(subject, await this.#readSubject(subject, live.has(subject)));
      } catch (error) {
        if (!SUBJECT_ERROR.test(String(codeOf(error)))) throw error;
        this.failures.set(subject, error);
      }
    }
  }

  async #readSubject(subject: string, isLive: boolean): Promise<SubjectContent> {
    const own = await unlessMissing<SubjectConfig>(
      this.#registry.ask("GET", settingPath("config", subject || null)),
    );
    const config = own && withoutNulls(own);
    // The path of an alias leads to another subject, and a subject with an empty name has no path.
    const versions = config?.alias || parseSubject(subject).name === ""
      ? (await listedVersions(this.#registry, subject)).filter((one) => one.subject === subject)
      : await this.#readVersions(subject, isLive);
    return { config, versions };
  }

  async #readVersions(subject: string, isLive: boolean): Promise<SchemaVersion[]> {
    const path = versionsPath(subject);
    const all = await listAt<number>(this.#registry, `${path}?deleted=true`);
    // The only version of a live subject is live, which saves a request.
    const live = new Set(
      isLive && all.length === 1 ? all : await unlessMissing<number[]>(listAt(this.#registry, path)),
    );
    const versions: SchemaVersion[] = [];
    for (const version of all) {
      const key = versionKey({ subject, version });
      const entry = this.#schemas!.get(key) ??
        withoutNulls(await this.#registry.ask("GET", `${path}/${version}?deleted=true`) as SchemaEntry);
      this.#schemas!.set(key, entry);
      versions.push({ ...entry, subject, deleted: live.has(version) ? undefined : true });
    }
    return versions;
  }
}

/** Reads the subjects that start with `prefix`. Throws if one of them cannot be read. */
export async function readSubjects(
  registry: RegistryApi,
  prefix: string,
): Promise<ReadonlyMap<string, SubjectContent>> {
  const reader = new RegistryReader(registry, prefix);
  await reader.read();
  // A subject may have been deleted while it was read.
  if (reader.failures.size > 0) await reader.read();
  if (reader.failures.size > 0) throw reader.failures.values().next().value;
  return reader.subjects;
}

// Lists the schema versions of any registry: with `GET /schemas` if that works, and otherwise subject by subject.

export function compareVersions(a: SchemaEntry, b: SchemaEntry): number {
  return a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1;
}

/** Fetches the live schemas of the subjects that start with `prefix`, sorted by subject and version. */
export async function schemasOf(
  registry: RegistryApi,
  prefix: string,
  { newestOnly }: { readonly newestOnly: boolean },
): Promise<SchemaEntry[]> {
  const listed = await listedSchemas(registry, prefix, { newestOnly });
  if (listed.length > 0) return listed.sort(compareVersions);
  return [...(await readSubjects(registry, prefix)).values()]
    .flatMap(({ versions }) =>
      versions.flatMap(({ deleted, ...entry }) => deleted ? [] : entry).sort(compareVersions).slice(
        newestOnly ? -1 : 0,
      )
    )
    .sort(compareVersions);
}

/** Like {@link schemasOf} for all versions, including soft-deleted ones. */
export async function versionsOf(registry: RegistryApi, prefix: string): Promise<SchemaVersion[]> {
  const listed = await listedVersions(registry, prefix);
  if (listed.length > 0) return listed.sort(compareVersions);
  return [...(await readSubjects(registry, prefix)).values()].flatMap(({ versions }) => versions).sort(
    compareVersions,
  );
}

// The requests that list subjects and schemas. Registries differ: Confluent's limits the length of a list, and ignores
// the context wildcard before 7.0; Redpanda's has no `GET /schemas`; others send null for absent fields.

const ANY_CONTEXT = ":*:";
const MAX_LISTED = 1_000_000;
/** The statuses with which registries reject a route or a parameter that they do not have. */
const UNSUPPORTED = /^(400|404|405|422|501)/;

export function withoutNulls<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)) as T;
}

async function listAt<T>(registry: RegistryApi, path: string): Promise<T[]> {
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

async function subjectsOf(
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
async function listedSchemas(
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
async function listedVersions(registry: RegistryApi, prefix: string): Promise<SchemaVersion[]> {
  const all = await listedSchemas(registry, prefix, { withDeleted: true });
  if (all.length === 0) return [];
  const live = new Set((await listedSchemas(registry, prefix)).map(versionKey));
  return all.map((one) => ({ ...one, deleted: live.has(versionKey(one)) ? undefined : true }));
}
