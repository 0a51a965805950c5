/**
 * Heartbeat (12): reports that a member is alive; the response signals rebalances. KIP-345. The rules are in
 * coordinator/group.
 */

import { heartbeat, type HeartbeatResponse } from "../../../common/protocol/messages/12_heartbeat.ts";
import { CLASSIC_MEMBER_ERRORS } from "../faults/injected_errors.ts";
import { askForMember, MEMBER_PERMISSIONS } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

export const heartbeatApi = brokerApi(heartbeat, {
  permissions: MEMBER_PERMISSIONS,
  faults: {
    servedBy: "group coordinator",
    selectors: ["group"],
    // A coordinator that is loading responds to a heartbeat without an error.
    requestErrors: CLASSIC_MEMBER_ERRORS.filter((error) => error !== "COORDINATOR_LOAD_IN_PROGRESS"),
  },
  serve(broker) {
    const refuse = (errorCode: number): HeartbeatResponse => ({ errorCode });
    return (request, context) => askForMember(broker, { type: "heartbeat", request }, context, refuse);
  },
});
