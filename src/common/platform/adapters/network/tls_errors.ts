/**
 * Describes TLS failures in the same words on every runtime. This works because all runtimes include OpenSSL's error
 * names in their errors.
 */

import { formatAddress } from "../../network/address.ts";
import { type Address, NetworkError } from "../../network/network.ts";

/** Readable reasons for TLS failures, keyed by a substring of OpenSSL's error name. The first match wins. */
const failures: readonly (readonly [part: string, reason: string])[] = [
  ["HTTP_REQUEST", "received HTTP instead of TLS"],
  ["HTTPS_PROXY_REQUEST", "received HTTP instead of TLS"],
  ["WRONG_VERSION_NUMBER", "received data that is not TLS"],
  ["InvalidContentType", "received data that is not TLS"],
  ["UNSUPPORTED_PROTOCOL", "the two sides have no TLS version in common"],
  ["ALERT_PROTOCOL_VERSION", "the two sides have no TLS version in common"],
  ["SignatureAlgorithmsExtensionRequired", "the two sides have no TLS version in common"],
  ["NO_SHARED_CIPHER", "the two sides have no cipher suite in common"],
  ["PEER_DID_NOT_RETURN_A_CERTIFICATE", "the client sent no certificate, but one is required"],
  ["CERTIFICATE_REQUIRED", "the server requires a client certificate"],
  ["ALERT_UNKNOWN_CA", "the peer does not trust the CA of the local certificate"],
  ["ALERT_CERTIFICATE_EXPIRED", "the peer reports that the local certificate has expired"],
  ["ALERT_CERTIFICATE_UNKNOWN", "the peer rejected the local certificate"],
  ["ALERT_BAD_CERTIFICATE", "the peer rejected the local certificate"],
  // BoringSSL reports this error when an OpenSSL client aborts a TLS 1.3 handshake. The client sends an unencrypted
  // alert, which BoringSSL cannot read.
  ["BAD_PACKET_LENGTH", "the peer aborted the handshake; it may not trust the local certificate"],
  ["UNEXPECTED_EOF_WHILE_READING", "the peer disconnected during the handshake"],
  ["ALERT_HANDSHAKE_FAILURE", "the peer supports none of the offered TLS parameters"],
];

/** Descriptions of certificate errors, by OpenSSL's names. */
const distrusts: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: "it has expired",
  CERT_NOT_YET_VALID: "it is not valid yet",
  CERT_REVOKED: "it was revoked",
  DEPTH_ZERO_SELF_SIGNED_CERT: "it is self-signed and not trusted",
  SELF_SIGNED_CERT_IN_CHAIN: "the CA that issued it is not trusted",
  UNABLE_TO_GET_ISSUER_CERT: "the CA that issued it is not trusted",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "the CA that issued it is not trusted",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "the CA that issued it is not trusted",
  CERT_SIGNATURE_FAILURE: "its signature does not match its issuer",
  INVALID_PURPOSE: "its key usage does not allow this role (client or server)",
  INVALID_CA: "its issuer is not a CA",
};

/**
 * The message for a runtime's certificate error. `error` is either an OpenSSL error name, or an Error with such a name
 * as its code.
 */
export function distrustOf(error: unknown): string | null {
  if (error === null || error === undefined || error === "") return null;
  const { code, message } = Object(error) as { code?: unknown; message?: unknown };
  const name = String(code ?? error);
  // Ignores a host name mismatch here, because that check is separate and optional.
  if (name === "ERR_TLS_CERT_ALTNAME_INVALID") return null;
  return distrusts[name] ?? String(message ?? name);
}

/** Whether a runtime's error comes from a handshake, and not from the data after it. */
export function isHandshakeFailure(code: string, text: string): boolean {
  return code === "EPROTO" || code in distrusts || failures.some(([part]) => code.includes(part)) ||
    /certificate|before secure TLS connection/i.test(text) || code.includes("CERT");
}

/** The error of a failed handshake. */
export function handshakeError(peer: Address, cause: unknown): NetworkError {
  const { code, message, reason: named } = Object(cause) as Record<string, unknown>;
  if (code === "ECONNRESET" || code === "EPIPE") return endedError(peer);
  const text = `${String(code ?? "")} ${String(message ?? cause)}`;
  const known = failures.find(([part]) =>
    text.includes(part) || text.includes(part.replaceAll("_", " ").toLowerCase())
  );
  // For an unknown failure, uses the last part of OpenSSL's message. The earlier parts are numbers and function names.
  const reason = known?.[1] ??
    String(named ?? message ?? cause).trim().split(":").findLast((part) => /[a-z]{3}/i.test(part));
  return tlsError(peer, reason ?? "it failed");
}

/** The error of a connection that ended in the middle of a handshake. */
export function endedError(peer: Address): NetworkError {
  return new NetworkError(
    "reset",
    `TLS with ${formatAddress(peer)}: the peer disconnected during the handshake`,
  );
}

export function tlsError(peer: Address, reason: string): NetworkError {
  return new NetworkError("tls", `TLS with ${formatAddress(peer)}: ${reason}`);
}
