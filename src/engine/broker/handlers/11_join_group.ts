/**
 * JoinGroup (11): adds a member to a group and waits for the resulting rebalance. KIP-62, KIP-345, KIP-394, KIP-800,
 * KIP-814. The rules are in coordinator/group.
 */

import { joinGroup, type JoinGroupResponse } from "../../../common/protocol/messages/11_join_group.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { askForMember } from "../groups/member_request.ts";

export function joinGroupHandler(broker: BrokerContext): Handler {
  return handler(
    joinGroup,
    (request, context) =>
      askForMember(broker, { type: "joinGroup", request }, context, (errorCode): JoinGroupResponse => ({
        errorCode,
        protocolName: "",
        leader: "",
        memberId: request.memberId,
        generationId: -1,
        members: [],
      })),
  );
}
