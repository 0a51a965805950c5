/**
 * Configs whose names contain a name that the operator chooses: the configs of one listener, such as
 * `listener.name.internal.ssl.keystore.location` (KIP-103), and the files of one key pair.
 */

const prefixed = /^listener\.name\.[^.]+\.(.+)$/;
const mechanism = /^(?:gssapi|plain|scram-sha-256|scram-sha-512|oauthbearer)\.(.+)$/;
const keyPair = /^(rsm\.config\.encryption\.key\.pairs)\.[^.]+\.((?:public|private)\.key\.file)$/;

/** Removes the listener and SASL mechanism prefix from a config name. Replaces the id of a key pair with ID. */
export function baseName(name: string): string {
  if (name.startsWith("rsm.")) return name.replace(keyPair, "$1.ID.$2");
  const rest = prefixed.exec(name)?.[1];
  if (rest === undefined) return name;
  return mechanism.exec(rest)?.[1] ?? rest;
}
