/** PushTelemetry (72): the metrics of a client (KIP-714). It is offered together with GetTelemetrySubscriptions. */

import { waitFor } from "../../../common/core/work/steps.ts";
import { pushTelemetry } from "../../../common/protocol/messages/72_push_telemetry.ts";
import { brokerApi } from "./declaration.ts";

export const pushTelemetryApi = brokerApi(pushTelemetry, {
  isOffered: ({ telemetry }) => telemetry.hasSubscriptions,
  serve: ({ telemetry }) =>
    function* (request, context) {
      const receiver = yield* waitFor(telemetry.receiver());
      return { errorCode: yield* receiver.push(request, context) };
    },
});
