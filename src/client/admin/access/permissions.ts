/** Asks the brokers which operations the user of a client may perform (KIP-430). */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { describeGroups } from "../../../common/protocol/messages/15_describe_groups.ts";
import { describeCluster } from "../../../common/protocol/messages/60_describe_cluster.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError, mustSucceed } from "../../errors.ts";
import { CoordinatorClient } from "../../group/coordinator_client.ts";

/** Whether the user may perform an operation on one resource; null if the brokers do not say. */
export type Allows = (operation: number) => boolean | null;

/** Later versions refuse to describe a group that is missing, or is not a classic group. */
const DESCRIBES_ANY_GROUP = 5;

/** Reads an authorized-operations bit field. A negative value means that the broker did not report it. */
const allowsOf = (operations: number): Allows => (operation) =>
  operations < 0 ? null : (operations & 1 << operation) !== 0;

export async function clusterPermissions(cluster: Cluster): Promise<Allows> {
  const response = await cluster.sendToAny(describeCluster, { includeClusterAuthorizedOperations: true });
  mustSucceed("cannot describe the cluster", response);
  const operations = response.clusterAuthorizedOperations;
  if (operations !== 0) return allowsOf(operations);
  // A user without DESCRIBE is told no operations. ALTER would imply DESCRIBE, but the others would not.
  return (operation) =>
    operation === AclOperation.DESCRIBE || operation === AclOperation.ALTER ? false : null;
}

/**
 * Returns the permissions by topic. DESCRIBE counts as allowed unless the broker responds with an authorization error.
 * For a missing topic, the other operations may be unknown (null).
 */
export async function topicPermissions(
  cluster: Cluster,
  topics: readonly string[],
): Promise<Map<string, Allows>> {
  const response = await cluster.sendToAny(metadata, {
    topics: [...new Set(topics)].map((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  return new Map(response.topics.map(({ name, errorCode, topicAuthorizedOperations }) => {
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return [name ?? "", allowsOf(0)];
    const allows = allowsOf(topicAuthorizedOperations || -1);
    return [name ?? "", (operation: number) => operation === AclOperation.DESCRIBE || allows(operation)];
  }));
}

/** Returns those of `topics` on which the brokers do not deny an operation to the user. */
export async function topicsAllowing(
  cluster: Cluster,
  topics: readonly string[],
  operation: number,
): Promise<Set<string>> {
  if (topics.length === 0) return new Set();
  const permissions = await topicPermissions(cluster, topics);
  return new Set(topics.filter((name) => permissions.get(name)?.(operation) !== false));
}

export async function groupPermissions(cluster: Cluster, group: string): Promise<Allows> {
  const request = { groups: [group], includeAuthorizedOperations: true };
  try {
    const coordinator = new CoordinatorClient(cluster, group, { shared: true });
    const [found] = (await coordinator.ask(describeGroups, request, { version: DESCRIBES_ANY_GROUP })).groups;
    mustSucceed(`cannot describe group "${group}"`, found ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
    return allowsOf(found!.authorizedOperations);
  } catch (error) {
    if (error instanceof BrokerError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) {
      return allowsOf(0);
    }
    throw error;
  }
}
