/**
 * The in-memory state built from the records of `_schemas`: the versions of each subject, indexes by id, GUID and
 * reference, and the configs and modes. `SchemasTopic` calls `apply` for each record in log order; nothing is validated
 * here. A context is a namespace of subjects with its own schema ids.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import { finish, type PlainSteps } from "../../common/core/work/steps.ts";
import { guidsOf } from "./guid.ts";
import type {
  RegistryConfig,
  RegistryRecord,
  SchemaReference,
  StoredSchema,
  UnreadableRecord,
} from "./records.ts";
import {
  contextOf,
  contextPrefix,
  DEFAULT_CONTEXT,
  GLOBAL_CONTEXT,
  subjectBehind,
  subjectSeenFrom,
  topicOf,
} from "./subjects.ts";

/**
 * Whether a query excludes soft-deleted versions ("without"), includes them ("with"), or returns only them ("only").
 */
export type Deleted = "without" | "with" | "only";

/** The fields that decide whether two schemas are identical. */
export type Content = Pick<StoredSchema, "schemaType" | "schema" | "references" | "metadata" | "ruleSet">;

/** The estimated memory overhead of a version in addition to its strings, in bytes. */
const VERSION_BYTES = 256;

/** The schemas of a context. Each context has its own ids. */
class Context {
  readonly byId = new Map<number, StoredSchema[]>();
  readonly idOf = new Map<string, number>();
  /**
   * The highest schema id ever assigned. It is kept after the context is deleted, because records may still refer to
   * the old ids.
   */
  maxId = 0;
  isListed = false;
}

export class RegistryState {
  /** The versions of each subject, oldest first. */
  readonly #subjects = new Map<string, StoredSchema[]>();
  readonly #contexts = new Map<string, Context>();
  /** The schemas that refer to each version, keyed by the referenced subject and version. */
  readonly #referrers = new Map<string, Set<StoredSchema>>();
  /**
   * The index by GUID. It is built on first use, because few clients need it and building it is slow with many schemas.
   */
  #byGuid: Map<string, Set<StoredSchema>> | null = null;
  #unindexed: Set<StoredSchema> | null = null;
  readonly #configs = new Map<string | null, RegistryConfig>();
  readonly #modes = new Map<string | null, string>();

  /** The estimated memory use of all versions, including soft-deleted ones, in bytes. */
  sizeBytes = 0;
  /** The same by the topic that a subject belongs to. */
  readonly bytesByTopic = new Map<string, number>();

  /** Whether nothing was ever registered, or nothing was read yet. */
  get isEmpty(): boolean {
    return this.#contexts.size === 0 && this.#configs.size === 0 && this.#modes.size === 0;
  }

  apply(record: RegistryRecord | UnreadableRecord): void {
    switch (record.type) {
      case "SCHEMA":
        this.#remove(record.subject, record.version);
        if (record.value !== null) this.#add(record.value);
        return;
      case "DELETE_SUBJECT": {
        const upTo = record.value?.version ?? 0;
        for (const one of this.versions(record.subject)) {
          if (one.version <= upTo) this.#replace({ ...one, deleted: true });
        }
        return;
      }
      case "CLEAR_SUBJECT":
        for (const subject of this.subjects("only", record.subject)) {
          for (const { version } of this.versions(subject, "only")) this.#remove(subject, version);
        }
        return;
      case "CONFIG":
        return put(this.#configs, record.subject, record.value);
      case "MODE":
        return put(this.#modes, record.subject, record.value?.mode ?? null);
      case "NOOP":
        for (const [name, id] of Object.entries(record.value?.maxIds ?? {})) {
          const context = this.#context(name);
          context.maxId = Math.max(context.maxId, id);
        }
        return;
      case "UNREADABLE": {
        const context = this.#context(contextOf(record.subject));
        context.maxId = Math.max(context.maxId, record.id ?? 0);
        return;
      }
      case "CONTEXT":
        this.#context(record.context).isListed = record.value !== null;
    }
  }

  /** The versions of a subject, oldest first. */
  versions(subject: string, deleted: Deleted = "with"): readonly StoredSchema[] {
    return (this.#subjects.get(subject) ?? []).filter((one) => isWanted(one, deleted));
  }

  /** Returns a version of a subject. "latest" means the newest version that is not deleted. */
  version(
    subject: string,
    version: number | "latest",
    deleted: Deleted = "without",
  ): StoredSchema | undefined {
    const versions = this.#subjects.get(subject) ?? [];
    return version === "latest"
      ? versions.findLast((one) => !one.deleted)
      : versions.find((one) => one.version === version && isWanted(one, deleted));
  }

  has(subject: string, deleted: Deleted): boolean {
    return this.#subjects.get(subject)?.some((one) => isWanted(one, deleted)) ?? false;
  }

  /**
   * Returns the sorted subject names. `within` limits the result to one subject or one context. A subject counts as
   * deleted only if all its versions are deleted.
   */
  subjects(deleted: Deleted, within: string | null = null): string[] {
    const isContext = within !== null && within === contextPrefix(contextOf(within));
    const found = [];
    for (const [subject, versions] of this.#subjects) {
      if (within !== null && !(isContext ? subject.startsWith(within) : subject === within)) continue;
      const isDeleted = versions.every((one) => one.deleted);
      if (deleted === "with" || isDeleted === (deleted === "only")) found.push(subject);
    }
    return found.sort();
  }

  /** The versions with this id, which all have the same schema. Includes soft-deleted versions. */
  byId(id: number, context = DEFAULT_CONTEXT): readonly StoredSchema[] {
    return this.#contexts.get(context)?.byId.get(id) ?? [];
  }

  byGuid(guid: string): StoredSchema[] {
    finish(this.indexGuids());
    return [...this.#byGuid!.get(guid) ?? []];
  }

  /** Whether the GUID index is complete, so that {@link byGuid} does not have to build it. */
  get hasGuids(): boolean {
    return this.#unindexed?.size === 0;
  }

  *indexGuids(): PlainSteps<void> {
    this.#byGuid ??= new Map();
    this.#unindexed ??= new Set([...this.#subjects.values()].flat());
    for (const one of this.#unindexed) {
      this.#noteGuid(one);
      this.#unindexed.delete(one);
      yield;
    }
  }

  /**
   * Returns the id of a schema in a context, even if the schema was deleted, unless it had references and was deleted
   * permanently. The id of a deleted schema is never given to another schema, because records may still refer to it.
   */
  idOf(content: Content, context: string): number | undefined {
    const found = this.#contexts.get(context);
    const key = contentKey(content);
    const id = found?.idOf.get(key);
    const [owner] = id === undefined ? [] : found!.byId.get(id) ?? [];
    return owner === undefined || contentKey(owner) === key ? id : undefined;
  }

  /** Returns the highest schema id ever assigned in a context. */
  maxId(context: string): number {
    return this.#contexts.get(context)?.maxId ?? 0;
  }

  /**
   * A registry record that stores the highest schema id of each context. It prevents the reuse of ids after compaction
   * has removed the records of deleted and replaced schemas.
   */
  get usedIds(): RegistryRecord {
    const maxIds = Object.fromEntries([...this.#contexts].map(([name, { maxId }]) => [name, maxId]));
    return { type: "NOOP", value: { maxIds } };
  }

  /** All contexts, the default one first. */
  get contexts(): string[] {
    const others = [...this.#contexts].flatMap(([name, { isListed }]) =>
      isListed && name !== DEFAULT_CONTEXT ? [name] : []
    );
    return [DEFAULT_CONTEXT, ...others.sort()];
  }

  /** The schemas that refer to a version. */
  referrers(subject: string, version: number, deleted: Deleted = "without"): StoredSchema[] {
    const all = [...this.#referrers.get(referenceKey({ subject, version })) ?? []];
    return all.filter((one) => isWanted(one, deleted));
  }

  /** Returns the target subject if `name` is configured as an alias; otherwise returns `name`. */
  resolveAlias(name: string): string {
    return subjectBehind(name, this.config(name));
  }

  /**
   * The subjects and contexts with a config, and those with a mode. Null stands for the top level, whose mode is
   * omitted if it is READWRITE.
   */
  get settingOwners(): { configs: (string | null)[]; modes: (string | null)[] } {
    const modes = [...this.#modes].filter(([name, mode]) => name !== null || mode !== "READWRITE");
    return { configs: [...this.#configs.keys()].sort(), modes: modes.map(([name]) => name).sort() };
  }

  /** The sorted names of all subjects that are aliases of another subject. */
  get aliases(): string[] {
    const named = [...this.#configs].flatMap(([name, { alias }]) => name !== null && alias ? [name] : []);
    return named.sort();
  }

  /** Returns the settings stored for a subject or context, or the top-level settings if `subject` is null. */
  config(subject: string | null): RegistryConfig | null {
    return this.#configs.get(subject) ?? null;
  }

  /**
   * Returns the effective settings of a subject: its own settings, or else its context's settings, or else the global
   * settings.
   *
   * These three levels are not merged. The only exception is a missing compatibility level, which is inherited from the
   * context or from the global settings.
   */
  configFor(subject: string): RegistryConfig | null {
    const [config, ...wider] = inScope(this.#configs, subject);
    if (config === undefined || config.compatibilityLevel !== undefined) return config ?? null;
    const level = wider.find(({ compatibilityLevel }) => compatibilityLevel !== undefined)
      ?.compatibilityLevel;
    return level === undefined ? config : { ...config, compatibilityLevel: level };
  }

  mode(subject: string | null): string | null {
    return this.#modes.get(subject) ?? null;
  }

  /** The mode that applies to a subject. */
  modeFor(subject: string): string {
    return this.mode(null) === "READONLY_OVERRIDE"
      ? "READONLY_OVERRIDE"
      : inScope(this.#modes, subject)[0] ?? "READWRITE";
  }

  /** Returns the subjects in `context` that have their own mode. Also includes the context itself if it has a mode. */
  withModesIn(context: string): (string | null)[] {
    return [...this.#modes.keys()].filter((one) => contextOf(one ?? "") === context);
  }

  #context(name: string): Context {
    let context = this.#contexts.get(name);
    if (context === undefined) this.#contexts.set(name, context = new Context());
    return context;
  }

  #noteGuid(schema: StoredSchema): void {
    if (this.#byGuid === null) return;
    for (const guid of guidsOf(schema)) {
      this.#byGuid.set(guid, (this.#byGuid.get(guid) ?? new Set()).add(schema));
    }
  }

  #replace(schema: StoredSchema): void {
    this.#remove(schema.subject, schema.version);
    this.#add(schema);
  }

  #addBytes(subject: string, bytes: number): void {
    this.sizeBytes += bytes;
    const topic = topicOf(subject);
    const size = (this.bytesByTopic.get(topic) ?? 0) + bytes;
    if (size > 0) this.bytesByTopic.set(topic, size);
    else this.bytesByTopic.delete(topic);
  }

  #add(schema: StoredSchema): void {
    const { subject, version, id, references } = schema;
    const versions = this.#subjects.get(subject);
    if (versions === undefined) this.#subjects.set(subject, [schema]);
    else versions.splice(versions.findLastIndex((one) => one.version < version) + 1, 0, schema);
    const name = contextOf(subject);
    const context = this.#context(name);
    context.isListed = true;
    this.#addBytes(subject, sizeOf(schema));
    addTo(context.byId, id, schema);
    context.idOf.set(contentKey(schema), id);
    context.maxId = Math.max(context.maxId, id);
    this.#noteGuid(schema);
    for (const reference of references) {
      const key = referenceKey({ ...reference, subject: subjectSeenFrom(name, reference.subject) });
      const referrers = this.#referrers.get(key);
      if (referrers === undefined) this.#referrers.set(key, new Set([schema]));
      else referrers.add(schema);
    }
  }

  #remove(subject: string, version: number): void {
    const versions = this.#subjects.get(subject);
    const schema = versions?.find((one) => one.version === version);
    if (versions === undefined || schema === undefined) return;
    versions.splice(versions.indexOf(schema), 1);
    this.#addBytes(subject, -sizeOf(schema));
    this.#unindexed?.delete(schema);
    if (this.#byGuid !== null) { for (const guid of guidsOf(schema)) this.#byGuid.get(guid)?.delete(schema); }
    if (versions.length === 0) this.#subjects.delete(subject);
    const name = contextOf(subject);
    const { byId, idOf } = this.#context(name);
    const same = byId.get(schema.id)!.filter((one) => one !== schema);
    if (same.length > 0) byId.set(schema.id, same);
    else byId.delete(schema.id);
    // Forgets the id of a removed schema that has references. The schemas that it refers to may now be replaced. The
    // same text would then mean a different schema, so it must get a new id.
    if (same.length === 0 && schema.references.length > 0 && idOf.get(contentKey(schema)) === schema.id) {
      idOf.delete(contentKey(schema));
    }
    for (const reference of schema.references) {
      const key = referenceKey({ ...reference, subject: subjectSeenFrom(name, reference.subject) });
      this.#referrers.get(key)?.delete(schema);
    }
  }
}

/**
 * Returns a map key for a schema; equal schemas get equal keys. Most schemas have nothing but their text, and then the
 * text itself is the key, which avoids a copy.
 */
function contentKey({ schemaType, schema, references, metadata, ruleSet }: Content): string {
  if (schemaType === "AVRO" && references.length === 0 && metadata === null && ruleSet === null) {
    return schema;
  }
  const named = references.map(({ name, subject, version }) => [name, subject, version]);
  return `${JSON.stringify([schemaType, named, metadata, ruleSet])}\n${schema}`;
}

/** Returns the number of bytes that a version adds to {@link RegistryState.sizeBytes}. */
export function sizeOf(schema: StoredSchema): number {
  return VERSION_BYTES + schema.subject.length + contentKey(schema).length;
}

function referenceKey({ subject, version }: Pick<SchemaReference, "subject" | "version">): string {
  return `${version} ${subject}`;
}

function isWanted({ deleted }: StoredSchema, wanted: Deleted): boolean {
  return wanted === "with" || deleted === (wanted === "only");
}

function put<K, V>(map: Map<K, V>, key: K, value: V | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}

/**
 * Returns the entries of `map` that apply to a subject, most specific first: the subject's, its context's, and the
 * global one. The top-level entry (key null) is that of the default context; other contexts do not inherit it.
 */
function inScope<V>(map: ReadonlyMap<string | null, V>, subject: string): V[] {
  const context = contextOf(subject);
  const wider = context === DEFAULT_CONTEXT ? null : contextPrefix(context);
  return [subject, wider, GLOBAL_CONTEXT].flatMap((one) => map.get(one) ?? []);
}
