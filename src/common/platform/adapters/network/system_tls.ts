/** TLS with the runtime's libraries, which are loaded on first use. */

import type { Tls } from "../../network/tls.ts";

export const systemTls: Tls = {
  async context(material) {
    const { SystemTlsContext } = await import("./tls_context.ts");
    return new SystemTlsContext(material);
  },
};

const TLS13_CIPHERS = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];

/** BoringSSL has no setting for the cipher suites of TLS 1.3. */
export const bunTls: Tls = { ...systemTls, fixedCiphers: { "TLSv1.3": TLS13_CIPHERS } };

/** Deno does not pass a list of cipher suites on to rustls. */
export const denoTls: Tls = {
  ...systemTls,
  fixedCiphers: {
    "TLSv1.2": ["ECDSA", "RSA"].flatMap((key) =>
      ["AES128-GCM-SHA256", "AES256-GCM-SHA384", "CHACHA20-POLY1305"].map((cipher) =>
        `ECDHE-${key}-${cipher}`
      )
    ),
    "TLSv1.3": TLS13_CIPHERS,
  },
};
