/** DeleteGroups (42): deletes groups that have no members, with their offsets (KIP-229). */

import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deleteGroups } from "../../../common/protocol/messages/42_delete_groups.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { deleteGroup } from "../groups/delete_group.ts";
import { redrivenTopicOf } from "../groups/redrive_offsets.ts";

export function deleteGroupsHandler(broker: BrokerContext): Handler {
  return handler(deleteGroups, function* (request, context) {
    const remove = (groupId: string) => {
      if (!broker.access.allows(context, GroupPermission.DELETE, groupId)) {
        return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      }
      const topic = redrivenTopicOf(broker.metadata.image, groupId);
      if (topic === null) return deleteGroup(broker, groupId);
      const errorMessage =
        `without its offsets, a redrive would repeat finished jobs; delete topic "${topic}" first`;
      return { groupId, errorCode: ErrorCode.POLICY_VIOLATION, errorMessage };
    };
    return { results: yield* mapInGroups([...new Set(request.groupsNames)], remove) };
  });
}
