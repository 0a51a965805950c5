/**
 * Serializes and deserializes keys, values and headers for the client. It uses the same serdes as stream applications.
 */

import type { Format, Formats, ReceivedRecord, SchemaFormat } from "./index.d.cts";
import { Cluster } from "../../client/cluster.ts";
import type { FetchedRecord } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { UsageError } from "../../common/core/errors.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { type RecordPart, TYPE_HEADERS } from "../../common/schemas/wire_format.ts";
import { clientSerde, type SchemaRegistry, type SchemaSource } from "../../common/serdes/schemas.ts";
import {
  type AnySerde,
  checkedSchemaText,
  missingFor,
  plainSerde,
  schema,
  serdeOf,
  type Serdes,
  textOrBytes,
} from "../../common/serdes/serde.ts";
import { type ClientAccess, currentCaller } from "./access.ts";
import { UnreadableError } from "./calls.ts";
import type { ClusterIdentity } from "./cluster_identity.ts";
import { headersWithSource } from "./source.ts";
import { DEFAULT_SERDES } from "../../common/serdes/default_formats.ts";

const NO_HEADERS = Object.freeze({});

const copiedBytes: AnySerde = {
  serialize: plainSerde.serialize,
  deserialize: (bytes) => new Uint8Array(bytes),
};
const RAW: Serdes = { keySerde: copiedBytes, valueSerde: copiedBytes };

type Writer = NonNullable<SchemaFormat["writer"]>;

/** The id of the cluster whose schema ids each serde resolves. */
const schemaClusters = new WeakMap<AnySerde, string | null>();

/** The serdes of one client. They cache the schemas that they have fetched. */
export class ClientFormats {
  readonly #schemas: SchemaSource;
  readonly #withSchemas = new Map<string, AnySerde>();
  readonly #register: (subject: string, text: Exclude<Writer, number>) => Promise<number>;
  readonly #identity: ClusterIdentity;
  #closeRegistry = () => {};
  readonly #forgetRegistry: () => void;

  constructor({ cluster, settings, identity }: ClientAccess & { readonly identity: ClusterIdentity }) {
    this.#identity = identity;
    const connect = async () => {
      const { registryOf } = await import("../../stream/launch/schemas.ts");
      const registry = registryOf(new Cluster(cluster), settings, await currentCaller());
      this.#closeRegistry = registry.close;
      return registry;
    };
    let open = lazily(connect);
    this.#forgetRegistry = () => void (open = lazily(connect));
    const registry: SchemaRegistry = {
      find: async (name, topic) => await (await open()).find(name, topic),
      newest: async (subject) => await (await open()).newest(subject),
    };
    this.#schemas = { registry, warn: (text) => cluster.logger.warn(text) };
    this.#register = async (subject, text) => await (await open()).register(subject, text);
  }

  /** Returns the serdes for the given key and value formats. Throws {@link UsageError} for an invalid format. */
  serdes({ key, value }: Formats<unknown, unknown>, use: "serialize" | "deserialize"): Serdes {
    return { keySerde: this.#serde("key", key, use), valueSerde: this.#serde("value", value, use) };
  }

  /** Whether `serde` has read with the schemas of another cluster, whose ids may name other schemas in this one. */
  isForeign(serde: AnySerde): boolean {
    return schemaClusters.has(serde) && schemaClusters.get(serde) !== this.#identity.clusterId;
  }

  /** While the registry fails, topics without a schema must stay writable. */
  hasSubject(subject: string): Promise<boolean> {
    return this.#schemas.registry!.newest(subject).then((found) => found !== null, () => false);
  }

  /** Makes later serdes fetch their schemas anew, because the ids of a new cluster name other schemas. */
  forgetSchemas(): void {
    this.#closeRegistry();
    this.#forgetRegistry();
    this.#withSchemas.clear();
  }

  close(): void {
    this.#closeRegistry();
  }

  #serde(part: RecordPart, format: Format<unknown> | undefined, use: "serialize" | "deserialize"): AnySerde {
    if (format === undefined) return DEFAULT_SERDES[part];
    const isChoice = Object(format) === format &&
      !("serialize" in Object(format) || "deserialize" in Object(format));
    const { writer, ...choice } = isChoice ? format as SchemaFormat : {} as SchemaFormat;
    if (writer !== undefined && !Number.isInteger(writer)) {
      checkedSchemaText(writer as Exclude<Writer, number>, "schema: writer");
    }
    const serde = isChoice ? schema(choice) : serdeOf(format as AnySerde);
    if (typeof serde[use] !== "function") {
      throw new UsageError(`the format of the ${part} is missing the function ${use}()`);
    }
    // Only the built-in schema serde needs the registry, so any other serde is returned unchanged. The `schema` field
    // alone does not identify the built-in serde, because a user's serde may have that field too. So the `serialize`
    // function is compared as well.
    if (serde.schema === undefined || serde.serialize !== serdeOf("schema").serialize) return serde;
    const name = JSON.stringify([part, serde.schema, writer]);
    const known = this.#withSchemas.get(name) ??
      clientSerde(this.#schemasFor(writer), part, serde.schema);
    this.#withSchemas.set(name, known);
    schemaClusters.set(known, this.#identity.clusterId);
    return known;
  }

  /** With a `writer`, that schema stands for the newest one of each subject. */
  #schemasFor(writer: Writer | undefined): SchemaSource {
    if (writer === undefined) return this.#schemas;
    const { find } = this.#schemas.registry!;
    const newest = async (subject: string) => {
      const id = typeof writer === "number" ? writer : await this.#register(subject, writer);
      const found = await find(id, subject.replace(/-(key|value)$/, ""));
      if (found === null) throw new UsageError(`unknown schema ${id} in the option "writer"`);
      return { id, parsed: found.parsed };
    };
    return { ...this.#schemas, registry: { find, newest } };
  }
}

/** Loads the schemas that a record needs. Returns null if they are already cached. Rejects if the registry fails. */
export function schemasFor(
  serdes: Serdes,
  place: TopicPartition,
  record: FetchedRecord,
): Promise<void> | null {
  return missingFor(serdes, place.topic, record)?.then(
    () => schemasFor(serdes, place, record) ?? undefined,
    (error) => {
      throw error instanceof UsageError ? unreadable(place, record, error) : error;
    },
  ) ?? null;
}

/** Throws {@link UnreadableError} when the key or value does not have its format. */
export function decodeRecord<V, K>(
  serdes: Serdes,
  place: TopicPartition,
  record: FetchedRecord,
): ReceivedRecord<V, K> {
  const { topic, partition } = place;
  const { offset, key, value, headers } = record;
  const { keySerde, valueSerde } = serdes;
  const timestamp = Number(record.timestamp);
  const isJob = "deliveryCount" in record;
  try {
    const decoded = {
      topic,
      partition,
      offset,
      timestamp,
      key: key === null ? null : keySerde.deserialize(key, topic, headers),
      value: value === null ? null : valueSerde.deserialize(value, topic, headers),
      headers: headers.length === 0 ? NO_HEADERS : textHeadersOf(headers),
      rawHeaders: headersWithSource(headers, { topic, partition, key, value, timestamp, isJob, serdes }),
    };
    return value === null ? { ...decoded, tombstone: true } : decoded;
  } catch (error) {
    throw unreadable(place, record, error);
  }
}

function textHeadersOf(headers: FetchedRecord["headers"]): ReceivedRecord["headers"] {
  const own = headers.filter(({ key }) => key !== TYPE_HEADERS.key && key !== TYPE_HEADERS.value);
  return Object.fromEntries(own.map(({ key, value }) => [key, value && textOrBytes(value) as string]));
}

function unreadable(place: TopicPartition, record: FetchedRecord, error: unknown): UnreadableError {
  return new UnreadableError(decodeRecord(RAW, place, record), error);
}
