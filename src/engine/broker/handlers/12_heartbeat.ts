/**
 * Heartbeat (12): reports that a member is alive; the response signals rebalances. KIP-345. The rules are in
 * coordinator/group.
 */

import { heartbeat, type HeartbeatResponse } from "../../../common/protocol/messages/12_heartbeat.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { askForMember } from "../groups/member_request.ts";

export function heartbeatHandler(broker: BrokerContext): Handler {
  const refuse = (errorCode: number): HeartbeatResponse => ({ errorCode });
  return handler(
    heartbeat,
    (request, context) => askForMember(broker, { type: "heartbeat", request }, context, refuse),
  );
}
