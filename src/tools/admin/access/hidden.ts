/** Finds out whether ACLs hide topics or groups from a user. Brokers leave them out of their lists without an error. */

import { listAcls } from "../../../client/admin/access/acls.ts";
import { topicPermissions } from "../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, NotServedError } from "../../../client/errors.ts";
import { isValidTopicName } from "../../../common/core/topic_names.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { representativeNames, UNNAMED_RESOURCE } from "../../../common/security/acl/acl.ts";
import { AclOperation, ResourceType } from "../../../common/security/acl/names.ts";
import { ANY_ACL } from "./resource.ts";

/**
 * Whether brokers may leave topics out of their responses to this client. Sluice states that. Other brokers are asked
 * about one name for each pattern of the ACLs, because only they know the user's principal and the super users.
 */
export async function mayMissTopics(cluster: Cluster): Promise<boolean> {
  const { topics, visibleTopics } = await cluster.sendToAny(metadata, {
    topics: [{ name: UNNAMED_RESOURCE }, { name: "_schemas" }],
    allowAutoTopicCreation: false,
    wantsVisibility: true,
  });
  if (visibleTopics) return visibleTopics !== "all";
  // The two names detect most restricted users. Stopping here saves requests, and denials in the brokers' logs.
  if (topics.some(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)) return true;
  try {
    const acls = await listAcls(cluster, { ...ANY_ACL, resourceType: ResourceType.TOPIC });
    const permissions = await topicPermissions(cluster, representativeNames(acls).filter(isValidTopicName));
    return [...permissions.values()].some((allows) => allows(AclOperation.DESCRIBE) === false);
  } catch (error) {
    if (error instanceof NotServedError) return false;
    // An ACL that the user may not read could deny any topic.
    if (error instanceof BrokerError) return error.code !== ErrorCode.SECURITY_DISABLED;
    throw error;
  }
}

/**
 * Whether brokers may leave groups out of their lists for this client. DescribeAcls serves only as a probe: the result
 * is false if it succeeds, is unsupported, or the cluster has no authorizer, and true for any other broker error.
 */
export async function mayMissGroups(cluster: Cluster): Promise<boolean> {
  try {
    await listAcls(cluster, { ...ANY_ACL, resourceType: ResourceType.GROUP });
  } catch (error) {
    if (error instanceof NotServedError) return false;
    // The right to read ACLs, DESCRIBE on the cluster, is also the right to list all groups.
    if (error instanceof BrokerError) return error.code !== ErrorCode.SECURITY_DISABLED;
    throw error;
  }
  return false;
}
