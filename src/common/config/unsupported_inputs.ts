/** The rule for security inputs that Sluice cannot honour, on nodes and in clients: refuse, unless told to ignore. */

import { UsageError } from "../core/errors.ts";
import type { Definition } from "./definition.ts";

const IGNORED_INPUTS = "security.ignored.inputs";

/** An input that asks for a protection which Sluice cannot give. */
export interface UnsupportedInput {
  /** The name as the user wrote it: a config, an environment variable or a Java system property. */
  readonly name: string;
  /** What is wrong, and what to use instead. */
  readonly reason: string;
}

export class UnsupportedInputsError extends UsageError {}

/**
 * Returns the inputs that `ignored` names. Throws {@link UnsupportedInputsError} with a line for each of the other
 * inputs.
 */
export function refuseUnsupported(
  inputs: readonly UnsupportedInput[],
  ignored: readonly string[],
): UnsupportedInput[] {
  const unique = [...new Map(inputs.map((one) => [`${one.name} ${one.reason}`, one])).values()];
  const refused = unique.filter(({ name }) => !ignored.includes(name));
  if (refused.length === 0) return unique;
  const names = new Set([...ignored, ...refused.map(({ name }) => name)]);
  throw new UnsupportedInputsError([
    ...refused.map(({ name, reason }) => `${name}: ${reason}`),
    `To accept the loss of protection instead, set ${IGNORED_INPUTS}=${[...names].join()}`,
  ].join("\n"));
}

/** Returns a config as an unsupported input if it selects Java code that Sluice does not have built in. */
export function unsupportedCode(name: string, text: string, { builtIn }: Definition): UnsupportedInput[] {
  const value = text.trim();
  if (builtIn === undefined || value === "") return [];
  if (builtIn.values.some((one) => one.toLowerCase() === value.toLowerCase())) return [];
  return [{ name, reason: `Sluice does not run Java, so it cannot use "${value}"; ${builtIn.instead}` }];
}
