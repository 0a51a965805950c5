/**
 * The permissions of one user, as Kafka's error codes. `ErrorCode.NONE` is 0, so checks can be chained with `||`.
 *
 * A node uses them to authorize an HTTP user's Kafka requests itself, if the target broker cannot do so.
 */

import type { MetadataImage } from "../../../common/metadata/image.ts";
import { lookupsOf } from "../../../common/metadata/lookups.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { CLUSTER_NAME, ResourceType } from "../../../common/security/acl/names.ts";
import type { Permission } from "../../../common/security/acl/permissions.ts";
import type { Access, Asker } from "../../../engine/server/access/access.ts";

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

export class Permissions {
  readonly access: Access;
  readonly asker: Asker;
  readonly #image: MetadataImage;

  constructor(access: Access, asker: Asker, image: MetadataImage) {
    this.access = access;
    this.asker = asker;
    this.#image = image;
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
    return name || topic || topicName || lookupsOf(this.#image).topicName(topicId);
  }
}
