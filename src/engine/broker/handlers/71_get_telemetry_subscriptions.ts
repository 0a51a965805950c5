/**
 * GetTelemetrySubscriptions (71): the metrics that a client should push (KIP-714). As in Kafka, it needs no permission.
 * It is offered only while there is a subscription, because every client that sees it starts to ask.
 */

import { getTelemetrySubscriptions } from "../../../common/protocol/messages/71_get_telemetry_subscriptions.ts";
import { brokerApi } from "./declaration.ts";

export const getTelemetrySubscriptionsApi = brokerApi(getTelemetrySubscriptions, {
  isOffered: ({ telemetry }) => telemetry.hasSubscriptions,
  serve: ({ telemetry }) => async ({ clientInstanceId }, context) =>
    await (await telemetry.receiver()).subscribe(clientInstanceId, context),
});
