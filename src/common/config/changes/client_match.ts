/**
 * Parses and validates the entries that select the clients of a client metrics subscription (KIP-714). Each is
 * `TRAIT=PATTERN`, where a trait is a client attribute such as `client_id`, and the pattern is a Java regular
 * expression.
 */

export const CLIENT_TRAITS: readonly string[] = [
  "client_instance_id",
  "client_id",
  "client_software_name",
  "client_software_version",
  "client_source_address",
  "client_source_port",
];

/**
 * Replacements for Java regular expression syntax that JavaScript lacks, so that a Java pattern can be checked with
 * `RegExp`.
 */
const JAVA_SYNTAX_REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [/\\Q.*?(\\E|$)/gs, "x"],
  [/\\[^a-zA-Z0-9]/g, "x"],
  [/\\[pP](\{\w+\}|\w)|\\[aAeGhHRXzZ]/g, "x"],
  [/\(\?[idmsuxU-]+\)/g, ""],
  [/\(\?([idmsuxU-]+:|>)/g, "(?:"],
  [/([*+?}])\+/g, "$1"],
];

/** Splits an element of the config `match`. Returns null unless it has a known trait and a pattern. */
export function parseClientMatch(entry: string): { readonly trait: string; readonly pattern: string } | null {
  const [trait = "", pattern = "", ...more] = entry.split("=").map((part) => part.trim());
  return CLIENT_TRAITS.includes(trait) && pattern !== "" && more.length === 0 ? { trait, pattern } : null;
}

/**
 * Whether Kafka would accept `entry` as an element of the config `match`. An invalid entry must not be stored, because
 * a Kafka broker would stop when it loads the entry.
 */
export function isClientMatch(entry: string): boolean {
  const pattern = parseClientMatch(entry)?.pattern;
  if (pattern === undefined) return false;
  const text = JAVA_SYNTAX_REPLACEMENTS.reduce((before, [from, to]) => before.replace(from, to), pattern);
  try {
    new RegExp(text, "u");
    return true;
  } catch {
    return false;
  }
}
