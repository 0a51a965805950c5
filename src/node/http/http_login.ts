/** Authentication and authorization over HTTP, with the same users and ACLs as on listeners. */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { listenerSetting } from "../../config/listeners/listener_settings.ts";
import type { SentHandler } from "../../http/sender.ts";
import type { HttpHandler } from "../../platform/http.ts";
import { ANONYMOUS } from "../../security/principal.ts";
import { configuredListeners } from "../listeners/listeners.ts";
import { jaasOf } from "../login/listener_login.ts";
import type { NodeContext } from "../node_context.ts";
import { tokenCheck } from "../login/oauth_tokens.ts";
import { forwardedUser } from "./neighbours.ts";
import type { HttpUsers } from "./http_users.ts";

/**
 * The listener name under which the settings for bearer tokens are looked up: `listener.name.http.sasl.oauthbearer.*`.
 */
const LISTENER = "HTTP";

/**
 * Wraps `handler` with authentication and authorization. A login is required if `http.login` is set; otherwise every
 * client is `User:ANONYMOUS`. Permissions are checked if an authorizer is configured. If HTTP has neither but all Kafka
 * listeners use SASL, logs a warning and refuses requests that change access control.
 */
export async function withLogin(
  handler: SentHandler,
  context: NodeContext,
  users: HttpUsers,
): Promise<HttpHandler> {
  const { options: { config }, logger } = context;
  const hasLogin = config.get("http.login");
  if (!hasLogin && !users.access.isRestricted) {
    if (!listenersNeedLogin(config)) return handler;
    logger.warn("HTTP is open without authentication, while all Kafka listeners require authentication", {
      instead: "http.login=true",
    });
    return (await import("../../http/login/anonymous.ts")).withoutAccessChanges(handler);
  }
  const { Authorization } = await import("../../http/login/authorization.ts");
  const authorization = new Authorization({
    open: config.get("http.open"),
    metadata: () => context.image(),
    digestOf: (name) => context.accounts.digestOf(name),
    watchDeletions: () => context.accounts.watchDeletions(),
    allows: (client, need) => users.check("allows", client, need),
    has: (client, need) => users.check("has", client, need),
    onSchemaChange: (connection, method, path) => users.audit.note({ connection }, method, [path]),
  });
  if (!hasLogin) return authorization.before(handler, () => ANONYMOUS);
  const authenticator = await authenticatorOf(context);
  return authorization.before(
    handler,
    (request, info) =>
      forwardedUser(request, context.options.neighbours) ?? authenticator.identify(request, info),
  );
}

function listenersNeedLogin(config: BrokerConfig): boolean {
  const listeners = configuredListeners(config, "broker");
  return listeners.length > 0 && listeners.every(({ protocol }) => protocol.startsWith("SASL_"));
}

async function authenticatorOf({ options: { config }, platform, logger, accounts }: NodeContext) {
  const { Authenticator } = await import("../../http/login/authenticator.ts");
  const scope = { listener: LISTENER, mechanism: "OAUTHBEARER" };
  const hasKeys = listenerSetting(config, "sasl.oauthbearer.jwks.endpoint.url", scope) !== null;
  return new Authenticator({
    ...platform,
    logger,
    refusalDelayMs: () => config.get("connection.failed.authentication.delay.ms"),
    checkPassword: (name, password) => accounts.check(name, password),
    digestOf: (name) => accounts.digestOf(name),
    checkToken: hasKeys ? tokenCheck(config, scope, { platform, jaas: jaasOf(config, scope) }) : null,
  });
}
