/**
 * Opens clients for the source of a mirror. The configs come from a remote user, so they get access to this machine's
 * files, commands and AWS credentials only as far as `mirror.credential.sources` allows.
 */

import { basicAuthOf, HttpRegistry } from "../../tools/admin/schemas/http_registry.ts";
import { parseUrl } from "../../tools/admin/schemas/registry_url.ts";
import type { RegistryApi } from "../../tools/admin/schemas/registry_api.ts";
import type { MirrorBroker } from "./plugin.ts";
import { Cluster } from "../../client/cluster.ts";
import { ClientConfig, forRegistry, registryConfigOf } from "../../common/config/client_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { silentLogger } from "../../common/core/logger.ts";
import { VERSION } from "../../common/core/version.ts";
import { parseAddresses } from "../../common/platform/network/address.ts";
import type { Platform } from "../../common/platform/platform.ts";
import {
  clientNetwork,
  credentialsLogin,
  guarded,
  httpCredentials,
  jaasOf,
} from "../../common/security/client_security.ts";
import { planConnection } from "../../common/security/connection_plan.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { passwordOf } from "../../common/security/sasl/login_choice.ts";
import { bearerLogin, extensionsOf } from "../../common/security/sasl/oauth/oauth_login.ts";

const CONNECT_TIMEOUT_MS = 5_000;
const REQUEST_TIMEOUT_MS = 30_000;

export interface SourceSettings {
  readonly name: string;
  readonly source: string;
  readonly clientConfigs: Readonly<Record<string, string>>;
}

type Host = Pick<MirrorBroker, "platform" | "config" | "logger">;

/** Creates a client without connecting it. Throws {@link UsageError} for invalid or forbidden configs. */
export async function openSource(
  { name, source, clientConfigs }: SourceSettings,
  host: Host,
): Promise<Cluster> {
  const config = new ClientConfig(Object.entries(clientConfigs));
  const unsupported = [
    ...config.unused.filter((one) => registryConfigOf(one) === null),
    ...(["bootstrap.servers", "sasl.password.command", "client.rack"] as const).filter((one) =>
      config.has(one)
    ),
  ];
  if (unsupported.length > 0) throw new UsageError(`unsupported client configs: ${unsupported.join(", ")}`);
  const { clock, timers, random } = host.platform;
  return new Cluster({
    clock,
    timers,
    random,
    network: (await clientNetwork(config, restrictedPlatform(host), host.logger)).network,
    login: await loginOf(config, host),
    // The mirror reports its problems itself, once for all partitions.
    logger: silentLogger,
    bootstrap: parseAddresses(source),
    clientId: `sluice-mirror-${name}`,
    softwareVersion: VERSION,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    // A mirror needs none of Sluice's own APIs at the source, so any version will do.
    fallbackVersions: [3, 0],
  });
}

async function loginOf(config: ClientConfig, host: Host): Promise<ClientLogin | null> {
  const { protocol, authenticates } = planConnection(config);
  if (!authenticates) return null;
  if (config.isMskIam) {
    mustAllow(host, "aws", "use the broker's AWS credentials");
    const { mskLogin } = await import("../../client/msk/msk_login.ts");
    return mskLogin(config, { platform: host.platform, settings: host.config });
  }
  const platform = restrictedPlatform(host);
  const command = config.get("sasl.oauthbearer.token.command");
  if (command !== null) {
    mustAllow(host, "commands", "run a command on the broker");
    const { shellOutput } = await import("../../common/platform/adapters/command_output.ts");
    const extensions = extensionsOf(jaasOf(config));
    return guarded(bearerLogin(() => shellOutput(command), platform, { extensions }), config);
  }
  const login = credentialsLogin(config, jaasOf(config), platform);
  if (login === null) throw new UsageError(`${protocol} needs credentials in sasl.jaas.config`);
  return login;
}

/** Creates a client for the source's schema registry; null if the mirror names none. `isClosed` ends a long read. */
export async function openSourceRegistry(
  { clientConfigs }: SourceSettings,
  host: Host,
  { isClosed }: { isClosed(): boolean },
): Promise<RegistryApi | null> {
  const config = new ClientConfig(forRegistry(new Map(Object.entries(clientConfigs))));
  const url = config.get("schema.registry.url")?.[0];
  if (url === undefined) return null;
  const inherits = config.get("basic.auth.credentials.source").toUpperCase() === "SASL_INHERIT";
  const access = {
    url: parseUrl(url),
    login: inherits ? passwordOf(jaasOf(config)) : basicAuthOf(config),
    credentials: await httpCredentials(config, restrictedPlatform(host), host.logger),
  };
  const registry = new HttpRegistry(access, host.platform, {
    refused: (message, code) => Object.assign(new Error(`${access.url}: ${message}`), { code }),
    unusable: (message) => new Error(message),
    unreachable: (message) => new Error(message),
    loginAdvice: "set the client config basic.auth.user.info",
  });
  return {
    ask: (...request) =>
      isClosed() ? Promise.reject(new Error("the client was closed")) : registry.ask(...request),
  };
}

function mustAllow({ config }: Host, source: "files" | "commands" | "aws", action: string): void {
  if (config.get("mirror.credential.sources").includes(source)) return;
  throw new UsageError(`a mirror may not ${action}, unless mirror.credential.sources includes "${source}"`);
}

/** Many configs and JAAS options can name a file, so the guard is on the disk instead of on a list of names. */
function restrictedPlatform(host: Host): Platform {
  const readFile = (path: string) => {
    mustAllow(host, "files", "read a file on the broker");
    return host.platform.disk.readFile(path);
  };
  return { ...host.platform, disk: { readFile } as Platform["disk"] };
}
