/** `sluice produce --schema`: lines of JSON become records that every client with a schema registry can read. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { Buffer } from "node:buffer";
import { connect } from "../../../src/package/client/client.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { Rest, REST_CONFIGS } from "../../harness/rest.ts";

const proto = `syntax = "proto3"; package acme;
message Order { int32 id = 1; message Line { int32 n = 1; } }
message Refund { map<string, int32> parts = 1; message Reason { string text = 1; } }`;
const avro = `{"type":"record","name":"Order","namespace":"acme","fields":[{"name":"id","type":"int"}]}`;
const json = `{"type":"object","properties":{"id":{"type":"integer"}},"required":["id"]}`;

/** Runs commands against a node, in a folder of schema files. */
async function shellFor({ node, address }: TestNode) {
  const dir = await Deno.makeTempDir();
  const files = {
    "order.proto": proto,
    "order.avsc": avro,
    "order.json": json,
    "id.json": `{"type":"string"}`,
    "account.proto":
      `syntax = "proto3"; message Account { string id = 1; int64 spent = 2; int64 limit = 3; }`,
  };
  for (const [name, text] of Object.entries(files)) await Deno.writeTextFile(`${dir}/${name}`, text);
  const env = {
    SLUICE_BOOTSTRAP: bootstrapOf(address),
    SLUICE_REGISTRY: `http://127.0.0.1:${node.httpAddress!.port}`,
  };
  const run = (words: string, input = "") =>
    runCommand(words.replaceAll("DIR", dir).split(" "), { env, input });
  const done = async (words: string, input = "") => {
    const { code, stdout, stderr } = await run(words, input);
    assert.equal(code, 0, `${words}: ${stderr}`);
    return stdout;
  };
  return { run, done, [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
}

/** What an id and data look like. */
const shown = (id: number, data: string) => `00${id.toString(16).padStart(8, "0")}${data}\n`;

Deno.test("cli produce: JSON lines are encoded in Confluent's wire format with an Avro, JSON Schema or Protobuf schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const { done } = shell;
  const line = `{"id": 7}\n`;
  await done("produce a --schema DIR/order.avsc", line);
  await done("produce j --schema DIR/order.json", `${line}\n`);
  await done("produce p --schema DIR/order.proto", line);
  assert.equal(
    await done("schema list"),
    "a-value\t1\t1\tAVRO\nj-value\t1\t2\tJSON\np-value\t1\t3\tPROTOBUF\n",
  );
  const hex = "--exit --format %v{hex}";
  assert.equal(await done(`consume a ${hex}`), shown(1, "0e"));
  assert.equal(await done(`consume j ${hex}`), shown(2, Buffer.from(`{"id":7}`).toString("hex")));
  assert.equal(await done(`consume p ${hex}`), shown(3, "000807"));

  await done("produce a --schema DIR/order.avsc", line);
  await done("produce a --schema a-value", line);
  const nothingNamed = { env: { SLUICE_BOOTSTRAP: bootstrapOf(node.address) }, input: line };
  assert.equal((await runCommand(["produce", "b", "--schema", "a-value"], nothingNamed)).code, 0);
  assert.equal(await done("schema list --all"), await done("schema list"), "nothing new was registered");
  assert.equal(await done(`consume a b ${hex}`), shown(1, "0e").repeat(4));
});

Deno.test("cli produce: --message selects a Protobuf message, whose indexes are encoded as by Confluent's serializers", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const { run, done } = shell;
  await done("produce p --schema DIR/order.proto --message Refund", `{"parts":{}}`);
  await done("produce p --schema p-value --message acme.Order.Line", `{"n":1}`);
  // The entry of a map is a message of its own, behind the others.
  await done("produce p --schema p-value --message Refund.Reason", `{"text":"a"}`);
  assert.equal(
    await done("consume p --exit --format %v{hex}"),
    shown(1, "0202") + shown(1, "0400000801") + shown(1, "0402000a0161"),
  );
  assert.equal(await done("consume p --exit"), `{"parts":{}}\n{"n":1}\n{"text":"a"}\n`);
  const { code, stderr } = await run("produce p --schema p-value --message None", "{}");
  assert.equal(code, 2);
  assert.match(stderr, /no message "None"; expected one of acme\.Order, acme\.Order\.Line, acme\.Refund/);
});

Deno.test("cli produce: --key-schema encodes the keys of both plain line input and JSON input", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const { done } = shell;
  const schemas = "--schema DIR/order.avsc --key-schema DIR/id.json";
  await done(`produce a ${schemas} -k : --null NIL`, `"x":{"id":1}\n"x":NIL\n`);
  await done("produce a --key-schema a-key --tombstone", `"y"`);
  const records = [
    { key: "z", value: { id: 2 } },
    { key: null, value: null },
    // As consume prints records without a schema, and those with one.
    { key: "z", value: `{"id":3}` },
    { keyBase64: "AAAA", decodedKey: "w", value: "?", decodedValue: { id: 4 } },
  ];
  await done(`produce a ${schemas} --format json`, records.map((one) => JSON.stringify(one)).join("\n"));
  assert.equal(
    await done("consume a --exit --null - --format %k=%v"),
    `"x"={"id":1}\n"x"=-\n"y"=-\n"z"={"id":2}\n-=-\n"z"={"id":3}\n"w"={"id":4}\n`,
  );
  assert.equal(await done("schema list"), "a-key\t1\t1\tJSON\na-value\t1\t2\tAVRO\n");

  const copied = await done("consume a --exit --format json");
  await done("produce p --format json --schema DIR/order.proto", copied);
  assert.match(
    await done("consume p --exit --null -"),
    /^{"id":1}\n-\n-\n{"id":2}/,
    "another schema reads them",
  );
});

Deno.test("cli produce: a line that violates the schema is reported with its line number and field, and the others are stored", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const { run, done } = shell;
  const lines = `{"id":1}\n{"id":"x"}\nnonsense\n{"id":2}\n`;
  const wanted = [
    ["avsc", /line 2: the value does not match its schema: id: expected int, not "x"\n.*line 3: .*not JSON/],
    ["json", /line 2: the value does not match its schema: "\/id" is "x", but must be of type integer/],
    [
      "proto",
      /line 2: the value does not match its schema: id: expected int32, not "x"/,
    ],
  ] as const;
  const csv = await run("produce csv --format csv --schema DIR/order.avsc", "id\nx\n");
  assert.match(csv.stderr, /row 2: .*expected int, not "x"/);
  for (const [type, message] of wanted) {
    const { code, stderr } = await run(`produce ${type} --schema DIR/order.${type}`, lines);
    assert.equal(code, 1);
    assert.match(stderr, message);
    assert.match(stderr, /2 of 4 records were not stored/);
    assert.equal(await done(`consume ${type} --exit`), `{"id":1}\n{"id":2}\n`);
  }
});

Deno.test("cli produce: if the schema cannot be found or loaded, the command fails with the reason and sends no records", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const { run, done } = shell;
  const port = freePort();
  await done("produce a --schema DIR/order.avsc", `{"id":1}`);
  const refused = [
    ["--schema b-value", 1, /schema "b-value" not found: no file and no registry subject/],
    ["--schema DIR/order.json", 1, /a-value/],
    [`--schema a-value --registry http://127.0.0.1:${port}`, 3, /no schema registry can be reached/],
    [
      "--schema a-value --message Order",
      2,
      /a message type can be chosen only for Protobuf; the schema is AVRO/,
    ],
    ["--message Order", 2, /requires --schema/],
    ["--registry http://127.0.0.1:1", 2, /requires --schema or --key-schema/],
    ["--key-schema a-value", 2, /requires records with keys.* --key-separator/],
    ["--schema a-value --tombstone", 2, /a tombstone has no value/],
  ] as const;
  for (const [words, code, message] of refused) {
    const ran = await run(`produce a ${words}`, `{"id":2}`);
    assert.deepEqual([ran.code, message.test(ran.stderr)], [code, true], `${words}: ${ran.stderr}`);
  }
  assert.equal(await done("consume a --exit"), `{"id":1}\n`);
});

Deno.test("cli produce, consume: basic.auth.user.info from a Confluent client config authenticates to the schema registry", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "http.login": true,
    "cluster.first.users": "alice:pass:wörd",
  });
  const dir = await Deno.makeTempDir();
  try {
    const url = `http://127.0.0.1:${node.node.httpAddress!.port}`;
    const login = "basic.auth.credentials.source=USER_INFO\nbasic.auth.user.info=alice:pass:wörd\n";
    await Deno.writeTextFile(`${dir}/client.properties`, `schema.registry.url=${url}\n${login}`);
    await Deno.writeTextFile(`${dir}/order.avsc`, avro);
    const env = {
      SLUICE_BOOTSTRAP: bootstrapOf(node.address),
      SLUICE_CLIENT_CONFIG: `${dir}/client.properties`,
    };
    const input = `{"id":1}`;
    const sent = await runCommand(["produce", "t", "--schema", `${dir}/order.avsc`], { env, input });
    assert.deepEqual([sent.code, sent.stderr], [0, ""]);
    const read = await runCommand(["consume", "t", "--exit"], { env });
    assert.deepEqual(read, { code: 0, stdout: `${input}\n`, stderr: "" });
    const other = await runCommand(["schema", "list", "--set", "basic.auth.user.info=alice:no"], { env });
    assert.match(other.stderr, /status 401/);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("cli produce, consume: permissions on a topic grant access to its schemas, and to no others", async () => {
  const port = freePort();
  await using node = await startNode({
    ...REST_CONFIGS,
    "http.listen": `127.0.0.1:${port}`,
    "http.login": true,
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "cluster.first.users": "admin:a\nuser:u",
  });
  const run = async (user: string, words: string, input = "") => {
    const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address), SLUICE_PASSWORD: user[0]! };
    return await runCommand([...words.split(" "), "--user", user], { env, input });
  };
  const done = async (user: string, words: string, input = "") => {
    const { code, stdout, stderr } = await run(user, words, input);
    assert.equal(code, 0, `${words}: ${stderr}`);
    return stdout;
  };
  await done("admin", "schema register t-value - --type avro", avro);
  await done("admin", "produce t --schema t-value", `{"id":1}`);
  for (const operation of ["read", "write"]) await done("admin", `acl add user ${operation} topic:t`);
  await done("user", "produce t --schema t-value", `{"id":2}`);
  for (const registry of ["", ` --registry http://127.0.0.1:${port}`]) {
    assert.equal(await done("user", `consume t --exit${registry}`), `{"id":1}\n{"id":2}\n`);
  }
  await done("admin", "schema register secret-value - --type avro", `"string"`);
  assert.match(
    (await run("user", "produce t --schema secret-value", `"a"`)).stderr,
    /requires DESCRIBE on the topic "secret"/,
  );
  await done("admin", "produce t --schema secret-value", `"a"`);
  const hidden = await run("user", "consume t --from -1 --exit");
  assert.equal(hidden.stdout, "\0\0\0\0\x02\x02a\n");
  assert.match(hidden.stderr, /schema 2: .* is not authorized to see it/);
  // The password is read once, and what follows are records.
  await done("user", "produce t --schema t-value --password-file -", `u\n{"id":3}\n`);
  assert.equal(await done("user", "consume t --from -1 --exit"), `{"id":3}\n`);
});

Deno.test("cli produce: warns if consumers would resolve the written schema id to a different schema in another schema context", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  await shell.done("schema register other-value DIR/order.json");
  await shell.done("schema register :.team:a-value DIR/order.avsc");
  const produce = (topic: string) =>
    runCommand(["produce", topic, "--schema", ":.team:a-value"], {
      env: { SLUICE_BOOTSTRAP: bootstrapOf(node.address) },
      input: `{"id": 7}\n`,
    });
  const [own, foreign] = [await produce("a"), await produce("b")];
  assert.deepEqual([own.code, foreign.code], [0, 0]);
  assert.doesNotMatch(own.stderr, /warning/);
  assert.match(
    foreign.stderr,
    /id 1 of ":.team:a-value" also identifies a different schema in another registry context/,
  );
});

Deno.test("a filter sees the 64-bit integers of Protobuf as numbers, and the output keeps them as strings", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const [over, under] = [
    '{"id":"12","spent":"1200","limit":"900"}',
    '{"id":"9","spent":"95","limit":"1000"}',
  ];
  // The records after the first are decoded on the fast path.
  await shell.done("produce accounts --schema DIR/account.proto", `${over}\n${under}\n${over}\n`);
  const rest = new Rest(`http://127.0.0.1:${node.node.httpAddress!.port}`);
  for (const filter of ["value.spent>value.limit", "value.spent+100===1300", "value.id<'2'"]) {
    assert.equal(await shell.done(`consume accounts --exit --filter ${filter}`), `${over}\n${over}\n`);
    const { records } = await rest.done(
      "GET",
      `/topics/accounts/records?filter=${encodeURIComponent(filter)}`,
    );
    assert.deepEqual(records.map((one: { decodedValue: unknown }) => JSON.stringify(one.decodedValue)), [
      over,
      over,
    ]);
  }
});

Deno.test("cli produce: a decoded export is refused if the target lacks its schema id", async () => {
  await using source = await startNode(REST_CONFIGS);
  await using target = await startNode(REST_CONFIGS);
  await using from = await shellFor(source);
  await using to = await shellFor(target);
  await from.done("produce orders --schema DIR/order.avsc", `{"id":7}\n`);
  const exported = await from.done("consume orders --exit --format json");
  const { code, stderr } = await to.run("produce orders --format json", exported);
  assert.deepEqual([code, /schema 1, which was not found in this cluster/.test(stderr)], [1, true], stderr);
  await to.done("produce orders --format json --schema DIR/order.avsc", exported);
  assert.equal(await to.done("consume orders --exit"), `{"id":7}\n`);
});

Deno.test("cli consume: a .proto file with several messages needs --message", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  await shell.done(
    "produce bare --no-register --schema DIR/order.proto --message Refund.Reason",
    `{"text":"late"}\n`,
  );
  const consume = "consume bare --exit --value-as DIR/order.proto";
  assert.equal(await shell.done(`${consume} --message Refund.Reason`), `{"text":"late"}\n`);
  const refusals = [
    [consume, /has several messages; name one with --message/],
    [`${consume} --message Other`, /has no message "Other"/],
    ["consume bare --exit --message Order", /--message requires --value-as/],
  ] as const;
  for (const [command, reason] of refusals) {
    const { code, stdout, stderr } = await shell.run(command);
    assert.deepEqual([code, stdout, reason.test(stderr)], [2, "", true], stderr);
  }
});

Deno.test("cli consume: a group commits no record that was not read as requested", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  await shell.done("produce orders --schema DIR/order.avsc", `{"id":7}\n`);
  const unknownId = Uint8Array.of(0, 0, 0, 0, 9, 2).toBase64();
  await shell.done("produce orders --format json", `{"valueBase64":"${unknownId}"}\n`);
  const attempts = [
    ["--format jsonl", 2, 2],
    ["--format 100%%", 2, 2],
    ["--value-as long", 1, 2],
    ["--format %v", 1, 1],
    ["--format json", 1, 1],
    ["--format %o --filter value.id>0", 1, 1],
    ["--format %v{hex}", 0, 0],
  ] as const;
  for (const [at, [flags, code, left]] of attempts.entries()) {
    const consume = `consume orders --group g${at} --exit`;
    assert.equal((await shell.run(`${consume} ${flags}`)).code, code, flags);
    assert.equal((await shell.done(`${consume} --format %o`)).split("\n").length - 1, left, flags);
  }
});

Deno.test("cli produce: refused input creates no topic and registers no schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  const refused = [
    ["--schema DIR/order.avsc", `{"id":"seven"}\n`],
    ["--schema DIR/order.avsc --file DIR/order.proto", ""],
    ["--format json", "no record\n"],
    ["--format json", `{"value":"old","timestamp":1}\n`],
    ["--partition 9", "a\n"],
  ];
  for (const [flags, input] of refused) {
    assert.equal((await shell.run(`produce orders ${flags}`, input)).code, 1, flags);
    assert.deepEqual([await shell.done("topic list"), await shell.done("schema list")], ["", ""], flags);
  }
  assert.equal((await shell.run("produce orders --schema DIR/order.avsc", `{"id":"x"}\n{"id":7}\n`)).code, 1);
  assert.equal(await shell.done("consume orders --exit --format %v{hex}"), shown(1, "0e"));
});

Deno.test("client: a record keeps its schema id only within its cluster", async () => {
  await using source = await startNode(REST_CONFIGS);
  await using target = await startNode(REST_CONFIGS);
  await using shell = await shellFor(source);
  await shell.done("produce orders --schema DIR/order.avsc", `{"id":7}\n`);
  await using reader = await connect(bootstrapOf(source.address));
  await using same = await connect(bootstrapOf(source.address));
  await using other = await connect(bootstrapOf(target.address));
  for await (const record of reader.consume("orders", { value: "schema" })) {
    await same.send("copies", record);
    await assert.rejects(other.send("copies", record), /schema id of another cluster/);
    break;
  }
  assert.equal(await shell.done("consume copies --exit --format %v{hex}"), shown(1, "0e"));
});

Deno.test("cli produce: --schema takes a version of a subject or an id, from the brokers or from a named registry", async () => {
  await using node = await startNode(REST_CONFIGS);
  for (const schema of ['"int"', '"long"']) {
    await node.rest.done("POST", "/subjects/n-value/versions", { schema });
  }
  await using shell = await shellFor(node);
  for (const { run } of [commands(node), shell]) {
    for (const name of ["n-value@1", "n-value", "1", "n-value@2"]) {
      assert.equal((await run(`produce n --schema ${name}`, "7\n")).stderr, "");
    }
    for (const name of ["n-value@3", "3"]) {
      assert.match((await run(`produce n --schema ${name}`, "7\n")).stderr, /not found/);
    }
  }
  const stored = [1, 2, 1, 2].map((id) => shown(id, "0e")).join("");
  assert.equal(await shell.done("consume n --exit --format %v{hex}"), stored + stored);
});
