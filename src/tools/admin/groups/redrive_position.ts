/**
 * The position of a queue's redrives is stored as the offsets of the consumer group `GROUP.redrive`, which never has
 * members. The position belongs to the queue, so the tools do not treat it as a group while that queue exists.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import {
  DEAD,
  GroupAdmin,
  type GroupDescription,
  type GroupListing,
  listGroups,
  type ListGroupsOptions,
} from "../../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { REDRIVE_SUFFIX } from "../../../common/core/dead_letters.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";

type NamedGroup = Pick<GroupListing, "groupId" | "protocolType">;

export const redriveGroupOf = (queue: string): string => queue + REDRIVE_SUFFIX;

/** The queue to which a group belongs if that queue exists. Only a member gives a group a protocol type. */
function possibleQueueOf({ groupId, protocolType }: NamedGroup): string | null {
  return protocolType === "" && groupId.endsWith(REDRIVE_SUFFIX)
    ? groupId.slice(0, -REDRIVE_SUFFIX.length) || null
    : null;
}

/** Describes a group; null if the user is not authorized to. */
function describeIfAllowed(cluster: Cluster, group: string): Promise<GroupDescription | null> {
  return new GroupAdmin(cluster, group).describe().catch((error) => {
    if (error instanceof BrokerError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) return null;
    throw error;
  });
}

/** Returns the queue whose position `group` stores; null for any other group, or if the user may not see the queue. */
export async function queueOf(cluster: Cluster, group: NamedGroup): Promise<string | null> {
  const queue = possibleQueueOf(group);
  if (queue === null) return null;
  return (await describeIfAllowed(cluster, queue))?.protocolType === SHARE_PROTOCOL ? queue : null;
}

/** Returns whether a queue has a position. It is "hidden" if the user may not find out. */
export async function positionState(cluster: Cluster, queue: string): Promise<"stored" | "none" | "hidden"> {
  const found = await describeIfAllowed(cluster, redriveGroupOf(queue));
  if (found === null) return "hidden";
  return found.state !== DEAD && possibleQueueOf(found) !== null ? "stored" : "none";
}

/** Maps the ids of the positions among `groups` to their queues, which must be among `groups` too. */
function queuesOfPositions(groups: readonly NamedGroup[]): Map<string, string> {
  const queues = new Set(
    groups.filter(({ protocolType }) => protocolType === SHARE_PROTOCOL).map(({ groupId }) => groupId),
  );
  return new Map(groups.flatMap((group) => {
    const queue = possibleQueueOf(group);
    return queue !== null && queues.has(queue) ? [[group.groupId, queue]] : [];
  }));
}

/** Lists the groups of all brokers, without the positions of redrives. */
export async function listUserGroups(
  cluster: Cluster,
  options: ListGroupsOptions = {},
): Promise<GroupListing[]> {
  const groups = await listGroups(cluster, options);
  if (groups.every((group) => possibleQueueOf(group) === null)) return groups;
  // A queue may be in another state than its position. The first list has reported the brokers that do not respond.
  const all = options.states?.length
    ? await listGroups(cluster, options.onUnreachable && { onUnreachable: () => {} })
    : groups;
  const positions = queuesOfPositions(all);
  return groups.filter(({ groupId }) => !positions.has(groupId));
}
