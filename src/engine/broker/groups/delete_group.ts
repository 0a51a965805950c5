/** Deletes a group that has no members, with its offsets or its share state. */

import type { DeletedGroup } from "../../coordinator/group/types.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Shares } from "../shares/shares.ts";
import type { GroupCoordinator } from "./group_coordinator.ts";

export interface GroupDeletionParts {
  readonly groups: GroupCoordinator;
  readonly shares: Shares;
}

export async function deleteGroup(broker: GroupDeletionParts, groupId: string): Promise<DeletedGroup> {
  const errorCode = await deleteShareState(broker, groupId);
  if (errorCode !== ErrorCode.NONE) return { groupId, errorCode };
  const response = await broker.groups.ask<{ results: readonly DeletedGroup[] }>(
    groupId,
    { type: "deleteGroups", groupIds: [groupId] },
    (errorCode) => ({ results: [{ groupId, errorCode }] }),
  );
  return response.results[0]!;
}

/** Deletes the state of a share group in the share coordinator; returns an error code. */
async function deleteShareState({ groups, shares }: GroupDeletionParts, groupId: string): Promise<number> {
  if (groups.shards.shardOf(groupId)?.shard.typeOf(groupId) !== "share") return ErrorCode.NONE;
  const work = await shares.askGroup(groupId, { type: "delete", topicIds: null });
  const results = [work, ...await shares.changeStates(groupId, "delete", work)];
  return results.find(({ errorCode }) => errorCode !== ErrorCode.NONE)?.errorCode ?? ErrorCode.NONE;
}
