/** Puts the plan of an HTTP port into effect: authentication and authorization, with the users and ACLs of listeners. */

import type { ClusterOptions } from "../../client/cluster.ts";
import type { Send } from "../../client/connection/connection.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import type { Identify } from "../../tools/http/login/authorization.ts";
import type { Need } from "../../tools/http/login/needs.ts";
import { pathOf } from "../../tools/http/origin/url.ts";
import type { SentHandler } from "../../tools/http/sender.ts";
import { lookupsOf } from "../../common/metadata/image.ts";
import type { HttpHandler } from "../../common/platform/http.ts";
import type { Client } from "../../common/security/acl/authorizer.ts";
import { ResourceType } from "../../common/security/acl/names.ts";
import { TopicPermission } from "../../common/security/acl/permissions.ts";
import { ANONYMOUS, NODE } from "../../common/security/principal.ts";
import { Access } from "../../engine/server/access/access.ts";
import { AuditLog } from "../../engine/server/access/audit_log.ts";
import type { NodeContext } from "../node_context.ts";
import { type HttpLoginPlan, type HttpPlan, planKey } from "../plans/plan.ts";
import { forwardedUser } from "./neighbours.ts";

const MONITORING_PATH = /^\/(health|metrics)(\/|$)/;
const NO_USER_HINT =
  'No user has a password yet: add one with "sluice user create NAME", or set http.login=false to let anyone in.';

interface AccessParts {
  readonly context: NodeContext;
  readonly users: HttpUsers;
}

/**
 * Wraps `handler` for the port whose plan is `plans.http[index]`. The plan can change, because it depends on the
 * listeners.
 */
export async function withAccessControl(
  handler: SentHandler,
  index: number,
  parts: AccessParts,
): Promise<HttpHandler> {
  const { plans } = parts.context;
  let key: string | null = null;
  let current: HttpHandler;
  const update = () => {
    const { tls: _, ...plan } = plans.now.http[index]!;
    if (planKey(plan) === key) return null;
    const ownKey = key = planKey(plan);
    const make = lazily(async () => {
      const made = await handlerOf(handler, plan, parts);
      if (key === ownKey) current = made;
      return made;
    });
    current = async (request, info) => await (await make())(request, info);
    return make;
  };
  // After a change, the next request makes the handler.
  plans.onChange(update);
  await update()!();
  return (request, info) => current(request, info);
}

async function handlerOf(
  unguarded: SentHandler,
  { login, open, allowsAccessChanges }: Omit<HttpPlan, "tls">,
  { context, users }: AccessParts,
): Promise<HttpHandler> {
  const handler = allowsAccessChanges
    ? unguarded
    : (await import("../../tools/http/login/anonymous.ts")).withoutAccessChanges(unguarded);
  if (login === null && context.plans.now.authorizer === null) return handler;
  const { Authorization } = await import("../../tools/http/login/authorization.ts");
  const authorization = new Authorization({
    open,
    metadata: () => context.image(),
    digestOf: (name) => context.accounts.digestOf(name),
    watchDeletions: () => context.accounts.watchDeletions(),
    allows: (client, need) => users.check("allows", client, need),
    has: (client, need) => users.check("has", client, need),
    onSchemaChange: (connection, method, path) => users.audit.note({ connection }, method, [path]),
  });
  const guarded = (identify: Identify) =>
    authorization.before(
      handler,
      (request, info) => forwardedUser(request, context.options.neighbours) ?? identify(request, info),
    );
  return login === null ? guarded(() => ANONYMOUS) : await withLogin(guarded, login, context);
}

async function withLogin(
  guarded: (identify: Identify) => HttpHandler,
  { tokens, admitsMonitoring }: HttpLoginPlan,
  context: NodeContext,
): Promise<HttpHandler> {
  const { platform, logger, accounts } = context;
  const { Authenticator } = await import("../../tools/http/login/authenticator.ts");
  const authenticator = new Authenticator({
    ...platform,
    logger,
    cookieName: `sluice_session_${context.config.get("node.id")}`,
    refusalDelayMs: () => context.config.get("connection.failed.authentication.delay.ms"),
    checkPassword: (name, password) => accounts.check(name, password),
    digestOf: (name) => accounts.digestOf(name),
    checkToken: tokens && context.tokens.checkOf(tokens),
    hint: () => context.image().scramCredentials.size === 0 ? NO_USER_HINT : null,
  });
  const handler = guarded(async (request, info) => {
    const found = await authenticator.identify(request, info);
    const isMonitoring = admitsMonitoring && found instanceof Response &&
      !request.headers.has("authorization") && MONITORING_PATH.test(pathOf(request.url));
    return isMonitoring ? ANONYMOUS : found;
  });
  return (request, info) => authenticator.withinSession(request, () => handler(request, info));
}

// The permissions of the users of a node's HTTP server, and the Kafka clients that act for them.

/** The permissions on a topic that include DESCRIBE. */
const DESCRIBING = (["DESCRIBE", "READ", "WRITE", "DELETE", "ALTER"] as const).map((name) =>
  TopicPermission[name]
);

/** The client id for which quotas count the work of an HTTP request. */
export const REST_CLIENT_ID = "sluice-rest";

export class HttpUsers {
  readonly audit: AuditLog;
  readonly #context: NodeContext;
  readonly #access: Access;

  constructor(context: NodeContext) {
    const { options, logger, platform } = context;
    this.#context = context;
    this.#access = new Access(options.config, { logger, clock: platform.clock });
    this.audit = new AuditLog(this.#access, { logger, metadata: () => lookupsOf(context.image()) });
  }

  /** The authorizer with the newest ACLs. */
  get access(): Access {
    this.#access.useAcls(this.#context.image().acls);
    return this.#access;
  }

  /** Whether a client has a permission. `allows` logs a denial, and `has` does not. */
  check(how: "allows" | "has", connection: Client, { permission, name, orAnyTopic }: Need): boolean {
    const { access } = this;
    if (!access.isRestricted) return true;
    const asker = { connection };
    const topics = () => [...this.#context.image().topics.byName.keys()];
    if (orAnyTopic && DESCRIBING.some((one) => access.hasAny(asker, one))) return true;
    return name === null && permission.resourceType === ResourceType.TOPIC
      ? topics().every((topic) => access[how](asker, permission, topic))
      : access[how](asker, permission, name ?? undefined);
  }

  /** The options of a Kafka client whose connections all have the identity of an HTTP client. */
  clientOptions({ principal, remote }: Client): ClusterOptions {
    const authorizeLocally = async (send: Send) => {
      const { authorizedSend } = await import("./local_authorization/authorized_send.ts");
      return authorizedSend(send, {
        asker: { connection: { principal: { ...principal, via: NODE }, remote } },
        access: () => this.access,
        audit: this.audit,
        image: () => this.#context.image(),
        clientOptions: options,
      });
    };
    const options: ClusterOptions = {
      ...this.#context.clients.options(REST_CLIENT_ID),
      localTopic: (name) => this.#context.image().topics.byName.get(name),
      impersonation: { user: principal.name, host: remote.host, authorizeLocally },
    };
    return options;
  }
}
