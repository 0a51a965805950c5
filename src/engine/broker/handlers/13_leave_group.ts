/** LeaveGroup (13): members leave a group. KIP-345, KIP-800. The rules are in coordinator/group. */

import { leaveGroup, type LeaveGroupResponse } from "../../../common/protocol/messages/13_leave_group.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { askForMember } from "../groups/member_request.ts";

export function leaveGroupHandler(broker: BrokerContext): Handler {
  const refuse = (errorCode: number): LeaveGroupResponse => ({ errorCode, members: [] });
  return handler(
    leaveGroup,
    (request, context) => askForMember(broker, { type: "leaveGroup", request }, context, refuse),
  );
}
