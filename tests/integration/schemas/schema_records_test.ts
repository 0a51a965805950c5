/** Records that were written with schemas of a registry, as `sluice consume` shows them. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { parserOf } from "../../../src/common/schemas/parse.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const registryOf = ({ node }: TestNode) => `http://127.0.0.1:${node.httpAddress!.port}`;

const texts = {
  AVRO: `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}`,
  JSON: `{"type":"object","properties":{"id":{"type":"integer"}}}`,
  PROTOBUF: `syntax = "proto3"; message Order { int32 id = 1; }`,
} as const;

/** The bytes that a serializer writes: 0, the id, the data. */
function framed(id: number, data: Uint8Array): Uint8Array {
  return new Uint8Array([0, 0, 0, 0, id, ...data]);
}

const hexToBase64 = (hex: string) => Uint8Array.fromHex(hex).toBase64();

/** Registers a schema of each type, and gives the record of `{"id":N}` that each one makes. */
async function registered(node: TestNode): Promise<Uint8Array[]> {
  const records = [];
  for (const [type, text] of Object.entries(texts)) {
    const words = ["schema", "register", `${type}-value`, "-", "--type", type.toLowerCase()];
    const { code, stdout, stderr } = await runCommand(words, {
      env: { SLUICE_REGISTRY: registryOf(node) },
      input: text,
    });
    assert.equal(code, 0, stderr);
    const schema = (await parserOf(type))(text, new Map());
    records.push(framed(Number(stdout), schema.encode(`{"id":${stdout.trim()}}`)));
  }
  return records;
}

async function produce(env: Record<string, string>, values: readonly Uint8Array[], key: Uint8Array) {
  const lines = values.map((value) =>
    JSON.stringify({ keyBase64: key.toBase64(), valueBase64: value.toBase64() })
  );
  const sent = await runCommand(["produce", "t", "--format", "json"], { env, input: lines.join("\n") });
  assert.equal(sent.code, 0, sent.stderr);
}

Deno.test("cli consume: records with a schema are printed as JSON, and all others unchanged", async () => {
  await using node = await startNode(REST_CONFIGS);
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  const records = await registered(node);
  const unknown = framed(99, encodeUtf8("x"));
  await produce(env, [encodeUtf8("plain"), ...records, unknown, framed(1, new Uint8Array())], records[0]!);
  const consume = async (...words: string[]) => {
    const { code, stdout, stderr } = await runCommand(["consume", "t", "--exit", ...words], { env });
    assert.equal(code, 0, stderr);
    assert.match(
      stderr,
      /^(t-0 offset 4: the value is shown as bytes: schema 99: .*\nt-0 offset 5: .* schema 1: id: .*\n)?$/,
    );
    return stdout;
  };
  const decoded = `plain\n{"id":1}\n{"id":2}\n{"id":3}\n\0\0\0\0cx\n\0\0\0\0\x01\n`;
  assert.equal(await consume(), decoded);
  assert.equal(await consume("--group", "g", "-n", "4"), `plain\n{"id":1}\n{"id":2}\n{"id":3}\n`);
  assert.equal(await consume("--registry", registryOf(node)), decoded);
  assert.equal(
    await consume("--format", "%k %v{hex}", "-n", "2"),
    `{"id":1} 706c61696e\n{"id":1} 000000000102\n`,
  );
  assert.equal(await consume("--no-decode", "-n", "2"), "plain\n\0\0\0\0\x01\x02\n");
  assert.equal(await consume("--format", "raw", "-n", "2"), "plain\0\0\0\0\x01\x02");

  const json = await consume("--format", "json");
  assert.deepEqual(JSON.parse(json.split("\n")[1]!).decodedValue, { id: 1 });
  const copied = await runCommand(["produce", "copy", "--format", "json"], { env, input: json });
  assert.equal(copied.code, 0, copied.stderr);
  const copy = await runCommand(["consume", "copy", "--exit", "--no-decode"], { env });
  assert.equal(copy.stdout, await consume("--no-decode"), "a copy has the same bytes");
});

Deno.test("cli consume: a record whose schema is identified in a record header is decoded with that schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  await registered(node);
  const headers = { "confluent-accept-unknown-properties": "true" };
  const header = async (part: string, type: string, path = "") => {
    const { body } = await node.rest.ask("GET", `/subjects/${type}-value/versions/1`, { headers });
    return {
      key: `__${part}_schema_id`,
      valueBase64: hexToBase64(`01${body.guid.replaceAll("-", "")}${path}`),
    };
  };
  const lines = [
    { valueBase64: hexToBase64("08"), headers: [await header("value", "AVRO")] },
    { value: `{"id":4}`, headers: [await header("value", "JSON"), { key: "other", value: "x" }] },
    // Where the message is in its file stands in the header, too.
    { valueBase64: hexToBase64("0804"), headers: [await header("value", "PROTOBUF", "00")] },
    { keyBase64: hexToBase64("0a"), value: "v", headers: [await header("key", "AVRO")] },
    { value: "plain", headers: [{ key: "__value_schema_id", value: "?" }] },
  ];
  const input = lines.map((line) => JSON.stringify(line)).join("\n");
  assert.equal((await runCommand(["produce", "t", "--format", "json"], { env, input })).code, 0);
  for (const more of [[], ["--registry", registryOf(node)]]) {
    const { stdout, stderr } = await runCommand(["consume", "t", "--exit", "--format", "%k %v", ...more], {
      env,
    });
    assert.equal(stderr, "");
    assert.equal(stdout, ` {"id":4}\n {"id":4}\n {"id":4}\n{"id":5} v\n plain\n`);
  }
});

Deno.test("cli consume: an unavailable registry is reported once, and the raw bytes are printed", async () => {
  await using node = await startNode(REST_CONFIGS);
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  await produce(env, [framed(1, encodeUtf8("a")), framed(2, encodeUtf8("b"))], encodeUtf8("k"));
  const port = freePort();
  const words = ["consume", "t", "--exit", "--registry", `http://127.0.0.1:${port}`];
  const { code, stdout, stderr } = await runCommand(words, { env });
  assert.equal(code, 0);
  assert.equal(stdout, "\0\0\0\0\x01a\n\0\0\0\0\x02b\n");
  assert.equal(stderr.match(/no schema registry can be reached/g)?.length, 1, stderr);
});
