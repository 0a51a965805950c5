/**
 * Creates the HTTP client of a schema registry for commands, and decides which credentials it may receive. The URL
 * comes from --registry, SLUICE_REGISTRY or `schema.registry.url`, or else from the `http.listen` config of a broker.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { ClientConfig, forRegistry } from "../../../common/config/client_config.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import {
  formatAddress,
  isLoopback,
  isWildcard,
  parseAddress,
  parseAddresses,
} from "../../../common/platform/network/address.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { planConnection } from "../../../common/security/connection_plan.ts";
import { passwordOf } from "../../../common/security/sasl/login_choice.ts";
import { clientSettings } from "../settings.ts";
import { type Caller, sayLine } from "../caller.ts";
import { warnOfOverride, withClientConfig, withCluster } from "../connect.ts";
import { stderrLogger } from "../loggers.ts";
import { jaasWithPassword } from "../login.ts";
import type { ConnectionOptions } from "../options.ts";
import { RegistryClient, RegistryRefusal } from "./registry_client.ts";
import { basicAuthOf, type RegistryAccess } from "../../admin/schemas/http_registry.ts";
import { httpCredentials } from "../../../common/security/client_security.ts";
import { parseUrl, registryAddressConfigs } from "../../admin/schemas/registry_url.ts";

export interface RegistryOptions extends ConnectionOptions {
  readonly registry: string | undefined;
  /** Whether the login for the brokers is that of a visitor of the dashboard. */
  readonly isVisitor?: boolean;
}

/** Creates a client for the schema registry that the options name, or else for the cluster's own registry. */
export async function openRegistry(given: RegistryOptions, context: Caller): Promise<RegistryClient> {
  const settings = await settingsOf(given, context);
  const { config, named } = settings;
  // The connection to the brokers reports the other unused configs, but many schema commands open none.
  const ignored = config.unused.filter((name) => /^(schema\.registry|bearer\.auth)\./.test(name));
  if (ignored.length > 0 && !given.isVisitor) {
    await sayLine(context, `the schema registry is queried without these configs: ${ignored.join(", ")}`);
  }
  const credentials = await httpCredentials(config, context.platform, stderrLogger(context));
  const url = named ?? await registryOfCluster(given, context);
  const login = isExposed(url, settings)
    ? withoutLogin(url)
    : await (isOtherRegistry(settings) ? loginOfFlags(settings, context) : loginOf(settings, context));
  const access = { url, ...login, credentials, timeoutMs: given.timeout };
  return new RegistryClient(access, context.platform);
}

/** Whether the user has named a registry, instead of using the cluster's registry. */
export async function hasNamedRegistry(given: RegistryOptions, context: Caller): Promise<boolean> {
  return (await settingsOf(given, context)).named !== null;
}

/** Returns the client config, and the registry URL that the user has set (`named`, null if there is none). */
async function settingsOf(given: RegistryOptions, context: Caller) {
  const { options, inUse } = await withClientConfig(given, context);
  const config = new ClientConfig(forRegistry(clientSettings(options, context)));
  const configured = config.get("schema.registry.url")?.[0];
  let variable = given.registry || given.isUnselected
    ? undefined
    : context.process.env("SLUICE_REGISTRY") || undefined;
  if (variable !== undefined && inUse !== null && variable !== configured) {
    const name = `the context "${inUse.name}"`;
    // A context given with --context overrides the variable if it has its own registry, or if SLUICE_BOOTSTRAP suggests
    // that the variable belongs to another cluster.
    if (given.context !== undefined && (configured || context.process.env("SLUICE_BOOTSTRAP"))) {
      await warnOfOverride(name, "SLUICE_REGISTRY", context);
      variable = undefined;
    } else await warnOfOverride("SLUICE_REGISTRY", `the registry of ${name}`, context);
  }
  const url = given.registry || variable || configured;
  return {
    config,
    options,
    /** The context that applies although the command line does not name it; null if there is none. */
    implied: given.context === undefined ? inUse : null,
    isVisitor: given.isVisitor === true,
    named: url === undefined ? null : parseUrl(url),
  };
}

type RegistrySettings = Awaited<ReturnType<typeof settingsOf>>;
type RegistryLogin = Pick<RegistryAccess, "login" | "loginOnRequest">;

/** Whether a password would cross the network in clear text, to an address that the user has not chosen. */
function isExposed(url: string, { config, named }: RegistrySettings): boolean {
  const { protocol, hostname } = new URL(url);
  const isInClearTextAnyway = planConnection(config).allowsClearText &&
    config.get("sasl.mechanism") === "PLAIN";
  return named === null && protocol === "http:" && !isLoopback(hostname.replace(/^\[|\]$/g, "")) &&
    !isInClearTextAnyway;
}

function withoutLogin(url: string): RegistryLogin {
  const refusal =
    `the cluster's schema registry requires authentication, but ${url} has no TLS; pass its HTTPS address ` +
    `with --registry, or "--registry ${url}" to send the password in clear text`;
  return { login: null, loginOnRequest: () => Promise.reject(new RegistryRefusal(refusal, 40301)) };
}

/**
 * Whether --registry or SLUICE_REGISTRY names a registry that the saved credentials were not given for. A config file
 * may state its registry. Otherwise the broker password of an implied context is only for the hosts of its brokers.
 */
function isOtherRegistry({ config, named, implied }: RegistrySettings): boolean {
  if (named === null) return false;
  const { origin, hostname } = new URL(named);
  const configured = config.get("schema.registry.url");
  if (configured?.length) return configured.every((url) => new URL(parseUrl(url)).origin !== origin);
  if (implied === null || basicAuthOf(config) !== null) return false;
  const bootstrap = (config.get("bootstrap.servers") ?? []).flatMap((text) => parseAddresses(text));
  const host = hostname.replace(/^\[|\]$/g, "");
  return [...bootstrap, ...implied.met?.brokers ?? []].every((broker) => broker.host.toLowerCase() !== host);
}

/** Like {@link loginOf}, but without the credentials in the config file. */
async function loginOfFlags(settings: RegistrySettings, context: Caller): Promise<RegistryLogin> {
  const { options, named } = settings;
  const config = new ClientConfig(
    forRegistry(clientSettings({ ...options, clientConfig: undefined }, context)),
  );
  const refusal =
    `${named} requires authentication, but the credentials in ${options.clientConfig} are for ` +
    "another server; pass --user NAME, or add this URL to schema.registry.url in that file";
  return {
    loginOnRequest: () => Promise.reject(new RegistryRefusal(refusal, 40301)),
    ...await loginOf({ ...settings, config }, context),
  };
}

/**
 * Chooses the credentials for a registry. Its own basic auth configs come first, except for a dashboard visitor at the
 * cluster's own registry. Otherwise the broker password goes to the cluster's own registry, and to another one with
 * SASL_INHERIT. A registry that the user has named counts as the cluster's own only if a broker confirms its address.
 */
async function loginOf(
  { config, options, named, isVisitor }: RegistrySettings,
  context: Caller,
): Promise<RegistryLogin> {
  const own = basicAuthOf(config);
  if (own !== null && (named !== null || !isVisitor)) return { login: own };
  const login = passwordOf(await jaasWithPassword(config, options, context));
  // A schema command that names a registry and no broker has its --user for the registry.
  const namesBrokers = options.bootstrap ?? config.get("bootstrap.servers") ??
    context.process.env("SLUICE_BOOTSTRAP");
  const isForRegistry = context.command?.startsWith("sluice schema ") && options.user !== undefined &&
    !namesBrokers;
  const inherits = config.get("basic.auth.credentials.source").toUpperCase() === "SASL_INHERIT";
  if (login === null || named === null || isForRegistry || inherits) return { login };
  return {
    login: null,
    async loginOnRequest() {
      if (await isServedByCluster(named, options, context)) return login;
      throw new RegistryRefusal(
        `the schema registry needs its own credentials, because no broker confirms that it serves ${named}; ` +
          "set basic.auth.user.info=NAME:PASSWORD, or basic.auth.credentials.source=SASL_INHERIT",
        40301,
      );
    },
  };
}

/** Whether a broker reports that its HTTP server, or its listener for the schema registry, has this address. */
async function isServedByCluster(url: string, options: ConnectionOptions, context: Caller): Promise<boolean> {
  const originOf = (text: string) => new URL(text).origin.replace("//localhost:", "//127.0.0.1:");
  return await withCluster(options, context, async (cluster) => {
    await cluster.refresh([]);
    try {
      for (const [id, broker] of [...cluster.brokers]) {
        const { all } = await registryUrlsOf(cluster, id, broker);
        if (all.some((one) => originOf(one) === originOf(url))) return true;
      }
    } catch (error) {
      if (!isHidden(error)) throw error;
    }
    return false;
  });
}

function isHidden(error: unknown): boolean {
  return error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}

/** Thrown when the user has named no registry, and the brokers do not tell of one. */
export class NoRegistry extends CommandError {}

/** Thrown when the user is not authorized to read the broker config that contains the registry's address. */
export class HiddenRegistry extends NoRegistry {}

/** Finds the URL of the cluster's own schema registry, which each Sluice node serves on its HTTP port. */
async function registryOfCluster(options: ConnectionOptions, context: Caller): Promise<string> {
  const advice = 'Set its address with "--registry URL" or SLUICE_REGISTRY.';
  const reason = [
    "the cluster's schema registry is not reachable: no node serves HTTP to other machines",
    `Enable it with "sluice broker --http HOST:PORT". On a node's own machine, use --registry ` +
    "http://127.0.0.1:8080.",
  ];
  try {
    const url = await withCluster(options, context, async (cluster) => {
      await cluster.refresh([]);
      for (const [id, broker] of [...cluster.brokers]) {
        const { main } = await registryUrlsOf(cluster, id, broker);
        if (main !== null) return main;
      }
      return null;
    });
    if (url !== null) return url;
  } catch (error) {
    if (!isHidden(error)) throw error;
    throw new HiddenRegistry([
      "this user is not authorized to look up the address of the schema registry",
      advice,
    ]);
  }
  throw new NoRegistry([...reason, advice]);
}

/** Returns the URL of a broker's HTTP server (null if it is not reachable), and all URLs of its schema registry. */
async function registryUrlsOf(
  cluster: Cluster,
  id: number,
  broker: Address,
): Promise<{ readonly main: string | null; readonly all: readonly string[] }> {
  const configs = await registryAddressConfigs(cluster, id);
  const value = (name: string) => configs.get(name) ?? "";
  const items = (name: string) => value(name).split(",").map((one) => one.trim()).filter(Boolean);
  const urlsOf = (listener: string) => {
    const [scheme, listen = ""] = listener.split("://");
    const place = httpPlace(listen, broker);
    if (place === null) return [];
    const hosts = [place.host, ...items("http.allowed.hosts").filter((host) => /^[\w.-]+$/.test(host))];
    return hosts.map((host) => `${scheme}://${formatAddress({ host, port: place.port })}`);
  };
  const main = urlsOf(`${value("http.tls") === "true" ? "https" : "http"}://${value("http.listen")}`);
  return { main: main[0] ?? null, all: [...main, ...items("schema.registry.listeners").flatMap(urlsOf)] };
}

/**
 * Returns the address at which this client can reach a broker's HTTP server. `listen` is the broker's `http.listen`
 * value. Returns null if the server is not reachable from this machine.
 */
export function httpPlace(listen: string, broker: Address): Address | null {
  if (!/:[1-9]\d*$/.test(listen)) return null;
  const { host, port } = parseAddress(listen);
  if (isWildcard(host)) return { host: broker.host, port };
  // A server that listens on loopback is reachable only if the broker runs on this machine.
  return isLoopback(host) && !isLoopback(broker.host) ? null : { host, port };
}
