/**
 * Handles config names that contain a part chosen by the operator. That part is a listener name, as in
 * `listener.name.internal.ssl.keystore.location` (KIP-103), or the id of an encryption key pair.
 */

const prefixed = /^listener\.name\.[^.]+\.(.+)$/;
const mechanism = /^(?:gssapi|plain|scram-sha-256|scram-sha-512|oauthbearer)\.(.+)$/;
const keyPair = /^(rsm\.config\.encryption\.key\.pairs)\.[^.]+\.((?:public|private)\.key\.file)$/;

/**
 * Removes the listener prefix and the SASL mechanism prefix from a config name. In the name of a config for an
 * encryption key pair, replaces the pair's id with "ID".
 */
export function baseName(name: string): string {
  if (name.startsWith("rsm.")) return name.replace(keyPair, "$1.ID.$2");
  const rest = prefixed.exec(name)?.[1];
  if (rest === undefined) return name;
  return mechanism.exec(rest)?.[1] ?? rest;
}
