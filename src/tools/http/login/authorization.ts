/**
 * Gives each HTTP request the identity of its sender. A REST route sends Kafka requests with that identity, so the
 * brokers authorize it. The other endpoints read the node's own data, and their permissions are checked here. The
 * schema registry makes its own checks through the `Sender`.
 */

import {
  type HttpHandler,
  type HttpRequestInfo,
  isEventStream,
  streamedWhile,
} from "../../../common/platform/http.ts";
import {
  fetchResponseOf,
  type HttpRequest,
  type HttpResponse,
} from "../../../common/platform/http_messages.ts";
import type { Client } from "../../../common/security/acl/authorizer.ts";
import { AclOperation, nameOf, ResourceType } from "../../../common/security/acl/names.ts";
import { ANONYMOUS, type Principal, principalText } from "../../../common/security/principal.ts";
import { refusal, relativePath, wantsPage } from "./responses.ts";
import { type Need, needsOf } from "./needs.ts";
import { refusalPage } from "./page.ts";
import type { DigestOf } from "./sessions.ts";
import { Problem } from "../../admin/problem.ts";
import type { Sender, SentHandler } from "../sender.ts";
import { pathOf, probeOf } from "../origin/url.ts";
import { matchRoute } from "../rest/routes.ts";

const USER_DELETED = "The user was deleted during the request.";
const LOGIN_HINT = "Authentication is disabled on this node; enable it with http.login=true.";

/** Authenticates a request. Returns its principal, or a response to send instead of handling the request. */
export type Identify = (
  request: HttpRequest,
  info: HttpRequestInfo,
) => Principal | Response | Promise<Principal | Response>;

/** The dependencies of the permission check. */
export interface AuthorizationParts {
  /** The endpoints that need no authentication: "health", "metrics", or both. */
  readonly open: readonly string[];
  /**
   * Returns an opaque value that changes whenever users or their permissions may have changed. Callers compare the
   * values with `===`.
   */
  metadata(): unknown;
  readonly digestOf: DigestOf;
  /** Returns a function that tells whether a user has been deleted since this call. */
  watchDeletions(): (name: string) => boolean;
  /** Returns whether a client has a permission, and logs a denial. */
  allows(client: Client, need: Need): boolean;
  /** Returns whether a client has a permission, without logging a denial. */
  has(client: Client, need: Need): boolean;
  /** Adds a change of the schema registry to the audit log. */
  onSchemaChange(client: Client, method: string, path: string): void;
}

/** The sender of a health probe without valid credentials. It gets the status, but no topic names. */
const UNAUTHENTICATED: Sender = {
  has: () => false,
  demand() {
    throw new Problem(401, "Authentication is required.");
  },
};

export class Authorization {
  readonly #parts: AuthorizationParts;

  constructor(parts: AuthorizationParts) {
    this.#parts = parts;
  }

  /** Wraps a handler with the permission check. */
  before(handler: SentHandler, identify: Identify): HttpHandler {
    return async (request, info) => {
      const pathname = pathOf(request.url);
      const part = probeOf(pathname);
      const isOpen = part !== undefined && this.#parts.open.includes(part);
      if (isOpen && part === "metrics") return await handler(request, info);
      // Lets CORS preflight requests pass, because browsers never send credentials with them.
      if (request.method === "OPTIONS") return await handler(request, info);
      const isDeleted = this.#parts.watchDeletions();
      const principal = await identify(request, info);
      if (principal instanceof Response) {
        return isOpen ? await handler(request, { ...info, sender: UNAUTHENTICATED }) : principal;
      }
      const client = { principal, remote: info.remote };
      const isRestRoute = Boolean(matchRoute(request.method, pathname)?.entry);
      const needs = isRestRoute ? [] : needsOf(request.method, pathname);
      const missing = needs.filter((need) => !this.#parts.allows(client, need));
      if (missing.length > 0) return refuse(request, principal, missing);
      const sender = this.#senderOf(client, request.method, pathname, isDeleted);
      const response = await handler(request, { ...info, sender });
      // A waiting read may have found records from after the deletion. A change that was made still gets its result.
      if (request.method === "GET" && isDeleted(principal.name)) {
        await fetchResponseOf(response).body?.cancel();
        return refusal(request, 401, USER_DELETED);
      }
      if (isRestRoute && response.status === 403) {
        return await this.#withMissingPermissions(request, fetchResponseOf(response), client);
      }
      return this.#endOnLostAccess(response, client, needs);
    };
  }

  /** Adds the missing permissions to a broker's refusal, which names only a type of resource. */
  async #withMissingPermissions(request: HttpRequest, response: Response, client: Client): Promise<Response> {
    const missing = needsOf(request.method, pathOf(request.url)).filter((need) =>
      !this.#parts.has(client, need)
    );
    if (missing.length === 0 || response.body === null) return response;
    const problem = await response.clone().json();
    if (!problem.error?.endsWith("_AUTHORIZATION_FAILED")) return response;
    if (wantsPage(request)) return refuse(request, client.principal, missing);
    const detail = `${problem.detail}. ${missingPermissionsText(client.principal, missing)}`;
    return new Response(`${JSON.stringify({ ...problem, detail })}\n`, response);
  }

  /**
   * Wraps an event stream so that it ends when the user is deleted, gets a new password or loses one of `needs`. Other
   * responses are returned unchanged.
   */
  #endOnLostAccess(response: HttpResponse, client: Client, needs: readonly Need[]): HttpResponse {
    if (!isEventStream(response)) return response;
    const { metadata, digestOf, allows } = this.#parts;
    const { name } = client.principal;
    const digest = digestOf(name);
    const mayRead = () => digestOf(name) === digest && needs.every((need) => allows(client, need));
    let checked = metadata();
    return streamedWhile(response, () => {
      const isSame = checked === metadata();
      checked = metadata();
      return isSame || mayRead();
    });
  }

  #senderOf(client: Client, method: string, path: string, isDeleted: (name: string) => boolean): Sender {
    const { has, allows, onSchemaChange } = this.#parts;
    return {
      client,
      has: (permission, name) => has(client, { permission, name: name ?? null }),
      demand(permission, name) {
        const need = { permission, name: name ?? null };
        if (!allows(client, need)) throw new Problem(403, missingPermissionsText(client.principal, [need]));
      },
      demandUser() {
        if (isDeleted(client.principal.name)) throw new Problem(401, USER_DELETED);
      },
      onSchemaChange: () => onSchemaChange(client, method, path),
    };
  }
}

/** Builds the 403 response: an HTML page for browsers, and JSON for programs. */
function refuse(request: HttpRequest, principal: Principal, missing: readonly Need[]): Response {
  if (!wantsPage(request)) return refusal(request, 403, missingPermissionsText(principal, missing));
  const more = principal === ANONYMOUS ? { way: LOGIN_HINT } : { logout: relativePath(request, "/logout") };
  return refusalPage(lackOf(principal, missing), more);
}

/** The error text for programs. If the sender is not logged in, the text explains how to log in. */
function missingPermissionsText(principal: Principal, missing: readonly Need[]): string {
  const lack = lackOf(principal, missing);
  return principal === ANONYMOUS ? `${lack} ${LOGIN_HINT}` : lack;
}

function lackOf(principal: Principal, missing: readonly Need[]): string {
  return `${principalText(principal)} may not ${missing.map(textOf).join(", and may not ")}.`;
}

/** Formats a required permission, such as `READ topic orders`. */
function textOf({ permission: { operation, resourceType }, name, orAnyTopic }: Need): string {
  const type = nameOf(ResourceType, resourceType).toLowerCase();
  const resource = resourceType === ResourceType.CLUSTER
    ? `the cluster${orAnyTopic ? " or any topic" : ""}`
    : name === null
    ? `all ${type}s`
    : `${type} ${name}`;
  return `${nameOf(AclOperation, operation)} ${resource}`;
}
