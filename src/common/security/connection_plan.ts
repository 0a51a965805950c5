/**
 * The plan of a client's connections to brokers: whether they are encrypted, and what they may reveal. Commands, the
 * libraries, mirrors and the dashboard all connect by such a plan.
 */

import type { ClientConfig } from "../config/client_config.ts";
import type { SecurityProtocol } from "../config/changes/rules.ts";

export interface ConnectionPlan {
  readonly protocol: SecurityProtocol;
  readonly isEncrypted: boolean;
  readonly authenticates: boolean;
  /** Whether a password or token may go to another machine without TLS, because the user has asked for that. */
  readonly allowsClearText: boolean;
}

/** The configs that ask for TLS. */
export const TLS_STORES = [
  "ssl.truststore.location",
  "ssl.truststore.certificates",
  "ssl.keystore.location",
  "ssl.keystore.key",
  "ssl.keystore.certificate.chain",
] as const;
const CREDENTIALS = ["sasl.jaas.config", "sasl.oauthbearer.token.command", "sasl.password.command"] as const;

/** Without `security.protocol`, a key store or trust store implies TLS, credentials imply SASL, and MSK IAM both. */
export function planConnection(config: ClientConfig): ConnectionPlan {
  const isExplicit = config.has("security.protocol");
  const hasTls = config.isMskIam || TLS_STORES.some((name) => config.has(name));
  const hasCredentials = config.isMskIam || CREDENTIALS.some((name) => config.has(name));
  const protocol =
    (isExplicit
      ? config.get("security.protocol").toUpperCase()
      : `${hasCredentials ? "SASL_" : ""}${hasTls ? "SSL" : "PLAINTEXT"}`) as SecurityProtocol;
  return {
    protocol,
    isEncrypted: protocol.endsWith("SSL"),
    authenticates: protocol.startsWith("SASL_"),
    allowsClearText: isExplicit && protocol === "SASL_PLAINTEXT",
  };
}
