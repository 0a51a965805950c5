/**
 * The TLS interface of the platform. It takes the local certificate and the trusted CAs, and reports the
 * identity of the peer.
 */

/** The supported versions of TLS, the oldest first. */
export const TLS_VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
export type TlsVersion = (typeof TLS_VERSIONS)[number];

/** The keys, certificates and settings of one side of TLS. Keys and certificates are PEM texts. */
export interface TlsMaterial {
  /** The unencrypted private key; null on a client that presents no certificate. */
  readonly key: string | null;
  /** The certificate chain: the certificate for `key`, followed by the certificates of its issuers. */
  readonly chain: string | null;
  /** The certificates of the trusted CAs. Null selects the default trust store of the runtime. */
  readonly trusted: string | null;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** The allowed cipher suites, by their OpenSSL names. An empty list selects the runtime's defaults. */
  readonly ciphers: readonly string[];
}

/** {@link TlsMaterial} in the form that the runtime works with. */
export interface TlsContext {
  readonly material: TlsMaterial;
}

/** Loads keys and certificates. */
export interface Tls {
  /** The cipher suites that the runtime offers with each version whatever `ciphers` says, by their OpenSSL names. */
  readonly fixedCiphers?: Readonly<Partial<Record<TlsVersion, readonly string[]>>>;
  /**
   * Creates a TLS context. Rejects with `UsageError` if a key or certificate is invalid. The error message contains no
   * part of the key.
   */
  context(material: TlsMaterial): Promise<TlsContext>;
}

/**
 * Whether clients must present a certificate. With "requested", a client may omit the certificate, but an invalid
 * certificate is still rejected.
 */
export type ClientAuth = "none" | "requested" | "required";

/** The TLS settings of a listener. */
export interface TlsServerSide {
  readonly context: TlsContext;
  readonly clientAuth: ClientAuth;
}

/** The TLS settings of an outgoing connection. */
export interface TlsClientSide {
  readonly context: TlsContext;
  /** Whether the server's certificate must contain the host name that the client connects to. */
  readonly checksHost: boolean;
  /**
   * If set, the server's certificate must contain one of these host names, instead of the name that the client connects
   * to. This is needed when the client connects to a local address instead of the advertised address.
   */
  readonly hosts?: readonly string[];
}

/** The result of a handshake. */
export interface TlsSession {
  readonly version: string;
  readonly cipher: string;
  /** The certificate of the other side, in DER; null when it has none. */
  readonly peer: Uint8Array | null;
  /**
   * The reason why the peer's certificate is not trusted. Null if the certificate is trusted, or if the peer has none.
   */
  readonly distrust: string | null;
}
