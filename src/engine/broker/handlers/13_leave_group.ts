/** LeaveGroup (13): members leave a group. KIP-345, KIP-800. The rules are in coordinator/group. */

import { leaveGroup, type LeaveGroupResponse } from "../../../common/protocol/messages/13_leave_group.ts";
import { askForMember, MEMBER_PERMISSIONS } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const leaveGroupApi = brokerApi(leaveGroup, {
  permissions: MEMBER_PERMISSIONS,
  serve(broker) {
    const refuse = (errorCode: number): LeaveGroupResponse => ({ errorCode, members: [] });
    return (request, context) => askForMember(broker, { type: "leaveGroup", request }, context, refuse);
  },
});
