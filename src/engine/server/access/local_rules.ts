/**
 * The rules with which a node authorizes an HTTP user's Kafka request if the target broker cannot (Apache Kafka, or an
 * older Sluice release). The node then sends the request with its own permissions.
 *
 * An API declares a rule only if its requests need one particular broker: a leader, a coordinator, or the broker that the
 * request is about. The rule matches the checks of the handler, except that one denial refuses the whole request.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Api, Decoded } from "../../../common/protocol/schema.ts";
import { CLUSTER_NAME, ResourceType } from "../../../common/security/acl/names.ts";
import {
  GroupPermission,
  type Permission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Access, Asker } from "./access.ts";

export interface LocalRule<
  A extends Api,
  Request = Decoded<A["request"]>,
  Response = Decoded<A["response"]>,
> {
  /** Whether this request must go to the broker that it was sent to; true by default. */
  applies?(request: Request): boolean;
  /** Returns the error code with which the request is refused, or `ErrorCode.NONE`. */
  check?(request: Request, user: Permissions): number;
  /** The same for resources that only the response names. */
  checkResponse?(response: Response, user: Permissions): number;
  /** Returns the lists of the response without the entries that the user may not see. */
  filter?(response: Response, user: Permissions): Partial<Response>;
  /** Logs the changes that the audit log cannot derive from the response. */
  audit?(request: Request, response: Response, log: { user: Permissions; note(names: string[]): void }): void;
}

/** A topic in a message. The field that identifies it depends on the API and its version. */
export interface TopicEntry {
  readonly name?: string;
  readonly topic?: string;
  readonly topicName?: string;
  readonly topicId?: string;
}

const DENIALS: Readonly<Record<number, number>> = {
  [ResourceType.TOPIC]: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  [ResourceType.GROUP]: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  [ResourceType.TRANSACTIONAL_ID]: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
};

/** The permissions of one user, as Kafka's error codes. `ErrorCode.NONE` is 0, so checks can be chained with `||`. */
export class Permissions {
  readonly access: Access;
  readonly asker: Asker;
  readonly #topicName: (id: string) => string | undefined;

  constructor(access: Access, asker: Asker, topicName: (id: string) => string | undefined) {
    this.access = access;
    this.asker = asker;
    this.#topicName = topicName;
  }

  /** Checks a permission on some resources, by default on the cluster. Logs a denial. */
  needs(permission: Permission, names: readonly string[] = [CLUSTER_NAME]): number {
    if (names.every((name) => this.access.allows(this.asker, permission, name))) return ErrorCode.NONE;
    return DENIALS[permission.resourceType] ?? ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  }

  needsOnTopics(permission: Permission, topics: readonly TopicEntry[]): number {
    const names = topics.flatMap((topic) => this.nameOf(topic) ?? []);
    return names.length < topics.length ? ErrorCode.UNKNOWN_TOPIC_ID : this.needs(permission, names);
  }

  has(permission: Permission, name?: string): boolean {
    return this.access.has(this.asker, permission, name);
  }

  /** Returns the topics on which the user has a permission. */
  allowedTopics<T extends TopicEntry>(permission: Permission, topics: readonly T[]): T[] {
    return topics.filter((topic) => {
      const name = this.nameOf(topic);
      return name !== undefined && this.has(permission, name);
    });
  }

  /** The name of a topic; undefined if this node does not know its id. */
  nameOf({ name, topic, topicName, topicId = "" }: TopicEntry): string | undefined {
    return name || topic || topicName || this.#topicName(topicId);
  }
}

// The checks that several APIs have in common.

export const needsOnCluster = (permission: Permission) => (_: unknown, user: Permissions) =>
  user.needs(permission);

export const onTopics =
  (permission: Permission) => (request: { topics: readonly TopicEntry[] }, user: Permissions) =>
    user.needsOnTopics(permission, request.topics);

export const asMember = (request: { groupId: string }, user: Permissions) =>
  user.needs(GroupPermission.READ, [request.groupId]);

export const onOffsets =
  (permission: Permission) =>
  (request: { groupId: string; topics: readonly TopicEntry[] }, user: Permissions) =>
    user.needs(permission, [request.groupId]) || user.needsOnTopics(TopicPermission.READ, request.topics);

export const describingGroups = (request: { groupIds: readonly string[] }, user: Permissions) =>
  user.needs(GroupPermission.DESCRIBE, request.groupIds);

export const inTransaction = ({ transactionalId }: { transactionalId: string | null }, user: Permissions) =>
  user.needs(TransactionPermission.WRITE, transactionalId === null ? [] : [transactionalId]);

export function readingOffsets(
  groups: readonly { groupId: string; topics: readonly TopicEntry[] | null }[],
  user: Permissions,
): number {
  return user.needs(GroupPermission.DESCRIBE, groups.map(({ groupId }) => groupId)) ||
    user.needsOnTopics(TopicPermission.DESCRIBE, groups.flatMap(({ topics }) => topics ?? []));
}

export function withVisibleTopics<T extends { topics: readonly TopicEntry[] }>(
  entries: readonly T[],
  user: Permissions,
): T[] {
  return entries.map((entry) => ({
    ...entry,
    topics: user.allowedTopics(TopicPermission.DESCRIBE, entry.topics),
  }));
}
