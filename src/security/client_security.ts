/** Builds the TLS and SASL settings of a client from Kafka's client configs. */

import type { ClientConfig, ClientConfigName } from "../config/client_config.ts";
import { UsageError } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import type { HttpCredentials } from "../platform/http.ts";
import type { Network } from "../platform/network/network.ts";
import { secureNetwork } from "../platform/network/secure_network.ts";
import type { Platform } from "../platform/platform.ts";
import { expiryText } from "./certificates/validity.ts";
import { CredentialFiles } from "./credential_files.ts";
import { ReloadingTls } from "./reloading_tls.ts";
import type { ClientLogin } from "./sasl/client_login.ts";
import { type JaasEntry, parseJaas } from "./sasl/jaas.ts";
import { configuredLogin, passwordOf } from "./sasl/login_choice.ts";
import { isSaslMechanism, SASL_MECHANISMS } from "./sasl/mechanisms.ts";
import { OfferedLogin } from "./sasl/offered_login.ts";
import { type SslConfigs, storeFiles, tlsStores } from "./ssl_configs.ts";

/**
 * Returns `security.protocol`, or infers it if it is not set: a keystore file or a truststore implies TLS, credentials
 * imply SASL, and Amazon MSK IAM implies both.
 */
export function protocolOf(config: ClientConfig): string {
  if (config.has("security.protocol")) return config.get("security.protocol").toUpperCase();
  const stores = ["ssl.truststore.location", "ssl.truststore.certificates", "ssl.keystore.location"] as const;
  const hasTls = config.isMskIam || stores.some((name) => config.has(name));
  const logins = ["sasl.jaas.config", "sasl.oauthbearer.token.command", "sasl.password.command"] as const;
  if (!config.isMskIam && !logins.some((name) => config.has(name))) return hasTls ? "SSL" : "PLAINTEXT";
  return hasTls ? "SASL_SSL" : "SASL_PLAINTEXT";
}

export function sslConfigsOf(config: ClientConfig, { disk }: Pick<Platform, "disk">): SslConfigs {
  return {
    get: (name) => config.get(name as ClientConfigName) as never,
    readFile: (path) => disk.readFile(path),
  };
}

/** Returns the platform's network, with TLS if the protocol requires it. Throws {@link UsageError}. */
export async function clientNetwork(
  config: ClientConfig,
  platform: Platform,
  logger: Logger,
): Promise<{ readonly network: Network; readonly hasCertificate: boolean }> {
  if (!protocolOf(config).endsWith("SSL")) return { network: platform.network, hasCertificate: false };
  if (platform.tls === undefined) {
    throw new UsageError("security.protocol: TLS is not supported on this platform");
  }
  const { tls, disk, clock } = platform;
  const loaded = await ReloadingTls.open({
    tls,
    configs: sslConfigsOf(config, platform),
    disk,
    clock,
    logger,
    name: "the client",
  });
  const checksHost = config.get("ssl.endpoint.identification.algorithm") !== "";
  const network: Network = {
    ...secureNetwork(platform.network, async () => ({ context: await loaded.current(), checksHost })),
    credentialProblem() {
      const { expiry } = loaded;
      return expiry !== null && expiry.atMs < clock.wallMs() ? expiryText(expiry, clock.wallMs()) : null;
    },
  };
  return { network, hasCertificate: loaded.context.material.chain !== null };
}

/** Returns a function for the current certificates of HTTPS requests, which are null if none are configured. */
export async function httpCredentials(
  config: ClientConfig,
  platform: Platform,
  logger: Logger,
): Promise<() => Promise<HttpCredentials | null>> {
  const configs = sslConfigsOf(config, platform);
  const files = await CredentialFiles.open({
    what: "certificates",
    disk: platform.disk,
    logger,
    paths: () => storeFiles(configs),
    load: () => tlsStores(configs),
  });
  return async () => {
    const stores = await files.current();
    return stores.trusted === null && stores.chain === null ? null : stores;
  };
}

/** Parses `sasl.jaas.config`; null if it is not set. */
export function jaasOf(config: ClientConfig): JaasEntry | null {
  const text = config.get("sasl.jaas.config");
  return text === null ? null : parseJaas(text, "sasl.jaas.config");
}

/**
 * Creates the SASL client for a password or an OAuth provider. Without `sasl.mechanism`, it negotiates a password
 * mechanism with the server. Returns null if the credentials are missing.
 */
export function credentialsLogin(
  config: ClientConfig,
  jaas: JaasEntry | null,
  { platform, isEncrypted }: { readonly platform: Platform; readonly isEncrypted: boolean },
): ClientLogin | null {
  if (!config.has("sasl.mechanism")) {
    const who = passwordOf(jaas);
    return who === null ? null : new OfferedLogin(who, { platform, isEncrypted });
  }
  const mechanism = config.get("sasl.mechanism");
  const tokens = {
    url: config.get("sasl.oauthbearer.token.endpoint.url"),
    clientId: config.get("sasl.oauthbearer.client.credentials.client.id"),
    clientSecret: config.get("sasl.oauthbearer.client.credentials.client.secret"),
    scope: config.get("sasl.oauthbearer.scope"),
    encodesHeader: config.get("sasl.oauthbearer.header.urlencode"),
  };
  const login = configuredLogin(mechanism, jaas, { tokens, platform });
  if (login !== null || isSaslMechanism(mechanism)) return login;
  throw new UsageError(
    `sasl.mechanism: unsupported mechanism "${mechanism}"; expected one of ${SASL_MECHANISMS.join(", ")}`,
  );
}
