/** Prepares schemas for parsing in a helper process. Each schema is bundled with all schemas that it refers to. */

import { RecentMap } from "../../common/core/collections/recent_map.ts";
import type { Clock } from "../../common/platform/platform.ts";
import { SchemaError } from "../../common/schemas/schema.ts";
import { refusals, type RegistryError } from "./errors.ts";
import type { Sandbox } from "./sandbox/sandbox.ts";
import { SandboxedSchema } from "./sandbox/sandboxed_schema.ts";
import type { SchemaReference, StoredSchema } from "./records.ts";
import type { RegistryState } from "./state.ts";
import { contextOf, subjectSeenFrom } from "./subjects.ts";

/**
 * The limits on the schemas that one schema refers to, directly or indirectly: their number and their total text
 * length.
 */
const MAX_REFERENCES = 1_000;
const MAX_REFERENCED_LENGTH = 8_388_608;
/** How long an unused parsed schema stays in memory, in milliseconds. */
const MAX_IDLE_MS = 300_000;

/** The fields of a stored schema that are needed to parse it. */
export type SchemaText = Pick<StoredSchema, "subject" | "schemaType" | "schema" | "references">;

export class ParsedSchemas {
  readonly #sandbox: Sandbox;
  readonly #parsed: RecentMap<StoredSchema, SandboxedSchema>;

  constructor(sandbox: Sandbox, clock: Pick<Clock, "monotonicMs">) {
    this.#sandbox = sandbox;
    this.#parsed = new RecentMap(MAX_IDLE_MS, () => clock.monotonicMs());
  }

  /**
   * Prepares a stored schema for parsing in a helper process. The result is cached.
   *
   * Even a stored schema can fail to parse: it may have been imported from a registry that accepts more than this one.
   */
  stored(schema: StoredSchema, state: RegistryState): SandboxedSchema {
    const parsed = this.#parsed.get(schema) ?? this.of(schema, state, "with");
    // A schema with unresolvable references is not cached, because a missing reference may still be registered later.
    if (parsed.failure === null) this.#parsed.set(schema, parsed);
    return parsed;
  }

  /**
   * Prepares a schema from a request for parsing. `deleted` says whether the schema may refer to soft-deleted versions.
   * A newly registered schema must not refer to them. An unresolvable reference does not throw here; it becomes the
   * result's `failure`.
   */
  of(
    { subject, schemaType: type, schema: text, references }: SchemaText,
    state: RegistryState,
    deleted: "with" | "without",
  ): SandboxedSchema {
    try {
      const texts = new References(state, deleted, type === "PROTOBUF").textsOf(
        contextOf(subject),
        references,
      );
      return new SandboxedSchema({ type, text, references: [...texts] }, this.#sandbox, { subject });
    } catch (failure) {
      if (!(failure instanceof SchemaError)) throw failure;
      return new SandboxedSchema({ type, text, references: [] }, this.#sandbox, { failure });
    }
  }
}

/**
 * Awaits `work` and converts a `SchemaError` into a `RegistryError`. If `text` is given, the message names its schema
 * type and subject.
 */
export async function refusing<T>(work: Promise<T>, text?: SchemaText): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw text === undefined ? refusals.invalidSchema(error.message) : unusable(text, error.message);
  }
}

/** Builds the "Invalid schema" error, with the schema's type and subject. */
export function unusable({ schemaType, subject }: SchemaText, details: string): RegistryError {
  return refusals.invalidSchema(
    `Invalid schema of type ${schemaType} for subject "${subject}", details: ${details}`,
  );
}

/** Collects the texts of all schemas that a schema refers to, directly or indirectly. */
class References {
  readonly #state: RegistryState;
  readonly #deleted: "with" | "without";
  readonly #texts = new Map<string, string>();
  readonly #resolving = new Set<StoredSchema>();
  readonly #takesNewest: boolean;
  /** The version whose text each name has. */
  readonly #versions = new Map<string, number>();
  #length = 0;

  /**
   * References can reach one name in several versions. By default the first version found wins, because Avro writers
   * use that one and the encoding depends on it. With `takesNewest` the highest version wins. Protobuf needs that,
   * because an older file would drop the newer fields.
   */
  constructor(state: RegistryState, deleted: "with" | "without", takesNewest: boolean) {
    this.#takesNewest = takesNewest;
    this.#state = state;
    this.#deleted = deleted;
  }

  /** Returns the texts of the referenced schemas, by name and in dependency order. Throws {@link SchemaError}. */
  textsOf(context: string, references: readonly SchemaReference[]): ReadonlyMap<string, string> {
    for (const reference of references) {
      const known = this.#versions.get(reference.name);
      if (known === undefined || (this.#takesNewest && reference.version > known)) {
        this.#add(context, reference);
      }
    }
    return this.#texts;
  }

  #add(context: string, { name, subject, version }: SchemaReference): void {
    const referred = subjectSeenFrom(context, subject);
    const found = this.#state.version(referred, version, this.#deleted);
    if (found === undefined) {
      throw new SchemaError(`No schema reference found for subject "${referred}" and version ${version}`);
    }
    if (this.#resolving.has(found)) {
      throw new SchemaError(
        `circular reference: "${referred}" version ${version} refers to itself`,
      );
    }
    this.#length += found.schema.length;
    if (this.#texts.size + this.#resolving.size >= MAX_REFERENCES || this.#length > MAX_REFERENCED_LENGTH) {
      throw new SchemaError(
        `the referenced schemas are too many or too large; the limits are ${MAX_REFERENCES} schemas and ` +
          `${MAX_REFERENCED_LENGTH} characters in total`,
      );
    }
    this.#resolving.add(found);
    this.textsOf(contextOf(referred), found.references);
    this.#resolving.delete(found);
    this.#texts.set(name, found.schema);
    this.#versions.set(name, found.version);
  }
}
