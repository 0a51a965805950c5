/**
 * Selects the inter-broker listener, and the SASL credentials with which a node authenticates to other nodes. These are
 * the first initial user's if no mechanism is configured, and otherwise come from the target listener's JAAS config.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { listenerSetting, listenerSettingName } from "../../common/config/listeners/listener_settings.ts";
import { securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { firstUsers } from "../../engine/controller/first_users.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { parseJaas } from "../../common/security/sasl/jaas.ts";
import { configuredLogin, passwordLogin } from "../../common/security/sasl/login_choice.ts";
import { SASL_MECHANISMS } from "../../common/security/sasl/mechanisms.ts";
import type { NodeLogins } from "../../engine/broker/broker.ts";
import { configuredListeners } from "../listeners/listeners.ts";

/** Returns the logins that this node uses for its connections to controllers and to brokers. */
export function nodeLogins(config: BrokerConfig, platform: Platform): NodeLogins {
  const controllers = config.get("controller.listener.names")[0] ?? "CONTROLLER";
  return {
    controllers: peerLogin(config, controllers, {
      mechanism: "sasl.mechanism.controller.protocol",
      platform,
    }),
    brokers: peerLogin(config, interBrokerListener(config), {
      mechanism: "sasl.mechanism.inter.broker.protocol",
      platform,
    }),
  };
}

/**
 * Returns the inter-broker listener. The configs can select it by name or, with lower priority, by protocol. The
 * default is the first listener.
 */
export function interBrokerListener(config: BrokerConfig): string {
  const named = config.get("inter.broker.listener.name");
  if (named !== null) return named.toUpperCase();
  const listeners = configuredListeners(config, "broker").map(({ name }) => name);
  const protocol = config.get("security.inter.broker.protocol");
  const isConfigured = config.statics.has("security.inter.broker.protocol") && listeners.includes(protocol);
  return isConfigured ? protocol : listeners[0] ?? protocol;
}

/**
 * Returns a login for the first of the cluster's initial users that has a password. Returns null if there is no such
 * user, or if `cluster.first.users.file` no longer exists.
 */
function firstUserLogin(config: BrokerConfig, platform: Platform): ClientLogin | null {
  const file = config.get("cluster.first.users.file");
  if (file !== null && !platform.disk.exists(file)) return null;
  const first = firstUsers(config, platform.disk).find(({ password }) => password !== null);
  if (first === undefined) return null;
  return passwordLogin(first.mechanism.name, { user: first.name, password: first.password! }, platform);
}

/** The names of the configs that select the SASL mechanism between nodes. */
type MechanismConfig = "sasl.mechanism.inter.broker.protocol" | "sasl.mechanism.controller.protocol";

/**
 * Returns the credentials with which this node logs in to `listener` on other nodes, or null if that listener does not
 * use SASL. By default, nodes log in as the first of the cluster's initial users. Throws {@link UsageError} if there
 * are other nodes but no credentials are configured.
 */
function peerLogin(
  config: BrokerConfig,
  listener: string,
  use: { readonly mechanism: MechanismConfig; readonly platform: Platform },
): ClientLogin | null {
  if (!securityProtocolOf(config, listener).startsWith("SASL_")) return null;
  const { platform } = use;
  if (!config.statics.has(use.mechanism)) {
    const login = firstUserLogin(config, platform);
    if (login !== null) return login;
  }
  const mechanism = config.get(use.mechanism);
  const scope = { listener, mechanism };
  const text = listenerSetting(config, "sasl.jaas.config", scope);
  const jaas = text === null ? null : parseJaas(text, listenerSettingName(config, "sasl.jaas.config", scope));
  const tokens = {
    url: listenerSetting(config, "sasl.oauthbearer.token.endpoint.url", scope),
    clientId: listenerSetting(config, "sasl.oauthbearer.client.credentials.client.id", scope),
    clientSecret: listenerSetting(config, "sasl.oauthbearer.client.credentials.client.secret", scope),
    scope: listenerSetting(config, "sasl.oauthbearer.scope", scope),
  };
  const login = configuredLogin(mechanism, jaas, { tokens, platform });
  if (login !== null) return login;
  const error = new UsageError(
    `${use.mechanism}: this node cannot authenticate to other nodes with the mechanism ${mechanism} on ` +
      `listener ${listener}. Use one of ${SASL_MECHANISMS.join(", ")}, and set username and password in ` +
      `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config`,
  );
  if (!config.isSingleNode) throw error;
  // Defers the error until a login is attempted. A single node has no peers, so it may start without credentials.
  return {
    mechanism,
    begin: () => {
      throw error;
    },
  };
}
