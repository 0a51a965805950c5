/**
 * SyncGroup (14): the leader submits the assignments, and each member receives its own. KIP-345, KIP-559. The rules are
 * in coordinator/group.
 */

import { syncGroup, type SyncGroupResponse } from "../../../common/protocol/messages/14_sync_group.ts";
import { asMember } from "../../server/access/local_rules.ts";
import { CLASSIC_MEMBER_ERRORS } from "../faults/injected_errors.ts";
import { askForMember } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const syncGroupApi = brokerApi(syncGroup, {
  localRule: { check: asMember },
  faults: {
    servedBy: "group coordinator",
    access: "read",
    selectors: ["group"],
    requestErrors: [...CLASSIC_MEMBER_ERRORS, "INCONSISTENT_GROUP_PROTOCOL"],
  },
  serve(broker) {
    const refuse = (errorCode: number): SyncGroupResponse => ({ errorCode, assignment: new Uint8Array(0) });
    return (request, context) => askForMember(broker, { type: "syncGroup", request }, context, refuse);
  },
});
