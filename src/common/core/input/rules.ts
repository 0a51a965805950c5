/**
 * Rules for values from outside: the calls of the client, the options of streams, the inputs of operations (from REST,
 * commands and cluster files) and the bodies of the schema registry.
 *
 * Each of those converts its input, tests it with a rule, and builds its own error message.
 */

/** The allowed values: a description for errors, and the test. */
export type Rule = readonly [expected: string, accepts: (value: unknown) => boolean];

export const STRING: Rule = ["a string", (value) => typeof value === "string"];
export const TEXT: Rule = ["a non-empty string", (value) => typeof value === "string" && value !== ""];
export const BOOLEAN: Rule = ["true or false", (value) => typeof value === "boolean"];
export const FUNCTION: Rule = ["a function", (value) => typeof value === "function"];
/** Accepts any value. It is used for options that are validated elsewhere. */
export const ANY: Rule = ["anything", () => true];

export function oneOf(...values: readonly string[]): Rule {
  return [values.join(" or "), (value) => values.includes(value as string)];
}

export function integer(least: number, most: number): Rule {
  const accepts = (value: number) => Number.isInteger(value) && value >= least && value <= most;
  return [`an integer from ${least} to ${most}`, accepts as Rule[1]];
}

/** The same rule with another description. */
export function described(expected: string, [, accepts]: Rule): Rule {
  return [expected, accepts];
}
