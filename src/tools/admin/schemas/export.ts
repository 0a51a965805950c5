/**
 * Reads the data for `sluice schema export` from a registry: the schema versions, their configs, and the highest schema
 * ids.
 */

import { isFields } from "../../../common/core/text/exact_json.ts";
import { contextOf, contextPrefix, DEFAULT_CONTEXT, subjectBehind } from "../../registry/subjects.ts";
import {
  levelOf,
  type RegistryApi,
  type SchemaEntry,
  type SchemaVersion,
  type SettingOwners,
  settingOwnersOf,
  settingPath,
  unlessMissing,
} from "./registry_api.ts";
import { compareVersions, readSubjects, type SubjectConfig, type SubjectContent } from "./registry_reader.ts";

/**
 * One line of a schema export. Each line repeats the settings of its subject and registry context, so that any subset
 * of the lines can be imported. The fields below are optional because earlier Sluice releases did not export them.
 */
export interface ExportedSchema extends SchemaVersion {
  /** The subject's own config, as `GET /config/{subject}` returns it. */
  readonly config?: SubjectConfig | undefined;
  /** The default compatibility level of this schema's registry context. It applies to subjects that set no level. */
  readonly defaultLevel?: string | undefined;
  /**
   * The highest schema id ever assigned in this schema's registry context, including the ids of permanently deleted
   * schemas.
   */
  readonly maxId?: number | undefined;
}

/** Returns the versions of the subjects that start with `prefix`, sorted by id. */
export async function exportSchemas(registry: RegistryApi, prefix: string): Promise<ExportedSchema[]> {
  const { hidesShared = false } = await settingOwnersOf(registry) ?? {};
  return await exportOf(registry, await readSubjects(registry, prefix), { hidesShared });
}

/** Turns subjects that were read from `registry` into the lines of an export. */
export async function exportOf(
  registry: RegistryApi,
  subjects: ReadonlyMap<string, SubjectContent>,
  { hidesShared = false } = {},
): Promise<ExportedSchema[]> {
  const versions = [...subjects.values()].flatMap((one) => one.versions).sort(compareVersions);
  const exported: ExportedSchema[] = [];
  for (const [context, inContext] of Map.groupBy(versions, ({ subject }) => contextOf(subject))) {
    // A team may not read the default level, but sees it on a subject without a level. Other subjects do not need it.
    const owner = hidesShared
      ? inContext.find(({ subject }) => subjects.get(subject)!.config?.compatibilityLevel === undefined)
        ?.subject
      : context === DEFAULT_CONTEXT
      ? null
      : contextPrefix(context);
    const defaultLevel = owner === undefined ? undefined : await levelOf(registry, owner);
    const maxId = await maxIdOf(registry, inContext[0]!);
    for (const one of inContext) {
      exported.push({ ...one, config: subjects.get(one.subject)!.config, defaultLevel, maxId });
    }
  }
  return exported.sort((a, b) => a.id - b.id);
}

/** Names the settings that `exported`, the export for `prefix`, lacks. Its lines have only those of their versions. */
export async function omissionsOf(
  registry: RegistryApi,
  { prefix, exported }: { readonly prefix: string; readonly exported: readonly ExportedSchema[] },
): Promise<string[]> {
  const owners = await settingOwnersOf(registry);
  const isWanted = (name: string | null) => (name ?? "").startsWith(prefix);
  const subjects = new Set<string | null>(exported.map(({ subject }) => subject));
  const contexts = new Set(exported.map(({ subject }) => contextPrefix(contextOf(subject)) || null));
  const notes = omittedOwners(owners && { ...owners, modes: owners.modes.filter(isWanted) });
  for (const name of owners?.configs.filter((one) => isWanted(one) && !subjects.has(one)) ?? []) {
    const config = await unlessMissing<SubjectConfig>(registry.ask("GET", settingPath("config", name)));
    notes.push(...omittedSettings(name, config, contexts.has(name) ? ["compatibilityLevel"] : []));
  }
  return [...notes, ...encryptedSubjects(exported).map((name) => `subject "${name}": ${KEYS_NOT_COPIED}`)];
}

/**
 * Returns the highest schema id ever assigned in the registry context of the given schema; undefined if the registry
 * does not report it.
 */
export async function maxIdOf(
  registry: RegistryApi,
  { id, subject }: SchemaEntry,
): Promise<number | undefined> {
  const path = `/schemas/ids/${id}?${new URLSearchParams({ subject, fetchMaxId: "true" })}`;
  return (await unlessMissing<{ readonly maxId?: number }>(registry.ask("GET", path)))?.maxId;
}

// The notes about the settings of a registry that an export lacks.

const ownerText = (subject: string | null) => subject === null ? "the registry" : `"${subject}"`;

/** Names the settings in `config` that are not `exported`; no note if there is none. */
export function omittedSettings(
  subject: string | null,
  config: { readonly alias?: string } | null | undefined,
  exported: readonly string[],
): string[] {
  const names = Object.keys(config ?? {}).filter((name) => !exported.includes(name)).map((name) =>
    name === "alias" && subject !== null ? `alias of "${subjectBehind(subject, config)}"` : name
  );
  if (names.length === 0) return [];
  return [`these settings of ${ownerText(subject)} are not exported: ${names.join(", ")}`];
}

/** Names the modes, which no export has, or says that the registry does not list its settings. */
export function omittedOwners(owners: SettingOwners | null): string[] {
  if (owners === null) {
    return [
      "modes, and the settings of subjects without versions, are not exported: this registry cannot list them",
    ];
  }
  return owners.modes.map((subject) => `the mode of ${ownerText(subject)} is not exported`);
}

export const KEYS_NOT_COPIED =
  "it has an encryption rule, but the keys are not copied, so consumers still need the source's key registry";

/** The subjects with a rule that encrypts fields or whole payloads. */
export function encryptedSubjects(entries: readonly SchemaEntry[]): string[] {
  const isEncryption = (rule: unknown) => isFields(rule) && String(rule["type"]).startsWith("ENCRYPT");
  const encrypted = entries.filter(({ ruleSet }) =>
    isFields(ruleSet) && Object.values(ruleSet).flat().some(isEncryption)
  );
  return [...new Set(encrypted.map(({ subject }) => subject))];
}
