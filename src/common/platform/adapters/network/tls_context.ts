/**
 * Converts keys and certificates for node:tls, also on Bun and Deno, and checks whether a certificate matches a host.
 */

import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import * as tls from "node:tls";
import { messageOf, UsageError } from "../../../core/errors.ts";
import type { Address, NetworkError } from "../../network/network.ts";
import type { ClientAuth, TlsClientSide, TlsContext, TlsMaterial, TlsSession } from "../../network/tls.ts";
import { tlsError } from "./tls_errors.ts";
import { tlsNameOf } from "../../network/address.ts";

/** A TLS context that wraps a secure context of node:tls. */
export class SystemTlsContext implements TlsContext {
  readonly material: TlsMaterial;
  readonly secure: tls.SecureContext;

  /** Creates the context. Throws `UsageError` if the key, certificates or cipher suites are invalid. */
  constructor(material: TlsMaterial) {
    this.material = material;
    const { key, chain, trusted, minVersion, maxVersion, ciphers } = material;
    try {
      this.secure = tls.createSecureContext({
        minVersion,
        maxVersion,
        ...(key === null ? {} : { key }),
        ...(chain === null ? {} : { cert: chain }),
        // As in Java's trust stores, every certificate in the trust store is trusted, not only self-signed ones.
        // Without a store, that option would make Node.js ignore NODE_EXTRA_CA_CERTS.
        ...(trusted === null ? {} : { ca: trusted, allowPartialTrustChain: true }),
        ...(ciphers.length === 0 ? {} : { ciphers: ciphers.join(":") }),
      });
    } catch (error) {
      throw new UsageError(
        `the key, certificates or cipher suites for TLS cannot be used: ${messageOf(error)}`,
      );
    }
  }

  /**
   * Whether the trust store contains this exact certificate. Deno's own check does not cover this case, because Deno
   * searches the trust store only for the certificate's issuer.
   */
  hasTrusted(certificate: Uint8Array): boolean {
    const { trusted } = this.material;
    if (trusted === null) return false;
    return trusted.replace(/\s/g, "").includes(`-${Buffer.from(certificate).toString("base64")}-`);
  }

  /** Starts TLS as a server on a stream. The caller must check whether the client's certificate is trusted. */
  accept(stream: Duplex, clientAuth: ClientAuth): tls.TLSSocket {
    return new tls.TLSSocket(stream, {
      isServer: true,
      secureContext: this.secure,
      requestCert: clientAuth !== "none",
      rejectUnauthorized: clientAuth === "required",
    });
  }

  /** Starts TLS as a client. {@link refusal} verifies the server. */
  connect(stream: Duplex, host: string): tls.TLSSocket {
    const names = isIP(host) === 0 ? { servername: tlsNameOf(host) } : {};
    return tls.connect({ socket: stream, secureContext: this.secure, rejectUnauthorized: false, ...names });
  }

  /** The reason to reject the server's certificate; null if it is valid. */
  refusal(
    server: Address,
    { peer, distrust }: TlsSession,
    { checksHost, hosts = [server.host] }: TlsClientSide,
  ): NetworkError | null {
    if (peer === null) return tlsError(server, "the server sent no certificate");
    if (distrust !== null) return tlsError(server, `the server's certificate is not trusted: ${distrust}`);
    if (!checksHost) return null;
    const certificate = new X509Certificate(peer);
    const isNamed = (host: string) =>
      (isIP(host) === 0
        ? certificate.checkHost(tlsNameOf(host)) ?? certificate.checkHost(host)
        : certificate.checkIP(host)) !== undefined;
    if (hosts.some(isNamed)) return null;
    const names = certificate.subjectAltName ?? certificate.subject.replaceAll("\n", ", ");
    return tlsError(
      server,
      `the server's certificate is not for "${hosts.join('" or "')}", but for ${names}`,
    );
  }
}
