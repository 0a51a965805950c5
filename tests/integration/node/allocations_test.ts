/**
 * Bounds what a steady Produce and Fetch allocate. The nodes run on Bun without a garbage collector, so every object stays
 * on the heap to be counted, and without a compiler, which would remove some objects depending on its timing.
 */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { sum } from "../../../src/common/core/collections/lists.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { bun } from "../../conformance/surroundings.ts";
import { batch } from "../../harness/batches.ts";
import { type BrokerProcess, startCluster } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { produceTo, untilLed } from "../../harness/requests.ts";
import { programs } from "../../harness/runtimes.ts";
import { WireClient } from "../../harness/wire.ts";

const TOPIC = "orders";
const RECORDS = 3_000;
const PROBE = fileURLToPath(new URL("../../harness/heap_cells.mjs", import.meta.url));

/** A waiting consumer with a fetch session, and an idempotent producer that sends it one record after another. */
class SteadyLoad {
  readonly #producer: WireClient;
  readonly #consumer: WireClient;
  #offset = 0;
  #sessionId = 0;

  constructor(producer: WireClient, consumer: WireClient) {
    this.#producer = producer;
    this.#consumer = consumer;
  }

  async send(count: number): Promise<void> {
    for (const end = this.#offset + count; this.#offset < end; this.#offset++) {
      const fetched = this.#consumer.send(fetch, 12, {
        maxWaitMs: 30_000,
        minBytes: 1,
        sessionId: this.#sessionId,
        sessionEpoch: this.#offset,
        topics: [{
          topic: TOPIC,
          partitions: [{ partition: 0, fetchOffset: this.#offset, partitionMaxBytes: 1e6 }],
        }],
      });
      const records = batch(["x".repeat(300)], {
        producerId: 7,
        producerEpoch: 0,
        baseSequence: this.#offset,
      });
      await produceTo(this.#producer, { topic: TOPIC }, records);
      const { sessionId, responses } = await fetched;
      assert.equal(responses[0]!.partitions[0]!.records!.length, records.length);
      this.#sessionId = sessionId;
    }
  }
}

async function cellsOf(node: BrokerProcess): Promise<Record<string, number>> {
  const reports = () => [...node.stderr.matchAll(/^heap cells: (.*)\n/gm)];
  const before = reports().length;
  node.signal("SIGUSR2");
  await becomes(() => reports().length, before + 1);
  return JSON.parse(reports().at(-1)![1]!);
}

Deno.test("a replicated record and its waiting fetch allocate few objects, and no promise, timer or closure", async () => {
  await using cluster = await startCluster({
    form: "controllers",
    nodes: 2,
    voters: 1,
    // The two nodes stand for two machines, where a copy replaces the sync.
    configs: { "log.flush.before.ack": false },
    node: () => ({
      prefix: ["env", "BUN_JSC_useGC=0", "BUN_JSC_useDFGJIT=0"],
      program: [...bun.command, "--preload", PROBE, programs["bun"]!.at(-1)!],
    }),
  });
  using producer = await WireClient.connect(cluster.node(1).address);
  using consumer = await WireClient.connect(cluster.node(1).address);
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }];
  const topic = { name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  await producer.send(createTopics, 7, { topics: [topic], timeoutMs: 30_000, validateOnly: false });
  await untilLed(producer, TOPIC);
  const load = new SteadyLoad(producer, consumer);
  await load.send(1_000);

  const count = () => Promise.all([...cluster.nodes.values()].map(cellsOf));
  const before = await count();
  const startMs = performance.now();
  await load.send(RECORDS);
  const loadMs = performance.now() - startMs;
  const after = await count();
  // The regular work of the nodes grows with the time, so what they allocate in as much idle time does not count.
  await new Promise((resolve) => setTimeout(resolve, loadMs));
  const afterIdle = await count();
  const totalOf = (nodes: Record<string, number>[], type: string) =>
    sum(nodes.map((cells) => cells[type] ?? 0));
  const growthOf = (type: string) =>
    totalOf(after, type) - totalOf(before, type) - (totalOf(afterIdle, type) - totalOf(after, type));
  const types = new Set(after.flatMap(Object.keys));
  const perRecord = Object.fromEntries(
    [...types].map((type) => [type, Math.round(growthOf(type) / RECORDS)]),
  );
  const details = JSON.stringify(Object.entries(perRecord).filter(([, objects]) => objects > 0));
  for (const type of ["Promise", "Timeout", "Immediate", "Function"]) assert(perRecord[type]! <= 2, details);
  assert(sum(Object.values(perRecord)) <= 140, details);
});
