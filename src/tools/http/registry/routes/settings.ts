/** The schema registry's handlers for `/config`, `/mode` and `/compatibility`. */

import { incompatibilities } from "../../../registry/changes/compatibility.ts";
import { INVALID_SCHEMA, refusals, RegistryError } from "../../../registry/errors.ts";
import type { RegistryConfig, StoredSchema } from "../../../registry/records.ts";
import { candidateOf } from "../../../registry/changes/sent.ts";
import {
  changeConfig,
  changeMode,
  type ConfigChanges,
  configOf,
  modeOf,
  removeConfig,
  removeMode,
} from "../../../registry/changes/settings.ts";
import {
  fieldsIn,
  flag,
  newSubjectIn,
  type RegistryRequest,
  schemaIn,
  subjectIn,
  versionIn,
} from "../request.ts";
import { metadataIn, ruleSetIn } from "../contract.ts";
import { flagIn, textIn } from "../fields.ts";
import { demandChange, demandDescribe, isShared, maySee, maySeeShared } from "../permissions.ts";

/** Returns the subject or context in the request's path; null if the request is for the global settings. */
function scopeOf(request: RegistryRequest, subjectOf = subjectIn): string | null {
  return request.params["subject"] === undefined ? null : subjectOf(request) || null;
}

/**
 * Lists the subjects and contexts that have their own config or mode. Confluent's API has no such route, so an export
 * would miss the settings of subjects without versions. `hidesShared` spares a client a request that would be denied.
 */
export async function listOwners({ registry, sender }: RegistryRequest): Promise<object> {
  const { configs, modes } = (await registry.newest()).state.settingOwners;
  const isSeen = (subject: string | null) =>
    isShared(subject) ? maySeeShared(sender) : maySee(sender, subject!);
  return {
    configs: configs.filter(isSeen),
    modes: modes.filter(isSeen),
    ...!maySeeShared(sender) && { hidesShared: true },
  };
}

export async function getConfig(request: RegistryRequest): Promise<RegistryConfig> {
  const subject = scopeOf(request);
  demandDescribe(request.sender, subject);
  const config = configOf(subject, await request.registry.newest(), flag(request, "defaultToGlobal"));
  if (config === null) throw refusals.noSubjectLevel(subject!);
  return config;
}

export async function putConfig(request: RegistryRequest): Promise<object> {
  const subject = scopeOf(request, newSubjectIn);
  demandChange(request.sender, subject);
  const changes = changesIn(request);
  const config = await request.change((basis) => changeConfig(subject, changes, basis));
  const { compatibilityLevel, ...others } = config;
  if (compatibilityLevel === undefined) return others;
  return { compatibility: changes.compatibilityLevel ?? compatibilityLevel, ...others };
}

/**
 * Parses the settings that a request body changes; null resets a setting. The body's field `compatibility` becomes
 * `compatibilityLevel`.
 */
function changesIn(request: RegistryRequest): ConfigChanges {
  const body = fieldsIn(request);
  const settings: ConfigChanges = {
    compatibilityLevel: textIn(body, "compatibility") ?? textIn(body, "compatibilityLevel"),
    normalize: flagIn(body, "normalize"),
    validateFields: flagIn(body, "validateFields"),
    validateNewSchemas: flagIn(body, "validateNewSchemas"),
    validateRules: flagIn(body, "validateRules"),
    aliasForDeks: textIn(body, "aliasForDeks"),
    alias: textIn(body, "alias"),
    compatibilityGroup: textIn(body, "compatibilityGroup"),
    compatibilityPolicy: textIn(body, "compatibilityPolicy"),
    defaultMetadata: metadataIn(body, "defaultMetadata"),
    overrideMetadata: metadataIn(body, "overrideMetadata"),
    defaultRuleSet: ruleSetIn(body, "defaultRuleSet"),
    overrideRuleSet: ruleSetIn(body, "overrideRuleSet"),
  };
  const named = new Set(
    Object.keys(body).map((name) => name === "compatibility" ? "compatibilityLevel" : name),
  );
  return Object.fromEntries(Object.entries(settings).filter(([name]) => named.has(name)));
}

export async function deleteConfig(request: RegistryRequest): Promise<RegistryConfig> {
  const subject = scopeOf(request);
  demandChange(request.sender, subject);
  return await request.change((basis) => removeConfig(subject, basis));
}

export async function getMode(request: RegistryRequest): Promise<object> {
  const subject = scopeOf(request);
  demandDescribe(request.sender, subject);
  const mode = modeOf(subject, await request.registry.newest(), flag(request, "defaultToGlobal"));
  if (mode === null) throw refusals.noSubjectMode(subject!);
  return { mode };
}

export async function putMode(request: RegistryRequest): Promise<object> {
  const subject = scopeOf(request, newSubjectIn);
  demandChange(request.sender, subject);
  const fields = fieldsIn(request);
  const name = "mode" in fields ? textIn(fields, "mode") : "";
  const isForced = flag(request, "force");
  await request.change((basis) => changeMode(subject, name, basis, isForced));
  return { mode: name };
}

export async function deleteMode(request: RegistryRequest): Promise<object> {
  const subject = scopeOf(request);
  demandChange(request.sender, subject);
  const isRecursive = flag(request, "recursive");
  return { mode: await request.change((basis) => removeMode(subject, basis, isRecursive)) };
}

/**
 * Tests whether a schema is compatible with one given version, or with all versions that the subject's compatibility
 * level covers.
 */
export async function testCompatibility(request: RegistryRequest): Promise<object> {
  const subject = subjectIn(request);
  demandDescribe(request.sender, subject);
  const version = request.params["version"] === undefined ? null : versionIn(request);
  const sent = schemaIn(request, subject);
  const basis = await request.registry.newest();
  const isVerbose = flag(request, "verbose");
  let candidate;
  try {
    candidate = await candidateOf(sent, basis);
  } catch (error) {
    if (!isVerbose || !(error instanceof RegistryError) || error.code !== INVALID_SCHEMA) throw error;
    return { is_compatible: false, messages: [error.message] };
  }
  let versions: readonly StoredSchema[] = basis.state.versions(subject, "without");
  if (version !== null) {
    const one = basis.state.version(subject, version);
    if (one === undefined && version !== "latest") throw refusals.noVersion(version);
    versions = one === undefined ? [] : [one];
  }
  const messages = await incompatibilities(candidate, versions, basis);
  return { is_compatible: messages.length === 0, ...(isVerbose ? { messages } : {}) };
}
