/**
 * The schemas of `sluice stream test`. The JSON of its input is encoded with them, so that the application reads the
 * bytes that it would read in a run, and what the application writes is shown as JSON again.
 */

import { Cluster } from "../../client/cluster.ts";
import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { parseGiven, printExact } from "../../common/core/text/exact_json.ts";
import { decodeNumbers, decodeText } from "../../common/schemas/json_output.ts";
import type { Schema } from "../../common/schemas/schema.ts";
import { type RecordPart, schemaDataOf, type SchemaName, withId } from "../../common/schemas/wire_format.ts";
import type { Topology } from "../../stream/graph/topology.ts";
import type { SinkRecord } from "../../stream/records.ts";
import { givenSchemas } from "../../stream/serdes/given_schemas.ts";
import type { SchemaRegistry } from "../../common/serdes/schemas.ts";
import type { AnySerde, SchemaText } from "../../common/serdes/serde.ts";
import type { CliContext } from "../context.ts";
import { clientOf, withClientConfig } from "../../tools/access/connect.ts";
import { JsonPart } from "../../tools/admin/records/input_record.ts";
import { jsonRecord } from "../shared/records/json_record.ts";
import { hasNamedRegistry, type RegistryOptions } from "../../tools/access/schemas/registry.ts";
import { importsOf } from "../../tools/registry/schema_finder.ts";
import { bodyOf } from "../shared/schemas/schemas.ts";
import { registryOf } from "../../stream/launch/schemas.ts";

type Options = RegistryOptions & { readonly schemas: readonly (readonly [subject: string, file: string])[] };

/** A key or value in the input of a test. */
interface InputPart {
  readonly line: string;
  readonly topic: string;
  readonly part: RecordPart;
  readonly serde: AnySerde;
}

/** Matches quoted digits, which may be a 64-bit Protobuf integer or a string. Only the schema tells which. */
const DIGITS_AS_TEXT = /"-?\d{1,20}"/;

const LAST_ID = 2 ** 32 - 1;

export class TestSchemas {
  readonly #topology: Topology;
  readonly #options: Options;
  readonly #context: CliContext;
  /** The schemas that were found so far. */
  readonly #known = new Map<SchemaName, Schema>();
  #remote: Promise<SchemaRegistry & { close(): void }> | null = null;
  /**
   * Whether to query the registry: the user has named it or a cluster, or the input is ambiguous without its schema.
   */
  #mayQueryRegistry = false;
  #hasFailed = false;

  private constructor(topology: Topology, options: Options, context: CliContext) {
    this.#topology = topology;
    this.#options = options;
    this.#context = context;
  }

  /** Gives the application its registry: the files of `--schema`, and then the cluster. */
  static async open(topology: Topology, options: Options, context: CliContext): Promise<TestSchemas> {
    const schemas = new TestSchemas(topology, options, context);
    const texts: Record<string, SchemaText> = {};
    const imports = new Map<string, Map<string, string>>();
    for (const [subject, file] of options.schemas) {
      const body = await bodyOf({ file, type: undefined, references: [] }, context);
      texts[subject] = { type: body.schemaType, schema: body.schema };
      imports.set(subject, new Map(importsOf(body).map(({ name, body }) => [name, body.schema])));
    }
    const registry = await givenSchemas(texts, {
      find: (name, topic) => schemas.#queryRegistry((remote) => remote.find(name, topic)),
      newest: (subject) => schemas.#queryRegistry((remote) => remote.newest(subject)),
    }, imports);
    topology.schemas.isTest = true;
    topology.schemas.registry = {
      async find(name, topic) {
        const parsed = schemas.#known.get(name) ?? (await registry.find(name, topic))?.parsed;
        if (parsed !== undefined) schemas.#known.set(name, parsed);
        return parsed ? { parsed } : null;
      },
      async newest(subject) {
        const found = await registry.newest(subject);
        if (found !== null) schemas.#known.set(found.id, found.parsed);
        return found;
      },
    };
    return schemas;
  }

  async close(): Promise<void> {
    // A failure to open it has been reported.
    await this.#remote?.then((remote) => remote.close(), () => {});
  }

  /** Returns the bytes of a key or value. `found` is what {@link jsonRecord} has made of it. */
  async bytesOf(found: Uint8Array | JsonPart | null, input: InputPart): Promise<Uint8Array | null> {
    if (!(found instanceof JsonPart)) return found;
    const printed = await this.#printedBytes(found.text, input);
    if (printed !== null) return printed;
    const { serde, topic, part } = input;
    await serde.beforeWriting?.(topic);
    const encode = serde.jsonEncoderFor?.(topic) ?? encodeUtf8;
    try {
      return encode(found.text);
    } catch (error) {
      throw new UsageError(`the ${part} does not match the schema for "${topic}": ${messageOf(error)}`);
    }
  }

  /** Returns a record of the application with JSON in place of a key or value that has a schema. */
  shown(record: SinkRecord): SinkRecord {
    const [key, value] = (["key", "value"] as const).map((part) => {
      const named = schemaDataOf(part, record[part], []);
      const schema = named && this.#known.get(named.schema);
      return (schema && jsonOrNull(() => encodeUtf8(decodeNumbers(schema, named.data)))) ?? record[part];
    });
    return { ...record, key: key!, value: value! };
  }

  /**
   * Returns the original data of a key or value that `sluice consume` has printed, with a schema id in front. Returns
   * null if the line has no such data, its schema is not found, or its JSON was edited.
   */
  async #printedBytes(json: string, { line, topic, part }: InputPart): Promise<Uint8Array | null> {
    if (!((part === "key" ? "decodedKey" : "decodedValue") in JSON.parse(line))) return null;
    const { [part]: bytes, headers } = jsonRecord(line);
    const named = bytes instanceof Uint8Array ? schemaDataOf(part, bytes, headers) : null;
    if (named === null) return null;
    this.#mayQueryRegistry ||= DIGITS_AS_TEXT.test(json);
    const schema = (await this.#topology.schemas.registry!.find(named.schema, topic))?.parsed;
    const decoded = schema && jsonOrNull(() => decodeText(schema, named.data));
    if (!decoded || printExact(parseGiven(decoded)) !== json) return null;
    // A GUID gets an id of this test, which goes before the data.
    const id = typeof named.schema === "number"
      ? named.schema
      : LAST_ID - [...this.#known.keys()].indexOf(named.schema);
    this.#known.set(id, schema);
    return withId(id, named.data);
  }

  /** Queries the registry. Resolves with null if it may not be queried. A failure warns, and disables later queries. */
  async #queryRegistry<T>(question: (remote: SchemaRegistry) => Promise<T | null>): Promise<T | null> {
    const options = this.#options;
    const context = this.#context;
    try {
      if (this.#hasFailed || !(this.#mayQueryRegistry ||= await namesClusterOrRegistry(options, context))) {
        return null;
      }
      this.#remote ??= clientOf(options, context).then(({ client }) => {
        const cluster = new Cluster(client);
        const registry = registryOf(cluster, options, context);
        return { ...registry, close: () => (registry.close(), cluster.close()) };
      });
      return await question(await this.#remote);
    } catch (error) {
      this.#hasFailed = true;
      this.#topology.schemas.warn(
        `cannot load the schemas (${
          messageOf(error).split("\n")[0]
        }); pass --bootstrap, --registry or --schema`,
      );
      return null;
    }
  }
}

async function namesClusterOrRegistry(given: Options, context: CliContext): Promise<boolean> {
  const { options: { bootstrap, clientConfig } } = await withClientConfig(given, context);
  return Boolean(bootstrap ?? clientConfig ?? context.process.env("SLUICE_BOOTSTRAP")) ||
    await hasNamedRegistry(given, context);
}

/** Returns null if the data are not of the schema: their id may be from another cluster, or be no id at all. */
function jsonOrNull<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch {
    return null;
  }
}
