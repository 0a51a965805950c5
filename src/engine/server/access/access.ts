/**
 * Checks permissions, as in `access.allows(context, TopicPermission.READ, name)`. Without an authorizer, everybody may
 * do everything, and a check costs one comparison. The internal principal NODE is always allowed. `allows` logs each
 * denial, up to a rate limit; `has` logs nothing.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { perSecond, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import type { Acl } from "../../../common/security/acl/acl.ts";
import type { AclMap } from "../../../common/security/acl/acl_index.ts";
import { Authorizer, type AuthorizerRules, type Client } from "../../../common/security/acl/authorizer.ts";
import { AclOperation, CLUSTER_NAME, nameOf, ResourceType } from "../../../common/security/acl/names.ts";
import {
  ClusterPermission,
  operationsOf,
  type Permission,
  REST_TRANSACTION_PREFIX,
  rightTo,
} from "../../../common/security/acl/permissions.ts";
import { NODE, principalText } from "../../../common/security/principal.ts";
import type { Guard } from "../handlers.ts";

/** The client whose permission is checked: the context of a request, or the sender of an HTTP request. */
export interface Asker {
  readonly connection: Client;
}

/** The value of the authorized operations field when the client did not request it (KIP-430). */
export const OPERATIONS_NOT_ASKED = -2147483648;
const MAX_REFUSALS_PER_SECOND = 10;
/** Only nodes need CLUSTER_ACTION. A cluster that denies it to its own nodes never starts. */
const NODE_REMEDY = "if this client is a node of the cluster, add it to super.users on all nodes";
const NO_BASIS: readonly unknown[] = [];

const CLUSTER_REFUSAL: RequestError = {
  errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  errorMessage: "Cluster authorization failed.",
};

/**
 * Reads the authorizer's settings from the config. Returns null if no authorizer is configured, which allows
 * everything.
 */
export function authorizerRules(config: BrokerConfig): AuthorizerRules | null {
  if (config.get("authorizer.class.name") === "") return null;
  return { superUsers: superUsersOf(config), allowsUnruled: config.get("allow.everyone.if.no.acl.found") };
}

export function superUsersOf(config: BrokerConfig): Set<string> {
  return new Set(config.get("super.users").split(";").map((one) => one.trim()).filter((one) => one !== ""));
}

/**
 * Whether the resource is a transactional id that a node generated for a REST client that it impersonates. ALTER on the
 * cluster grants access to these ids.
 */
function isRestTransaction({ principal }: Client, { resourceType }: Permission, name: string): boolean {
  return resourceType === ResourceType.TRANSACTIONAL_ID && principal.via !== undefined &&
    name.startsWith(REST_TRANSACTION_PREFIX);
}

export class Access {
  readonly #authorizer: Authorizer | null;
  readonly #refusals: WarningLimiter;

  constructor(
    config: BrokerConfig,
    { logger, clock }: { readonly logger: Logger; readonly clock: Pick<Clock, "monotonicMs"> },
  ) {
    const rules = authorizerRules(config);
    this.#authorizer = rules === null ? null : new Authorizer(rules);
    this.#refusals = new WarningLimiter({ clock, logger }, perSecond(MAX_REFUSALS_PER_SECOND));
  }

  /** Whether an authorizer is configured. */
  get isRestricted(): boolean {
    return this.#authorizer !== null;
  }

  /** Whether any ACL applies only to some hosts. */
  get hasHostAcls(): boolean {
    return this.#authorizer?.index.hasHostAcls ?? false;
  }

  /** The ACLs that apply to a resource. */
  aclsOn(resourceType: number, name: string): readonly Acl[] {
    return this.#authorizer?.index.about(resourceType, name) ?? [];
  }

  /** Applies the ACLs of a metadata image. */
  useAcls(acls: AclMap): void {
    this.#authorizer?.useAcls(acls);
  }

  /**
   * Returns the values on which authorization decisions for this client depend: the ACLs, the principal and the host.
   * Callers may cache a decision until one of these values changes.
   */
  basisOf({ connection }: Asker): readonly unknown[] {
    return this.#authorizer === null
      ? NO_BASIS
      : [this.#authorizer.acls, connection.principal, connection.remote.host];
  }

  /** Whether the client has `permission` on the resource `name` (by default, the cluster). Logs a denial. */
  allows(asker: Asker, permission: Permission, name = CLUSTER_NAME): boolean {
    if (this.#authorizer === null || this.has(asker, permission, name)) return true;
    this.#report(asker.connection, permission, name);
    return false;
  }

  /**
   * Like {@link allows}, but does not log a denial. Use it to filter lists of names, or when another permission would
   * also be sufficient.
   */
  has({ connection }: Asker, permission: Permission, name = CLUSTER_NAME): boolean {
    return this.#authorizer === null || connection.principal === NODE ||
      this.#authorizer.allows(connection, permission, name) ||
      (isRestTransaction(connection, permission, name) && this.has({ connection }, ClusterPermission.ALTER));
  }

  /** Whether the client has `permission` on at least one resource. */
  hasAny({ connection }: Asker, permission: Permission): boolean {
    return this.#authorizer === null || connection.principal === NODE ||
      this.#authorizer.allowsAny(connection, permission);
  }

  /** Whether the client has `permission` on every resource that could exist. */
  hasAll({ connection }: Asker, permission: Permission): boolean {
    return this.#authorizer === null || connection.principal === NODE ||
      this.#authorizer.allowsAll(connection, permission);
  }

  /**
   * Whether the client may act as any user. That needs CLUSTER_ACTION, as an Envelope does. It also needs ALTER on the
   * cluster, with which the client could grant itself the permissions of that user anyway.
   */
  allowsImpersonation(asker: Asker): boolean {
    return this.allows(asker, ClusterPermission.ALTER) &&
      this.allows(asker, ClusterPermission.CLUSTER_ACTION);
  }

  /** The operations that a client may do on a resource, one bit each (KIP-430). */
  operations(asker: Asker, resourceType: number, name = CLUSTER_NAME): number {
    let bits = 0;
    for (const operation of operationsOf[resourceType] ?? []) {
      if (this.has(asker, rightTo(operation, resourceType), name)) bits |= 1 << operation;
    }
    return bits;
  }

  /**
   * Returns a permission check to pass to {@link handler}. The check passes if the client has `permission`, or one of
   * `others`, on the cluster resource.
   */
  onCluster(permission: Permission, ...others: readonly Permission[]): Guard {
    return (context) => {
      const mayAsk = others.some((other) => this.has(context, other)) || this.allows(context, permission);
      return mayAsk ? null : CLUSTER_REFUSAL;
    };
  }

  #report({ principal, remote }: Client, { operation, resourceType }: Permission, name: string): void {
    this.#refusals.warn(
      "denied an unauthorized request",
      {
        client: principalText(principal),
        host: remote.host,
        operation: nameOf(AclOperation, operation),
        resource: `${nameOf(ResourceType, resourceType)}:${name}`,
        ...operation === AclOperation.CLUSTER_ACTION ? { remedy: NODE_REMEDY } : {},
      },
      { level: "info" },
    );
  }
}

/**
 * Returns the client's authorized operations on the cluster as a bit field. Returns 0 if the client may not describe
 * the cluster. That answers the request, so no denial is logged.
 */
export function clusterOperations(access: Access, asker: Asker): number {
  return access.has(asker, ClusterPermission.DESCRIBE) ? access.operations(asker, ResourceType.CLUSTER) : 0;
}
