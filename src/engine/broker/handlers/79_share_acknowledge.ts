/**
 * ShareAcknowledge (79): accepts, releases or rejects acquired records, and may close the session (KIP-932).
 * v2: renews locks (KIP-1222).
 */

import { shareAcknowledge } from "../../../common/protocol/messages/79_share_acknowledge.ts";
import { NO_ERROR } from "../shares/led_share.ts";
import { CLOSE_EPOCH } from "../shares/sessions.ts";
import {
  acknowledge,
  checkMember,
  confirm,
  hasAcknowledgements,
  NO_LEADER,
  sessionResponse,
  SHARE_PERMISSIONS,
} from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

const NOTHING = { responses: [], nodeEndpoints: [] };

export const shareAcknowledgeApi = brokerApi(shareAcknowledge, {
  permissions: SHARE_PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { sessions } = broker.shares;
    const refusal = checkMember(broker, request, context);
    if (refusal !== null) return { ...refusal, ...NOTHING };
    const session = sessions.advance(request.groupId!, request.memberId!, request.shareSessionEpoch);
    if (typeof session === "number") return { errorCode: session, ...NOTHING };
    const own = acknowledge(broker, request, { session, context });
    const atOnce = { mayPostpone: false, nowMs: broker.platform.clock.monotonicMs() };
    // The result of a renewal must not be mixed with earlier ones.
    const all = await (request.isRenewAck ? Promise.all(own) : confirm(session, own, atOnce));
    const results = hasAcknowledgements(request) ? all : all.filter(({ error }) => error !== NO_ERROR);
    if (request.shareSessionEpoch === CLOSE_EPOCH) sessions.close(session);
    const responses = results.map(({ topicId, index, error, storedEpoch = 0 }) => ({
      topicId,
      partitionIndex: index,
      currentLeader: NO_LEADER,
      storedEpoch,
      ...error,
    }));
    return sessionResponse(broker, responses, { session, context });
  },
});
