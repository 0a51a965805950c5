/**
 * Reads and changes the configs and modes of subjects and contexts. A null subject means the top-level settings
 * (`/config` and `/mode`). A change only returns the records for `_schemas`; `Registry.change` writes them.
 */

import { levelOf } from "./compatibility.ts";
import { refusals } from "../errors.ts";
import { MODES, type RegistryConfig, type RegistryRecord } from "../records.ts";
import { checkWritable } from "./register.ts";
import type { Basis, Decision } from "../registry.ts";
import { checkRules } from "./data_contract.ts";
import { contextPrefix, DEFAULT_CONTEXT, parseSubject } from "../subjects.ts";

/** Returns the settings of a subject, or null if it has none. With `inScope`, inherited settings also count. */
export function configOf(subject: string | null, basis: Basis, inScope: boolean): RegistryConfig | null {
  const { state, defaultLevel } = basis;
  const applied = state.configFor(subject ?? "");
  const found = inScope ? applied : state.config(subject);
  if (found === null && subject !== null && !inScope) return null;
  return { compatibilityLevel: applied?.compatibilityLevel ?? defaultLevel, ...found };
}

/** New values of settings. A null value removes that setting. */
export type ConfigChanges = { readonly [K in keyof RegistryConfig]: RegistryConfig[K] | null };

/** Applies `changes` to the settings of a subject, and returns all its settings after the change. */
export function changeConfig(
  subject: string | null,
  changes: ConfigChanges,
  basis: Basis,
): Decision<RegistryConfig> {
  const { compatibilityLevel = null, compatibilityPolicy } = changes;
  if (!/^(?:STRICT|LENIENT)$/i.test(compatibilityPolicy ?? "STRICT")) throw refusals.invalidPolicy();
  const level = compatibilityLevel === null ? null : levelOf(compatibilityLevel);
  if (level === null && compatibilityLevel !== null) throw refusals.invalidLevel();
  checkRules(changes.defaultRuleSet);
  checkRules(changes.overrideRuleSet);
  if (subject !== null) checkWritable(subject, basis);
  const all = Object.entries({
    ...basis.state.config(subject),
    ...changes,
    ...(level === null ? {} : { compatibilityLevel: level }),
  });
  const value: RegistryConfig = Object.fromEntries(all.filter(([, setting]) => setting !== null));
  return { records: [{ type: "CONFIG", subject, value }], result: value };
}

/** Removes a subject's own settings, so that it inherits settings again. Returns the removed settings. */
export function removeConfig(subject: string | null, basis: Basis): Decision<RegistryConfig> {
  const result = configOf(subject, basis, false);
  if (result === null) throw refusals.noSubject(subject!);
  if (subject !== null) checkWritable(subject, basis);
  const isSet = basis.state.config(subject) !== null;
  return { records: isSet ? [{ type: "CONFIG", subject, value: null }] : [], result };
}

/**
 * Returns the subject's own mode. With `inScope`, returns the effective mode, which may be inherited. A top-level
 * READONLY_OVERRIDE wins in both cases.
 */
export function modeOf(subject: string | null, { state }: Basis, inScope: boolean): string | null {
  if (inScope || state.mode(null) === "READONLY_OVERRIDE") return state.modeFor(subject ?? "");
  return state.mode(subject) ?? (subject === null ? "READWRITE" : null);
}

/**
 * Sets the mode of a subject, or removes the mode if `name` is null. Switching to IMPORT fails if schemas exist, unless
 * `isForced` is set. Without `isForced`, the switch also removes the soft-deleted subjects in its scope permanently.
 */
export function changeMode(
  subject: string | null,
  name: string | null,
  basis: Basis,
  isForced: boolean,
): Decision<string | null> {
  if (name === null) return { records: withoutMode(subject, basis), result: null };
  const mode = name.toUpperCase();
  if (!MODES.some((one) => one === mode)) throw refusals.invalidMode();
  const records: RegistryRecord[] = [{ type: "MODE", subject, value: { mode } }];
  if (mode === "IMPORT" && modeOf(subject, basis, true) !== "IMPORT" && !isForced) {
    if (basis.state.subjects("without", subject).length > 0) {
      throw refusals.notPermitted("Cannot import since found existing subjects");
    }
    records.unshift(basis.state.usedIds, { type: "CLEAR_SUBJECT", subject, value: {} });
  }
  return { records, result: mode };
}

/**
 * Removes a subject's own mode, so that it inherits the mode again. Returns the removed mode. For a context,
 * `isRecursive` also removes the modes of its subjects.
 */
export function removeMode(
  subject: string | null,
  basis: Basis,
  isRecursive: boolean,
): Decision<string | null> {
  const result = modeOf(subject, basis, false);
  const { context, name } = parseSubject(subject ?? "");
  if (name === "" && isRecursive) {
    const all = basis.state.withModesIn(context);
    return { records: all.flatMap((one) => withoutMode(one, basis)), result };
  }
  if (result === null) throw refusals.noSubject(subject!);
  return { records: withoutMode(subject, basis), result };
}

function withoutMode(subject: string | null, { state }: Basis): RegistryRecord[] {
  return state.mode(subject) === null ? [] : [{ type: "MODE", subject, value: null }];
}

/** Returns the registry records that remove the config and the mode of a deleted subject or context. */
export function withoutSettings(subject: string, basis: Basis): RegistryRecord[] {
  const hasConfig = basis.state.config(subject) !== null;
  return [
    ...withoutMode(subject, basis),
    ...(hasConfig ? [{ type: "CONFIG", subject, value: null } as const] : []),
  ];
}

/** Deletes an empty context and its settings. Deleting an unknown context succeeds. */
export function deleteContext(context: string, basis: Basis): Decision<null> {
  const { state } = basis;
  if (context === DEFAULT_CONTEXT) throw refusals.notPermitted("The default context cannot be deleted");
  const subject = contextPrefix(context);
  if (state.subjects("with", subject).length > 0) throw refusals.contextNotEmpty(context);
  const records: RegistryRecord[] = [
    ...withoutSettings(subject, basis),
    ...(state.contexts.includes(context) ? [{ type: "CONTEXT", context, value: null } as const] : []),
  ];
  return { records, result: null };
}
