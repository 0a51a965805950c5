/** DeleteGroups (42): deletes groups that have no members, with their offsets (KIP-229). */

import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deleteGroups } from "../../../common/protocol/messages/42_delete_groups.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { eachGroup } from "../../server/refusals.ts";
import { deleteGroup } from "../groups/delete_group.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { group: GroupPermission.DELETE };

export const deleteGroupsApi = brokerApi(deleteGroups, {
  refusal: ({ groupsNames }, error) => ({ results: eachGroup(groupsNames, error) }),
  audit: {
    deletesData: true,
    resources: (_, { results }) => succeeded(results, ({ groupId }) => groupId),
  },
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const remove = async (groupId: string) => {
        if (!broker.access.allows(context, PERMISSIONS.group, groupId)) {
          return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
        }
        const check = broker.plugins.checkGroupDeletion(groupId);
        const refusal = check && await check;
        return refusal ? { groupId, ...refusal } : await deleteGroup(broker, groupId);
      };
      return { results: yield* mapInGroups([...new Set(request.groupsNames)], remove) };
    },
});
