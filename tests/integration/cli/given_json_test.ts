/** Every way in stores the JSON that a user gives, or says how the stored record differs. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { commands } from "../../harness/command.ts";
import { holds } from "../../harness/plan_properties.ts";
import { freshTopic } from "../../harness/requests.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const stored = async (node: TestNode, topic: string, format = "%k|%v|%h") =>
  (await commands(node).run(`consume ${topic} --exit --format ${format}`)).stdout.trimEnd().split("\n");

async function post({ rest }: TestNode, path: string, text: string) {
  const { status, body } = await rest.ask("POST", path, { text });
  assert.equal(status, 200, JSON.stringify(body));
  return body;
}

const name = fc.constantFrom("b", "a", "2026", "7", "0", "__proto__", "toJSON");
const { object } = fc.letrec<{ object: string; value: string }>((tie) => ({
  object: fc.array(fc.tuple(name, tie("value")), { maxLength: 4 })
    .map((members) => `{${members.map(([name, value]) => `"${name}":${value}`)}}`),
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom("1", "1.0", "12345678901234567891", '"x"', "null"),
    tie("object"),
    tie("object").map((one) => `[${one}]`),
  ),
}));

Deno.test("JSON values keep their member order, digits and duplicate members when produced and read through the CLI and REST", async () => {
  await using node = await startNode(REST_CONFIGS);
  const examples = ['{"shop":"x","2026":1}', '{"a":1,"a":1.0}', `{"b":"${"x".repeat(200_000)}","1":1,"b":2}`];
  await holds(object, { runs: 12, examples }, async (json) => {
    const topic = freshTopic();
    const path = `/topics/${topic}/produce`;
    const record = `{"key": ${json}, "value":${json},"headers":{"z":${json},"1":"a","z":"b"}}`;
    await post(node, path, record);
    await post(node, path, `{"records":[${record}]}`);
    await post(node, "/transactions", `{"topics":{"${topic}":[${record}]}}`);
    await commands(node).run(`produce ${topic} --format json`, record);
    await commands(node).run(`produce ${topic} --format json`, `[\n${record}\n]`);
    const line = (await commands(node).run(`consume ${topic} -n 1 --format json --json-values`)).stdout;
    await commands(node).run(`produce ${topic} --format json`, line);
    const page = await (await node.rest.request("GET", `/topics/${topic}/records?format=json&limit=1`))
      .text();
    assert.ok(page.includes(`"value":${json}`));
    assert.deepEqual(await stored(node, topic), Array(6).fill(`${json}|${json}|z=${json},1=a,z=b`));

    const csv = `sku,2026,j\na,1,"${json.replaceAll('"', '""')}"\n`;
    await commands(node).run(`produce ${topic}-csv --format csv --json-column j --key-column j`, csv);
    assert.deepEqual(await stored(node, `${topic}-csv`), [`${json}|{"sku":"a","2026":"1","j":${json}}|`]);
  });
});

Deno.test("importing an edited JSON value preserves member order and duplicate members, with and without a schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  const [before, after] = ['{"b":1,"7":1.50,"b":2}', '{"b":5,"7":1.50,"b":2}'];
  await post(node, "/topics/p/produce", `{"value":${after},"valueText":${JSON.stringify(before)}}`);
  assert.deepEqual(await stored(node, "p", "%v"), [after]);

  const schema = '{"schema":"{}","type":"JSON"}';
  await post(node, "/topics/t/produce", `{"value":${before},"valueSchema":${schema}}`);
  const line = (await commands(node).run("consume t -n 1 --format json")).stdout.trim().replace(
    before,
    after,
  );
  await commands(node).run("produce t --format json --schema t-value", line);
  for (const exact of [false, true]) {
    await post(node, "/topics/t/produce", `${line.slice(0, -1)},"valueSchema":{"id":1,"exact":${exact}}}`);
  }
  assert.deepEqual(await stored(node, "t", "%v"), [before, after, after, after]);
});

Deno.test("an unpaired surrogate in produced JSON is refused, and never replaced by U+FFFD", async () => {
  await using node = await startNode(REST_CONFIGS);
  const half = '"\\ud800"';
  for (
    const text of [
      `{"key":${half},"value":"a"}`,
      `{"value":${half}}`,
      `{"value":"a","headers":{"h":${half}}}`,
      `{"value":"a","headers":{${half}:"v"}}`,
      `{"value":"a","headers":[{"key":${half},"value":"v"}]}`,
    ]
  ) {
    const { code, stderr } = await commands(node).run("produce t --format json", text);
    assert.match(stderr, /unpaired surrogate/, text);
    assert.equal(code, 1, text);
    const { status, body } = await node.rest.ask("POST", "/topics/t/produce", { text });
    assert.equal(status, 422, text);
    assert.match(body.detail, /unpaired surrogate/, text);
  }
  const schemas = [
    ["AVRO", '{"type":"map","values":"string"}'],
    ["PROTOBUF", 'syntax = "proto3"; message M { string s = 1; map<string, string> m = 2; }'],
    [
      "PROTOBUF",
      'syntax = "proto3"; import "google/protobuf/struct.proto"; message M { google.protobuf.Struct m = 2; }',
    ],
    ["JSON", '{"type":"object"}'],
  ];
  for (const [index, [schemaType, schema]] of schemas.entries()) {
    await node.rest.done("POST", `/subjects/s${index}/versions`, { schemaType, schema });
    const values = [
      `{"s":${half}}`,
      `{${half}:"v"}`,
      `{"m":{${half}:"v"}}`,
      `{"m":{"k":${half}}}`,
      JSON.stringify('{"s":"\ud800"}'),
    ];
    const lines = values.map((value) => `{"value":${value}}\n`).join("");
    await commands(node).run(`produce s --format json --schema s${index}`, lines);
    assert.doesNotMatch((await stored(node, "s", "%v{hex}")).join(), /efbfbd/, schema);
  }
  const file = await commands(node).run(
    "apply -",
    `groups: { ${half}: { configs: { share.retry.backoff.ms: 2s } } }`,
  );
  assert.match(file.stderr, /unpaired surrogate/);
});

Deno.test("an import is refused if its schema id refers to a different schema in the target cluster", async () => {
  await using source = await startNode(REST_CONFIGS);
  await using target = await startNode(REST_CONFIGS);
  const avro = (field: string) =>
    JSON.stringify({ type: "record", name: "R", fields: [{ name: field, type: "int" }] });
  for (const [topic, here, there] of [["same", "a", "a"], ["other", "debit", "credit"], ["missing", "m"]]) {
    const valueSchema = { schema: avro(here!) };
    await source.rest.done("POST", `/topics/${topic}/produce`, { value: { [here!]: 1 }, valueSchema });
    if (there) await target.rest.done("POST", `/subjects/${topic}-value/versions`, { schema: avro(there) });
  }
  const other = (await commands(source).run("consume other --exit --format json")).stdout;
  const refused = await commands(target).run("produce other --format json", other);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /schema id 2 names another schema/);
  assert.equal((await target.rest.ask("POST", "/topics/other/produce", { text: other })).status, 422);
  const missing = (await commands(source).run("consume missing --exit --format json")).stdout;
  assert.equal((await target.rest.ask("POST", "/topics/missing/produce", { text: missing })).status, 422);
  for (const [topic, flags] of [["same", ""], ["missing", " --no-decode"]] as const) {
    const line = (await commands(source).run(`consume ${topic} --exit --format json${flags}`)).stdout;
    const { code, stderr } = await commands(target).run(`produce ${topic} --format json`, line);
    assert.deepEqual([code, stderr], [0, ""]);
    await post(target, `/topics/${topic}/produce`, line);
    await post(target, "/transactions", `{"topics":{"${topic}":[${line}]}}`);
    const [original] = await stored(source, topic, "%v{hex}");
    assert.deepEqual(await stored(target, topic, "%v{hex}"), Array(3).fill(original));
  }
});

Deno.test("schema show prints the members of a schema in their stored order", async () => {
  await using node = await startNode(REST_CONFIGS);
  const schema = '{"properties":{"code":{},"200":{}}}';
  await node.rest.done("POST", "/subjects/s/versions", { schemaType: "JSON", schema });
  const { stdout } = await commands(node).run(
    `schema show s --registry http://127.0.0.1:${node.node.httpAddress!.port}`,
  );
  assert.equal(stdout.replace(/\s/g, ""), schema);
});
