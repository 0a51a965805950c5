/**
 * Reads the variables and the files with which Bitnami's image sets up SASL users and TLS. Unlike its `KAFKA_CFG_`
 * variables they are not configs: the configs follow from them and from the listeners. `loadConfig` calls this at
 * startup, after all other sources, and only if a variable of that image is set.
 */

import { UsageError } from "../../core/errors.ts";
import { savedText } from "../../core/text/text_file.ts";
import type { BrokerConfig } from "../broker_config.ts";
import { listenerSetting } from "../listeners/listener_settings.ts";
import { securityProtocolOf } from "../listeners/security_protocol.ts";

type Entry = readonly [string, string];

export interface BitnamiSources {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readFile(path: string): Uint8Array;
  exists(path: string): boolean;
}

const CERTIFICATE_FOLDERS = ["/bitnami/kafka/config/certs", "/opt/bitnami/kafka/config/certs"];

/**
 * Returns the configs for the SASL and TLS listeners of `config`. Configs that are already set are left out.
 * `variables` are the names of the Bitnami variables that are set; those that no listener needs cause a warning. Throws
 * {@link UsageError} for inconsistent variables, and the errors of `readFile`.
 */
export function bitnamiSettings(
  variables: readonly string[],
  config: BrokerConfig,
  sources: BitnamiSources,
): { readonly entries: readonly Entry[]; readonly warnings: readonly string[] } {
  const controller = config.get("controller.listener.names")[0] ?? "CONTROLLER";
  const names = new Set([...config.get("listeners").map((text) => text.trim().split("://")[0]!), controller]);
  const set = new Set([...config.statics.keys()].map((name) => name.toLowerCase()));
  const has = (pattern: RegExp) => [...set].some((name) => pattern.test(name));
  const stores = {
    hasKey: has(/ssl\.keystore\.(location|key)$/),
    hasTrust: has(/ssl\.truststore\.(location|certificates)$/),
  };
  const entries: Entry[] = [];
  const warnings: string[] = [];
  for (const kind of ["SASL", "SSL"]) {
    const own = variables.filter((name) => /^KAFKA_(TLS|CERTIFICATE)_/.test(name) === (kind === "SSL"));
    const listeners = [...names].filter((name) => securityProtocolOf(config, name).includes(kind));
    if (listeners.length === 0) {
      if (own.length > 0) {
        warnings.push(`environment: ignored ${own.join(", ")}, because no listener uses ${kind}`);
      }
    } else if (kind === "SSL") entries.push(...tlsSettings(listeners, { ...stores, sources }));
    else if (own.length > 0) entries.push(...saslSettings(listeners, { config, controller, sources }));
  }
  return { entries: entries.filter(([name]) => !set.has(name)), warnings };
}

function textOf(path: string, { readFile }: BitnamiSources): string {
  return savedText(path, readFile(path)).replace(/[\r\n]+$/, "");
}

/** The value of a variable. If `NAME_FILE` is set, the content of that file takes precedence, as for Docker secrets. */
function valueOf(name: string, sources: BitnamiSources): string | undefined {
  const file = sources.environment[`${name}_FILE`];
  return (file ? textOf(file, sources) : sources.environment[name]) || undefined;
}

/** The users of two variables, with their passwords. The image's default names apply, but not its default password. */
function usersOf([names, passwords]: readonly [string, string], fallback: string, sources: BitnamiSources) {
  const listOf = (name: string) => {
    const text = valueOf(name, sources);
    return text === undefined ? null : name.endsWith("S") ? text.trim().split(/[,;\s]+/) : [text];
  };
  const given = listOf(names);
  const secrets = listOf(passwords) ?? [];
  const users = given ?? (secrets.length > 0 ? [fallback] : []);
  if (users.length !== secrets.length) {
    throw new UsageError(
      `${passwords} has ${secrets.length} passwords; expected ${users.length}, as in ${names}`,
    );
  }
  return users.map((user, index): Entry => [user, secrets[index]!]);
}

function saslSettings(
  listeners: readonly string[],
  { config, controller, sources }: {
    readonly config: BrokerConfig;
    readonly controller: string;
    readonly sources: BitnamiSources;
  },
): Entry[] {
  const clients = usersOf(["KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS"], "user", sources);
  const brokers = usersOf(["KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD"], "user", sources);
  const controllers = usersOf(
    ["KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD"],
    "controller_user",
    sources,
  );
  // The nodes authenticate as the first of these users. The controller listener prefers the controller user.
  const first = [...brokers, ...clients].filter(([name], index, all) =>
    all.findIndex(([other]) => other === name) === index
  );
  const entries: Entry[] = [["sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"]];
  // Stored users outlive a change of the variables, so the image creates them only for SCRAM.
  const storesUsers = config.get("http.login") ||
    listeners.some((listener) =>
      listener !== controller &&
      listenerSetting(config, "sasl.enabled.mechanisms", { listener }).join() !== "PLAIN"
    ) || /^SCRAM/.test(config.get("sasl.mechanism.controller.protocol"));
  if (storesUsers && first.length > 0) {
    entries.push([
      "cluster.first.users",
      first.map((user) => user.join(":")).join("\n"),
    ]);
  }
  const interBrokerListener = config.get("inter.broker.listener.name")?.toUpperCase() ?? "INTERNAL";
  for (const listener of listeners) {
    const prefix = `listener.name.${listener.toLowerCase()}`;
    const own = (listener === controller ? controllers[0] : undefined) ?? first[0];
    if (own === undefined) continue;
    const allowed = listener === controller
      ? [own]
      : listener.toUpperCase() === interBrokerListener || clients.length === 0
      ? [...clients, own]
      : clients;
    const login: Entry[] = [["username", own[0]], ["password", own[1]]];
    const users = allowed.map(([name, password]): Entry => [`user_${name}`, password]);
    for (const mechanism of ["plain", "scram-sha-256", "scram-sha-512"]) {
      if (listenerSetting(config, "sasl.jaas.config", { listener, mechanism }) !== null) continue;
      const line = mechanism === "plain"
        ? jaasLine("plain.Plain", [...login, ...users])
        : jaasLine("scram.Scram", login);
      entries.push([`${prefix}.${mechanism}.sasl.jaas.config`, line]);
    }
    if (listener === controller) {
      // With PLAIN only the controllers' user can authenticate there. SCRAM would accept all users of the cluster.
      const name = "sasl.mechanism.controller.protocol";
      const mechanism = config.statics.get(name)?.text ?? "PLAIN";
      entries.push([name, mechanism], [`${prefix}.sasl.enabled.mechanisms`, mechanism]);
    }
  }
  return entries;
}

function jaasLine(module: string, options: readonly Entry[]): string {
  const words = options.map(([name, value]) => ` ${name}="${value.replace(/["\\]/g, "\\$&")}"`);
  return `org.apache.kafka.common.security.${module}LoginModule required${words.join("")};`;
}

function tlsSettings(
  listeners: readonly string[],
  { hasKey, hasTrust, sources }: {
    readonly hasKey: boolean;
    readonly hasTrust: boolean;
    readonly sources: BitnamiSources;
  },
): Entry[] {
  const { environment, exists } = sources;
  const type = environment["KAFKA_TLS_TYPE"]?.toUpperCase() || "JKS";
  if (type !== "JKS" && type !== "PEM") {
    throw new UsageError(`KAFKA_TLS_TYPE: invalid value "${type}"; expected JKS or PEM`);
  }
  const find = (name: string) => CERTIFICATE_FOLDERS.map((folder) => `${folder}/${name}`).find(exists);
  const keys = hasKey ? undefined : find(`kafka.keystore.${type.toLowerCase()}`);
  const trusted = environment["KAFKA_TLS_TRUSTSTORE_FILE"] ||
    (hasKey && hasTrust ? undefined : find(`kafka.truststore.${type.toLowerCase()}`));
  const password = valueOf("KAFKA_CERTIFICATE_PASSWORD", sources);
  const isPem = type === "PEM";
  const all: Record<string, string | undefined> = {
    // The image requires a certificate of each client by default.
    "ssl.client.auth": environment["KAFKA_TLS_CLIENT_AUTH"] || "required",
    "ssl.keystore.location": isPem ? undefined : keys,
    "ssl.keystore.certificate.chain": isPem ? keys && textOf(keys, sources) : undefined,
    "ssl.keystore.key": isPem
      ? keys && textOf(find("kafka.keystore.key") ?? keys.replace(/pem$/, "key"), sources)
      : undefined,
    "ssl.truststore.location": trusted,
    "ssl.key.password": password,
    "ssl.keystore.password": isPem ? undefined : password,
    "ssl.truststore.password": isPem ? undefined : password,
  };
  for (const listener of listeners) {
    all[`listener.name.${listener.toLowerCase()}.ssl.client.auth`] =
      environment[`KAFKA_TLS_${listener.toUpperCase()}_CLIENT_AUTH`];
  }
  return Object.entries(all).flatMap(([name, value]) => value ? [[name, value] as const] : []);
}
