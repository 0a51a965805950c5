/** The schema registry of a cluster: every node writes, without a leader among them, and all agree. */

import assert from "node:assert/strict";
import { createTopics } from "../../../src/client/admin/topics.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { startCluster, type TestCluster } from "../../harness/broker.ts";
import { Rest } from "../../harness/rest.ts";

const SCHEMAS = 24;

function schemaOf(number: number): { readonly schema: string } {
  return { schema: JSON.stringify({ type: "enum", name: `E${number}`, symbols: ["A"] }) };
}

/** Asks one node until it has answered: a client tries again, too. */
async function register(nodes: TestCluster, id: number, number: number): Promise<number> {
  const path = `/subjects/s${number % 4}-n${id}-value/versions`;
  const lastMs = performance.now() + 60_000;
  for (;;) {
    const answer = await new Rest(nodes.node(id).httpUrl).ask("POST", path, { body: schemaOf(number) });
    if (answer.status === 200) return answer.body.id;
    assert.ok(
      answer.status >= 500 && performance.now() < lastMs,
      `${answer.status} ${JSON.stringify(answer.body)}`,
    );
  }
}

Deno.test({
  name:
    "schema validation: a broker accepts records with a schema that was just registered on another broker",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({
      nodes: 2,
      configs: { "schema.registry.compatibility.level": "NONE" },
      node: () => ({ http: "127.0.0.1:0" }),
    });
    const client = nodes.client();
    const configs = [["confluent.value.schema.validation", "true"]] as const;
    await createTopics(client, [{ name: "s0-n1", partitions: 2, replicationFactor: 1, configs }]);
    const producer = new Producer(client);
    const send = (partition: number, value: Uint8Array) =>
      new Promise((resolve) => {
        void producer.send("s0-n1", { key: null, value, partition }, ({ error }) => resolve(error));
      });
    for (const number of [0, 4, 8]) {
      const value = new Uint8Array([0, 0, 0, 0, await register(nodes, 1, number), 0]);
      assert.deepEqual(await Promise.all([send(0, value), send(1, value)]), [null, null]);
    }
    await producer.close();
  },
});

Deno.test({
  name:
    "schema registry: three nodes that register schemas concurrently agree on every id, also when one node is killed",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({
      configs: {
        "schema.registry.topic.replication.factor": 2,
        "schema.registry.compatibility.level": "NONE",
      },
      node: () => ({ http: "127.0.0.1:0" }),
    });
    const ids = new Map<number, Set<number>>();
    const registerAll = async (id: number) => {
      for (let number = 0; number < SCHEMAS; number++) {
        const got = await register(nodes, id, number).catch((error) => {
          if (nodes.runningIds.includes(id)) throw error;
          return null;
        });
        if (got === null) return;
        ids.set(number, (ids.get(number) ?? new Set()).add(got));
        if (id === 3 && number === SCHEMAS / 3) await nodes.kill(id);
      }
    };
    await Promise.all(nodes.ids.map(registerAll));
    assert.deepEqual(
      [...ids.values()].map((one) => one.size),
      Array(SCHEMAS).fill(1),
      "one id for each schema",
    );
    assert.equal(
      new Set([...ids.values()].flatMap((one) => [...one])).size,
      SCHEMAS,
      "and another for each other",
    );
    const answers = [];
    for (const id of nodes.runningIds) {
      const rest = new Rest(nodes.node(id).httpUrl);
      const all = await rest.done("GET", "/schemas");
      for (const [number, [known]] of ids) {
        assert.deepEqual(await rest.done("GET", `/schemas/ids/${known}`), schemaOf(number));
      }
      answers.push(all);
    }
    assert.deepEqual(answers[1], answers[0]);
    const { partitions } = await new Rest(nodes.node(1).httpUrl).done("GET", "/topics/_schemas");
    assert.equal(partitions[0].replicas.length, 2);
  },
});
