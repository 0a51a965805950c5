/**
 * Merges and compares data contracts, which is Confluent's term for the metadata and rules of a schema. A schema
 * inherits them from its previous version and from the settings of its subject.
 */

import { entryOf } from "../../../common/core/collections/tables.ts";
import { isFields } from "../../../common/core/text/exact_json.ts";
import { refusals } from "../errors.ts";
import type { Metadata, RegistryConfig, Rule, RuleSet, StoredSchema } from "../records.ts";

/**
 * The metadata property that holds the version number. It lets users register versions that are otherwise identical.
 */
const VERSION = "confluent:version";

type Contract = Pick<StoredSchema, "metadata" | "ruleSet">;

/** Describes the version that a schema is about to be registered as. */
export interface ComingVersion {
  readonly number: number;
  /** Whether the client specified a version number in its request. */
  readonly isAsked: boolean;
}

/**
 * Returns the effective metadata and rules of a schema. Three sources are merged, from lowest to highest precedence:
 * 1. The subject's defaults.
 * 2. The schema's own metadata and rules. A schema without them inherits them from the previous version.
 * 3. The subject's overrides.
 *
 * `version` is null for a lookup, which registers nothing.
 */
export function contractOf(
  own: Contract,
  previous: Contract | undefined,
  config: RegistryConfig | null,
  version: ComingVersion | null,
): Contract {
  const metadata = merged(
    [config?.defaultMetadata, own.metadata ?? previous?.metadata, config?.overrideMetadata],
    mergeMetadata,
  );
  const ruleSet = merged(
    [config?.defaultRuleSet, own.ruleSet ?? previous?.ruleSet, config?.overrideRuleSet],
    mergeRules,
  );
  const storesVersionProperty = version !== null &&
    (version.isAsked || metadata?.properties?.[VERSION] !== undefined);
  if (!storesVersionProperty) return { metadata, ruleSet };
  const properties = { ...metadata?.properties, [VERSION]: String(version.number) };
  return { metadata: { ...metadata, properties }, ruleSet };
}

/** Returns each list of rules in a rule set as a pair: the name of the list, and its rules. */
export function listsOf(ruleSet: RuleSet | null | undefined): [name: string, rules: readonly Rule[]][] {
  return Object.entries(ruleSet ?? {}).flatMap(([name, list]) =>
    Array.isArray(list) ? [[name, list.filter(isFields)]] : []
  );
}

/** Builds a rule set from `fields`, omitting null values and empty lists. */
export function ruleSetOf(fields: RuleSet): RuleSet {
  return Object.fromEntries(
    Object.entries(fields).filter(([, one]) => one !== null && !(Array.isArray(one) && one.length === 0)),
  );
}

/** Whether the client's schema (`sent`) has the same metadata and rules as a stored version (`one`). */
export function isSameContract(sent: Contract, one: Contract): boolean {
  return textOf(sent.ruleSet) === textOf(one.ruleSet) && textOf(sent.metadata) === textOf(one.metadata);
}

/**
 * Like {@link isSameContract}, except for the metadata property `confluent:version`. If the client sent that property,
 * it is compared with the stored version number, `one.version`, and not with the stored property.
 */
export function isSameButForNumber(sent: Contract, one: Contract & Pick<StoredSchema, "version">): boolean {
  const number = sent.metadata?.properties?.[VERSION];
  if (number !== undefined && number !== String(one.version)) return false;
  const without = ({ metadata, ruleSet }: Contract): Contract => {
    const { [VERSION]: _, ...properties } = metadata?.properties ?? {};
    return { metadata: { ...metadata, properties }, ruleSet };
  };
  return isSameContract(without(sent), without(one));
}

/** Serializes metadata or a rule set for comparison, omitting empty fields. */
function textOf(part: Metadata | RuleSet | null): string {
  const entries = Object.entries(part ?? {}).filter(([, value]) => value && Object.keys(value).length > 0);
  return JSON.stringify(Object.fromEntries(entries));
}

function merged<T extends object>(
  parts: readonly (T | null | undefined)[],
  merge: (a: T, b: T) => T,
): T | null {
  const given = parts.filter((one) => one !== null && one !== undefined);
  return given.length === 0 ? null : given.reduce((a, b) => merge(a, b));
}

function mergeMetadata(a: Metadata, b: Metadata): Metadata {
  const sensitive = [...new Set([...a.sensitive ?? [], ...b.sensitive ?? []])];
  return {
    ...(a.tags || b.tags ? { tags: { ...a.tags, ...b.tags } } : {}),
    ...(a.properties || b.properties ? { properties: { ...a.properties, ...b.properties } } : {}),
    ...(sensitive.length === 0 ? {} : { sensitive }),
  };
}

/** Merges two rule sets. A rule in `b` replaces the rule with the same name in `a`. */
export function mergeRules(a: RuleSet, b: RuleSet): RuleSet {
  const older = new Map(listsOf(a));
  const lists = listsOf(b).map(([kind, newer]) => {
    const names = new Set(newer.map(({ name }) => name));
    return [kind, [...(older.get(kind) ?? []).filter(({ name }) => !names.has(name)), ...newer]];
  });
  return { ...a, ...b, ...Object.fromEntries(lists) };
}

// Validates the rules of a schema or of a subject's settings. Clients apply the rules and rely on this validation.

const MAX_NAME_LENGTH = 64;
const NAME = /^[\p{L}_][\p{L}\p{Nd}_ -]*$/u;
/** The valid rule modes for each list of a rule set. */
const MODES: Readonly<Record<string, readonly string[]>> = {
  migrationRules: ["UPGRADE", "DOWNGRADE", "UPDOWN"],
  domainRules: ["WRITE", "READ", "WRITEREAD"],
  encodingRules: ["WRITE", "READ", "WRITEREAD"],
};

/** Throws `RegistryError` for rules that clients could not apply. */
export function checkRules(rules: RuleSet | null | undefined): void {
  const names = new Set<string>();
  for (const [list, ofList] of listsOf(rules)) {
    for (const rule of ofList) {
      const { name = "" } = rule;
      if (names.has(name)) throw refusals.invalidRules(`Found rule with duplicate name '${name}'`);
      names.add(name);
      checkRule(rule, entryOf(MODES, list) ?? []);
    }
  }
}

function checkRule({ name = "", type, mode, onSuccess, onFailure }: Rule, modes: readonly string[]): void {
  if (name === "") throw refusals.invalidRules("Missing rule name");
  if (name.length > MAX_NAME_LENGTH) {
    throw refusals.invalidRules(
      `Rule name '${name}' is too long; expected at most ${MAX_NAME_LENGTH} characters`,
    );
  }
  if (!NAME.test(name)) {
    throw refusals.invalidRules(
      `Illegal rule name '${name}'; expected letters, digits, "_", "-" and spaces after a letter or "_"`,
    );
  }
  if (!type) throw refusals.invalidRules(`Missing rule type in rule '${name}'`);
  // A rule may omit its mode. Clients then use a valid default mode.
  if (mode !== undefined && !modes.includes(mode)) {
    throw refusals.invalidRules(`Invalid mode ${mode} in rule '${name}'; expected ${modes.join(", ")}`);
  }
  const hasTwoActions = [onSuccess, onFailure].some((action) => action?.includes(","));
  if (hasTwoActions && mode !== undefined && !/^(?:WRITEREAD|UPDOWN)$/.test(mode)) {
    throw refusals.invalidRules(
      `Rule '${name}' has two actions, but mode ${mode} allows only one`,
    );
  }
}
