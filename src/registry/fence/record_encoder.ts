/** Writes keys and values with schemas, behind the fence. */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { SchemaError } from "../../schemas/schema.ts";
import { bareData, withId } from "../../schemas/wire_format.ts";
import type { FencedSchema } from "./fenced_schema.ts";
import { outcomesOf } from "./record_jobs.ts";

/** A schema to write with. */
export interface Writer {
  /** Null for data without a schema id prefix, as written by programs that use no registry. */
  readonly id: number | null;
  readonly schema: FencedSchema;
  /** The message of a Protobuf schema; the first one by default. */
  readonly message?: string | undefined;
}

/** A key or value that is still JSON. */
export interface Unwritten {
  readonly writer: Writer;
  readonly json: string;
}

/** Throws `SchemaError` for a schema that cannot be parsed, or that lacks the message. */
export async function checkWriter({ schema, message }: Writer, party: string): Promise<void> {
  await schema.facts();
  if (message !== undefined) {
    await schema.fence.run({ kind: "encode", messages: [message] }, { party, schemas: [schema.source] });
  }
}

/**
 * Yields a result for each part, in order and a few at a time: its bytes prefixed with the schema id, or the reason why
 * it does not match the schema.
 */
export async function* encoded(
  parts: readonly Unwritten[],
  party: string,
): AsyncGenerator<(Uint8Array | SchemaError)[]> {
  const items = parts.map(({ writer: { schema, message }, json }) => ({
    schema,
    message,
    bytes: encodeUtf8(json),
  }));
  let index = 0;
  for await (const outcomes of outcomesOf(items, { task: { kind: "encode" }, party })) {
    yield outcomes.map(({ bytes, problem }) => {
      const { id, schema } = parts[index++]!.writer;
      if (bytes === null) return new SchemaError(problem!.text);
      return id === null ? bareData(schema.source.type, bytes) : withId(id, bytes);
    });
  }
}
