/** The schema registry with serialisers of others, from registering to reading, on one node and on three. */

import assert from "node:assert/strict";
import { startBroker } from "../../src/package/start_broker.ts";
import { startCluster } from "../harness/broker.ts";
import { NEWEST_LIBRDKAFKA, REGISTRY_CLIENTS } from "../harness/requirements.ts";
import { type Requirement, requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";

interface Registry {
  /** Several are separated by commas. */
  readonly url: string;
  readonly bootstrap: string;
}

/** A program that writes and reads a value with each serialiser of a client, and what it prints. */
interface Serialisers {
  readonly name: string;
  readonly requirement: Requirement;
  readonly run: (registry: Registry) => readonly string[];
  readonly env?: Record<string, string>;
  readonly printed: string;
}

const python = Deno.env.get("SLUICE_PYTHON");
const npmClients = Deno.env.get("SLUICE_REGISTRY_CLIENTS");
const order = `{"id":7,"name":"pen"}`;

const clients: readonly Serialisers[] = [
  {
    name: "confluent-kafka of PyPI",
    requirement: NEWEST_LIBRDKAFKA,
    run: ({ url, bootstrap }) => [python!, "-B", "tests/interop/clients/schema_registry.py", url, bootstrap],
    printed: "avro 7\njson 7\nprotobuf 7\n",
  },
  {
    name: "confluent-kafka of PyPI, with references,",
    requirement: NEWEST_LIBRDKAFKA,
    run: ({ url }) => [python!, "-B", "tests/interop/clients/schema_references.py", url],
    printed: ["avro", "json", "protobuf"].map((one) => `${one} 123456789012\n`.repeat(3)).join(""),
  },
  {
    name: "the clients of npm",
    requirement: REGISTRY_CLIENTS,
    run: ({ url }) => ["node", "tests/interop/clients/schema_registry.cjs", url],
    env: { NODE_PATH: npmClients ?? "" },
    printed: ["confluent-avro", "confluent-json", "kafkajs-avro", "kafkajs-json", "kafkajs-protobuf"]
      .map((one) => `${one} ${order}\n`).join(""),
  },
];

async function check({ run, env = {}, printed }: Serialisers, registry: Registry): Promise<void> {
  const [command, ...args] = run(registry);
  const { stdout, stderr } = await new Deno.Command(command!, { args, env }).output();
  const text = new TextDecoder();
  assert.equal(text.decode(stdout), printed, text.decode(stderr));
}

for (const client of clients) {
  requires(client.requirement).test({
    name: `schema registry: ${client.name} write and read records`,
    async fn() {
      await using broker = await startBroker();
      await check(client, { url: broker.schemaRegistry, bootstrap: broker.bootstrap });
    },
  });
}

requires(NEWEST_LIBRDKAFKA, REGISTRY_CLIENTS).test({
  name: "schema registry: clients keep working when the leader of the schemas topic is killed",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({
      configs: { "default.replication.factor": 3 },
      node: () => ({ http: "127.0.0.1:0" }),
    });
    const urls = nodes.ids.map((id) => nodes.node(id).httpUrl);
    const checkAll = async (all: readonly string[]) => {
      const registry = { url: all.join(","), bootstrap: nodes.bootstrap };
      await Promise.all(clients.map((client) => check(client, registry)));
    };
    await checkAll(urls);
    const { partitions } = await new Rest(urls[0]!).done("GET", "/topics/_schemas");
    const { leader } = partitions[0];
    // Clients try the one first that is gone.
    const deadFirst = urls.toSorted((one) => one === nodes.node(leader).httpUrl ? -1 : 1);
    await nodes.kill(leader);
    await checkAll(deadFirst);
  },
});
