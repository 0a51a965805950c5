/**
 * Reads a registry subject by subject, with the requests that all registries support. `GET /schemas` only saves the
 * requests for single versions. A reader keeps what it has read, so a repeated call continues after a failure and
 * fetches only new versions.
 */

import { parseSubject } from "../../registry/subjects.ts";
import { listAt, listedSchemas, listedVersions, subjectsOf, withoutNulls } from "./listings.ts";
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
