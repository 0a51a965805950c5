/**
 * Implements `SchemaStore` over Confluent's REST API, so that the schemas of a cluster file can go to any compatible
 * registry.
 */

import type { SchemaStore } from "../../admin/cluster_file/schema_store.ts";
import type { ParsedSchemas } from "../../registry/parsed.ts";
import type { RegistryConfig, StoredSchema } from "../../registry/records.ts";
import { type RegistryClient, RegistryRefusal } from "../shared/schemas/registry_client.ts";
import { schemasOf, versionsPath } from "../shared/schemas/schemas.ts";

/** The registry's error codes which mean that a subject has no config of its own. */
const NO_CONFIG = [40401, 40408];
/** Default values for the fields that a registry omits from its responses. */
const DEFAULTS = { schemaType: "AVRO", references: [], metadata: null, ruleSet: null, deleted: false };

const configPath = (subject: string | null) =>
  `/config${subject === null ? "" : `/${encodeURIComponent(subject)}`}`;

export function httpStore(registry: RegistryClient, parser: ParsedSchemas): SchemaStore {
  return {
    parser,
    async versions() {
      const entries = await schemasOf(registry, "", { newestOnly: false });
      return entries.map((one) => ({ ...DEFAULTS, ...one }) as StoredSchema);
    },
    async config(subject) {
      try {
        return await registry.ask("GET", configPath(subject)) as RegistryConfig;
      } catch (error) {
        if (error instanceof RegistryRefusal && NO_CONFIG.includes(error.code)) return null;
        throw error;
      }
    },
    setLevel: (subject, compatibility) =>
      compatibility === null
        ? registry.ask("DELETE", configPath(subject))
        : registry.ask("PUT", configPath(subject), { compatibility }),
    register: ({ subject, ...body }) => registry.ask("POST", versionsPath(subject), body),
    remove: (subject) => registry.ask("DELETE", `/subjects/${encodeURIComponent(subject)}`),
  };
}
