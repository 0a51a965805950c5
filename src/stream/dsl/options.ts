/**
 * Validates the options and arguments of stream operators at run time, because applications run without a type check.
 */

import { checkFields } from "../../common/core/input/options.ts";
import { ANY, type Rule } from "../../common/core/input/rules.ts";

export const SERDE_OPTIONS = ["key", "value"] as const;
export const STORE_OPTIONS = [...SERDE_OPTIONS, "store"] as const;
export const HISTORY_OPTIONS = [...STORE_OPTIONS, "history"] as const;

/** The expected `typeof` of each option that is not validated elsewhere. */
const types: Readonly<Record<string, string>> = {
  store: "string",
  name: "string",
  partitions: "number",
  maxRecords: "number",
  maxBytes: "number",
  partitioner: "function",
  stores: "object",
};

/**
 * Returns the options. Throws {@link UsageError} when they are not an object, contain a name that is not in `known`, or
 * have a value of the wrong type.
 */
export function checked<T>(operator: string, options: T, known: readonly string[]): T {
  const rules = Object.fromEntries(known.map((name) => [name, ruleOf(name)]));
  checkFields(
    operator,
    options,
    rules,
    (name, value, expected) => `option ${name} has the type ${typeof value}; expected ${expected}`,
  );
  return options;
}

function ruleOf(name: string): Rule {
  const type = types[name];
  return type === undefined ? ANY : [type, (value) => String(typeof value) === type];
}
