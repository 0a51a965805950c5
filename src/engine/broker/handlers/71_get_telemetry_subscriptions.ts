/**
 * GetTelemetrySubscriptions (71): the metrics that a client should push (KIP-714). As in Kafka, it needs no permission.
 * It is offered only while there is a subscription, because every client that sees it starts to ask.
 */

import { getTelemetrySubscriptions } from "../../../common/protocol/messages/71_get_telemetry_subscriptions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function getTelemetrySubscriptionsHandler({ telemetry }: BrokerContext): Handler {
  return handler(
    getTelemetrySubscriptions,
    async ({ clientInstanceId }, context) =>
      await (await telemetry.receiver()).subscribe(clientInstanceId, context),
    { isOffered: () => telemetry.hasSubscriptions },
  );
}
