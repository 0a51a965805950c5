/** Looks up and registers schemas over broker connections, with Sluice's own FindSchema API instead of HTTP. */

import type { Cluster } from "../../../client/cluster.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { VERSION } from "../../../common/core/version.ts";
import { apiVersions } from "../../../common/protocol/messages/18_api_versions.ts";
import { findSchema } from "../../../common/protocol/own/find_schema.ts";
import type { Sandbox } from "../../registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../registry/sandbox/sandboxed_schema.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import type { SchemaType } from "../../../common/schemas/schema.ts";
import { RegistryRefusal } from "./registry_client.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";

/**
 * Returns a `SchemaFinder` that requests schemas from the brokers. Returns null if the brokers lack that API, which is
 * the case for Apache Kafka and for older Sluice releases.
 */
export async function clusterSchemas(cluster: Cluster, sandbox: Sandbox): Promise<SchemaFinder | null> {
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
    register: async (subject, { schemaType, schema }) => (await ask({ subject, schemaType }, schema))!.id,
    close: () => cluster.close(),
  };
}
