/**
 * Handles config names that contain a part chosen by the operator. That part is a listener name, as in
 * `listener.name.internal.ssl.keystore.location` (KIP-103), the id of an encryption key pair, or the topic prefix of a
 * policy.
 */

const prefixed = /^listener\.name\.[^.]+\.(.+)$/;
const mechanism = /^(?:gssapi|plain|scram-sha-256|scram-sha-512|oauthbearer)\.(.+)$/;
const keyPair = /^(rsm\.config\.encryption\.key\.pairs)\.[^.]+\.((?:public|private)\.key\.file)$/;

export const POLICY_CONFIG_START = "topic.policy.";
/** The row of the config table that stands for all topic policies. */
export const POLICY_CONFIG = "topic.policy.PREFIX";

/** Returns the topic prefix, which may be empty, in the name of a policy config; null for any other config. */
export function policyPrefixOf(name: string): string | null {
  return name.startsWith(POLICY_CONFIG_START) ? name.slice(POLICY_CONFIG_START.length) : null;
}

/**
 * Removes the listener prefix and the SASL mechanism prefix from a config name. In the name of a config for an
 * encryption key pair, replaces the pair's id with "ID". All topic policies have the base name {@link POLICY_CONFIG}.
 */
export function baseName(name: string): string {
  if (name.startsWith(POLICY_CONFIG_START)) return POLICY_CONFIG;
  if (name.startsWith("rsm.")) return name.replace(keyPair, "$1.ID.$2");
  const rest = prefixed.exec(name)?.[1];
  if (rest === undefined) return name;
  return mechanism.exec(rest)?.[1] ?? rest;
}
