/**
 * Loads the config of a node from its flags, its config file, the environment and the container image's defaults.
 * Expands --tls and --users to broker configs, and rejects them if they would protect no client listener.
 */

import { withImageSecrets } from "../../../common/config/sources/image_secrets.ts";
import { loadConfig, type LoadedConfig } from "../../../common/config/sources/load.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { PortPlans } from "../../../node/plans/plan.ts";
import { planPorts } from "../../../node/plans/plan_ports.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import type { CliContext } from "../../context.ts";
import type { NodeOptions } from "./flags.ts";

/** Converts the flags to broker configs with Kafka's names. */
function flagSettings(options: NodeOptions): (readonly [string, string])[] {
  const settings = [...options.set];
  const add = (name: string, value: string | number | undefined) => {
    if (value !== undefined) settings.push([name, String(value)]);
  };
  add("node.id", options.nodeId);
  add("process.roles", options.roles);
  add("broker.cores", options.cores);
  const protocol = protocolOf(options);
  add("listeners", options.listen && `${protocol}://${formatAddress(options.listen)}`);
  add("advertised.listeners", options.advertise && `${protocol}://${formatAddress(options.advertise)}`);
  add("controller.listen", options.controllerListen && formatAddress(options.controllerListen));
  add("controller.quorum.voters", options.controllers);
  add("cluster.join", options.join);
  add("log.dirs", options.dataDir);
  const isReader = options.readOnlyFrom !== undefined;
  add("ephemeral", options.ephemeral || isReader && options.dataDir === undefined ? "true" : undefined);
  add("remote.storage.url", options.readOnlyFrom);
  add("remote.storage.read.only", isReader ? "true" : undefined);
  add("http.listen", options.http);
  add("cluster.first.users", options.addScram.length === 0 ? undefined : options.addScram.join("\n"));
  add("broker.rack", options.rack);
  add("logging.level", options.logLevel);
  add("logging.format", options.logFormat);
  return [
    ...(options.tls === undefined ? [] : tlsSettings(options, options.tls)),
    ...(options.users === undefined ? [] : loginSettings(options, options.users)),
    ...settings,
  ];
}

function protocolOf({ tls, users }: Pick<NodeOptions, "tls" | "users">): string {
  if (users === undefined) return tls === undefined ? "PLAINTEXT" : "SSL";
  return tls === undefined ? "SASL_PLAINTEXT" : "SASL_SSL";
}

/**
 * Returns the broker configs that --users implies. With these configs, Kafka clients, other nodes and HTTP users must
 * all log in.
 */
function loginSettings(options: NodeOptions, file: string): [string, string][] {
  const protocol = protocolOf(options);
  const settings: [string, string][] = [["cluster.first.users.file", file], ["http.login", "true"]];
  if (options.tls === undefined) {
    settings.push([
      "listener.security.protocol.map",
      "CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    ]);
  } else {
    // HTTP users log in with a password, and need no certificate. The controller listener still requires one.
    settings.push(["listener.name.http.ssl.client.auth", "none"]);
  }
  if (options.config === undefined && options.listen === undefined) {
    settings.push(["listeners", `${protocol}://127.0.0.1:9092`]);
  }
  return settings;
}

/**
 * Returns the broker configs that --tls implies: mutual TLS for clients and controllers, with one PEM file. They count
 * as command-line settings, which --set and the other flags override.
 */
function tlsSettings({ config, listen, http }: NodeOptions, file: string): [string, string][] {
  const settings: [string, string][] = [
    ["ssl.keystore.location", file],
    ["ssl.truststore.location", file],
    ["ssl.client.auth", "required"],
    ["listener.security.protocol.map", "CONTROLLER:SSL,SSL:SSL,SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT"],
  ];
  // Enables TLS for HTTP only if --http gives a non-loopback address.
  if (http !== undefined && !/^(127\.|localhost:|\[::1\]|off$)/i.test(http)) {
    settings.push(["http.tls", "true"]);
  }
  if (config === undefined && listen === undefined) settings.push(["listeners", "SSL://127.0.0.1:9092"]);
  return settings;
}

/** Loads the config of a node. Throws `UsageError` for wrong values, and if its ports cannot be planned. */
export async function loadSettings(options: NodeOptions, context: CliContext): Promise<LoadedConfig> {
  const loaded = await loadWithDefaults(options, context);
  const plans = planPorts(loaded.config, { others: loaded.others, runtime: context.platform.tls });
  if (options.users !== undefined) refuseUnprotected(plans, { flag: "--users", part: "SASL", options });
  if (options.tls !== undefined) refuseUnprotected(plans, { flag: "--tls", part: "SSL", options });
  return loaded;
}

/**
 * Throws if a flag protects none of the client listeners. A config that has an open listener beside a protected one is
 * deliberate, for example during a migration. `part` is the part of a protocol's name that the flag stands for.
 */
function refuseUnprotected(
  plans: PortPlans,
  { flag, part, options }: { readonly flag: string; readonly part: string; readonly options: NodeOptions },
): void {
  const listeners = plans.listeners.filter(({ role }) => role === "broker");
  const [first] = listeners;
  if (first === undefined || listeners.some(({ protocol }) => protocol.includes(part))) return;
  const address = formatAddress(first.address);
  throw new UsageError(
    `${flag} would not protect any client listener: ${first.name}://${address} uses ${first.protocol}. ` +
      `Change it to ${
        protocolOf(options)
      }://${address} in listeners and advertised.listeners, or use --listen ` +
      "and --advertise",
  );
}

async function loadWithDefaults(options: NodeOptions, context: CliContext): Promise<LoadedConfig> {
  if (!context.process.env("SLUICE_IMAGE")) {
    return await loadFlags(flagSettings(options), options.config, context);
  }
  const { mountedConfigFile, withImageDefaults } = await import("./container.ts");
  const { disk } = context.platform;
  const file = options.config ?? mountedConfigFile(disk);
  const loaded = await loadFlags(flagSettings({ ...options, config: file }), file, context);
  const environment = context.process.environment();
  return withImageDefaults(loaded, { disk, environment, file, isMounted: file !== options.config });
}

/** Loads a config from settings of the command line, a config file and the environment. Throws `UsageError`. */
export async function loadFlags(
  flags: readonly (readonly [string, string])[],
  file: string | undefined,
  { process, platform }: CliContext,
): Promise<LoadedConfig> {
  const environment = withImageSecrets(process.environment(), platform.disk);
  const defaults = environment["SLUICE_CONFIG"];
  return await loadConfig({
    flags,
    environment,
    readFile: (path) => platform.disk.readFile(path),
    exists: (path) => platform.disk.exists(path),
    ...(defaults ? { defaults: readConfigFile(defaults, platform.disk) } : {}),
    ...(file === undefined ? {} : { file: readConfigFile(file, platform.disk) }),
  });
}

function readConfigFile(name: string, disk: CliContext["platform"]["disk"]) {
  return { name, content: disk.readFile(name) };
}
