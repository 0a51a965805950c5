/**
 * JoinGroup (11): adds a member to a group and waits for the resulting rebalance. KIP-62, KIP-345, KIP-394, KIP-800,
 * KIP-814. The rules are in coordinator/group.
 */

import { joinGroup, type JoinGroupResponse } from "../../../common/protocol/messages/11_join_group.ts";
import { askForMember, MEMBER_PERMISSIONS } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const joinGroupApi = brokerApi(joinGroup, {
  permissions: MEMBER_PERMISSIONS,
  serve: (broker) => (request, context) =>
    askForMember(broker, { type: "joinGroup", request }, context, (errorCode): JoinGroupResponse => ({
      errorCode,
      protocolName: "",
      leader: "",
      memberId: request.memberId,
      generationId: -1,
      members: [],
    })),
});
