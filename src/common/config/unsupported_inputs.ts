/** The rule for security inputs that Sluice cannot honour, on nodes and in clients: refuse, unless told to ignore. */

import { UsageError } from "../core/errors.ts";
import type { Definition } from "./definition.ts";
import { brokerAreas, brokerTable, definitionIn } from "./table.ts";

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

/** The configs about security outside the areas of that name. */
const OTHER_SECURITY_CONFIGS = [
  "listener.security.protocol.map",
  "security.inter.broker.protocol",
  "http.login",
  "http.tls",
];

export function isSecurityConfig(name: string): boolean {
  return Object.hasOwn(brokerAreas.Security, name) || Object.hasOwn(brokerAreas.SASL, name) ||
    OTHER_SECURITY_CONFIGS.includes(name) || definitionIn(brokerTable, name)?.builtIn !== undefined;
}
