/** LeaveGroup (13): members leave a group. KIP-345, KIP-800. The rules are in coordinator/group. */

import { leaveGroup, type LeaveGroupResponse } from "../../../common/protocol/messages/13_leave_group.ts";
import { asMember } from "../../server/access/local_rules.ts";
import { GROUP_ERRORS } from "../faults/injected_errors.ts";
import { askForMember } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const leaveGroupApi = brokerApi(leaveGroup, {
  localRule: { check: asMember },
  faults: {
    servedBy: "group coordinator",
    access: "read",
    selectors: ["group"],
    requestErrors: [...GROUP_ERRORS, "UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"],
  },
  serve(broker) {
    const refuse = (errorCode: number): LeaveGroupResponse => ({ errorCode, members: [] });
    return (request, context) => askForMember(broker, { type: "leaveGroup", request }, context, refuse);
  },
});
