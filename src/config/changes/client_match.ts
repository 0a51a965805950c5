/** Selects the clients of a client metrics subscription (KIP-714): `TRAIT=PATTERN`, with a Java pattern. */

const traits: readonly string[] = [
  ...["client_instance_id", "client_id", "client_software_name", "client_software_version"],
  ...["client_source_address", "client_source_port"],
];

/** Java's pattern syntax that JavaScript lacks, with a similar replacement. */
const ofJava: readonly (readonly [RegExp, string])[] = [
  [/\\Q.*?(\\E|$)/gs, "x"],
  [/\\[^a-zA-Z0-9]/g, "x"],
  [/\\[pP](\{\w+\}|\w)|\\[aAeGhHRXzZ]/g, "x"],
  [/\(\?[idmsuxU-]+\)/g, ""],
  [/\(\?([idmsuxU-]+:|>)/g, "(?:"],
  [/([*+?}])\+/g, "$1"],
];

/** Whether Kafka accepts an entry of the config `match`: an invalid entry would stop Kafka when it loads the config. */
export function isClientMatch(entry: string): boolean {
  const [trait, pattern, ...more] = entry.split("=").map((part) => part.trim());
  if (!traits.includes(trait!) || !pattern || more.length > 0) return false;
  const text = ofJava.reduce((before, [from, to]) => before.replace(from, to), pattern);
  try {
    new RegExp(text, "u");
    return true;
  } catch {
    return false;
  }
}
