/** Sets up TLS and SASL for a client, from Kafka's client configs and the plan of its connections. */

import type { ClientConfig, ClientConfigName } from "../config/client_config.ts";
import { refuseUnsupported } from "../config/unsupported_inputs.ts";
import { UsageError } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import type { HttpCredentials } from "../platform/http.ts";
import { formatAddress, isLoopback } from "../platform/network/address.ts";
import type { Network } from "../platform/network/network.ts";
import { secureNetwork } from "../platform/network/secure_network.ts";
import type { Platform } from "../platform/platform.ts";
import { expiryText } from "./certificates/validity.ts";
import { planConnection } from "./connection_plan.ts";
import { CredentialFiles } from "./credential_files.ts";
import { ReloadingTls } from "./reloading_tls.ts";
import { type ClientLogin, isScram } from "./sasl/client_login.ts";
import { type JaasEntry, parseJaas } from "./sasl/jaas.ts";
import { configuredLogin, passwordOf } from "./sasl/login_choice.ts";
import { isSaslMechanism, SASL_MECHANISMS } from "./sasl/mechanisms.ts";
import { OfferedLogin } from "./sasl/offered_login.ts";
import { type SslConfigs, storeFiles, tlsStores, unsupportedCiphers } from "./ssl_configs.ts";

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
  if (!planConnection(config).isEncrypted) return { network: platform.network, hasCertificate: false };
  if (platform.tls === undefined) {
    throw new UsageError("security.protocol: TLS is not supported on this platform");
  }
  const { tls, disk, clock } = platform;
  const ciphers = unsupportedCiphers(sslConfigsOf(config, platform), { ...tls, name: "ssl.cipher.suites" });
  refuseUnsupported(ciphers, config.get("security.ignored.inputs"));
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
  platform: Platform,
): ClientLogin | null {
  const { isEncrypted, allowsClearText } = planConnection(config);
  if (!config.has("sasl.mechanism")) {
    const who = passwordOf(jaas);
    return who === null ? null : new OfferedLogin(who, { platform, isEncrypted, allowsClearText });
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
  if (login !== null || isSaslMechanism(mechanism)) return login && guarded(login, config);
  throw new UsageError(
    `sasl.mechanism: unsupported mechanism "${mechanism}"; expected one of ${SASL_MECHANISMS.join(", ")}`,
  );
}

/** Keeps a login from sending its password or token in clear text to another machine, unless the plan allows that. */
export function guarded(login: ClientLogin, config: ClientConfig): ClientLogin {
  const { isEncrypted, allowsClearText } = planConnection(config);
  if (isEncrypted || allowsClearText || isScram(login.mechanism)) return login;
  return {
    ...login,
    begin(server) {
      if (server !== undefined && isLoopback(server.host)) return login.begin(server);
      throw new UsageError(
        `${login.mechanism} would send the credentials to ${
          server ? formatAddress(server) : "the broker"
        } without TLS, ` +
          "and security.protocol is not set; set it to SASL_SSL, or to SASL_PLAINTEXT to allow that",
      );
    },
  };
}
