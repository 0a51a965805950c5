/**
 * Envelope (58), version 0: a request that a broker forwards for its client (KIP-590). The client's permissions
 * apply. The broker itself needs CLUSTER_ACTION, because otherwise anybody could act as another user.
 */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { envelope } from "../../../common/protocol/messages/58_envelope.ts";
import { errorVisitorOf } from "../../../common/protocol/response_errors.ts";
import { lengthCheckOf } from "../../../common/protocol/response_length.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type Call, dispatch } from "../../server/dispatcher.ts";
import { ForwardedConnection } from "../../server/access/forwarded_client.ts";
import { type Handler, handler, HandlerTable, NO_RESPONSE } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";

const NOT_ACTIVE = { errorCode: ErrorCode.NOT_CONTROLLER };

/** Creates the Envelope handler, which dispatches each forwarded request to one of `handlers`. */
export function envelopeHandler(controller: ControllerContext, handlers: readonly Handler[]): Handler {
  const apis = new HandlerTable(handlers);
  return handler(envelope, function* (request, context) {
    const { receivedMs } = context;
    try {
      const connection = new ForwardedConnection(context.connection, request);
      const frame = new ByteReader(request.requestData);
      if (!controller.isActive && !(yield* outcomeOf(controller.isActiveSoon()))) return NOT_ACTIVE;
      const call = dispatch(apis, frame, { connection, receivedMs, loop: controller.platform });
      const body = yield* responseOf(call);
      if (body === NO_RESPONSE || saysNotController(call.handler, body)) return NOT_ACTIVE;
      const writer = new ByteWriter(512);
      if (lengthCheckOf(call.handler.api.response)(body)) yield* call.encodeLongResponse(writer, body);
      else call.encodeResponse(writer, body);
      // Omits the length prefix, because the envelope has its own.
      return { errorCode: ErrorCode.NONE, responseData: writer.written.subarray(4) };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      controller.logger.warn("rejected a forwarded request", { reason: error.message });
      return { errorCode: ErrorCode.INVALID_REQUEST };
    }
  }, { needs: controller.access.onCluster(ClusterPermission.CLUSTER_ACTION) });
}

function* responseOf(call: Call): Steps<unknown> {
  try {
    return yield* outcomeOf(call.result);
  } catch (error) {
    return call.responseTo(error);
  }
}

/**
 * Whether a response contains NOT_CONTROLLER. The broker must then retry at another controller, without showing the
 * error to its client.
 */
function saysNotController({ api }: Handler, body: unknown): boolean {
  let isNotController = false;
  errorVisitorOf(api.response)(body, (code) => isNotController ||= code === ErrorCode.NOT_CONTROLLER);
  return isNotController;
}
