/** Keys and values that are written with a schema of the registry: Avro, JSON Schema or Protobuf. */

import { decodeUtf8 } from "../../core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { decodeValue } from "../../schemas/json_output.ts";
import type { Schema } from "../../schemas/schema.ts";
import {
  type Encode,
  encoderOf,
  type RecordPart,
  schemaDataOf,
  type SchemaName,
} from "../../schemas/wire_format.ts";
import { TaskError } from "../task/task_error.ts";
import { type AnySerde, jsonSerde, type SchemaChoice } from "./serde.ts";
import { exactValueOf, jsonOf } from "./values.ts";

/** Thrown when the schema registry does not respond. The instance retries from its last commit after a back-off. */
export class RegistryOutage extends TaskError {
  override readonly name = "RegistryOutage";
}

/** The source of schemas for a program. Its methods reject with {@link RegistryOutage} when a retry may succeed. */
export interface SchemaRegistry {
  /** Looks up the schema that a record of `topic` refers to. Resolves with null if the schema is unknown. */
  find(name: SchemaName, topic: string): Promise<{ readonly parsed: Schema } | null>;
  /** The newest version of a subject; null where there is none. */
  newest(subject: string): Promise<{ readonly id: number; readonly parsed: Schema } | null>;
}

/**
 * Holds the schema registry of a program. The code that runs the program sets it. While the registry is null, schema
 * serdes read and write plain JSON.
 */
export interface ProgramSchemas {
  registry: SchemaRegistry | null;
}

interface Place {
  readonly schemas: ProgramSchemas;
  readonly part: RecordPart;
  /** The topic; null for a sink that chooses the topic per record. */
  readonly topic: string | null;
}

/**
 * Returns the serde for the keys or values of a topic. If `serde` uses schemas, the result is bound to the registry.
 * Any other serde is returned unchanged.
 */
export function serdeAt(place: Place, serde: AnySerde): AnySerde {
  return serde.schema === undefined ? serde : schemaSerde(place, serde.schema);
}

/**
 * Rethrows a registry error or an unusable schema as a `TaskError`. This ends the task, because every record would fail
 * in the same way.
 */
function blameRegistry(error: unknown): never {
  throw error instanceof TaskError ? error : new TaskError(`schema registry: ${messageOf(error)}`);
}

function schemaSerde({ schemas, part, topic }: Place, choice: SchemaChoice): AnySerde {
  const readers = new Map<SchemaName, Schema>();
  const writers = new Map<string, Encode>();
  const subjectFor = (other: string) => choice.subject ?? `${topic ?? other}-${part}`;

  async function loadReader(registry: SchemaRegistry, name: SchemaName, from: string): Promise<void> {
    const found = await registry.find(name, from).catch(blameRegistry);
    if (found === null) {
      throw new UsageError(`the registry has no schema ${name}, which the ${part} refers to`);
    }
    readers.set(name, found.parsed);
  }
  async function loadWriter(registry: SchemaRegistry, subject: string): Promise<void> {
    const newest = await registry.newest(subject).catch(blameRegistry);
    if (newest === null) {
      // If all records use this subject, none can be written, so a `TaskError` ends the task. If the subject depends on
      // a topic that the program chooses per record, a `UsageError` fails only this record.
      throw new ((choice.subject ?? topic) === null ? UsageError : TaskError)(
        `"${subject}" has no schema to write with; register one with "sluice schema register ${subject} ` +
          'FILE"',
      );
    }
    try {
      writers.set(subject, encoderOf(newest.id, newest.parsed, choice.message));
    } catch (error) {
      blameRegistry(error);
    }
  }

  return {
    inner: jsonSerde,
    beforeReading(bytes, from, headers) {
      const { registry } = schemas;
      const name = registry === null ? undefined : schemaDataOf(part, bytes, headers)?.schema;
      return name === undefined || readers.has(name) ? null : loadReader(registry!, name, from);
    },
    deserialize(bytes, _, headers = []) {
      if (schemas.registry === null) return exactValueOf(decodeUtf8(bytes, 0, bytes.length));
      const found = schemaDataOf(part, bytes, headers);
      if (found === null) throw new UsageError(`the ${part} has no schema id`);
      return decodeValue(readers.get(found.schema)!, found.data);
    },
    beforeWriting(to) {
      const { registry } = schemas;
      const subject = subjectFor(to);
      return registry === null || writers.has(subject) ? null : loadWriter(registry, subject);
    },
    serialize(value, to) {
      if (schemas.registry === null) return jsonSerde.serialize(value, to);
      const json = jsonOf(value);
      try {
        return writers.get(subjectFor(to))!(json);
      } catch (error) {
        throw new UsageError(
          `the ${part} does not match the schema of "${subjectFor(to)}": ${messageOf(error)}`,
        );
      }
    },
  };
}
