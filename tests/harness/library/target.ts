/** A cluster for the cases of `sluice/client`, which Sluice and Apache Kafka must both pass. */

import assert from "node:assert/strict";
import { connect } from "../../../src/package/client/client.ts";
import type { Client, ConnectOptions, ReceivedRecord } from "../../../src/package/client/index.d.cts";
import { eventually } from "../eventually.ts";

/** Short intervals, so that rebalances and renewals take little time. */
export const QUICK_GROUPS = {
  "group.consumer.min.heartbeat.interval.ms": "300",
  "group.consumer.heartbeat.interval.ms": "300",
  "group.share.min.record.lock.duration.ms": "1000",
};

/** What the common cases need of the brokers. */
export const CASE_CONFIGS = { ...QUICK_GROUPS, "socket.request.max.bytes": "5000000" };

export interface Target {
  readonly bootstrap: string;
  readonly options?: ConnectOptions;
}

/** A client that keeps its warnings. */
export async function clientAt(
  { bootstrap, options }: Target,
): Promise<Client & { readonly warnings: string[] }> {
  const warnings: string[] = [];
  const client = await connect(bootstrap, {
    timeout: "60s",
    ...options,
    onWarning: (text) => warnings.push(text),
  });
  return Object.assign(client, { warnings });
}

/** Kafka's broker learns of a topic some time after its controller. */
export async function createTopic(kafka: Client, topic: string, partitions = 1, configs = {}): Promise<void> {
  await kafka.admin.createTopic({ topic, partitions, configs });
  await eventually(async () => void await kafka.admin.describeTopic({ topic }));
}

/** The first records of a consumer; leaving the loop closes it. */
export async function firstRecords<V, K>(
  consumer: AsyncIterable<ReceivedRecord<V, K>>,
  count: number,
): Promise<ReceivedRecord<V, K>[]> {
  const records = [];
  for await (const record of consumer) if (records.push(record) === count) break;
  assert.equal(records.length, count);
  return records;
}

export const numbers = (count: number, from = 0) => Array.from({ length: count }, (_, index) => from + index);
export const sorted = (values: Iterable<number>) => [...values].sort((a, b) => a - b);
export const recordsOf = (values: readonly number[]) => values.map((value) => ({ key: `k${value}`, value }));
export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
