/** The part of the schema registry that the broker uses: it validates records, and answers Sluice's commands. */

import type { SchemaSource } from "./schema.ts";
import type { SchemaName } from "./wire_format.ts";

export interface RegisteredSchema {
  /** Whether the schema is a non-deleted version of this subject. */
  isOf(subject: string): boolean;
}

/** The name of the record or message type in some data, or the error in the data. */
export type Inspection =
  | { readonly recordName: string }
  | { readonly problem: string; readonly isAtLimit: boolean };

/**
 * A request of one of three kinds, checked in this order: look up the schema that records refer to, register a schema
 * text, or get the newest version.
 */
export interface SchemaQuestion {
  readonly subject: string;
  readonly name: SchemaName | null;
  readonly text: { readonly type: string; readonly text: string } | null;
}

/** The permissions of a client, by the topic of a subject. */
export interface SubjectRights {
  maySee(topic: string): boolean;
  mayChange(topic: string): boolean;
}

export type SchemaAnswer =
  | { readonly id: number; readonly subjects: readonly string[]; readonly source: SchemaSource }
  | { readonly code: number; readonly message: string };

export interface RegisteredSchemas {
  /** A schema by its id or GUID, from memory; null when it is not known. */
  find(name: SchemaName): RegisteredSchema | null;
  /** Resolves when all schemas registered before the call are known. Rejects when they cannot be read. */
  refresh(): Promise<void>;
  /** Resolves when {@link find} knows GUIDs. */
  indexGuids(): Promise<void>;
  /** Inspects data with schemas from {@link find}, in order, a few at a time. */
  inspect(
    items: readonly { readonly schema: RegisteredSchema; readonly data: Uint8Array }[],
    options: { readonly topic: string; readonly checksData: boolean },
  ): AsyncIterable<readonly Inspection[]>;
  answer(question: SchemaQuestion, rights: SubjectRights): Promise<SchemaAnswer>;
}
