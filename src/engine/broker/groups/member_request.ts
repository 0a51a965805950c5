/**
 * Shared code for the requests with which members join a group, send heartbeats and leave. The group logic is in
 * coordinator/group.
 */

import type { GroupRequestContext, GroupResponse } from "../../coordinator/group/types.ts";
import type { Later } from "../../../common/core/work/later.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import type { Access } from "../../server/access/access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { GroupCoordinator } from "./group_coordinator.ts";
import type { ShardRequest } from "./group_runner.ts";

interface MemberRequestParts {
  readonly access: Access;
  readonly groups: GroupCoordinator;
}

/** What a member of a classic group needs. */
export const MEMBER_PERMISSIONS = { group: GroupPermission.READ };

type MemberApi = "joinGroup" | "syncGroup" | "heartbeat" | "leaveGroup";
type WithoutContext<Request> = Request extends unknown ? Omit<Request, "context"> : never;

/**
 * Authorizes a group member's request and sends it to the group's shard. If the request cannot be delivered, `refuse`
 * builds the error response.
 */
export function askForMember<T extends GroupResponse>(
  broker: MemberRequestParts,
  asked: WithoutContext<Extract<ShardRequest, { readonly type: MemberApi }>>,
  context: RequestContext,
  refuse: (errorCode: number) => T,
): T | Later<T> {
  const { groupId } = asked.request;
  if (!broker.access.allows(context, MEMBER_PERMISSIONS.group, groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (groupId === "") return refuse(ErrorCode.INVALID_GROUP_ID);
  const request = { ...asked, context: groupRequestContext(context) } as ShardRequest;
  return broker.groups.ask(groupId, request, refuse);
}

/** Whether an id in a heartbeat is set but empty. */
export function isBlank(text: string | null): boolean {
  return text !== null && text.trim() === "";
}

/**
 * Builds the sender information for the group coordinator. The host has Kafka's format, such as "/127.0.0.1", because
 * DescribeGroups shows it.
 */
export function groupRequestContext(
  { apiVersion, clientId, connection }: RequestContext,
): GroupRequestContext {
  return { apiVersion, clientId: clientId ?? "", clientHost: `/${connection.remote.host}` };
}
