/** A registry moves in by a copy of its topic `_schemas`. */

import assert from "node:assert/strict";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

async function copy(
  node: TestNode,
  versions: readonly { readonly subject: string; readonly [field: string]: unknown }[],
) {
  const lines = versions.map((one) => {
    const key = { keytype: "SCHEMA", subject: one.subject, version: 1, magic: 1 };
    return JSON.stringify({ key, value: { version: 1, deleted: false, ...one } });
  });
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  assert.equal(
    (await runCommand(["topic", "create", "_schemas", "-c", "cleanup.policy=compact"], { env })).code,
    0,
  );
  assert.equal(
    (await runCommand(["produce", "_schemas", "--format", "json"], { env, input: lines.join("\n") })).code,
    0,
  );
}

Deno.test("schema registry: imported versions can be read, looked up and followed by new versions, even if they do not parse", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  const ruleSet = {
    domainRules: [{ name: "r", kind: "CONDITION", mode: "WRITE", type: "CEL", disabled: false }],
    enableAt: "CLIENT",
  };
  const parcel = (more: string) =>
    `syntax = "proto3"; import "checks.proto"; message P { string door = 1 [(checks.needed) = true]; ${more} }`;
  const texts = {
    parcels: { schemaType: "PROTOBUF", schema: parcel("") },
    broken: { schemaType: "JSON", schema: `{"$ref":"nowhere.json"}` },
  };
  await copy(node, [
    { subject: "people", id: 1, ruleSet, schema: `"int"` },
    { subject: "parcels", id: 2, ...texts.parcels },
    { subject: "broken", id: 3, ...texts.broken },
    { subject: "unreadable", id: 9, schema: null },
  ]);
  const register = (subject: string, body: object) =>
    rest.ask("POST", `/subjects/${subject}/versions`, { body });
  assert.deepEqual(await rest.done("GET", "/schemas/ids/1"), { ruleSet, schema: `"int"` });
  assert.deepEqual((await register("people", { schema: `"long"` })).body, {
    id: 10,
    version: 2,
    ruleSet,
    schema: `"long"`,
  });
  assert.deepEqual((await rest.done("POST", "/subjects/people", { schema: `"int"`, ruleSet })).id, 1);
  for (const [subject, id] of [["parcels", 2], ["broken", 3]] as const) {
    assert.equal((await register(subject, texts[subject])).body.id, id);
    assert.equal((await rest.done("POST", `/subjects/${subject}`, texts[subject])).id, id);
  }
  const changed = { ...texts.parcels, schema: parcel("").replace("string", "int32") };
  assert.equal(
    (await register("parcels", changed)).status,
    409,
    "an import for options does not keep it from being compared",
  );
  assert.equal(
    (await register("parcels", { ...texts.parcels, schema: parcel("int32 grams = 2;") })).status,
    200,
  );
  assert.equal((await register("broken", { schemaType: "JSON", schema: "{}" })).status, 200);
});

Deno.test("sluice consume: a record's schema comes from the broker, without HTTP and without reading _schemas", async () => {
  await using node = await startNode(REST_CONFIGS);
  await copy(node, [{ subject: "t-value", id: 1, schema: `"string"` }]);
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  const fetchedBytes = async () =>
    /^sluice_topic_bytes_out_total\{topic="_schemas"\} (\d+)$/m.exec(
      await (await node.rest.request("GET", "/metrics")).text(),
    )?.[1];
  assert.equal((await runCommand(["produce", "t", "--schema", "t-value"], { env, input: `"a"` })).code, 0);
  const before = await fetchedBytes();
  assert.equal((await runCommand(["consume", "t", "--exit"], { env })).stdout, `"a"\n`);
  assert.deepEqual([await fetchedBytes(), typeof before], [before, "string"]);
});
