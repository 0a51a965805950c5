/**
 * Heartbeat (12): reports that a member is alive; the response signals rebalances. KIP-345. The rules are in
 * coordinator/group.
 */

import { heartbeat, type HeartbeatResponse } from "../../../common/protocol/messages/12_heartbeat.ts";
import { askForMember, MEMBER_PERMISSIONS } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const heartbeatApi = brokerApi(heartbeat, {
  permissions: MEMBER_PERMISSIONS,
  serve(broker) {
    const refuse = (errorCode: number): HeartbeatResponse => ({ errorCode });
    return (request, context) => askForMember(broker, { type: "heartbeat", request }, context, refuse);
  },
});
