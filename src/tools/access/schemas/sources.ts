/**
 * Chooses where commands look up and register the schemas of records: in a registry that the user names, or else
 * through the schema API of Sluice brokers, or else, as with Apache Kafka, by reading the topic `_schemas`.
 */

import { registerWithImports } from "../../admin/schemas/change.ts";
import { type SchemaEntry, unlessMissing, versionsPath } from "../../admin/schemas/registry_api.ts";
import { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { VERSION } from "../../../common/core/version.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { apiVersions } from "../../../common/protocol/messages/18_api_versions.ts";
import { findSchema } from "../../../common/protocol/own/find_schema.ts";
import { ParsedSchemas } from "../../registry/parsed.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import { foundSchema, type SchemaFinder, schemaNamed } from "../../registry/schema_finder.ts";
import type { SchemaReference, StoredSchema } from "../../registry/records.ts";
import type { Sandbox } from "../../registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../registry/sandbox/sandboxed_schema.ts";
import { RegistryState } from "../../registry/state.ts";
import { SchemasTopic } from "../../registry/topic.ts";
import type { SchemaType } from "../../../common/schemas/schema.ts";
import type { Caller } from "../caller.ts";
import { hasNamedRegistry, openRegistry, type RegistryOptions } from "./registry.ts";
import { type RegistryClient, RegistryRefusal } from "./registry_client.ts";

/** Opens the schemas of the registry that the user has named, or else the schemas of the cluster. */
export async function openSchemas(
  { cluster, sandbox }: { readonly cluster: Cluster; readonly sandbox: Sandbox },
  options: RegistryOptions,
  context: Caller,
): Promise<SchemaFinder> {
  const schemas = new ParsedSchemas(sandbox, context.platform.clock);
  const overHttp = lazily(async () => registrySchemas(await openRegistry(options, context), schemas));
  if (await hasNamedRegistry(options, context)) return await overHttp();
  // Uses separate connections, because a consumer's connections are blocked by long-polling fetches.
  const own = new Cluster(cluster.options);
  try {
    const fromTopic = topicSchemas(own, { schemas, overHttp });
    return await clusterSchemas(own, { sandbox, fromTopic }) ?? fromTopic;
  } catch (error) {
    own.close();
    throw error;
  }
}

/**
 * Finds schemas by reading the whole topic `_schemas`. If the user may not read that topic, the cluster's HTTP registry
 * is used instead. New schemas are always registered over HTTP.
 */
function topicSchemas(
  cluster: Cluster,
  { schemas, overHttp }: {
    readonly schemas: ParsedSchemas;
    readonly overHttp: () => Promise<SchemaFinder>;
  },
): SchemaFinder {
  const topic = SchemasTopic.forReading(cluster);
  let isRefused = false;
  const tryReadTopic = async () => {
    try {
      if (!isRefused) await topic.read();
    } catch (error) {
      isRefused = error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      if (!isRefused) throw error;
    }
    return !isRefused;
  };
  const found = (stored: StoredSchema | undefined) => foundSchema(stored, schemas, () => topic.state);
  const versionOf = async (subject: string, version: number | "latest") => {
    if (await tryReadTopic()) return found(topic.state.version(topic.state.resolveAlias(subject), version));
    const registry = await overHttp();
    return await (version === "latest" ? registry.newest(subject) : registry.version(subject, version));
  };
  return {
    async find(name, column) {
      const known = () => found(schemaNamed(name, column.topic, topic.state));
      return known() ?? (await tryReadTopic() ? known() : await (await overHttp()).find(name, column));
    },
    newest: (subject) => versionOf(subject, "latest"),
    version: versionOf,
    register: async (subject, body) => await (await overHttp()).register(subject, body),
    close: () => cluster.close(),
  };
}

/** Reads schemas from a registry over HTTP. */
function registrySchemas(registry: RegistryClient, schemas: ParsedSchemas): SchemaFinder {
  const get = async <T>(path: string) => await unlessMissing<T>(registry.ask("GET", path)) ?? null;
  const found = async (entry: SchemaEntry, id: number, subjects: readonly string[]): Promise<FoundSchema> => {
    const state = new RegistryState();
    const text = textOf(entry);
    await addReferences(registry, text.references, state);
    return { id, schema: schemas.of({ subject: "", ...text }, state, "with"), subjects: () => subjects };
  };
  const versionOf = async (subject: string, version: number | "latest") => {
    const entry = await get<SchemaEntry>(`${versionsPath(subject)}/${version}`);
    return entry && await found(entry, entry.id, [subject]);
  };
  return {
    async find(name, { topic, part }) {
      const usual = `${topic}-${part}`;
      const path = `/schemas/${typeof name === "string" ? "guids" : "ids"}/${name}`;
      // Passes the subject, because the registry uses it to choose the context in which it looks up the id.
      const query = `subject=${encodeURIComponent(usual)}`;
      const entry = await get<SchemaEntry>(`${path}?${query}`) ?? await get<SchemaEntry>(path);
      if (entry === null) return null;
      // A record without a schema may begin with bytes that look like a numeric schema id. To detect this, the subjects
      // of a numeric id are looked up. A GUID (`name` is a string) cannot match by accident, so it needs no lookup.
      if (typeof name === "string") return await found(entry, entry.id ?? -1, [usual]);
      const subjects = await get<string[]>(`${path}/subjects?deleted=true&${query}`);
      return await found(entry, name, Array.isArray(subjects) ? subjects : []);
    },
    newest: (subject) => versionOf(subject, "latest"),
    version: versionOf,
    register: (subject, body) => registerWithImports(registry, { subject, body }),
    close: () => {},
  };
}

function textOf({ schema, schemaType = "AVRO", references = [] }: SchemaEntry) {
  return {
    schema,
    schemaType: schemaType as SchemaType,
    references: references as readonly SchemaReference[],
  };
}

/** Fetches the referenced schemas recursively, and adds them to `state`. */
async function addReferences(
  registry: RegistryClient,
  references: readonly SchemaReference[],
  state: RegistryState,
): Promise<void> {
  for (const { subject, version } of references) {
    if (state.version(subject, version) !== undefined) continue;
    const path = `${versionsPath(subject)}/${version}?deleted=true`;
    const found = await registry.ask("GET", path) as SchemaEntry;
    const schema = textOf(found);
    const value = {
      subject,
      version,
      id: found.id,
      ...schema,
      metadata: null,
      ruleSet: null,
      deleted: false,
    };
    state.apply({ type: "SCHEMA", subject, version, value });
    await addReferences(registry, schema.references, state);
  }
}

// Looks up and registers schemas over broker connections, with Sluice's own FindSchema API instead of HTTP.

/**
 * Returns a `SchemaFinder` that requests schemas from the brokers. Returns null if the brokers lack that API, which is
 * the case for Apache Kafka. The API can neither find a version nor register references, so `fromTopic` does that.
 */
async function clusterSchemas(
  cluster: Cluster,
  { sandbox, fromTopic }: { readonly sandbox: Sandbox; readonly fromTopic: SchemaFinder },
): Promise<SchemaFinder | null> {
  const software = { clientSoftwareName: "sluice", clientSoftwareVersion: VERSION };
  const { apiKeys } = await cluster.sendToAny(apiVersions, software);
  if (!apiKeys.some(({ apiKey }) => apiKey === findSchema.key)) return null;
  const ask = async (
    question: { subject: string; id?: number; guid?: string; schemaType?: string },
    text = "",
  ): Promise<FoundSchema | null> => {
    const response = await cluster.sendToAny(findSchema, { ...question, schema: encodeUtf8(text) });
    const code = response.errorCode === 0 ? response.registryCode : 50001;
    if (Math.floor(code / 100) === 404) return null;
    if (code !== 0) {
      throw new RegistryRefusal(
        response.errorMessage ?? `the broker failed with error ${response.errorCode}`,
        code,
      );
    }
    const textOf = (bytes: Uint8Array) => decodeUtf8(bytes, 0, bytes.length);
    const references = response.references.map(({ name, schema }) => [name, textOf(schema)] as const);
    const source = { type: response.schemaType as SchemaType, text: textOf(response.schema), references };
    return {
      id: response.id,
      schema: new SandboxedSchema(source, sandbox),
      subjects: () => response.subjects,
    };
  };
  return {
    find: (name, { topic, part }) =>
      ask({ subject: `${topic}-${part}`, ...typeof name === "string" ? { guid: name } : { id: name | 0 } }),
    newest: (subject) => ask({ subject }),
    version: fromTopic.version,
    register: async (subject, body) =>
      body.imports === undefined
        ? (await ask({ subject, schemaType: body.schemaType }, body.schema))!.id
        : await fromTopic.register(subject, body),
    close: () => cluster.close(),
  };
}
