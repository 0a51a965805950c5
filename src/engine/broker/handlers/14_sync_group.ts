/**
 * SyncGroup (14): the leader submits the assignments, and each member receives its own. KIP-345, KIP-559. The rules are
 * in coordinator/group.
 */

import { syncGroup, type SyncGroupResponse } from "../../../common/protocol/messages/14_sync_group.ts";
import { askForMember, MEMBER_PERMISSIONS } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const syncGroupApi = brokerApi(syncGroup, {
  permissions: MEMBER_PERMISSIONS,
  serve(broker) {
    const refuse = (errorCode: number): SyncGroupResponse => ({ errorCode, assignment: new Uint8Array(0) });
    return (request, context) => askForMember(broker, { type: "syncGroup", request }, context, refuse);
  },
});
