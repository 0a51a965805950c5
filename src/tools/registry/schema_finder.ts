/**
 * The interface with which commands, the REST API and the dashboard find the schema of a record. This file also
 * implements the interface on top of a local registry state.
 */

import type { SchemaType } from "../../common/schemas/schema.ts";
import type { SchemaName } from "../../common/schemas/wire_format.ts";
import type { Column, FoundSchema } from "./reading/found_schemas.ts";
import type { ParsedSchemas } from "./parsed.ts";
import type { SchemaReference, StoredSchema } from "./records.ts";
import { versionsLike } from "./reading/schema_named.ts";
import type { RegistryState } from "./state.ts";

/** A schema to register. */
export interface SchemaBody {
  readonly schema: string;
  readonly schemaType: SchemaType;
  readonly references: readonly SchemaReference[];
}

export interface SchemaFinder {
  /**
   * Finds the schema that a record refers to. Resolves with null if the schema is unknown, and rejects if it cannot be
   * read.
   */
  find(name: SchemaName, column: Column): Promise<FoundSchema | null>;
  /** The newest version of a subject; null when there is none. */
  newest(subject: string): Promise<FoundSchema | null>;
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
