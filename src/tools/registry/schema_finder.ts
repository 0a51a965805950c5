/**
 * The interface with which commands, the REST API and the dashboard find the schema of a record. This file also
 * implements the interface on top of a local registry state.
 */

import type { SchemaType } from "../../common/schemas/schema.ts";
import type { SchemaName } from "../../common/schemas/wire_format.ts";
import type { ParsedSchemas } from "./parsed.ts";
import type { Column, FoundSchema } from "./reading/found_schemas.ts";
import type { SchemaReference, StoredSchema } from "./records.ts";
import type { Registry } from "./registry.ts";
import type { RegistryState } from "./state.ts";
import { contextOf, topicOf } from "./subjects.ts";

/** A schema to register. */
export interface SchemaBody {
  readonly schema: string;
  readonly schemaType: SchemaType;
  readonly references: readonly SchemaReference[];
  /** The local files that a .proto file imports directly. Registering it registers them first, as further references. */
  readonly imports?: readonly SchemaImport[];
}

export interface SchemaImport {
  /** The import path. */
  readonly name: string;
  readonly body: SchemaBody;
}

/** Returns the files that a schema imports, directly or indirectly, each once and in dependency order. */
export function importsOf(root: SchemaBody): SchemaImport[] {
  const all = new Set<SchemaImport>();
  const visit = ({ imports = [] }: SchemaBody) => {
    for (const one of imports) {
      if (!all.has(one)) visit(one.body);
      all.add(one);
    }
  };
  visit(root);
  return [...all];
}

export interface SchemaFinder {
  /**
   * Finds the schema that a record refers to. Resolves with null if the schema is unknown, and rejects if it cannot be
   * read.
   */
  find(name: SchemaName, column: Column): Promise<FoundSchema | null>;
  /** The newest version of a subject; null when there is none. */
  newest(subject: string): Promise<FoundSchema | null>;
  /** A version of a subject that is not deleted; null when there is none. */
  version(subject: string, version: number): Promise<FoundSchema | null>;
  /** Registers a schema as a version of the subject, unless it is already registered. Returns its id. */
  register(subject: string, body: SchemaBody): Promise<number>;
  close(): void;
}

/** Wraps a stored schema as a `FoundSchema`. `stateNow` returns the latest state of the registry. */
export function foundSchema(
  stored: StoredSchema | undefined,
  schemas: ParsedSchemas,
  stateNow: () => RegistryState,
): FoundSchema | null {
  if (stored === undefined) return null;
  const versions = () => versionsLike(stored, stateNow());
  const subjects = () => versions().map(({ subject }) => subject);
  return { id: stored.id, schema: schemas.stored(stored, stateNow()), subjects, versions };
}

/**
 * Finds a schema version by its id or GUID.
 *
 * Several versions can match, for example because each registry context has its own ids. A version whose subject
 * belongs to `topic` is preferred. If there is no such version, a search by id prefers the default context.
 */
export function schemaNamed(name: SchemaName, topic: string, state: RegistryState): StoredSchema | undefined {
  const all = typeof name === "string"
    ? state.byGuid(name)
    : state.contexts.flatMap((context) => state.byId(name, context));
  return all.find(({ subject }) => topicOf(subject) === topic) ?? all[0];
}

/**
 * Like {@link schemaNamed}, but searches a node's registry. Reads the latest records of the schemas topic only if the
 * id or GUID is not in memory.
 */
export async function findNamed(
  name: SchemaName,
  topic: string,
  registry: Registry,
): Promise<StoredSchema | undefined> {
  const known = async () => {
    if (typeof name === "string") await registry.indexGuids();
    return schemaNamed(name, topic, registry.known.state);
  };
  return await known() ?? await registry.newest().then(known);
}

/**
 * Returns the current versions, in any subject, that have the same id and the same text as `stored`. The text is
 * compared too, because ids are reused after the schemas topic is deleted.
 */
export function versionsLike(stored: StoredSchema, state: RegistryState): readonly StoredSchema[] {
  return state.byId(stored.id, contextOf(stored.subject)).filter(({ schema }) => schema === stored.schema);
}
