/** Records of Confluent's serialisers in our tools, and the other way round. */

import assert from "node:assert/strict";
import { bootstrapOf } from "../harness/broker.ts";
import { runCommand } from "../harness/command.ts";
import { NEWEST_LIBRDKAFKA } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { startNode, type TestNode } from "../harness/node.ts";
import { REST_CONFIGS } from "../harness/rest.ts";

const python = Deno.env.get("SLUICE_PYTHON");
const types = ["avro", "json", "protobuf"] as const;

const registryOf = ({ node }: TestNode) => `http://127.0.0.1:${node.httpAddress!.port}`;

async function client(node: TestNode, task: "write" | "read"): Promise<string> {
  assert.ok(python !== undefined, "SLUICE_PYTHON names no interpreter");
  const script = "tests/interop/clients/schema_records.py";
  const args = ["-B", script, registryOf(node), bootstrapOf(node.address), task];
  const { success, stdout, stderr } = await new Deno.Command(python, { args }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

const envOf = (node: TestNode) => ({
  SLUICE_BOOTSTRAP: bootstrapOf(node.address),
  SLUICE_REGISTRY: registryOf(node),
});

requires(NEWEST_LIBRDKAFKA).test({
  name:
    "confluent-kafka: Sluice's CLI and REST API decode its serialised records, with the schema id in the value or a header",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    await client(node, "write");
    for (const type of types) {
      const value = type === "protobuf" ? { id: "7", note: "paid" } : { id: 7, note: "paid" };
      const ran = await runCommand(["consume", type, "--exit"], { env: envOf(node) });
      assert.deepEqual([ran.stdout, ran.stderr], [`${JSON.stringify(value)}\n`.repeat(2), ""]);
      const { records } = await node.rest.done("GET", `/topics/${type}/records`);
      assert.equal(records.length, 2);
      for (const { decodedValue, valueSchema } of records) {
        assert.deepEqual(decodedValue, value);
        assert.equal(valueSchema.subject, `${type}-value`);
      }
    }
  },
});

requires(NEWEST_LIBRDKAFKA).test({
  name: "confluent-kafka: its deserialisers read what sluice produce writes",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const dir = await Deno.makeTempDir();
    try {
      const fields = `[{"name":"id","type":"long"},{"name":"note","type":["null","string"]}]`;
      const files = {
        avro: [`${dir}/order.avsc`, `{"type":"record","name":"Order","fields":${fields}}`],
        json: [`${dir}/order.json`, `{"type":"object"}`],
        protobuf: [
          `${dir}/order.proto`,
          `syntax = "proto3"; package acme; message First {} message Order { message Line { int64 id = 1; string note = 2; } }`,
        ],
      } as const;
      for (const type of types) {
        const [file, text] = files[type];
        await Deno.writeTextFile(file, text);
        const message = type === "protobuf" ? ["--message", "Order.Line"] : [];
        const ran = await runCommand(["produce", type, "--schema", file, ...message], {
          env: envOf(node),
          input: `{"id":7,"note":"paid"}`,
        });
        assert.equal(ran.code, 0, ran.stderr);
      }
      assert.equal(await client(node, "read"), "avro 7 paid\njson 7 paid\nprotobuf 7 paid\n");
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  },
});
