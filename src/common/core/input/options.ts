/** Checks the arguments and options of public functions, because programs may run without a type check. */

import { UsageError } from "../errors.ts";
import type { Rule } from "./rules.ts";
import { nameHint } from "./suggest.ts";

/**
 * Builds the error message for an invalid value. The message never shows the content of an object or the value of a
 * secret.
 */
function invalid(name: string, value: unknown, expected: string): string {
  const isShown = (Object(value) !== value && !/pass(word|phrase)|key$|configs/.test(name)) || value === "";
  const found = isShown
    ? typeof value === "string" ? `"${value}"` : String(value)
    : `of type ${typeof value}`;
  return `${name} is ${found}; expected ${expected}`;
}

/** Throws {@link UsageError} if the rule does not accept the value. */
export function checkValue(name: string, value: unknown, [expected, accepts]: Rule): void {
  if (!accepts(value)) throw new UsageError(invalid(name, value, expected));
}

/** Like {@link checkFields}, for options that may hold secrets: a string in their place is not shown. */
export function checkOptions(call: string, options: object, rules: Readonly<Record<string, Rule>>): void {
  if (typeof options === "string") {
    throw new UsageError(`${call}: the options must be an object, not a string`);
  }
  checkFields(call, options, rules, invalid);
}

/**
 * Throws {@link UsageError} unless `options` is an object with known names and valid values. Undefined counts as left
 * out. This runs for every record, so it builds messages only on failure.
 */
export function checkFields(
  call: string,
  options: unknown,
  rules: Readonly<Record<string, Rule>>,
  describeInvalid: typeof invalid,
): void {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    const found = typeof options === "function" ? "a function" : JSON.stringify(options);
    throw new UsageError(
      `${call}: the options must be an object, but got ${found}; the supported options are ` +
        Object.keys(rules).join(", "),
    );
  }
  for (const name of Object.keys(options)) {
    if (!Object.hasOwn(rules, name)) {
      throw new UsageError(`${call}: unknown option "${name}"; ${nameHint(name, Object.keys(rules))}`);
    }
    const { 0: expected, 1: accepts } = rules[name]!;
    const value = options[name as keyof object];
    if (value !== undefined && !accepts(value)) {
      throw new UsageError(`${call}: ${describeInvalid(name, value, expected)}`);
    }
  }
}

/** Throws {@link UsageError} if a call has more than `most` arguments. */
export function checkArguments(operator: string, given: ArrayLike<unknown>, most: number): void {
  const extra = Array.from(given).findLastIndex((one) => one !== undefined) + 1 - most;
  if (extra <= 0) return;
  throw new UsageError(
    `${operator}: too many arguments; expected at most ${most}. "sluice help stream-reference" says where each option goes`,
  );
}
