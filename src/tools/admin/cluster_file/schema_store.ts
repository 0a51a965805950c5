/**
 * The interface through which cluster files use a schema registry. Also provides an in-memory copy of a registry, so
 * that a plan can test its changes.
 */

import { silentLogger } from "../../../common/core/logger.ts";
import { deleteSubject } from "../../registry/changes/delete.ts";
import { RegistryError } from "../../registry/errors.ts";
import type { ParsedSchemas } from "../../registry/parsed.ts";
import type { RegistryConfig, StoredSchema } from "../../registry/records.ts";
import { register } from "../../registry/changes/register.ts";
import type { Basis, Decide, Registry } from "../../registry/registry.ts";
import { lookUp, plainSchema } from "../../registry/changes/sent.ts";
import { changeConfig, configOf, removeConfig } from "../../registry/changes/settings.ts";
import { RegistryState } from "../../registry/state.ts";
import type { SettingOwners } from "../schemas/registry_api.ts";

export type NewVersion = Pick<StoredSchema, "subject" | "schemaType" | "schema" | "references">;

/** The schema registry operations that a cluster file needs. A `subject` of null means the whole registry. */
export interface SchemaStore {
  readonly parser: ParsedSchemas;
  /** Returns the versions of all subjects, without deleted versions. */
  versions(): Promise<readonly StoredSchema[]>;
  /** Returns the subject's own settings, or null if it has none. */
  config(subject: string | null): Promise<RegistryConfig | null>;
  /** Returns the settings that apply to a subject, including the inherited ones. */
  effectiveConfig(subject: string): Promise<RegistryConfig | null>;
  /** Lists the subjects and contexts that have their own config or mode; null if the registry cannot. */
  settingOwners(): Promise<SettingOwners | null>;
  /** Returns the mode that applies to a subject, such as READONLY; null if it is unknown. */
  mode(subject: string): Promise<string | null>;
  /**
   * Sets the compatibility level of a subject. A `level` of null removes the subject's settings, so that the registry's
   * defaults apply.
   */
  setLevel(subject: string | null, level: string | null): Promise<unknown>;
  register(version: NewVersion): Promise<unknown>;
  /** Soft-deletes a subject, so that its records stay readable. */
  remove(subject: string): Promise<unknown>;
}

/** Wraps a registry that runs in this process as a {@link SchemaStore}. */
export function storeOf(registry: Pick<Registry, "known" | "newest" | "change">): SchemaStore {
  return {
    parser: registry.known.schemas,
    async versions() {
      const { state } = await registry.newest();
      return state.subjects("without").flatMap((subject) => state.versions(subject, "without"));
    },
    config: (subject) => Promise.resolve(configOf(subject, registry.known, false)),
    effectiveConfig: (subject) => Promise.resolve(configOf(subject, registry.known, true)),
    settingOwners: () => Promise.resolve(registry.known.state.settingOwners),
    mode: (subject) => Promise.resolve(registry.known.state.modeFor(subject)),
    setLevel: (subject, compatibilityLevel) =>
      registry.change((basis) =>
        compatibilityLevel === null
          ? removeConfig(subject, basis)
          : changeConfig(subject, { compatibilityLevel }, basis)
      ),
    register: (version) =>
      registry.change((basis) =>
        register({ ...plainSchema(version), references: version.references }, basis)
      ),
    remove: (subject) => registry.change((basis) => deleteSubject(subject, basis, false)),
  };
}

/**
 * Creates an in-memory registry with the given versions and settings, for trying out changes. Changes made through
 * `store` are visible in `state`.
 */
export function trialRegistry(
  parser: ParsedSchemas,
  versions: readonly StoredSchema[],
  configs: ReadonlyMap<string | null, RegistryConfig | null>,
): {
  readonly state: RegistryState;
  readonly store: SchemaStore;
  find(version: NewVersion): Promise<StoredSchema | undefined>;
} {
  const state = new RegistryState();
  for (const one of versions) {
    // Drops the metadata and rules of each version. A cluster file cannot specify them, so they must not affect the
    // comparison with the file.
    const value = { ...one, metadata: null, ruleSet: null };
    state.apply({ type: "SCHEMA", subject: one.subject, version: one.version, value });
  }
  for (const [subject, config] of configs) {
    const kept = Object.entries(config ?? {}).filter(([name]) => /^(compatibility|normalize)/.test(name));
    state.apply({ type: "CONFIG", subject, value: config && Object.fromEntries(kept) });
  }
  const defaultLevel = configs.get(null)?.compatibilityLevel ?? "BACKWARD";
  const known: Basis = {
    state,
    schemas: parser,
    logger: silentLogger,
    defaultLevel,
    isStrict: false,
    maxBytes: Infinity,
  };
  const change = async <T>(decide: Decide<T>) => {
    const { records, result } = await decide(known);
    for (const record of records) state.apply(record);
    return result;
  };
  const find = (version: NewVersion) =>
    lookUp({ ...plainSchema(version), references: version.references }, known, "without").catch((error) => {
      // The schema is not registered, or is invalid. In the latter case, registering it reports the reason.
      if (error instanceof RegistryError) return undefined;
      throw error;
    });
  return { state, find, store: storeOf({ known, newest: () => Promise.resolve(known), change }) };
}
