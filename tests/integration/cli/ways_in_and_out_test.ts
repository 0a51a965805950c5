/**
 * One seeded property for all pairs of a way in and a way out: a record has the same value, the same type and the same
 * partition, whichever interface has written it and whichever reads it.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { connect } from "../../../src/package/client/client.ts";
import { start, stream } from "../../../src/stream/index.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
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
const sluice = commands(shared).output;
const rest = () => new Rest(shared.broker.httpUrl);
const bootstrap = () => bootstrapOf(shared.address);
const PARTITIONS = 5;

/** A value of an application. A `Double` is a number that Python and Java print with a fraction even if it is whole. */
class Double {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}
type Value = null | boolean | number | bigint | string | Double | readonly Value[] | {
  readonly [name: string]: Value;
};

const text = fc.oneof(
  fc.constantFrom("", "7", "21.0", "true", '{"a":1}', 'a "b" \\ /', "line\nbreak\t", "Zoë <€> 😀", "a,b;c|d"),
  fc.string({ unit: "grapheme", maxLength: 5 }),
);
const { value: nested } = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: "small", maxDepth: 3 },
    fc.oneof(text, fc.boolean(), fc.constant(null), fc.integer(), fc.bigInt(2n ** 53n, 2n ** 63n - 1n)),
    fc.constantFrom(21, 20.5, 19.99, -0.25, 1e-7, 12_345_678.5).map((one) => new Double(one)),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom("id", "total", "näme", "a b"), tie("value"), { noNullPrototype: true }),
  ),
}));

interface Dialect {
  readonly comma: string;
  readonly colon: string;
  string(text: string): string;
  double(value: number): string;
}

const withFraction = (text: string) => /[.e]/i.test(text) ? text : `${text}.0`;
const DIALECTS: Readonly<Record<string, Dialect>> = {
  javascript: { comma: ",", colon: ":", string: JSON.stringify, double: String },
  // json.dumps
  python: {
    comma: ", ",
    colon: ": ",
    string: (text) =>
      JSON.stringify(text).replace(
        /[^ -~]/g,
        (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
      ),
    double: (value) => withFraction(String(value)).replace(/e-(\d)$/, "e-0$1"),
  },
  // Jackson, with Double.toString
  java: {
    comma: ",",
    colon: ":",
    string: JSON.stringify,
    double(value) {
      if (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7) return withFraction(String(value));
      const [digits, exponent] = value.toExponential().split("e");
      return `${withFraction(digits!)}E${Number(exponent)}`;
    },
  },
  // printf("%.17g") in a program that writes with librdkafka, as kcat does
  c: {
    comma: ",",
    colon: ":",
    string: JSON.stringify,
    double: (value) => value.toPrecision(17).replace(/\.?0+(?=e|$)/, ""),
  },
};

function jsonOf(value: Value, dialect: Dialect): string {
  if (typeof value === "string") return dialect.string(value);
  if (value instanceof Double) return dialect.double(value.value);
  if (value === null || typeof value !== "object") return String(value);
  if (Array.isArray(value)) return `[${value.map((one) => jsonOf(one, dialect)).join(dialect.comma)}]`;
  const members = Object.entries(value).map(([name, one]) =>
    dialect.string(name) + dialect.colon + jsonOf(one, dialect)
  );
  return `{${members.join(dialect.comma)}}`;
}

/** The value as a JavaScript application must get it. */
function typedOf(value: Value): unknown {
  if (value instanceof Double) return value.value;
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(typedOf);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, typedOf(one)]));
}

/** Parses printed JSON without any code of the product. */
const parsed = (json: string) =>
  JSON.parse(
    json,
    ((_: string, value: unknown, { source }: { source?: string }) =>
      /^\d{16,}$/.test(source ?? "") ? BigInt(source!) : value) as (name: string, value: unknown) => unknown,
  );

interface Written {
  readonly key: string;
  /** The value as its producer has printed it. */
  readonly json: string;
  readonly typed: unknown;
}

const recordJson = ({ key, json }: Written) => `{"key": ${JSON.stringify(key)}, "value": ${json}}`;
const post = async (path: string, text: string, headers = {}) =>
  assert.equal((await rest().ask("POST", path, { text, headers })).status, 200);

async function newTopic(): Promise<string> {
  const topic = freshTopic();
  await sluice(`topic create ${topic} -p ${PARTITIONS}`);
  return topic;
}

/** Writes as a producer of another project does: the bytes as they are, with its own partitioner. */
async function writeAsOther(
  topic: string,
  records: readonly Written[],
  hash: PartitionerName,
): Promise<void> {
  using cluster = clientOf([shared.address]);
  const producer = new Producer(cluster);
  for (const { key, json } of records) {
    await producer.send(topic, { key: encodeUtf8(key), value: encodeUtf8(json), hash });
  }
  await producer.close();
}

const countOf = async (topic: string) =>
  (await sluice(`consume ${topic} --exit --format %o`)).split("\n").length - 1;

type WayIn = (topic: string, records: readonly Written[], hash: PartitionerName) => Promise<unknown>;

/** A way in that copies the records from a topic that another producer has written with Java's partitioner. */
const copying =
  (copy: (source: string, topic: string) => Promise<unknown>): WayIn => async (topic, records) => {
    const source = await newTopic();
    await writeAsOther(source, records, "java");
    await copy(source, topic);
  };

const throughSink = (targetOf: (topic: string) => string | (() => string)) =>
  copying(async (source, topic) => {
    const expected = await countOf(source) + await countOf(topic);
    const app = await start(
      () => stream<object>(source).mapValues((row) => ({ ...row })).to(targetOf(topic)),
      {
        bootstrap: bootstrap(),
        applicationId: source,
      },
    );
    await becomes(() => countOf(topic), expected).finally(() => app.stop());
  });

const WAYS_IN: Readonly<Record<string, WayIn>> = {
  other: writeAsOther,
  lines: (topic, records) =>
    sluice(`produce ${topic} -k |`, records.map(({ key, json }) => `${key}|${json}\r\n`).join("")),
  field: (topic, records) =>
    sluice(`produce ${topic} --key-field key`, records.map(({ json }) => `${json}\n`).join("")),
  json: (topic, records) => sluice(`produce ${topic} --format json`, records.map(recordJson).join("\n")),
  csv(topic, records) {
    const cell = (text: string) => `"${text.replaceAll('"', '""')}"`;
    const rows = records.map(({ key, json }) =>
      `${cell(key)},${cell(json.replace(/^.*?"data": ?|\}$/g, ""))}\n`
    );
    return sluice(
      `produce ${topic} --format csv --key-column key --json-column data`,
      `key,data\n${rows.join("")}`,
    );
  },
  kcat(topic, records) {
    const lines = records.map(({ key, json }, offset) =>
      JSON.stringify({
        topic: "other",
        offset,
        tstype: "create",
        ts: Date.now(),
        broker: 1,
        key,
        payload: json,
      })
    );
    return sluice(`produce ${topic} --format json`, lines.join("\n"));
  },
  rest: (topic, records) =>
    post(`/topics/${topic}/produce`, `{"records": [${records.map(recordJson).join()}]}`),
  ndjson: (topic, records) =>
    post(`/topics/${topic}/produce`, records.map(recordJson).join("\n"), {
      "content-type": "application/x-ndjson",
    }),
  transaction: (topic, records) =>
    post("/transactions", `{"topics": {"${topic}": [${records.map(recordJson).join()}]}}`),
  async library(topic, records) {
    await using kafka = await connect(bootstrap());
    await kafka.send(topic, records.map(({ key, typed }) => ({ key, value: typed })));
  },
  export: copying(async (source, topic) =>
    sluice(`produce ${topic} --format json`, await sluice(`consume ${source} --exit --format json`))
  ),
  sink: throughSink((topic) => topic),
  chosenSink: throughSink((topic) => () => topic),
};

type Read = readonly [key: unknown, value: unknown, partition: number];
const fieldsOf = ({ key, value, partition }: Record<string, unknown>) => [key, value, partition] as Read;
const withParsedValue = ([key, json, partition]: Read): Read => [key, parsed(json as string), partition];
const linesOf = async (command: string) => (await sluice(command)).split("\n").slice(0, -1);
const get = async (path: string) =>
  parsed(await (await rest().request("GET", path)).text()).records.map(fieldsOf);
const ALL_PARTITIONS = [...Array(PARTITIONS).keys()];

const WAYS_OUT: Readonly<Record<string, (topic: string, count: number) => Promise<Read[]>>> = {
  template: async (topic) =>
    (await linesOf(`consume ${topic} --exit --format %p|%k|%v`)).map((line) => {
      const [, partition, key, json] = /^(\d+)\|(.*?)\|(.*)$/s.exec(line)!;
      return [key, parsed(json!), Number(partition)];
    }),
  export: async (topic) =>
    (await linesOf(`consume ${topic} --exit --format json`)).map(parsed).map(fieldsOf).map(withParsedValue),
  jsonValues: async (topic) =>
    (await linesOf(`consume ${topic} --exit --format json --json-values`)).map(parsed).map(fieldsOf),
  pages: async (topic) =>
    (await Promise.all(
      ALL_PARTITIONS.map((index) => get(`/topics/${topic}/partitions/${index}/consume?offset=0&limit=1000`)),
    ))
      .flat().map(withParsedValue),
  search: (topic) => get(`/topics/${topic}/records?format=json&limit=1000`),
  async library(topic, count) {
    await using kafka = await connect(bootstrap());
    const read: Read[] = [];
    for await (const record of kafka.consume(topic)) if (read.push(fieldsOf({ ...record })) === count) break;
    return read;
  },
  async source(topic, count) {
    const read: Read[] = [];
    const declare = () =>
      stream(topic).process((context) => ({ key, value }) => void read.push([key, value, context.partition]));
    const app = await start(declare, { bootstrap: bootstrap(), applicationId: `reader-${topic}` });
    await becomes(() => read.length, count).finally(() => app.stop());
    return read;
  },
};

Deno.test("every way in and every way out agree on the value, the type and the partition of a record", async () => {
  const cases = fc.record({
    hash: fc.constantFrom(...PARTITIONER_NAMES),
    values: fc.array(fc.tuple(nested, fc.constantFrom("", "-é", " 😀")), { minLength: 12, maxLength: 16 }),
  });
  const examples = PARTITIONER_NAMES.map((hash) => ({
    hash,
    values: Array.from(
      { length: 12 },
      (): [Value, string] => [[new Double(21), new Double(19.99), 2n ** 53n + 1n], ""],
    ),
  }));
  await holds(cases, { runs: 4, examples }, async ({ hash, values }) => {
    const topic = await newTopic();
    const dialects = Object.values(DIALECTS);
    const expected = new Map<unknown, Read>();
    for (const [way, write] of Object.entries(WAYS_IN)) {
      const records = values.map(([data, suffix], index): Written => {
        const key = `${way}-${index}${suffix}`;
        const dialect = dialects[index % dialects.length]!;
        return { key, json: jsonOf({ key, data }, dialect), typed: typedOf({ key, data }) };
      });
      await write(topic, records, hash);
      for (const { key, typed } of records) {
        expected.set(key, [key, typed, PARTITIONERS[hash](encodeUtf8(key), PARTITIONS)]);
      }
    }
    for (const [way, read] of Object.entries(WAYS_OUT)) {
      const records = await read(topic, expected.size);
      assert.equal(
        new Set(records.map(([key]) => key)).size,
        records.length,
        `${way} has read a record twice`,
      );
      for (const record of records) {
        assert.deepEqual(record, expected.get(record[0]), `${way} has read ${record[0]}`);
      }
      assert.equal(records.length, expected.size, way);
    }
  });
});
