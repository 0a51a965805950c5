/** Puts the plan of an HTTP port into effect: authentication and authorization, with the users and ACLs of listeners. */

import { lazily } from "../../common/core/work/lazily.ts";
import type { Identify } from "../../tools/http/login/authorization.ts";
import { pathOf } from "../../tools/http/origin/url.ts";
import type { SentHandler } from "../../tools/http/sender.ts";
import type { HttpHandler } from "../../common/platform/http.ts";
import { ANONYMOUS } from "../../common/security/principal.ts";
import type { NodeContext } from "../node_context.ts";
import { type HttpLoginPlan, type HttpPlan, planKey } from "../plans/plan.ts";
import type { HttpUsers } from "./http_users.ts";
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
