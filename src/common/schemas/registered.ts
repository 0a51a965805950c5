/** The broker's interface to the schema registry, used to validate records and to serve Sluice's commands. */

import type { SchemaSource } from "./schema.ts";
import type { SchemaName } from "./wire_format.ts";

export interface RegisteredSchema {
  /** Whether the schema is a non-deleted version of this subject. */
  isOf(subject: string): boolean;
}

/** The result of inspecting a key or value: the name of its record or message type, or the reason why it is invalid. */
export type Inspection =
  | { readonly recordName: string }
  | { readonly problem: string; readonly isAtLimit: boolean };

/**
 * A schema request. If `name` is set, it looks up that schema id or GUID. If `text` is set instead, it registers that
 * schema under `subject`. If neither is set, it gets the newest version of `subject`.
 */
export interface SchemaQuestion {
  readonly subject: string;
  readonly name: SchemaName | null;
  readonly text: { readonly type: string; readonly text: string } | null;
}

/** The user who changes the registry. */
export interface SchemaAuthor {
  readonly user: string;
  /** Whether the subjects of a topic count toward the user's share of the registry. A denial is not logged. */
  owns(topic: string): boolean;
}

/** A client's permissions on subjects. They are derived from the topic that a subject belongs to. */
export interface SubjectPermissions extends SchemaAuthor {
  maySee(topic: string): boolean;
  mayChange(topic: string): boolean;
  /** Called when the request has stored a new schema version. */
  onRegistered(): void;
}

export type SchemaResponse =
  | { readonly id: number; readonly subjects: readonly string[]; readonly source: SchemaSource }
  | { readonly code: number; readonly message: string };

export interface RegisteredSchemas {
  /** A schema by its id or GUID, from memory; null when it is not known. */
  find(name: SchemaName): RegisteredSchema | null;
  /** Resolves when all schemas registered before the call are known. Rejects when they cannot be read. */
  refresh(): Promise<void>;
  /** Builds the GUID index, so that {@link find} can look up schemas by GUID. */
  indexGuids(): Promise<void>;
  /** Inspects keys or values, each with a schema from {@link find}. Yields the results in order, in groups. */
  inspect(
    items: readonly { readonly schema: RegisteredSchema; readonly data: Uint8Array }[],
    options: { readonly topic: string; readonly checksData: boolean },
  ): AsyncIterable<readonly Inspection[]>;
  handle(question: SchemaQuestion, permissions: SubjectPermissions): Promise<SchemaResponse>;
  /** Deletes all subjects and settings, unless `validateOnly` is set. Resolves with the names of the subjects. */
  reset(options: { readonly validateOnly: boolean }): Promise<string[]>;
}
