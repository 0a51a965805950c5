/**
 * The five rules for values, as seeded properties. Each runs through the commands, the REST routes that the dashboard
 * also uses, `sluice/client` and `sluice/stream`, as far as they read or write such records.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { connect } from "../../../src/package/client/client.ts";
import { Decimal } from "../../../src/common/schemas/decimal.ts";
import { type KStream, start, stream, testStream } from "../../../src/stream/index.ts";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { holds } from "../../harness/plan_properties.ts";
import { freshTopic } from "../../harness/requests.ts";
import { Rest } from "../../harness/rest.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
  },
});
const sluice = commands(shared).run;
const rest = () => new Rest(shared.broker.httpUrl);
const client = () => connect(bootstrapOf(shared.address));
const post = (topic: string, text: string) => rest().ask("POST", `/topics/${topic}/produce`, { text });
const linesOf = (values: readonly unknown[]) => values.map((one) => `${JSON.stringify(one)}\n`).join("");

async function newTopic(flags = ""): Promise<string> {
  const topic = freshTopic();
  assert.equal((await sluice(`topic create ${topic}${flags}`)).code, 0);
  return topic;
}

/** The stored values of a topic, as the command prints them. */
async function printed(topic: string, format = "%v"): Promise<string[]> {
  return (await sluice(`consume ${topic} --exit --format ${format}`)).stdout.split("\n").slice(0, -1);
}

async function consumed(topic: string, count: number) {
  await using kafka = await client();
  const records = [];
  for await (const record of kafka.consume(topic)) if (records.push(record) === count) break;
  return records;
}

/** Runs a stream application until its sink has `count` records. */
async function runUntil(declare: () => unknown, sink: string, count: number): Promise<void> {
  const app = await start(declare, { bootstrap: bootstrapOf(shared.address), applicationId: sink });
  try {
    await eventually(async () => assert.equal((await printed(sink, "%o")).length, count));
  } finally {
    await app.stop();
  }
}

const text = fc.oneof(
  fc.constantFrom(
    "1.10",
    "7",
    "-0",
    "1e3",
    "true",
    "null",
    " 1",
    '"q"',
    '{"a":1}',
    "[1",
    "",
    "9007199254740993",
  ),
  fc.string({ unit: "grapheme", maxLength: 6 }),
);
const large = fc.bigInt(2n ** 53n, 2n ** 70n);
const precise = fc.tuple(fc.nat(999), fc.bigInt(10n ** 19n, 10n ** 20n)).map(([whole, digits]) =>
  `${whole}.${digits}1`
);
const value = fc.oneof(
  text,
  fc.uint8Array({ maxLength: 4 }),
  fc.boolean(),
  fc.constantFrom(0, 1.5, 1e20, -1e300, 2 ** 60),
  fc.record(
    { id: large, price: precise.map((one) => new Decimal(one)), name: text },
    { noNullPrototype: true },
  ),
  fc.array(fc.constantFrom(7, 0.1, 1e20, "7"), { maxLength: 3 }),
  fc.tuple(large, fc.constantFrom(2 ** 53, 2 ** 60, 1e20, -1e300)),
);

function parsedIfJson(text: string): unknown {
  try {
    return /^[1-9]\d{15,}$/.test(text) ? BigInt(text) : JSON.parse(text);
  } catch {
    return text;
  }
}

Deno.test("what is written is read back equal", async () => {
  await holds(
    fc.tuple(fc.array(value, { minLength: 8, maxLength: 20 }), text),
    { runs: 6 },
    async ([values, foreign]) => {
      const topic = await newTopic();
      await using kafka = await client();
      await kafka.send(topic, values.map((one) => ({ key: one as string, value: one })));
      const copies = [await newTopic(), await newTopic()] as const;
      await sluice(
        `produce ${copies[0]} --format json`,
        (await sluice(`consume ${topic} --exit --format json`)).stdout,
      );
      await post(
        copies[1],
        JSON.stringify({ records: (await rest().done("GET", `/topics/${topic}/records`)).records }),
      );
      for (const one of [topic, ...copies]) {
        const records = await consumed(one, values.length);
        assert.deepEqual(records.map(({ key, value }) => [key, value]), values.map((one) => [one, one]));
      }
      const app = await testStream(() => stream<number>("in").mapValues((at) => values[at]).to("out"));
      for (const at of values.keys()) await app.send("in", { value: at });
      const isJson = (one: unknown) => !(one instanceof Uint8Array);
      assert.deepEqual(
        app.read("out").map((one) => one.value).filter((_, at) => isJson(values[at])),
        values.filter(isJson),
      );

      // Text from another producer is parsed if it is valid JSON.
      const other = await newTopic();
      await post(other, JSON.stringify({ value: foreign }));
      const read = (await consumed(other, 1))[0]!.value;
      assert.deepEqual(read, parsedIfJson(foreign));
    },
  );
});

Deno.test("a value with a type header keeps its type through the operators of a stream application", async () => {
  const source = await newTopic();
  const values = [encodeUtf8("abc"), "7", { n: 2 ** 60 }];
  await using kafka = await client();
  await kafka.send(source, values.map((value, index) => ({ key: `k${index}`, value })));
  for (
    const step of [
      (rows: KStream<string, unknown>) => rows.mapValues((value) => value),
      (rows: KStream<string, unknown>) => rows.repartition(),
      (rows: KStream<string, unknown>) => rows.toTable(),
    ]
  ) {
    const sink = await newTopic();
    await runUntil(() => step(stream(source)).to(sink), sink, values.length);
    assert.deepEqual((await consumed(sink, values.length)).map(({ value }) => value), values);
  }
});

Deno.test("a key keeps its type through a repartition topic and an aggregate, unless an operator changes it", async () => {
  const [source, kept, changed] = [await newTopic(), await newTopic(), await newTopic()];
  await using kafka = await client();
  await kafka.send(source, { key: 5, value: 1 });
  await runUntil(() => stream(source).repartition().groupByKey().count().to(kept), kept, 1);
  await runUntil(
    () => stream(source).repartition().selectKey(() => "6").repartition().to(changed),
    changed,
    1,
  );
  assert.deepEqual([(await consumed(kept, 1))[0]!.key, (await consumed(changed, 1))[0]!.key], [5, "6"]);
});

Deno.test("reading never rounds a number or merges two keys", async () => {
  const keys = fc.uniqueArray(fc.integer({ min: 0x80, max: 0xff }), { minLength: 2, maxLength: 4 });
  await holds(fc.tuple(large, precise, keys), { runs: 3 }, async ([id, price, bytes]) => {
    const [topic, copy, counts] = [await newTopic(), await newTopic(), await newTopic()];
    const json = `{"id":${id},"price":${price},"n":0.1}`;
    await sluice(
      `produce ${topic} --format json`,
      linesOf(bytes.map((byte) => ({ keyBase64: btoa(String.fromCharCode(byte)), value: json }))),
    );
    assert.ok((await sluice(`consume ${topic} --exit --format json --json-values`)).stdout.includes(json));
    assert.ok(
      (await (await rest().request("GET", `/topics/${topic}/records?format=json`)).text()).includes(json),
    );
    assert.deepEqual(
      (await consumed(topic, bytes.length)).map(({ key, value }) => [key, value]),
      bytes.map((byte) => [Uint8Array.of(byte), { id, price: new Decimal(price), n: 0.1 }]),
    );
    await runUntil(
      () => {
        const rows = stream<object>(topic);
        rows.mapValues((row) => ({ ...row })).to(copy);
        rows.groupByKey().count().to(counts);
      },
      counts,
      bytes.length,
    );
    assert.deepEqual(await printed(copy), bytes.map(() => json));
    assert.deepEqual(await printed(counts, "%k{hex}=%v"), bytes.map((byte) => `${byte.toString(16)}=1`));
  });
});

Deno.test("a topic with a schema gets encoded records, or a refusal", async () => {
  const schema = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "id", type: "long" }] });
  const plain = fc.oneof(fc.record({ id: fc.nat() }), fc.stringMatching(/^[a-z]{1,8}$/), fc.nat());
  await holds(plain, { runs: 5, examples: [{ id: 1 }] }, async (value) => {
    const [source, topic] = [await newTopic(), await newTopic()];
    await rest().done("POST", `/subjects/${topic}-value/versions`, { schema });
    assert.match((await sluice(`produce ${topic}`, linesOf([value]))).stderr, /have a schema/);
    await sluice(`produce ${topic} --format json`, linesOf([{ value }]));
    await sluice(`produce ${topic} --format csv`, `id\n${JSON.stringify(value).length}\n`);
    assert.equal((await post(topic, JSON.stringify({ value }))).status, 422);
    await rest().refused(422, "POST", "/transactions", { body: { topics: { [topic]: [{ value }] } } });
    await using kafka = await client();
    await assert.rejects(kafka.send(topic, { value }), /have a schema.* value: "schema"/);
    await assert.rejects(kafka.transaction(topic, ({ send }) => send(topic, { value })), /have a schema/);
    await assert.rejects(runUntil(() => stream(source).to(topic), topic, -1), /has the subject/);
    const stored = (await sluice(`consume ${topic} --exit --no-decode --format %v{hex}`)).stdout.trim().split(
      "\n",
    );
    assert.deepEqual(stored.map((hex) => hex.slice(0, 2)), typeof value === "object" ? ["00", "00"] : ["00"]);
  });
});

Deno.test("reads are committed by default, and no copy commits another record", async () => {
  await holds(fc.array(fc.boolean(), { minLength: 1, maxLength: 5 }), {
    runs: 3,
    examples: [[false, true, false]],
  }, async (commits) => {
    const [topic, copy, sink, recovered] = [
      await newTopic(),
      await newTopic(),
      await newTopic(),
      await newTopic(),
    ];
    await using kafka = await client();
    await kafka.send(topic, { value: "first" });
    for (const [at, isCommitted] of commits.entries()) {
      const ended = kafka.transaction(topic, async ({ send }) => {
        await send(topic, { value: `t${at}` });
        if (!isCommitted) throw new Error("declined");
      });
      await (isCommitted ? ended : assert.rejects(ended, /declined/));
    }
    const expected = ["first", ...commits.flatMap((isCommitted, at) => isCommitted ? `t${at}` : [])];
    await kafka.transaction(topic, async ({ send }) => {
      await send(topic, { value: "open" });
      assert.deepEqual(await printed(topic), expected);
      for (const path of ["records", "partitions/0/consume"]) {
        const { records } = await rest().done("GET", `/topics/${topic}/${path}`);
        assert.deepEqual(records.map(({ value }: { value: string }) => value), expected);
      }
      assert.deepEqual((await consumed(topic, expected.length)).map(({ value }) => value), expected);
      await runUntil(() => stream(topic, { value: "text" }).to(sink), sink, expected.length);
      await sluice(
        `produce ${copy} --format json`,
        (await sluice(`consume ${topic} --exit --uncommitted --format json`)).stdout,
      );
      const segment = `${shared.broker.dataDir}/${topic}-0/${"0".repeat(20)}.log`;
      const dumped = (await runCommand(["log", "dump", "-o", "json", segment])).stdout.trim().split("\n")
        .map((line) => JSON.parse(line)).filter(({ type, decoded }) =>
          type === "record" && decoded === undefined
        );
      await sluice(
        `produce ${recovered} --format json`,
        linesOf(dumped.map(({ type: _, file: __, ...one }) => one)),
      );
      for (const one of [copy, sink, recovered]) assert.deepEqual(await printed(one), expected);
      await sluice(`topic trim ${topic} --before -1`);
      assert.deepEqual(await printed(topic), expected.slice(-1));
    });
  });
});

const FLAWS = {
  none: {},
  expired: { timestamp: Date.now() - 30 * 86_400_000 },
  pending: { transaction: "pending" },
  conflicting: { valueBase64: "YQ==" },
  unplaced: { partition: undefined },
};

Deno.test("an import is right, or it is refused before it stores anything", async () => {
  const cases = fc.record({
    values: fc.array(fc.constantFrom("a", "b"), { minLength: 2, maxLength: 8 }),
    flaw: fc.constantFrom(...Object.keys(FLAWS) as (keyof typeof FLAWS)[]),
    at: fc.nat(),
  });
  const examples = (Object.keys(FLAWS) as (keyof typeof FLAWS)[]).map((flaw) => ({
    values: ["a", "a", "a"] as ("a" | "b")[],
    flaw,
    at: 2,
  }));
  const file = `${temporaryDirectory()}/export.jsonl`;
  await holds(cases, { runs: 8, examples }, async ({ values, flaw, at }) => {
    const custom = " -p 2 -c key.partitioner=custom";
    const [source, byFile, byRest] = [await newTopic(custom), await newTopic(custom), await newTopic(custom)];
    await using kafka = await client();
    await assert.rejects(kafka.send(source, { key: "k", value: "a" }), /key.partitioner=custom/);
    // Equal records with equal timestamps, and markers between them, leave a group import the least to go by.
    const timestamp = Date.now();
    for (const value of values) {
      await kafka.transaction(
        source,
        ({ send }) => send(source, { key: "k", value, partition: 1, timestamp }),
      );
    }
    await eventually(async () => assert.deepEqual(await printed(source), values));
    const read = 1 + at % (values.length - 1);
    await sluice(`consume ${source} --group ${source} -n ${read}`);
    const importGroup = async (topic: string) =>
      await sluice(
        "group import",
        (await sluice(`group export ${source}`)).stdout.replaceAll(`"${source}"`, `"${topic}"`),
      );
    assert.match((await importGroup(byFile)).stderr, /lacks the record/);
    const records = (await printed(source, "json")).map((line, index) => ({
      ...JSON.parse(line),
      ...index === at % values.length && FLAWS[flaw],
    }));
    Deno.writeTextFileSync(file, linesOf(records));
    assert.equal(
      (await sluice(`produce ${byFile} --format json --file ${file}`)).code,
      flaw === "none" ? 0 : 1,
    );
    assert.equal((await post(byRest, JSON.stringify({ records }))).status, flaw === "none" ? 200 : 422);
    for (const topic of [byFile, byRest]) {
      assert.deepEqual(await printed(topic, "%p%v"), flaw === "none" ? values.map((one) => `1${one}`) : []);
      if (flaw !== "none") continue;
      assert.equal((await importGroup(topic)).code, 0);
      const { stdout } = await sluice(`consume ${topic} --group ${topic} --exit`);
      assert.deepEqual(stdout.trim().split("\n"), values.slice(read));
    }
  });
});

Deno.test("the client and stream sinks follow key.partitioner, and a custom one needs their own partitioner", async () => {
  const flags = (name: string) => ` -p 7 -c key.partitioner=${name}`;
  const [sent, sink, custom] = [
    await newTopic(flags("sarama")),
    await newTopic(flags("librdkafka")),
    await newTopic(flags("custom")),
  ];
  const keys = ["ann", "ben", "eve", "joe"];
  await using kafka = await client();
  await kafka.send(sent, keys.map((key) => ({ key, value: 1 })));
  await runUntil(() => stream(sent).to(sink), sink, keys.length);
  for (const [topic, name] of [[sent, "sarama"], [sink, "librdkafka"]] as const) {
    const expected = keys.map((key) => `${key}${PARTITIONERS[name](encodeUtf8(key), 7)}`);
    assert.deepEqual((await printed(topic, "%k%p")).sort(), expected);
  }
  await assert.rejects(runUntil(() => stream(sent).to(custom), custom, -1), /pass a partitioner to to/);
  const app = await start(() => stream(sent).to(() => custom), {
    bootstrap: bootstrapOf(shared.address),
    applicationId: `${custom}-chosen`,
  });
  assert.match(String(await new Promise((resolve) => app.on("error", resolve))), /pass a partitioner to to/);
  await app.stop();
  assert.match((await sluice(`produce ${custom} --key ann --value 1`)).stderr, /key.partitioner=custom/);
  assert.deepEqual(await printed(custom), []);
});

Deno.test("a connected client follows a change of key.partitioner, and the partitioner of a topic that has grown", async () => {
  const [changed, grown] = [await newTopic(" -p 7"), await newTopic(" -c key.partitioner=sarama")];
  const keys = ["ann", "ben", "eve", "joe"];
  await using kafka = await client();
  const partitions = async (topic: string) =>
    (await kafka.send(topic, keys.map((key) => ({ key, value: 1 })))).map(({ partition }) => partition);
  await Promise.all([changed, grown].map(partitions));
  await sluice(`config set key.partitioner=sarama --topic ${changed}`);
  await sluice(`topic alter ${grown} --partitions 7`);
  const expected = keys.map((key) => PARTITIONERS.sarama(encodeUtf8(key), 7));
  for (const topic of [changed, grown]) {
    await eventually(async () => assert.deepEqual(await partitions(topic), expected));
  }
});

Deno.test("the client parses every value of another producer that is valid JSON", async () => {
  const topic = await newTopic();
  await sluice(`produce ${topic}`, '20.5\n21.0\n1E3\n"ann"\n007\n{"a":\n');
  assert.deepEqual((await consumed(topic, 6)).map(({ value }) => value), [
    20.5,
    21,
    1000,
    "ann",
    "007",
    '{"a":',
  ]);
});

Deno.test("an edit of an export drops the type header, and a header that does not fit is ignored", async () => {
  const [source, target] = [await newTopic(), await newTopic()];
  await using kafka = await client();
  await kafka.send(source, { key: 7, value: "8" });
  const exported = JSON.parse((await printed(source, "json"))[0]!);
  const edits = [{}, { key: "9" }, { value: "9" }, { key: "user-7", keyChecksum: undefined }]
    .map((edit) => ({ ...exported, ...edit }));
  assert.equal((await sluice(`produce ${target} --format json`, linesOf(edits))).code, 0);
  await post(target, JSON.stringify({ records: edits }));
  const expected = [[7, "8"], ["9", "8"], [7, 9], ["user-7", "8"]];
  assert.deepEqual((await consumed(target, 8)).map(({ key, value }) => [key, value]), [
    ...expected,
    ...expected,
  ]);
});

Deno.test("a stream application follows the type header of a value, and adds it to a string that looks like JSON", async () => {
  const [source, types, texts] = [await newTopic(), await newTopic(), await newTopic()];
  await using kafka = await client();
  await kafka.send<unknown, string>(source, [{ value: "21.0" }, { value: 21 }]);
  const applications = [
    () => stream(source).mapValues((value) => typeof value).to(types),
    () => stream(source, { value: "text" }).mapValues((value) => value.trim()).to(texts),
  ];
  for (const [at, define] of applications.entries()) {
    const app = await start(define, { applicationId: freshTopic(), bootstrap: bootstrapOf(shared.address) });
    const values = (await consumed([types, texts][at]!, 2).finally(() => app.stop())).map(({ value }) =>
      value
    );
    assert.deepEqual(values, [["string", "number"], ["21.0", "21"]][at]);
  }
});

Deno.test("a double with 17 digits is a number, a Decimal stays one, and JSON.stringify writes both as numbers", async () => {
  const topic = await newTopic();
  const doubles = "19.989999999999998,0.10000000000000001,100000000000000.12,1.0000000000000001e+300";
  await sluice(`produce ${topic}`, `[${doubles},0.12345678901234567,9007199254740993.5]\n`);
  await using kafka = await client();
  await kafka.send(topic, { value: { exact: new Decimal("0.10000000000000001") } });
  assert.equal(
    JSON.stringify((await consumed(topic, 2)).map(({ value }) => value)),
    '[[19.99,0.1,100000000000000.12,1e+300,0.12345678901234567,9007199254740993.5],{"exact":0.10000000000000001}]',
  );
});
