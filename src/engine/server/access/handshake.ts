/**
 * Waits for the TLS handshake of a new connection, with a timeout, and maps the client's certificate to a principal.
 */

import { formatAddress } from "../../../common/platform/network/address.ts";
import { type Connection, NetworkError } from "../../../common/platform/network/network.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import type { TlsSession } from "../../../common/platform/network/tls.ts";
import type { Principal } from "../../../common/security/principal.ts";

/**
 * The timeout of a TLS handshake, in milliseconds. It allows for many round trips to a busy client on a slow network.
 */
const TIMEOUT_MS = 60_000;

/**
 * Maps a client's TLS certificate to a principal. The argument is null if the client sent no certificate. The result is
 * null if the client is unknown.
 */
export type NameCertificate = (certificate: Uint8Array | null) => Principal | null;

/**
 * Waits for the TLS handshake and returns the principal of the client's certificate. Returns null if `options.name` is
 * null, which means that the listener authenticates clients with SASL instead. Rejects with `NetworkError` if the
 * handshake fails. The error's code is "tls" if the client caused the failure.
 */
export async function shakeHands(
  stream: Connection,
  secured: Promise<TlsSession>,
  options: { readonly timers: Timers; readonly name: NameCertificate | null },
): Promise<Principal | null> {
  let isLate = false;
  const timer = options.timers.after(TIMEOUT_MS, () => {
    isLate = true;
    stream.close();
  });
  const refused = (reason: string) => {
    return new NetworkError("tls", `TLS with ${formatAddress(stream.remote)}: ${reason}`);
  };
  try {
    const { peer, distrust } = await secured;
    if (distrust !== null) throw refused(`the client's certificate is not trusted: ${distrust}`);
    if (options.name === null) return null;
    const principal = options.name(peer);
    if (principal === null) {
      throw refused("no rule of ssl.principal.mapping.rules matches the client's certificate");
    }
    return principal;
  } catch (error) {
    throw isLate ? refused(`the handshake timed out after ${TIMEOUT_MS / 1000} s`) : error;
  } finally {
    timer.cancel();
  }
}
