/** PushTelemetry (72): the metrics of a client (KIP-714). It is offered together with GetTelemetrySubscriptions. */

import { waitFor } from "../../../common/core/work/steps.ts";
import { pushTelemetry } from "../../../common/protocol/messages/72_push_telemetry.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function pushTelemetryHandler({ telemetry }: BrokerContext): Handler {
  return handler(pushTelemetry, function* (request, context) {
    const receiver = yield* waitFor(telemetry.receiver());
    return { errorCode: yield* receiver.push(request, context) };
  }, { isOffered: () => telemetry.hasSubscriptions });
}
