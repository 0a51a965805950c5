/** Idempotent producers that write to a real cluster while a test disturbs it, with a ledger of what was acknowledged. */

import assert from "node:assert/strict";
import { createTopics } from "../../src/client/admin/topics.ts";
import type { TestCluster } from "../harness/broker.ts";
import { eventually } from "../harness/eventually.ts";
import {
  hasConfluent,
  kafkaJsProducer,
  librdkafka,
  type Target,
  workerConsumer,
  workerProducer,
  type WorkingClient,
} from "./clients.ts";
import { isWell } from "./faults.ts";
import { History } from "./history.ts";
import { readLogs } from "./read_logs.ts";

export const TOPIC = "load";
const PARTITIONS = 6;

export async function createLoadTopic(nodes: TestCluster): Promise<void> {
  const [outcome] = await createTopics(nodes.client(), [{
    name: TOPIC,
    partitions: PARTITIONS,
    replicationFactor: 3,
    configs: [["min.insync.replicas", "2"]],
  }]);
  assert.equal(outcome!.errorCode, 0, outcome!.errorMessage ?? "");
  await eventually(() => isWell(nodes));
}

/** Keeps clients at work while something happens; then everything that was sent must be there, once. */
export async function underLoad(
  nodes: TestCluster,
  work: (history: History) => Promise<void>,
): Promise<History> {
  const history = new History();
  const target: Target = {
    bootstrap: nodes.bootstrap,
    topic: TOPIC,
    partitions: PARTITIONS,
    rate: 200,
    secured: null,
  };
  const clients: WorkingClient[] = [await kafkaJsProducer(target, history)];
  if (hasConfluent()) clients.push(workerProducer(librdkafka, target, history));
  const consumer = hasConfluent() ? workerConsumer(librdkafka, target, history) : null;
  await acknowledged(history, 100);
  await work(history);
  await acknowledged(history, 200);
  const problems = [];
  for (const one of clients) problems.push(await one.stop());
  assert.deepEqual(problems.filter((one) => one !== null), []);
  if (consumer !== null) {
    await eventually(() => assert.ok(history.reads >= history.acknowledged));
    assert.equal(await consumer.stop(), null);
  }
  history.verify(await readLogs(nodes, TOPIC));
  if (history.restarts === 0) {
    assert.equal(history.sent, history.acknowledged, "what was sent was acknowledged");
  }
  return history;
}

/** Waits for so many more acknowledgements. */
export async function acknowledged(history: History, more: number): Promise<void> {
  const wanted = history.acknowledged + more;
  await eventually(() => assert.ok(history.acknowledged >= wanted, "producers stand still"));
}
