/**
 * DescribeGroups (15): state, members and assignments of groups. v3+: authorized operations (KIP-430). v6:
 * GROUP_ID_NOT_FOUND (KIP-1043).
 */

import type { DescribedGroup } from "../../coordinator/group/types.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeGroups } from "../../../common/protocol/messages/15_describe_groups.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { eachGroup } from "../../server/refusals.ts";
import { groupRequestContext } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

const refusal = { groupState: "", protocolType: "", protocolData: "", members: [] };

const PERMISSIONS = { group: GroupPermission.DESCRIBE };

export const describeGroupsApi = brokerApi(describeGroups, {
  refusal: ({ groups }, error) => ({ groups: eachGroup(groups, error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const describe = async (groupId: string): Promise<DescribedGroup> => {
        if (!broker.access.allows(context, PERMISSIONS.group, groupId)) {
          return { ...refusal, groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
        }
        const asked = {
          type: "describeGroups",
          context: groupRequestContext(context),
          groupIds: [groupId],
        } as const;
        const response = await broker.groups.ask<{ groups: readonly DescribedGroup[] }>(
          groupId,
          asked,
          (errorCode) => ({ groups: [{ ...refusal, groupId, errorCode }] }),
        );
        const group = response.groups[0]!;
        if (!request.includeAuthorizedOperations || group.errorCode !== ErrorCode.NONE) return group;
        const authorizedOperations = broker.access.operations(context, ResourceType.GROUP, groupId);
        return { ...group, authorizedOperations };
      };
      return { groups: yield* mapInGroups(eachOnce(request.groups), describe) };
    },
});
