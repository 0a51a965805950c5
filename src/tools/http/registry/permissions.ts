/**
 * Checks permissions in the schema registry. Reading a subject needs DESCRIBE on its topic, and changing it needs
 * WRITE. The topic is the subject's name without its context and without `-key` or `-value`.
 */

import type { ChangeOptions } from "../../registry/registry.ts";
import { parseSubject, topicOf } from "../../registry/subjects.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import { type Sender, userOf } from "../sender.ts";

/** Returns whether the sender may see a subject. Used to filter lists, so it does not throw. */
export function maySee(sender: Sender, subject: string): boolean {
  return sender.has(TopicPermission.DESCRIBE, topicOf(subject));
}

/** Returns true if the client may read the settings that apply to the whole registry or to a whole schema context. */
export function maySeeShared(sender: Sender): boolean {
  return sender.has(ClusterPermission.DESCRIBE) || sender.has(ClusterPermission.DESCRIBE_CONFIGS);
}

/**
 * Throws if the sender may not see `subject`. For a normal subject, the sender needs a permission on the topic. A
 * permission on the cluster is needed for null (the whole registry) and for an empty subject name (a whole context).
 */
export function demandDescribe(sender: Sender, subject: string | null): void {
  if (!isShared(subject)) sender.demand(TopicPermission.DESCRIBE, topicOf(subject!));
  else if (!sender.has(ClusterPermission.DESCRIBE)) sender.demand(ClusterPermission.DESCRIBE_CONFIGS);
}

/**
 * Throws if the sender may not change `subject`. For a normal subject, the sender needs a permission on the topic. A
 * permission on the cluster is needed for null (the whole registry) and for an empty subject name (a whole context).
 */
export function demandChange(sender: Sender, subject: string | null): void {
  if (isShared(subject)) {
    if (!sender.has(ClusterPermission.ALTER)) sender.demand(ClusterPermission.ALTER_CONFIGS);
  } else sender.demand(TopicPermission.WRITE, topicOf(subject!));
}

/** Returns the options of a change that the sender makes. */
export function changeOptionsOf(sender: Sender): ChangeOptions {
  const owns = (topic: string) => sender.has(TopicPermission.WRITE, topic);
  return { onChanged: sender.onSchemaChange, author: { user: userOf(sender), owns } };
}

/** Returns whether `subject` stands for a whole context or the whole registry, rather than for a single subject. */
export function isShared(subject: string | null): boolean {
  return subject === null || parseSubject(subject).name === "";
}

/**
 * Whether the sender may see one of a schema's subjects. Always true for a schema without `versions`, which comes from
 * a remote registry.
 */
export function maySeeSchema(sender: Sender, schema: FoundSchema): boolean {
  return schema.versions?.().some(({ subject }) => maySee(sender, subject)) ?? true;
}
