/** The user who sent an HTTP request, as the handlers see it: permission checks, and hooks that report changes. */

import type { ChangeResult } from "../admin/change.ts";
import type { HttpRequestInfo } from "../../common/platform/http.ts";
import type { HttpRequest, HttpResponse } from "../../common/platform/http_messages.ts";
import type { Client } from "../../common/security/acl/authorizer.ts";
import type { Permission } from "../../common/security/acl/permissions.ts";
import { ANONYMOUS } from "../../common/security/principal.ts";

/**
 * Brokers authorize everything that a route does through its Kafka clients. `has` and `demand` are only for data that
 * no Kafka request covers, such as schemas, metrics and the dashboard's cache.
 */
export interface Sender {
  /** The identity of the sender on a node with authentication or ACLs. */
  readonly client?: Client;
  /** Whether the sender has a permission on a resource (default: the cluster). A denial is not logged. */
  has(permission: Permission, name?: string): boolean;
  /** Throws a `Problem` with status 403 if the sender lacks a permission on a resource (default: the cluster). */
  demand(permission: Permission, name?: string): void;
  /** Throws a `Problem` with status 401 if the user has been deleted since the request began. */
  demandUser?(): void;
  /** Throws a `Problem` if the sender has read-only access. Such a sender may only preview changes with a dry run. */
  demandChange?(): void;
  /** Adds a change of a node's schema registry to the audit log. */
  readonly onSchemaChange?: () => void;
  /** Reports a change to `sluice dashboard`, which prints it, because its cluster may have no audit log. */
  readonly onChange?: (changes?: readonly ChangeResult[]) => void;
}

/** The sender where HTTP has neither authentication nor ACLs. A node sends its requests as `User:ANONYMOUS`. */
export const anybody: Sender = { has: () => true, demand: () => {} };

/** Stands for the host of a client whose address does not matter. */
export const ANY_HOST = "0.0.0.0";
const UNIDENTIFIED: Client = { principal: ANONYMOUS, remote: { host: ANY_HOST } };

/** Returns the identity with which a node works for a sender. */
export function identityOf({ client }: Sender): Client {
  return client ?? UNIDENTIFIED;
}

/** Returns the name under which a sender holds its part of a shared limit. */
export function userOf(sender = anybody): string {
  return identityOf(sender).principal.name;
}

/** The context of a request. If `sender` is missing, the sender is {@link anybody}. */
export interface SentInfo extends HttpRequestInfo {
  readonly sender?: Sender;
}

/** Handles a request with the permissions of its sender. */
export type SentHandler = (request: HttpRequest, info: SentInfo) => HttpResponse | Promise<HttpResponse>;
