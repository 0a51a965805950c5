/** Validates the rules of a schema or of a subject's settings. Clients apply the rules and rely on this validation. */

import { entryOf } from "../../../common/core/collections/tables.ts";
import { listsOf } from "./data_contract.ts";
import { refusals } from "../errors.ts";
import type { Rule, RuleSet } from "../records.ts";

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
