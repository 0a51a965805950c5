/** Turns the `--source` flags into client configs that a broker can use without this machine's files and commands. */

import { ClientConfig, forRegistry, registryConfigOf } from "../../common/config/client_config.ts";
import { parseList } from "../../common/config/values.ts";
import { UsageError } from "../../common/core/errors.ts";
import { jaasOf, sslConfigsOf } from "../../common/security/client_security.ts";
import { planConnection } from "../../common/security/connection_plan.ts";
import { tlsStores } from "../../common/security/ssl_configs.ts";
import type { ValuesOf } from "../command.ts";
import { type CliContext, sayLine } from "../context.ts";
import { brokerSettings, clientSettings } from "../../tools/access/settings.ts";
import { contextFile, contextNames } from "../../tools/access/context_files.ts";
import { jaasOfUser } from "../../tools/access/login.ts";
import { passwordFromCommand, readPassword } from "../../tools/access/password.ts";
import { parseUrl } from "../../tools/admin/schemas/registry_url.ts";
import { message, multiple, option, optional, pair, string, valueOf } from "../shared/values/options.ts";

const file = string({ metavar: "FILE" });
const STORE_CONFIG = /^(schema\.registry\.)?ssl\.(key|keystore|truststore)\./;

export const sourceFlags = {
  source: optional(option("--source", string({ metavar: "HOST:PORT|CONTEXT" }), {
    description:
      message`The cluster to copy from: its bootstrap brokers, or a saved context with its credentials.`,
  })),
  sourceConfig: optional(option("--source-config", file, {
    description: message`Read the client configs for the source from a file in Kafka's .properties format.`,
  })),
  sourceSet: multiple(option("--source-set", pair, {
    description:
      message`Set a client config for the source, such as security.protocol=SASL_SSL. May be repeated.`,
  })),
  sourceUser: optional(option("--source-user", string({ metavar: "NAME" }), {
    description:
      message`Authenticate to the source as this user. The password comes from --source-password-file, SLUICE_SOURCE_PASSWORD or a prompt.`,
  })),
  sourcePasswordFile: optional(option("--source-password-file", file, {
    description: message`Read that password from the first line of a file; - is standard input.`,
  })),
  sourceCa: optional(
    option("--source-ca", file, { description: message`Use TLS for the source, and trust this CA.` }),
  ),
  sourceCert: optional(option("--source-cert", file, {
    description: message`Use this client certificate and key for the source.`,
  })),
  sourceRegistry: optional(option("--source-registry", valueOf("URL", parseUrl), {
    description: message`Also copy the schemas of this registry, with their ids.`,
  })),
};

type SourceOptions = ValuesOf<typeof sourceFlags>;

export function hasSourceFlags(options: SourceOptions): boolean {
  return Object.keys(sourceFlags).some((name) => (options[name as keyof SourceOptions]?.length ?? 0) > 0);
}

export async function sourceOf(options: SourceOptions, context: CliContext) {
  const settings = givenSettings(options, context);
  const source = settings.get("bootstrap.servers");
  if (source === undefined) throw new UsageError("missing --source HOST:PORT");
  const config = new ClientConfig(settings);
  const unused = config.unused.filter((name) => registryConfigOf(name) === null);
  // A mirror reads from the leaders, because it copies their offsets and epochs.
  if (config.has("client.rack")) unused.push("client.rack");
  if (unused.length > 0) {
    await sayLine(context, `the mirror ignores these client configs: ${unused.join(", ")}`);
  }
  const resolved = ["bootstrap.servers", "sasl.password.command", ...unused];
  const hasRegistryStores = [...settings.keys()].some((name) => name.startsWith("schema.registry.ssl."));
  const { protocol, isEncrypted } = planConnection(config);
  const clientConfigs = Object.fromEntries([
    ...[...settings].filter(([name]) => !resolved.includes(name) && !STORE_CONFIG.test(name)),
    // Stating an inferred SASL_PLAINTEXT would allow the password to travel in clear text.
    ...isEncrypted ? [["security.protocol", protocol]] : [],
    ...await pemConfigs(config, "", context),
    ...hasRegistryStores
      ? await pemConfigs(new ClientConfig(forRegistry(settings)), "schema.registry.", context)
      : [],
    ...await passwordConfigs(config, options, context),
  ]);
  return { source, clientConfigs };
}

function givenSettings(options: SourceOptions, context: CliContext): Map<string, string> {
  const { source, sourceConfig, sourceRegistry } = options;
  const isContext = source !== undefined && !source.includes(":");
  if (isContext && !contextNames(context).includes(source)) {
    throw new UsageError(`invalid source "${source}"; expected HOST:PORT or the name of a saved context`);
  }
  if (isContext && sourceConfig !== undefined) {
    throw new UsageError(
      "a context and --source-config cannot be used together; use --source-set for single configs",
    );
  }
  const file = isContext ? contextFile(source, context) : sourceConfig;
  const settings = brokerSettings({
    clientConfig: file,
    ...sourceRegistry !== undefined && { registry: sourceRegistry },
    set: options.sourceSet,
    ca: options.sourceCa,
    cert: options.sourceCert,
    user: options.sourceUser,
    passwordFile: options.sourcePasswordFile,
  }, context);
  if (source !== undefined && !isContext) settings.set("bootstrap.servers", source);
  if (sourceRegistry !== undefined) settings.set("schema.registry.url", sourceRegistry);
  if (file !== undefined) mustKeepSavedAddresses(settings, { ...options, file, isContext }, context);
  return settings;
}

/** The credentials of a saved context or a file go only to the addresses that were saved with them. */
function mustKeepSavedAddresses(
  settings: ReadonlyMap<string, string>,
  { source, sourceSet, file, isContext }: SourceOptions & {
    readonly file: string;
    readonly isContext: boolean;
  },
  context: CliContext,
): void {
  const saved = clientSettings({ clientConfig: file, set: [] }, context);
  const isReplaced = (name: string) =>
    saved.has(name) && saved.get(name)!.replace(/\/+$/, "") !== settings.get(name)!.replace(/\/+$/, "");
  if (isContext && isReplaced("bootstrap.servers")) {
    throw new UsageError(
      `cannot use context "${source}" with other bootstrap.servers; pass --source HOST:PORT and its credentials`,
    );
  }
  const usesSavedLogin = [...saved].some(([name, value]) =>
    (name.endsWith("basic.auth.user.info") || value.toUpperCase() === "SASL_INHERIT") &&
    !sourceSet.some(([given]) => given === name)
  );
  const savedUrls = parseList(saved.get("schema.registry.url") ?? "");
  const [url] = parseList(settings.get("schema.registry.url") ?? "");
  const originOf = (text: string) => new URL(parseUrl(text)).origin;
  if (
    usesSavedLogin && url !== undefined && savedUrls.length > 0 &&
    !savedUrls.map(originOf).includes(originOf(url))
  ) {
    throw new UsageError(
      `the registry credentials of ${
        isContext ? `context "${source}"` : file
      } belong to ${savedUrls.join()}; ` +
        `pass those for ${url} with ${isContext ? "" : "another "}--source-config`,
    );
  }
}

/** Reads the key store and the trust store, in any format, and returns the configs that hold them as PEM text. */
async function pemConfigs(
  config: ClientConfig,
  prefix: string,
  { platform }: CliContext,
): Promise<string[][]> {
  const { key, chain, trusted } = await tlsStores(sslConfigsOf(config, platform));
  const texts = {
    "ssl.keystore.key": key,
    "ssl.keystore.certificate.chain": chain,
    "ssl.truststore.certificates": trusted,
  };
  return Object.entries(texts).flatMap(([name, text]) => text === null ? [] : [[prefix + name, text]]);
}

/** Completes a user name with its password. SLUICE_PASSWORD is not used, because it belongs to the target. */
async function passwordConfigs(
  config: ClientConfig,
  { sourcePasswordFile: file }: SourceOptions,
  context: CliContext,
): Promise<string[][]> {
  const given = jaasOf(config)?.options;
  const user = given?.get("username");
  if (user === undefined || given!.has("password")) {
    if (file !== undefined) throw new UsageError("--source-password-file needs --source-user");
    return [];
  }
  const command = file === undefined ? config.get("sasl.password.command") : null;
  const question = `Password of ${user} at the source: `;
  const password = command === null
    ? await readPassword({
      file,
      flag: "--source-password-file",
      variable: "SLUICE_SOURCE_PASSWORD",
      question,
    }, context)
    : await passwordFromCommand(command);
  return [["sasl.jaas.config", jaasOfUser(user, password)]];
}
