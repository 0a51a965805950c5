/**
 * Refuses HTTP requests that change users, quotas or broker configs. The node uses this check when all Kafka listeners
 * use SASL, `http.login` is false, and no authorizer denies by default. Without the check, anyone could use HTTP to
 * create a user or to change a listener's configs.
 */

import { pathOf } from "../origin/url.ts";
import { matchRoute } from "../rest/routes.ts";
import type { SentHandler } from "../sender.ts";
import { refusal } from "./responses.ts";

const REASON =
  "Changing users, quotas and broker configs requires authentication, because all listeners require it. " +
  "Use the commands, or set http.login=true.";

/** Refuses requests that change users, quotas or broker configs. */
export function withoutAccessChanges(handler: SentHandler): SentHandler {
  return (request, info) => {
    const isRefused = matchRoute(request.method, pathOf(request.url))?.entry?.changesAccess;
    return isRefused ? refusal(request, 403, REASON) : handler(request, info);
  };
}
