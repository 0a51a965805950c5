/** The notes about the settings of a registry that an export lacks. */

import { isFields } from "../../../common/core/text/exact_json.ts";
import { subjectBehind } from "../../registry/subjects.ts";
import type { SchemaEntry, SettingOwners } from "./registry_api.ts";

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
