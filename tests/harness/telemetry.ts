/** A client that reports its metrics (KIP-714). Another library than the broker's encodes them. */

import protobuf from "protobufjs";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { getTelemetrySubscriptions } from "../../src/common/protocol/messages/71_get_telemetry_subscriptions.ts";
import {
  pushTelemetry,
  type PushTelemetryRequest,
} from "../../src/common/protocol/messages/72_push_telemetry.ts";
import type { WireClient } from "./wire.ts";

const MetricsData = protobuf.parse(`
  syntax = "proto3";
  message MetricsData { repeated ResourceMetrics resourceMetrics = 1; }
  message ResourceMetrics { Resource resource = 1; repeated ScopeMetrics scopeMetrics = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message ScopeMetrics { repeated Metric metrics = 2; }
  message Metric { string name = 1; Sum gauge = 5; Sum sum = 7; }
  message Sum { repeated Point dataPoints = 1; int32 temporality = 2; bool isMonotonic = 3; }
  message Point { repeated KeyValue attributes = 7; oneof value { double asDouble = 4; sfixed64 asInt = 6; } }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message AnyValue { oneof value { string text = 1; int64 integer = 3; } }
`).root.lookupType("MetricsData");

type Attributes = Readonly<Record<string, string | number>>;

/** A gauge, or with `delta` the growth of a counter. */
export type Reported =
  & { readonly name: string; readonly attributes?: Attributes }
  & ({ value: number } | { delta: number });

export function otlp(reported: readonly Reported[], resource: Attributes = {}): Uint8Array {
  const listOf = (attributes: Attributes) =>
    Object.entries(attributes).map(([key, one]) => ({
      key,
      value: typeof one === "string" ? { text: one } : { integer: one },
    }));
  const metrics = reported.map(({ name, attributes = {}, ...one }) =>
    "delta" in one
      ? {
        name,
        sum: {
          dataPoints: [{ attributes: listOf(attributes), asInt: one.delta }],
          temporality: 1,
          isMonotonic: true,
        },
      }
      : { name, gauge: { dataPoints: [{ attributes: listOf(attributes), asDouble: one.value }] } }
  );
  const resourceMetrics = [{ resource: { attributes: listOf(resource) }, scopeMetrics: [{ metrics }] }];
  return MetricsData.encode(MetricsData.fromObject({ resourceMetrics })).finish();
}

/** Asks for the subscription of a new client. `push` resolves with an error code. */
export async function subscribed(client: WireClient, instanceId = ZERO_UUID) {
  const answer = await client.send(getTelemetrySubscriptions, 0, { clientInstanceId: instanceId });
  const { clientInstanceId, subscriptionId } = answer;
  const push = async (metrics: Uint8Array, fields: Partial<PushTelemetryRequest> = {}) => {
    const request = {
      clientInstanceId,
      subscriptionId,
      terminating: false,
      compressionType: 0,
      metrics,
      ...fields,
    };
    return (await client.send(pushTelemetry, 0, request)).errorCode;
  };
  return { ...answer, push };
}
