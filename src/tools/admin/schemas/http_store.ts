/**
 * Implements `SchemaStore` over Confluent's REST API, so that the schemas of a cluster file can go to any compatible
 * registry.
 */

import type { ParsedSchemas } from "../../registry/parsed.ts";
import type { RegistryConfig, StoredSchema } from "../../registry/records.ts";
import type { SchemaStore } from "../cluster_file/schema_store.ts";
import { registerSchema, setLevel } from "./change.ts";
import {
  codeOf,
  modeOf,
  type RegistryApi,
  settingOwnersOf,
  settingPath,
  subjectPath,
} from "./registry_api.ts";
import { schemasOf } from "./registry_reader.ts";

/** The registry's error codes which mean that a subject has no config of its own. */
const NO_CONFIG: readonly unknown[] = [40401, 40408];
/** Default values for the fields that a registry omits from its responses. */
const DEFAULTS = { schemaType: "AVRO", references: [], metadata: null, ruleSet: null, deleted: false };

export function httpStore(registry: RegistryApi, parser: ParsedSchemas): SchemaStore {
  return {
    parser,
    async versions() {
      const entries = await schemasOf(registry, "", { newestOnly: false });
      return entries.map((one) => ({ ...DEFAULTS, ...one }) as StoredSchema);
    },
    async config(subject) {
      try {
        return await registry.ask("GET", settingPath("config", subject)) as RegistryConfig;
      } catch (error) {
        if (NO_CONFIG.includes(codeOf(error))) return null;
        throw error;
      }
    },
    effectiveConfig: async (subject) =>
      await registry.ask("GET", `${settingPath("config", subject)}?defaultToGlobal=true`) as RegistryConfig,
    settingOwners: () => settingOwnersOf(registry),
    mode: (subject) => modeOf(registry, subject),
    setLevel: (subject, level) => setLevel(registry, subject, level),
    register: ({ subject, ...body }) => registerSchema(registry, { subject, body }),
    remove: (subject) => registry.ask("DELETE", subjectPath(subject)),
  };
}
