/** Builds the SASL authentication of a listener from Kafka's `sasl.*` configs for that listener and its mechanisms. */

import type { BrokerConfig, Overrides } from "../../config/broker_config.ts";
import { listenerSetting } from "../../config/listeners/listener_settings.ts";
import { securityProtocolOf } from "../../config/listeners/security_protocol.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import type { Logger } from "../../core/logger.ts";
import type { Platform } from "../../platform/platform.ts";
import type { PasswordLogin } from "../../security/sasl/client_login.ts";
import type { SaslExchange } from "../../security/sasl/exchange.ts";
import { type JaasEntry, parseJaas } from "../../security/sasl/jaas.ts";
import { isSaslMechanism, SASL_MECHANISMS, type SaslMechanism } from "../../security/sasl/mechanisms.ts";
import { type CheckToken, oauthBearerExchange } from "../../security/sasl/oauth/oauth_bearer.ts";
import { hasPlainUsers, isPlainUser, isSamePassword, plainExchange } from "../../security/sasl/plain.ts";
import { scramMechanism } from "../../security/sasl/scram/scram_keys.ts";
import { type FindAccount, scramExchange } from "../../security/sasl/scram/scram_server.ts";
import type { ListenerLogin } from "../../server/access/login_gate.ts";
import { tokenCheck } from "./oauth_tokens.ts";
import type { Accounts } from "./accounts.ts";

/** The SASL mechanisms that a listener offers by default. Kafka's default is Kerberos instead. */
const DEFAULT_MECHANISMS: readonly SaslMechanism[] = ["SCRAM-SHA-256", "SCRAM-SHA-512"];

/** The services that verify credentials. */
export interface LoginTools {
  readonly accounts: Accounts;
  /**
   * The credentials with which other nodes log in. Null or omitted if those nodes have no credentials, or if they use
   * certificates.
   */
  readonly peer?: PasswordLogin | null;
  readonly platform: Platform;
  readonly logger: Logger;
}

/**
 * Returns the SASL authentication of `listener`, or null if its protocol does not use SASL. Throws {@link UsageError}
 * for invalid configs.
 */
export function listenerLogin(
  config: BrokerConfig,
  listener: string,
  tools: LoginTools,
): ListenerLogin | null {
  if (!securityProtocolOf(config, listener).startsWith("SASL_")) return null;
  return new ReloadingLogin(config, listener, tools);
}

/** Throws {@link UsageError} if `listener` cannot authenticate clients with these configs. */
export function checkListenerLogin(config: BrokerConfig, listener: string, tools: LoginTools): void {
  if (!securityProtocolOf(config, listener).startsWith("SASL_")) return;
  new ConfiguredLogin(config, listener, tools);
  for (const [name, text] of config.overrides) if (name.endsWith("sasl.jaas.config")) parseJaas(text, name);
}

export function isSaslConfig(name: string): boolean {
  return name.toLowerCase().includes("sasl.");
}

/**
 * Builds the authentication with which a listener opens. An invalid dynamic config is ignored, because only a running
 * node can reset it. The other dynamic configs stay if possible, since they may have revoked a static password.
 */
function firstLogin(config: BrokerConfig, listener: string, tools: LoginTools): ConfiguredLogin {
  const names = [...config.overrides.keys()].filter(isSaslConfig);
  let firstError: unknown;
  for (const ignored of [[], ...names.map((name) => [name]), names]) {
    const others = new Map([...config.overrides].filter(([name]) => !ignored.includes(name)));
    try {
      if (ignored.length === 0) return new ConfiguredLogin(config, listener, tools);
      const login = new ConfiguredLogin(config.withOverrides(others), listener, tools);
      tools.logger.error("ignoring invalid dynamic authentication configs", {
        reason: messageOf(firstError),
        remedy: `sluice config set ${ignored.join(" ")} --broker ${config.get("node.id")}`,
      });
      return login;
    } catch (error) {
      firstError ??= error;
    }
  }
  throw firstError;
}

/**
 * The SASL authentication of a listener, rebuilt when its configs change at runtime (KIP-226). Invalid changes are
 * ignored.
 */
class ReloadingLogin implements ListenerLogin {
  readonly #make: () => ConfiguredLogin;
  readonly #config: BrokerConfig;
  readonly #logger: Logger;
  #current: ConfiguredLogin;
  /** The config values that `#current` was built from. */
  #builtFrom: readonly Overrides[];

  constructor(config: BrokerConfig, listener: string, tools: LoginTools) {
    this.#config = config;
    this.#logger = tools.logger;
    this.#make = () => new ConfiguredLogin(config, listener, tools);
    this.#current = firstLogin(config, listener, tools);
    this.#builtFrom = this.#settings();
  }

  get mechanisms(): readonly string[] {
    return this.#refreshed.mechanisms;
  }

  get maxTokenBytes(): number {
    return this.#refreshed.maxTokenBytes;
  }

  get refusalDelayMs(): number {
    return this.#refreshed.refusalDelayMs;
  }

  maxSessionMs(mechanism: string): number {
    return this.#refreshed.maxSessionMs(mechanism);
  }

  begin(mechanism: string): SaslExchange {
    return this.#refreshed.begin(mechanism);
  }

  /**
   * Returns the maps of dynamic configs. Every config change creates new maps, so comparing them by identity detects a
   * change.
   */
  #settings(): readonly Overrides[] {
    return [this.#config.overrides, this.#config.clusterDefaults];
  }

  get #refreshed(): ConfiguredLogin {
    const settings = this.#settings();
    const before = this.#builtFrom;
    if (settings.every((one, index) => one === before[index])) return this.#current;
    this.#builtFrom = settings;
    // Keeps the current login object if no SASL config has changed. A new login object would have to fetch the identity
    // provider's keys again.
    if (settings.every((one, index) => saslIn(one) === saslIn(before[index]!))) return this.#current;
    try {
      this.#current = this.#make();
    } catch (error) {
      this.#logger.error("invalid authentication configs; keeping the previous ones", {
        reason: messageOf(error),
      });
    }
    return this.#current;
  }
}

/** Serializes the SASL configs in `settings` to one string, for comparison. */
function saslIn(settings: Overrides): string {
  return JSON.stringify([...settings].filter(([name]) => isSaslConfig(name)).sort());
}

class ConfiguredLogin implements ListenerLogin {
  readonly mechanisms: readonly SaslMechanism[];
  readonly #config: BrokerConfig;
  readonly #listener: string;
  readonly #tools: LoginTools;
  /** The users that may log in with PLAIN. If it is null, the cluster's users may log in. */
  readonly #plainUsers: JaasEntry | null;
  readonly #checkToken: CheckToken | null;

  constructor(config: BrokerConfig, listener: string, tools: LoginTools) {
    this.#config = config;
    this.#listener = listener;
    this.#tools = tools;
    this.mechanisms = enabledMechanisms(config, listener);
    const jaas = this.mechanisms.includes("PLAIN") ? jaasOf(config, { listener, mechanism: "PLAIN" }) : null;
    this.#plainUsers = jaas !== null && hasPlainUsers(jaas) ? jaas : null;
    const oauth = { listener, mechanism: "OAUTHBEARER" };
    this.#checkToken = this.mechanisms.includes("OAUTHBEARER")
      ? tokenCheck(config, oauth, { platform: tools.platform, jaas: jaasOf(config, oauth) })
      : null;
  }

  get maxTokenBytes(): number {
    return listenerSetting(this.#config, "sasl.server.max.receive.size", { listener: this.#listener });
  }

  get refusalDelayMs(): number {
    return this.#config.get("connection.failed.authentication.delay.ms");
  }

  maxSessionMs(mechanism: string): number {
    const scope = { listener: this.#listener, mechanism };
    return listenerSetting(this.#config, "connections.max.reauth.ms", scope);
  }

  begin(mechanism: string): SaslExchange {
    const { accounts, peer = null, platform: { random, clock } } = this.#tools;
    if (mechanism === "OAUTHBEARER") return oauthBearerExchange(this.#checkToken!);
    const scram = scramMechanism(mechanism);
    if (scram !== undefined) {
      const find: FindAccount = (name, { isToken }) =>
        isToken
          ? accounts.findToken(scram, name, clock.wallMs())
          : peer?.user === name
          ? accounts.findPeer(scram, peer)
          : accounts.find(scram, name);
      return scramExchange(scram, find, (length) => random.bytes(length));
    }
    const users = this.#plainUsers;
    return plainExchange((user, password) => {
      if (users !== null) return isPlainUser(users, user, password);
      return (peer?.user === user && isSamePassword(peer.password, password)) ||
        accounts.check(user, password);
    });
  }
}

function enabledMechanisms(config: BrokerConfig, listener: string): readonly SaslMechanism[] {
  const configured = listenerSetting(config, "sasl.enabled.mechanisms", { listener });
  if (configured === config.defaultOf("sasl.enabled.mechanisms")) return DEFAULT_MECHANISMS;
  const unknown = configured.find((one) => !isSaslMechanism(one));
  if (unknown === undefined && configured.length > 0) return configured.filter(isSaslMechanism);
  throw new UsageError(
    `sasl.enabled.mechanisms: listener ${listener} does not support "${unknown ?? ""}"; expected one or ` +
      `more of ${SASL_MECHANISMS.join(", ")}`,
  );
}

/** The JAAS line of a listener for a mechanism; null when there is none. */
export function jaasOf(
  config: BrokerConfig,
  scope: { readonly listener: string; readonly mechanism: string },
): JaasEntry | null {
  const text = listenerSetting(config, "sasl.jaas.config", scope);
  const { listener, mechanism } = scope;
  return text === null
    ? null
    : parseJaas(text, `listener.name.${listener}.${mechanism}.sasl.jaas.config`.toLowerCase());
}
