/**
 * Converts the output of `sluice consume --format json` to the values that a running stream program would get.
 *
 * The conversion needs the record's schema. For example, Protobuf prints a 64-bit integer as a JSON string, so "123"
 * could be either a number or a string.
 */

import { decodeText } from "../../schemas/json_output.ts";
import type { Cluster } from "../../client/cluster.ts";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { messageOf } from "../../core/errors.ts";
import { decodeValue } from "../../schemas/json_output.ts";
import type { Schema } from "../../schemas/schema.ts";
import { type RecordPart, schemaDataOf, type SchemaName } from "../../schemas/wire_format.ts";
import { jsonOf } from "../../stream/serdes/values.ts";
import { withCluster } from "../shared/connection/connect.ts";
import { type CliContext, sayLine } from "../context.ts";
import { JsonPart, jsonRecord } from "../shared/records/json_record.ts";
import type { RegistryOptions } from "../shared/schemas/registry.ts";
import { registryOf } from "./schemas.ts";

const DIGITS_AS_TEXT = /"-?\d{1,20}"/;

export class PrintedValues {
  readonly #options: RegistryOptions;
  readonly #context: CliContext;
  /** The cached schemas, by id or GUID; null for a schema that could not be loaded. */
  readonly #schemas = new Map<SchemaName, Schema | null>();
  #hasWarned = false;

  constructor(options: RegistryOptions, context: CliContext) {
    this.#options = options;
    this.#context = context;
  }

  /**
   * Returns the bytes of a record's key or value. `line` is the record as one line of JSON, and `part` selects the key
   * or the value. `found` is the result of {@link jsonRecord} for that part.
   */
  async bytesOf(
    found: Uint8Array | JsonPart | null,
    { line, part, topic }: { readonly line: string; readonly part: RecordPart; readonly topic: string },
  ): Promise<Uint8Array | null> {
    if (!(found instanceof JsonPart)) return found;
    const isUnclear = DIGITS_AS_TEXT.test(found.json) &&
      (part === "key" ? "decodedKey" : "decodedValue") in JSON.parse(line);
    if (!isUnclear) return encodeUtf8(found.json);
    const { [part]: bytes, headers } = jsonRecord(line);
    const named = bytes instanceof Uint8Array ? schemaDataOf(part, bytes, headers) : null;
    const schema = named && await this.#schemaOf(named.schema, topic);
    if (named && schema && isDecodedAs(found.json, () => decodeText(schema, named.data))) {
      return encodeUtf8(jsonOf(decodeValue(schema, named.data)));
    }
    await this.#warn("no schema in the registry matches this JSON");
    return encodeUtf8(found.json);
  }

  async #schemaOf(name: SchemaName, topic: string): Promise<Schema | null> {
    if (!this.#schemas.has(name)) {
      const find = (cluster: Cluster) => {
        const schemas = registryOf(cluster, this.#options, this.#context);
        return schemas.find(name, topic).finally(schemas.close);
      };
      const found = await withCluster(this.#options, this.#context, find).catch((error) =>
        this.#warn(messageOf(error))
      );
      this.#schemas.set(name, found?.parsed ?? null);
    }
    return this.#schemas.get(name)!;
  }

  async #warn(reason: string): Promise<undefined> {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    await sayLine(
      this.#context,
      `cannot load the schemas (${reason.split("\n")[0]}), so 64-bit Protobuf integers stay strings ` +
        'here, while "sluice stream run" reads them as numbers; pass --bootstrap or --registry',
    );
  }
}

/**
 * Whether decoding the record's bytes yields the printed JSON. The two can differ if the schema id came from another
 * cluster, or if the user has edited the JSON.
 */
function isDecodedAs(json: string, decode: () => string): boolean {
  try {
    return JSON.stringify(JSON.parse(decode())) === JSON.stringify(JSON.parse(json));
  } catch {
    return false;
  }
}
