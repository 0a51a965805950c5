/**
 * Builds the connection settings of a command from three sources: a file with Kafka's client configs, single configs on
 * the command line, and short flags for the most common configs.
 */

import { ClientConfig, isSecretConfig, registryConfigOf } from "../config/client_config.ts";
import { parseProperties, withoutQuotes } from "../config/sources/properties_file.ts";
import { messageOf, UsageError } from "../core/errors.ts";
import type { Network } from "../platform/network/network.ts";
import { pemContent } from "../security/certificates/key_store.ts";
import type { ClientLogin } from "../security/sasl/client_login.ts";
import { unusedOptions } from "../security/sasl/login_choice.ts";
import { type Caller, sayLine } from "./caller.ts";
import { warningLogger } from "./loggers.ts";
import { jaasOfUser, loginOf } from "./login.ts";
import { readTextFile } from "./files.ts";
import { clientNetwork, jaasOf, protocolOf } from "../security/client_security.ts";
import type { AccessOptions } from "./options.ts";

/** The connection settings of a client: network, login and bootstrap addresses. */
export interface Access {
  /** The network to connect through, wrapped with TLS if the security protocol requires it. */
  readonly network: Network;
  /** The SASL authentication; null if the security protocol has none. */
  readonly login: ClientLogin | null;
  /** Whether this client presents a TLS certificate to brokers. */
  readonly hasCertificate: boolean;
  /** The value of `bootstrap.servers`; null when it is not set. */
  readonly bootstrap: readonly string[] | null;
  /** The value of `client.rack`. */
  readonly rackId?: string | undefined;
}

/**
 * Parses the connection settings. Throws {@link UsageError} for an invalid setting. The error message names the
 * setting, but never contains a secret. `warn` is told of JAAS options that have no effect.
 */
export async function accessOf(
  options: AccessOptions,
  context: Caller,
  warn: (text: string) => unknown = (text) => sayLine(context, text),
): Promise<Access> {
  const { platform } = context;
  const config = await clientConfig(options, context);
  const bootstrap = config.get("bootstrap.servers");
  const protocol = protocolOf(config);
  const isEncrypted = protocol.endsWith("SSL");
  const login = protocol.startsWith("SASL_") ? await loginOf(config, options, context, isEncrypted) : null;
  const jaas = login === null || config.isMskIam ? null : jaasOf(config);
  const unused = jaas === null ? [] : unusedOptions(jaas, login!.mechanism);
  if (unused.length > 0) {
    await warn(`sasl.jaas.config: authentication ignores these options: ${unused.join(", ")}`);
  }
  return {
    ...await clientNetwork(config, platform, warningLogger(warn)),
    login,
    bootstrap,
    rackId: config.get("client.rack") ?? undefined,
  };
}

async function clientConfig(options: AccessOptions, context: Caller): Promise<ClientConfig> {
  const config = new ClientConfig(clientSettings(options, context));
  const file = options.clientConfig;
  for (const warning of file === undefined ? [] : fileSettings(file, context).warnings) {
    await sayLine(context, `${file}: ${warning}`);
  }
  const unused = config.unused.filter((name) => registryConfigOf(name) === null);
  if (unused.length > 0) {
    await sayLine(
      context,
      `${options.clientConfig ?? "--set"}: this command ignores these configs: ${unused.join(", ")}`,
    );
  }
  return config;
}

/**
 * Merges all settings into one map of Kafka client configs. --set overrides the config file, and flags such as --ca
 * override both.
 */
export function clientSettings(options: AccessOptions, context: Caller): Map<string, string> {
  const { clientConfig: file, set, ca, cert, user } = options;
  const flags: [string, string][] = [];
  if (ca !== undefined) flags.push(["ssl.truststore.location", ca]);
  if (cert !== undefined) flags.push(["ssl.keystore.location", cert]);
  if (cert !== undefined && ca === undefined && containsCaCertificate(cert, context)) {
    flags.push(["ssl.truststore.location", cert]);
  }
  if (user !== undefined) flags.push(["sasl.jaas.config", jaasOfUser(user)]);
  const all = [...file === undefined ? [] : fileSettings(file, context).entries, ...set, ...flags];
  return withKafkaNames(all.filter(([name]) => options.isOwnConfig?.(name) !== true));
}

/** Translates the SASL configs of librdkafka, and therefore kcat. `sasl.jaas.config` overrides its credentials. */
function withKafkaNames(entries: readonly (readonly [string, string])[]): Map<string, string> {
  const settings = new Map(
    entries.map(([name, value]) => [name === "sasl.mechanisms" ? "sasl.mechanism" : name, value]),
  );
  const user = settings.get("sasl.username");
  const usesSasl = /^SASL_/i.test(settings.get("security.protocol") ?? "");
  if (user === undefined || !usesSasl || settings.has("sasl.jaas.config")) return settings;
  settings.set("sasl.jaas.config", jaasOfUser(user, settings.get("sasl.password")));
  settings.delete("sasl.username");
  settings.delete("sasl.password");
  return settings;
}

/**
 * Whether a PEM file contains a CA certificate in addition to the client's certificate. The files that `sluice
 * certificate` creates contain both.
 */
function containsCaCertificate(path: string, { platform: { disk } }: Caller): boolean {
  return disk.exists(path) && pemContent(readTextFile(disk, path)).certificates.length > 1;
}

function fileSettings(path: string, { platform }: Caller) {
  try {
    return withoutQuotes(
      parseProperties(readTextFile(platform.disk, path)),
      (name) => name === "sasl.password" || isSecretConfig(name),
    );
  } catch (error) {
    throw new UsageError(`the client configs of ${path} cannot be read: ${messageOf(error)}`);
  }
}
