/** Authentication and authorization over HTTP, with the same users and ACLs as on listeners. */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { listenerSetting } from "../../config/listeners/listener_settings.ts";
import { AuditLog } from "../../server/access/audit_log.ts";
import type { Need } from "../../http/login/needs.ts";
import type { SentHandler } from "../../http/sender.ts";
import type { HttpHandler } from "../../platform/http.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { AclMap, Client } from "../../security/acl/authorizer.ts";
import { ResourceType } from "../../security/acl/names.ts";
import { ClusterRight, type Right, TopicRight } from "../../security/acl/rights.ts";
import { ANONYMOUS } from "../../security/principal.ts";
import { Access, type Asker } from "../../server/access/access.ts";
import { configuredListeners } from "../listeners/listeners.ts";
import type { NodeContext } from "../node_context.ts";
import { tokenCheck } from "../login/oauth_tokens.ts";
import { forwardedUser } from "./neighbours.ts";

/**
 * The listener name under which the settings for bearer tokens are looked up: `listener.name.http.sasl.oauthbearer.*`.
 */
const LISTENER = "HTTP";

/**
 * Wraps `handler` with authentication and authorization. A login is required if `http.login` is set; otherwise every
 * client is `User:ANONYMOUS`. Permissions are checked if an authorizer is configured.
 */
export async function withLogin(handler: SentHandler, context: NodeContext): Promise<HttpHandler> {
  const { options: { config }, platform, logger } = context;
  const access = new Access(config, { logger, clock: platform.clock });
  const hasLogin = config.get("http.login");
  if (!hasLogin && !access.isRestricted) {
    if (!listenersNeedLogin(config)) return handler;
    logger.warn("HTTP is open without authentication, while all Kafka listeners require authentication", {
      instead: "http.login=true",
    });
    return (await import("../../http/login/anonymous.ts")).withoutAccessChanges(handler);
  }
  const { Authorization } = await import("../../http/login/authorization.ts");
  const audit = new AuditLog(access, { logger, clock: platform.clock });
  const rights = new Rights(access, () => context.image());
  const authorization = new Authorization({
    open: config.get("http.open"),
    metadata: () => context.image(),
    digestOf: (name) => context.accounts.digestOf(name),
    allows: (client, need) => rights.allows(client, need),
    has: (client, right, name) => rights.has(client, right, name),
    makesTopic: (need) => rights.makesTopic(need),
    noteChange: (connection, { method, path }, changes) =>
      audit.note({ connection }, method, [path], changes),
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
    checkToken: hasKeys ? tokenCheck(config, scope, { platform, jaas: null }) : null,
  });
}

/** Checks the permissions of HTTP clients against the current ACLs. */
class Rights {
  readonly #access: Access;
  readonly #image: () => MetadataImage;
  #acls: AclMap | null = null;

  constructor(access: Access, image: () => MetadataImage) {
    this.#access = access;
    this.#image = image;
  }

  has(connection: Client, right: Right, name?: string): boolean {
    this.#latest();
    return this.#access.has({ connection }, right, name);
  }

  /** Returns true if the client has the required permission. Logs a denial. */
  allows(connection: Client, { right, name, orAnyTopic }: Need): boolean {
    if (!this.#access.isRestricted) return true;
    const { byName } = this.#latest().topics;
    const seesTopic = (topic: string) => this.#access.has({ connection }, TopicRight.DESCRIBE, topic);
    if (orAnyTopic && [...byName.keys()].some(seesTopic)) return true;
    if (name === null && right.resourceType === ResourceType.TOPIC) {
      return [...byName.keys()].every((topic) => this.#access.allows({ connection }, right, topic));
    }
    const mayCreate = () => this.#mayCreate({ connection }, name!);
    if (right === TopicRight.CREATE) return mayCreate();
    if (right === TopicRight.DELETE && this.#access.has({ connection }, ClusterRight.DELETE)) return true;
    if (!this.#access.allows({ connection }, right, name ?? undefined)) return false;
    return !this.makesTopic({ right, name }) || mayCreate();
  }

  /** Returns true if the request would create a topic, because it produces to one that does not exist. */
  makesTopic({ right, name }: Need): boolean {
    return right === TopicRight.WRITE && name !== null && !this.#image().topics.byName.has(name);
  }

  #mayCreate(asker: Asker, topic: string): boolean {
    return this.#access.has(asker, ClusterRight.CREATE) ||
      this.#access.allows(asker, TopicRight.CREATE, topic);
  }

  #latest(): MetadataImage {
    const image = this.#image();
    if (image.acls !== this.#acls) this.#access.useAcls(this.#acls = image.acls);
    return image;
  }
}
