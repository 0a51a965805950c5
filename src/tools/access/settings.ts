/**
 * Merges the sources of a command's connection settings into one map of Kafka client configs: a file or saved context,
 * single configs on the command line, and short flags for the most common configs.
 */

import { ClientConfig, isSecretConfig } from "../../common/config/client_config.ts";
import { parseProperties, withoutQuotes } from "../../common/config/sources/properties_file.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { DirectoryEntry, Disk } from "../../common/platform/disk.ts";
import { pemContent } from "../../common/security/certificates/key_store.ts";
import { planConnection, TLS_STORES } from "../../common/security/connection_plan.ts";
import type { Caller } from "./caller.ts";
import { isContextFile } from "./context_files.ts";
import { readTextFile } from "./files.ts";
import { jaasOfUser } from "./login.ts";
import type { AccessOptions } from "./options.ts";

type Entry = readonly [string, string];

/** Kafka's names for the configs of librdkafka, and therefore kcat. */
const KAFKA_NAMES: Readonly<Record<string, string>> = {
  "sasl.mechanisms": "sasl.mechanism",
  "ssl.ca.location": "ssl.truststore.location",
  "ssl.ca.pem": "ssl.truststore.certificates",
  "ssl.certificate.pem": "ssl.keystore.certificate.chain",
  "ssl.key.pem": "ssl.keystore.key",
};
/** The configs of librdkafka that name a file, each with the config that takes the file's text. */
const PEM_FILES: Readonly<Record<string, string>> = {
  "ssl.certificate.location": "ssl.keystore.certificate.chain",
  "ssl.key.location": "ssl.keystore.key",
};
/** PEM text takes precedence over a file, so a file on the command line must remove it. */
const PEM_TEXTS: Readonly<Record<string, readonly string[]>> = {
  "ssl.truststore.location": ["ssl.truststore.certificates"],
  "ssl.keystore.location": ["ssl.keystore.key", "ssl.keystore.certificate.chain"],
};

/** Returns the configs with Kafka's names. --set overrides the config file, and flags such as --ca override both. */
export function clientSettings(options: AccessOptions, context: Caller): Map<string, string> {
  const { clientConfig: file } = options;
  const given = commandLineSettings(options, context);
  const replaced = [...given.keys()].flatMap((name) => PEM_TEXTS[name] ?? []);
  const ofFile = withKafkaNames(file === undefined ? [] : fileSettings(file, context).entries, context)
    .filter(([name]) => !replaced.includes(name));
  const settings = new Map([...ofFile, ...given].filter(([name]) => options.isOwnConfig?.(name) !== true));
  // PLAIN on the command line, or saved from there in a context, asks for a password in clear text. In another file, the
  // line with the protocol may be lost.
  const stated = file !== undefined && isContextFile(file, context) ? settings : given;
  const isPlain = stated.get("sasl.mechanism") === "PLAIN" && !settings.has("security.protocol");
  if (isPlain && planConnection(new ClientConfig(settings)).protocol === "SASL_PLAINTEXT") {
    settings.set("security.protocol", "SASL_PLAINTEXT");
  }
  return withKafkaCredentials(settings);
}

/**
 * Like {@link clientSettings}, for a connection to brokers. Throws {@link UsageError} if `security.protocol` would drop
 * the TLS or the user that the command line asks for.
 */
export function brokerSettings(options: AccessOptions, context: Caller): Map<string, string> {
  const settings = clientSettings(options, context);
  const { protocol, isEncrypted, authenticates } = planConnection(new ClientConfig(settings));
  const isSet = options.set.some(([name]) => name === "security.protocol");
  const conflict = (asked: string, wanted: string) =>
    new UsageError(
      `${asked}, but ${
        isSet ? "--set" : options.clientConfig
      } has security.protocol=${protocol}; set it to ${wanted}`,
    );
  const registry = options.registry ?? settings.get("schema.registry.url");
  const given = isSet
    ? commandLineSettings({ ...options, set: [] }, context)
    : commandLineSettings(options, context);
  const isForRegistry = registry?.startsWith("https:") === true && !authenticates;
  if (!isEncrypted && !isForRegistry && TLS_STORES.some((name) => given.has(name))) {
    throw conflict("a CA or certificate on the command line needs TLS", authenticates ? "SASL_SSL" : "SSL");
  }
  // A command that can use a schema registry may have its user for that.
  if (!authenticates && options.user !== undefined && !("registry" in options) && registry === undefined) {
    throw conflict("a user on the command line needs SASL", `SASL_${protocol}`);
  }
  return settings;
}

function commandLineSettings({ set, ca, cert, user }: AccessOptions, context: Caller): Map<string, string> {
  const flags: Entry[] = [];
  if (ca !== undefined) flags.push(["ssl.truststore.location", ca]);
  if (cert !== undefined) flags.push(["ssl.keystore.location", cert]);
  if (cert !== undefined && ca === undefined && containsCaCertificate(cert, context)) {
    flags.push(["ssl.truststore.location", cert]);
  }
  if (user !== undefined) flags.push(["sasl.jaas.config", jaasOfUser(user)]);
  return new Map([...withKafkaNames(set, context), ...flags]);
}

function withKafkaNames(entries: Iterable<Entry>, { platform }: Caller): Entry[] {
  return [...entries].flatMap(([whole, value]): Entry[] => {
    const [, prefix, name = ""] = /^(schema\.registry\.(?=ssl\.)|)([^]*)$/.exec(whole)!;
    // librdkafka then looks for the CAs of the system.
    if (name === "ssl.ca.location" && value === "probe") return [];
    const authorities = name === "ssl.ca.location" ? certificatesInDirectory(platform.disk, value) : null;
    if (authorities !== null) return [[`${prefix}ssl.truststore.certificates`, authorities]];
    if (Object.hasOwn(PEM_FILES, name)) {
      return [[prefix + PEM_FILES[name]!, readTextFile(platform.disk, value)]];
    }
    return [[Object.hasOwn(KAFKA_NAMES, name) ? prefix + KAFKA_NAMES[name]! : whole, value]];
  });
}

/** Returns the CAs of a directory such as /etc/ssl/certs, whose files OpenSSL finds by hashes; null for a file. */
function certificatesInDirectory(disk: Disk, path: string): string | null {
  let entries: DirectoryEntry[];
  try {
    entries = disk.list(path);
  } catch {
    // It is then read as a file, which reports any other problem.
    return null;
  }
  return entries.filter(({ name }) => /^[\da-f]{8}\.\d+$/.test(name) && disk.exists(`${path}/${name}`))
    .map(({ name }) => readTextFile(disk, `${path}/${name}`)).join("\n");
}

/** Translates the credentials of librdkafka. `sasl.jaas.config` overrides them. */
function withKafkaCredentials(settings: Map<string, string>): Map<string, string> {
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

export function fileSettings(path: string, { platform }: Caller) {
  try {
    return withoutQuotes(
      parseProperties(readTextFile(platform.disk, path)),
      (name) => name === "sasl.password" || isSecretConfig(name),
    );
  } catch (error) {
    throw new UsageError(`the client configs of ${path} cannot be read: ${messageOf(error)}`);
  }
}
