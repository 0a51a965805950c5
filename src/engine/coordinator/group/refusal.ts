/**
 * The responses of a shard that cannot serve requests, because it is still loading or the partition has another leader.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { NO_BYTES } from "./classic/classic_group.ts";
import { describeConsumerError } from "./consumer/describe.ts";
import { heartbeatError } from "./consumer/heartbeat.ts";
import { describeError } from "./describe.ts";
import { leaveError } from "./classic/session.ts";
import { commitError } from "./offsets/offset_commit.ts";
import { deleteError } from "./offsets/offset_delete.ts";
import { fetchError } from "./offsets/offset_fetch.ts";
import { joinError } from "./classic/rebalance.ts";
import { describeShareError } from "./share/describe.ts";
import { stateChangeError } from "./share/state_changes.ts";
import type { GroupRequest, GroupResponse } from "./types.ts";
import { describeStreamsError } from "./streams/describe.ts";
import { streamsHeartbeatError } from "./streams/heartbeat.ts";

/** The response that rejects the whole `request` with `errorCode`. */
export function refuseGroupRequest(request: GroupRequest, errorCode: number): GroupResponse {
  switch (request.type) {
    case "joinGroup": {
      const waiting = { token: request.token, apiVersion: request.context.apiVersion };
      return joinError(waiting, errorCode, request.request.memberId);
    }
    case "syncGroup":
      return { errorCode, protocolType: null, protocolName: null, assignment: NO_BYTES };
    case "heartbeat":
      // Reports success while the shard is loading, so that the member waits until the coordinator is ready. An error
      // might make the member rejoin.
      return {
        errorCode: errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : errorCode,
      };
    case "leaveGroup":
      return leaveError(errorCode);
    case "endTransaction":
    case "removeAllMembers":
    case "startRebalance":
    case "restoreOffsets":
      return { errorCode };
    case "offsetCommit":
    case "txnOffsetCommit":
      return commitError(request.request, errorCode);
    case "offsetFetch":
      return fetchError(request.group, errorCode);
    case "offsetDelete":
      return deleteError(errorCode);
    case "deleteGroups":
      return { results: request.groupIds.map((groupId) => ({ groupId, errorCode })) };
    case "listGroups":
      return { errorCode, groups: [] };
    case "describeGroups":
      return { groups: request.groupIds.map((groupId) => describeError(groupId, errorCode)) };
    case "describeShareGroup":
      return describeShareError(request.groupId, errorCode);
    case "streamsHeartbeat":
      return streamsHeartbeatError(errorCode);
    case "describeStreamsGroup":
      return describeStreamsError(request.groupId, errorCode);
    case "shareState":
      return stateChangeError(errorCode);
    case "shareHeartbeat":
    case "consumerHeartbeat":
      return heartbeatError(errorCode);
    case "describeConsumerGroups":
      return { groups: request.groupIds.map((groupId) => describeConsumerError(groupId, errorCode)) };
  }
}
