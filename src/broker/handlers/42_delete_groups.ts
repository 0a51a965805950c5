/** DeleteGroups (42): deletes groups that have no members, with their offsets (KIP-229). */

import { mapInGroups } from "../../core/work/steps.ts";
import type { DeletedGroup } from "../../coordinator/group/types.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { deleteGroups } from "../../protocol/messages/42_delete_groups.ts";
import { GroupRight } from "../../security/acl/rights.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function deleteGroupsHandler(broker: BrokerContext): Handler {
  return handler(deleteGroups, function* (request, context) {
    const remove = async (groupId: string): Promise<DeletedGroup> => {
      if (!broker.access.allows(context, GroupRight.DELETE, groupId)) {
        return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      }
      const errorCode = await deleteShareState(broker, groupId);
      if (errorCode !== ErrorCode.NONE) return { groupId, errorCode };
      const response = await broker.groups.ask<{ results: readonly DeletedGroup[] }>(
        groupId,
        { type: "deleteGroups", groupIds: [groupId] },
        (errorCode) => ({ results: [{ groupId, errorCode }] }),
      );
      return response.results[0]!;
    };
    return { results: yield* mapInGroups([...new Set(request.groupsNames)], remove) };
  });
}

/** Deletes the state of a share group in the share coordinator; returns an error code. */
async function deleteShareState({ groups, shares }: BrokerContext, groupId: string): Promise<number> {
  if (groups.shards.shardOf(groupId)?.shard.isShareGroup(groupId) !== true) return ErrorCode.NONE;
  const work = await shares.askGroup(groupId, { type: "delete", topicIds: null });
  const results = [work, ...await shares.changeStates(groupId, "delete", work)];
  return results.find(({ errorCode }) => errorCode !== ErrorCode.NONE)?.errorCode ?? ErrorCode.NONE;
}
