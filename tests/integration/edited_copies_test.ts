/** A record with a schema that is read, edited and sent again keeps the rest, or its sender is told. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { bootstrapOf } from "../harness/broker.ts";
import { runCommand } from "../harness/command.ts";
import { type RestNode, startRestNode } from "../harness/rest.ts";

const proto = (text: string) => ({ schemaType: "PROTOBUF", schema: `syntax = "proto3"; package p; ${text}` });
const avro = (type: unknown) => ({
  schema: JSON.stringify({
    type: "record",
    name: "R",
    fields: [{ name: "s", type: "string" }, { name: "other", type }],
  }),
});
const CHARGE = "message Charge { string s = 1; }";
const REFUND = "message Refund { string s = 2; message Part { string s = 3; } }";
const [OLD, NEW] = ["036f6c64", "036e6577"];
const base64 = (hex: string) => Buffer.from(hex, "hex").toString("base64");
const prefix = (id: number) => id.toString(16).padStart(10, "0");

/** Runs a command. All copies here follow their originals, so the warning of other offsets is left out. */
async function cli(node: RestNode, words: string, input = "") {
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  const result = await runCommand(words.split(" "), { env, input });
  return { ...result, stderr: result.stderr.replace(/^warning: the offsets differ .*\n/m, "") };
}

async function register({ rest }: RestNode, subject: string, schema: object): Promise<number> {
  return (await rest.done("POST", `/subjects/${subject}/versions`, schema)).id;
}

/** The key and value of the last record of a topic, in hex. */
async function last(node: RestNode, topic: string): Promise<string> {
  return (await cli(node, `consume ${topic} --exit --from -1 --no-decode --format %k{hex}/%v{hex}`)).stdout
    .trim();
}

/** Replaces "old" in the decoded key and value. */
function edited(record: Record<string, unknown>) {
  const edit = (name: string) =>
    name in record && { [name]: JSON.parse(JSON.stringify(record[name]).replace('"old"', '"new"')) };
  return { ...record, ...edit("decodedKey"), ...edit("decodedValue") };
}

async function editedLine(node: RestNode, topic: string): Promise<string> {
  return JSON.stringify(edited(JSON.parse((await cli(node, `consume ${topic} -n 1 --format json`)).stdout)));
}

Deno.test("an edited key or value stays the Protobuf message that it was", async () => {
  await using node = await startRestNode();
  const { rest } = node;
  const id = prefix(await register(node, "t-value", proto(CHARGE + REFUND)));
  await rest.done("POST", "/topics/t/produce", {
    keyBase64: base64(`${id}0402001a${OLD}`),
    valueBase64: base64(`${id}020212${OLD}`),
  });
  const [record] = (await rest.done("GET", "/topics/t/partitions/0/consume")).records;
  assert.deepEqual([record.keySchema.message, record.valueSchema.message], ["p.Refund.Part", "p.Refund"]);
  const key = `${id}0402001a${NEW}`;
  const sent = async (body: object) => {
    assert.equal((await rest.done("POST", "/topics/t/produce", body)).warning, undefined);
    return await last(node, "t");
  };
  for (const valueSchema of [record.valueSchema, { id: 1 }, { subject: "t-value" }]) {
    assert.equal(await sent({ ...edited(record), valueSchema }), `${key}/${id}020212${NEW}`);
  }
  assert.match(
    await sent({ ...record, valueSchema: { id: 1, message: "Charge" } }),
    RegExp(`/${id}000a${OLD}`),
  );

  const piped = async (flags: string) => {
    const { stderr } = await cli(
      node,
      `produce t --format json --key-schema t-value ${flags}`,
      await editedLine(node, "t"),
    );
    return `${await last(node, "t")}${stderr}`.trim();
  };
  assert.equal(await piped("--schema t-value"), `${key}/${id}020212${NEW}`);
  assert.equal(await piped("--schema t-value --message Charge"), `${key}/${id}000a${NEW}`);
  const later = prefix(await register(node, "later", proto(`message A {} ${CHARGE} ${REFUND}`)));
  assert.equal(await piped("--schema later"), `${key}/${later}020412${NEW}`);
  await register(node, "other", proto(CHARGE));
  assert.match(await piped("--schema other"), /warning: .*has no message "p.Refund".*p.Charge/);
});

Deno.test("an edit that loses a part of the original gets a warning, and no other does", async () => {
  await using node = await startRestNode();
  const { rest } = node;
  const time =
    `import "google/protobuf/timestamp.proto"; message T { string s = 1; google.protobuf.Timestamp t = 2; }`;
  const cases: [schema: object, data: string, warning: RegExp | null][] = [
    [proto(CHARGE), `000a${OLD}1807`, /field 3 is not in the schema/],
    [proto(time), `000a${OLD}120408011807`, /its JSON/],
    [avro("string"), "066f6c6402ff", /not UTF-8/],
    [avro("int"), "066f6c64020909", /2 unexpected bytes/],
    // Other bytes for the same content: the order of fields, an array in two blocks, and white space.
    [proto("message A { string s = 1; int32 n = 2; }"), `0010050a${OLD}`, null],
    [avro({ type: "array", items: "int" }), "066f6c640202020400", null],
    [{ schemaType: "JSON", schema: "{}" }, Buffer.from('{ "s": "old" }').toString("hex"), null],
  ];
  for (const [index, [schema, data, expected]] of cases.entries()) {
    const topic = `t${index}`;
    const original = prefix(await register(node, `${topic}-value`, schema)) + data;
    const send = (body: object) => rest.done("POST", `/topics/${topic}/produce`, body);
    const pipe = (line: string) => cli(node, `produce ${topic} --format json --schema ${topic}-value`, line);
    await send({ valueBase64: base64(original) });
    const [record] = (await rest.done("GET", `/topics/${topic}/records`)).records;
    assert.equal((await send(record)).warning, undefined);
    assert.equal((await pipe(JSON.stringify(record))).stderr, "");
    if (expected !== null) assert.ok((await last(node, topic)).endsWith(`/${original}`), topic);
    assert.match((await send(edited(record))).warning ?? "", expected ?? /^$/, topic);
    assert.match((await pipe(await editedLine(node, topic))).stderr, expected ?? /^$/, topic);
  }
});

Deno.test("an edit that is not stored because its schema is missing gets a warning, or is refused", async () => {
  await using node = await startRestNode();
  const record = { valueBase64: base64(`${prefix(9)}000a${OLD}`), decodedValue: { s: "new" } };
  const { warning } = await node.rest.done("POST", "/topics/t/produce", {
    ...record,
    valueSchema: { id: 9 },
  });
  assert.match(warning, /not found.*an edit of decodedValue is not/);
  const body = { ...record, valueSchema: { id: 9, required: true } };
  await node.rest.refused(422, "POST", "/topics/t/produce", { body });
});
