/**
 * SyncGroup (14): the leader submits the assignments, and each member receives its own. KIP-345, KIP-559. The rules are
 * in coordinator/group.
 */

import { syncGroup, type SyncGroupResponse } from "../../../common/protocol/messages/14_sync_group.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { askForMember } from "../groups/member_request.ts";

export function syncGroupHandler(broker: BrokerContext): Handler {
  const refuse = (errorCode: number): SyncGroupResponse => ({ errorCode, assignment: new Uint8Array(0) });
  return handler(
    syncGroup,
    (request, context) => askForMember(broker, { type: "syncGroup", request }, context, refuse),
  );
}
