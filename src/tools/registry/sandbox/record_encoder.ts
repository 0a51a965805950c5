/**
 * Encodes keys and values from JSON with their schemas, in a sandboxed helper process. `party` names the owner of the
 * work, such as a topic; the sandbox limits how many helpers one owner uses.
 */

import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import { bareData, withId } from "../../../common/schemas/wire_format.ts";
import type { SandboxedSchema } from "./sandboxed_schema.ts";
import { LimitError } from "./helper.ts";
import { outcomesOf } from "./record_jobs.ts";

/** The schema and options for encoding a key or value. */
export interface Writer {
  /**
   * The schema id to write before the data. If it is null, no prefix is written, as in programs that use no registry.
   */
  readonly id: number | null;
  readonly schema: SandboxedSchema;
  /** The Protobuf message type to encode. Defaults to the schema's first message. */
  readonly message?: string | undefined;
}

/** A key or value as JSON, waiting to be encoded. */
export interface Unwritten {
  readonly writer: Writer;
  readonly json: string;
}

/** Throws `SchemaError` if the writer's schema cannot be parsed or lacks the requested Protobuf message. */
export async function checkWriter({ schema, message }: Writer, party: string): Promise<void> {
  await schema.facts();
  if (message !== undefined) {
    await schema.sandbox.run({ kind: "encode", messages: [message] }, { party, schemas: [schema.source] });
  }
}

/**
 * Encodes `parts` and yields the results in order, in groups. Each result is the encoded bytes (with the schema id
 * prefix, if any), or a `SchemaError` if the JSON does not match the schema or exceeds a limit of the sandbox.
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
      if (problem?.kind === "limit") return new LimitError(problem.text, -1);
      if (bytes === null) return new SchemaError(problem!.text);
      return id === null ? bareData(schema.source.type, bytes) : withId(id, bytes);
    });
  }
}

/**
 * Formats an error of {@link encoded} as text that can follow "the key" or "the value" in a message. `mismatch` is the
 * wording to use if the data does not match the schema.
 */
export function whyNotEncoded(error: SchemaError, mismatch: string): string {
  return `${error instanceof LimitError ? "cannot be checked" : mismatch}: ${error.message}`;
}
