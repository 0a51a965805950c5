/** Equal keys with other hashes, schemas or bytes: an application finds all rows, or says that it cannot. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { crcPartitionOfKey, PARTITIONERS, partitionOfKey } from "../../src/client/partitioner.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { encoderOf, withId } from "../../src/common/schemas/wire_format.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { type KStream, type KTable, schema, stream, table } from "../../src/stream/index.ts";
import { givenSchemas } from "../../src/stream/serdes/given_schemas.ts";
import type { SchemaText } from "../../src/common/serdes/serde.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const KEYS = 40;
const keySchema = (namespace: string): SchemaText => ({
  type: "AVRO",
  schema: JSON.stringify({ type: "record", name: "Key", namespace, fields: [{ name: "id", type: "int" }] }),
});
const registry = await givenSchemas({ "a-key": keySchema("a"), "b-key": keySchema("b") }, null);

/** Writes all keys to each topic with the schema of the subject, runs the application, and counts its results. */
async function run(
  declare: () => void,
  inputs: readonly (readonly [topic: string, subject: string])[],
  partitions = 4,
) {
  const topology = topologyOf(await declared(declare), "app");
  topology.schemas.registry = registry;
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    await lab.createTopics(["a", "b", "out"], partitions);
    for (const [index, [topic, subject]] of inputs.entries()) {
      const { id, parsed } = (await registry.newest(subject))!;
      await lab.produce(
        topic,
        Array.from({ length: KEYS }, (_, at) => ({
          key: encoderOf(id, parsed)(`{"id":${at}}`),
          value: encodeUtf8(String(at)),
          timestamp: index,
          headers: [],
        })),
      );
    }
    lab.start({ topology });
    await lab.untilDone(topology, 300);
    return { count: (await lab.read("out")).length, warnings: lab.warnings.join() };
  });
}

const options = { key: "schema" } as const;
const out = { key: "json" } as const;
const joining = (read: (topic: string) => KTable<object, number>) => () =>
  read("a").join(read("b"), (one) => one).to("out", out);
const tables = joining((topic) => table<number, object>(topic, options));
const OWN = [["a", "a-key"], ["b", "b-key"]] as const;

Deno.test("a join of keys with different schema ids is refused, unless the topics have one partition or are repartitioned", async () => {
  await assert.rejects(
    run(tables, OWN),
    /are not co-partitioned: the schema ids of their keys differ.*repartition/,
  );
  const all = { count: KEYS, warnings: "" };
  assert.deepEqual(await run(tables, OWN, 1), all);
  assert.deepEqual(await run(tables, [["a", "a-key"], ["b", "a-key"]]), all);
  const placed = joining((topic) =>
    stream<number, object>(topic, options).repartition({ key: "json" }).toTable()
  );
  assert.deepEqual(await run(placed, OWN), all);
});

Deno.test("rekeyed records are serialized with the joined table's newest key schema; the join is refused if rows use another schema id", async () => {
  const lookUp = () =>
    stream<number>("a", { key: "bytes" } as never).selectKey((id): object => ({ id }))
      .join(table<number, object>("b", options), (one) => one).to("out", out);
  assert.equal((await run(lookUp, [["b", "b-key"], ["a", "a-key"]])).count, KEYS);
  await assert.rejects(
    run(lookUp, [["b", "a-key"], ["a", "a-key"]]),
    /are not co-partitioned: key .* has other bytes/,
  );
});

Deno.test("an aggregate is refused when the schema id of its keys changes", async () => {
  const counts = () => stream<number, object>("a", options).groupByKey().count().to("out", out);
  await assert.rejects(run(counts, [["a", "a-key"], ["a", "b-key"]]), /the schema ids of their keys differ/);
});

Deno.test("a foreign-key join on schema-encoded keys finds all rows, and is refused if the keys' bytes cannot match", async () => {
  const lookUp = () =>
    table<number, object>("a", options)
      .join(table<number, object>("b", options), (id): object => ({ id }), (one) => one).to(
        "out",
        out,
      );
  assert.deepEqual(await run(lookUp, OWN), { count: KEYS, warnings: "" });
  await assert.rejects(
    run(lookUp, [["a", "a-key"], ["b", "a-key"]]),
    /are not co-partitioned: key .* has other bytes/,
  );
});

const withFields = (...names: string[]): SchemaText => ({
  type: "AVRO",
  schema: JSON.stringify({
    type: "record",
    name: "Key",
    fields: names.map((name) => ({ name, type: "int", default: 0 })),
  }),
});
const versions = await givenSchemas({
  first: withFields("id"),
  second: keySchema("b"),
  wider: withFields("id", "region"),
  proto: {
    type: "PROTOBUF",
    schema:
      'syntax="proto3"; message A { int32 x = 1; } message B { int32 id = 2; } message C { int32 id = 2; }',
  },
  json: { type: "JSON", schema: "{}" },
}, null);

const keysOf = async (version: string, { more = "", message }: { more?: string; message?: string } = {}) => {
  const { id, parsed } = (await versions.newest(version))!;
  return Array.from({ length: KEYS }, (_, at) => encoderOf(id, parsed, message)(`{"id":${at}${more}}`));
};
const firstKeys = await keysOf("first");

interface Start {
  readonly declare: () => unknown;
  /** The newest version of all subjects. */
  readonly newest?: string;
  /** The keys that "b" and then "a" get before the start, and the hashes that place each of them. */
  readonly keys?: readonly Uint8Array[];
  readonly hashesOf?: (index: number) => readonly typeof partitionOfKey[];
  readonly options?: Omit<Parameters<StreamLab["start"]>[0], "topology">;
}

/** Starts and stops each application in turn. Resolves with the different last values of the keys in "out". */
async function restart(...starts: readonly Start[]) {
  const topologies = await Array.fromAsync(
    starts,
    async ({ declare }) => topologyOf(await declared(declare), "app"),
  );
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    await lab.createTopics(["a", "b", "out"], 4);
    for (const [index, start] of starts.entries()) {
      const { newest = "first", keys = firstKeys, hashesOf = () => [partitionOfKey] } = start;
      const topology = topologies[index]!;
      topology.schemas.registry = { find: versions.find, newest: () => versions.newest(newest) };
      for (const [at, topic] of ["b", "a"].entries()) {
        const rest = { value: encodeUtf8("1"), timestamp: 2 * index + at, headers: [] };
        await lab.produce(
          topic,
          keys.flatMap((key, at) => hashesOf(at).map((hash) => ({ ...rest, key, partition: hash(key, 4) }))),
        );
      }
      const { instance } = lab.start({ topology, ...start.options });
      await lab.untilDone(topology, 300);
      await instance.stop();
    }
    const last = new Map((await lab.read("out")).map(({ key, value }) => [key!.join(), textOf(value!)]));
    return { values: [...new Set(last.values())], warnings: lab.warnings.join() };
  });
}

const read = (topic: string) => stream<number, object>(topic, options);
const countThrough = (name: string) => () =>
  read("a").repartition({ name }).groupByKey().count({ store: "n" }).to("out", out);
const only = (value: number) => ({ values: [String(value)], warnings: "" });

Deno.test("a new version of the key schema does not change the partitions of keys in an existing repartition topic", async () => {
  const merged = () => read("a").merge(read("b")).groupByKey().count().to("out", out);
  const joined = () =>
    read("a").repartition().leftJoin(read("b").repartition().groupByKey().count(), (_, count) => count ?? 0)
      .to("out", out);
  for (const [declare, value] of [[countThrough("x"), 3], [merged, 6], [joined, 3]] as const) {
    const starts = ["first", "second", "wider"].map((newest) => ({ declare, newest }));
    assert.deepEqual(await restart(...starts), only(value));
  }
  const renamed = { declare: countThrough("y"), newest: "second" };
  assert.deepEqual(await restart({ declare: countThrough("x") }, renamed, renamed), only(3));
});

Deno.test("a new repartition topic partitions keys by their newest schema", async () => {
  const direct = () => read("a").groupByKey().count({ store: "n" }).to("out", out);
  const repartitioned = { declare: countThrough("x"), options: { acceptsStateChanges: true } };
  assert.deepEqual((await restart({ declare: direct }, repartitioned)).values, ["2"]);
});

Deno.test("keys that do not match a repartition topic's key schema stay in the same partition across restarts", async () => {
  const declare = countThrough("x");
  const wider = { declare, newest: "wider", keys: await keysOf("wider", { more: ',"region":1' }) };
  assert.deepEqual(await restart({ declare }, { declare }, wider, { ...wider, newest: "second" }), only(2));
  const proto = { declare, newest: "proto", keys: await keysOf("proto", { message: "B" }) };
  assert.deepEqual(await restart(proto, proto), only(2));
});

Deno.test("a restart is refused if a new key schema version would separate keys from the rows of a store that is joined with a table", async () => {
  const declare = () =>
    read("a").repartition().groupByKey().count({ store: "n" }).join(table("b", options), (count) => count);
  const second = { declare, newest: "second" };
  await assert.rejects(
    restart({ declare }, { ...second, keys: await keysOf("second") }),
    /schema ids .* differ/,
  );
  await assert.rejects(restart({ declare }, second), /has other bytes/);
});

Deno.test("a keyed aggregation is refused if equal keys are in different partitions of its source topic", async () => {
  const texts = (length: number, textOf: (at: number) => string) =>
    Array.from({ length }, (_, at) => encodeUtf8(textOf(at)));
  const narrow = schema({ typed: true, reader: withFields("id") });
  const both = [partitionOfKey, crcPartitionOfKey];
  const cases = [
    ["text", { keys: texts(20, String), hashesOf: () => both }],
    ["json", { keys: texts(12, (at) => `{"id":${at % 2 ? " " : ""}${at >> 1}}`) }],
    [narrow, { keys: [...await keysOf("wider"), ...await keysOf("wider", { more: ',"region":1' })] }],
  ] as const;
  for (const [key, input] of cases) {
    const source = () => stream<number, unknown>("a", { key } as never);
    const direct = restart({ ...input, declare: () => source().groupByKey().count().to("out", out) });
    await assert.rejects(direct, /equal keys of "a" are not co-partitioned/);
    const declare = () => source().repartition().groupByKey().count().to("out", out);
    assert.deepEqual(await restart({ ...input, declare }), only(2));
  }
  const many = { declare: () => stream("a").groupByKey().count().to("out"), keys: texts(400, String) };
  const byHand: Start = { ...many, hashesOf: (at) => [() => at % 4] };
  await assert.rejects(restart(byHand), /set key.partitioner=custom/);
  assert.deepEqual(await restart({ ...byHand, options: { partitioner: "custom" } }), only(1));
  assert.deepEqual(await restart({ ...many, hashesOf: () => [crcPartitionOfKey] }), only(1));
});

/** Runs an application over the keys of "b" and then those of "a". The value of a key is its index. */
async function over(
  declare: () => unknown,
  a: Uint8Array[],
  b: Uint8Array[],
  {
    partitions = 4,
    newest = "proto",
    hashOfA = partitionOfKey,
    hashOfB = partitionOfKey,
    partitioner = null as "custom" | null,
  } = {},
) {
  const topology = topologyOf(await declared(declare), "app");
  topology.schemas.registry = { find: versions.find, newest: () => versions.newest(newest) };
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    await lab.createTopics(["a", "b", "out"], partitions);
    for (const [timestamp, [topic, keys]] of ([["b", b], ["a", a]] as const).entries()) {
      await lab.produce(
        topic,
        keys.map((key, at) => ({
          key,
          value: encodeUtf8(`${at}`),
          timestamp,
          headers: [],
          partition: (topic === "a" ? hashOfA : hashOfB)(key, partitions),
        })),
      );
    }
    lab.start({ topology, partitioner });
    await lab.untilDone(topology, 300);
    const keys = new Set((await lab.read("out")).map(({ key }) => textOf(key!)));
    return { count: keys.size, warnings: lab.warnings.join() };
  });
}

const ALL = { count: KEYS, warnings: "" };
const rowsOf = (topic: string) => table<number, object>(topic, options);
const direct = () => read("a").join(rowsOf("b"), (one) => one).to("out", out);

Deno.test("keys of two Protobuf message types of one schema match in rekeyed joins, but a direct multi-partition join is refused", async () => {
  const [b, c] = [await keysOf("proto", { message: "B" }), await keysOf("proto", { message: "C" })];
  const foreign = () => rowsOf("a").join(rowsOf("b"), (id): object => ({ id }), (one) => one).to("out", out);
  const rekeyed = () =>
    read("a").selectKey((id): object => ({ id })).join(rowsOf("b"), (one) => one).to("out", out);
  const found = async (declare: () => unknown, partitions: number) =>
    assert.deepEqual(await over(declare, b, c, { partitions }), ALL);
  for (const declare of [foreign, rekeyed]) for (const partitions of [1, 4]) await found(declare, partitions);
  await found(direct, 1);
  await assert.rejects(over(direct, b, c), /are not co-partitioned: .*with message B.*with message C/);
});

Deno.test("keys built by selectKey find table rows restored from a changelog that uses an older key schema", async () => {
  const lookUp = (built: object) => () =>
    read("a").selectKey(() => built).leftJoin(rowsOf("b"), (_, row) => row ?? "none").to("out", out);
  const lab = new StreamLab(realHost, 1);
  const topologies = await Array.fromAsync([0, 1], async () => topologyOf(await declared(lookUp({})), "app"));
  const values = await lab.run(async () => {
    await lab.createTopics(["a", "b", "out"], 1);
    for (const [timestamp, topology] of topologies.entries()) {
      topology.schemas.registry = { find: versions.find, newest: () => versions.newest("wider") };
      await lab.produce("ba"[timestamp]!, [{
        key: firstKeys[0]!,
        value: encodeUtf8("7"),
        timestamp,
        headers: [],
      }]);
      const { instance } = lab.start({ topology });
      await lab.untilDone(topology, 300);
      await instance.stop();
    }
    return (await lab.read("out")).map(({ value }) => textOf(value!));
  });
  assert.deepEqual([values, lab.warnings], [["7"], []]);
});

Deno.test("a join is refused if its two topics contain the same JSON keys with their fields in different orders", async () => {
  const { id } = (await versions.newest("json"))!;
  const keys = (textOf: (at: number) => string) =>
    Array.from({ length: KEYS }, (_, at) => withId(id, encodeUtf8(textOf(at))));
  const [one, other] = [keys((at) => `{"x":${at},"y":0}`), keys((at) => `{"y":0,"x":${at}}`)];
  await assert.rejects(
    over(direct, one, other),
    /are not co-partitioned: key .* with other bytes in partition/,
  );
  assert.deepEqual(await over(direct, one, one), ALL);
});

const texts = (textOf: (at: number) => string) =>
  Array.from({ length: KEYS }, (_, at) => encodeUtf8(textOf(at)));

Deno.test("a join on rekeyed records is refused if the table's producers serialize the same keys to different bytes", async () => {
  const narrow = schema({ reader: withFields("id") });
  const cases = [
    ["json", texts((at) => `{"id":${at},"z":1}`), { z: 1 }, false],
    ["json", texts((at) => `{"id": ${at}, "z": 1}`), { z: 1 }, true],
    [narrow, await keysOf("wider"), {}, false],
    [narrow, await keysOf("wider", { more: ',"region":1' }), {}, true],
  ] as const;
  for (const [key, keys, more, isApart] of cases) {
    const rows = () => table<number, object>("b", { key } as never);
    const keyOf = (id: number): object => ({ id, ...more });
    const rekeyed = () => stream<number>("a").selectKey(keyOf).join(rows(), (one) => one).to("out", out);
    const foreign = () => table<number>("a").join(rows(), keyOf, (one) => one).to("out");
    for (const declare of [rekeyed, foreign]) {
      const ran = over(declare, texts(String), [...keys], { newest: "wider" });
      if (isApart) await assert.rejects(ran, /has other bytes .*repartition/);
      else assert.deepEqual(await ran, ALL);
    }
  }
  const asJson = () => stream("a").repartition({ key: "json" }).join(table("b"), () => 1);
  await assert.rejects(over(asJson, texts(String), texts(String)), /has other bytes/);
});

const newKeys = () => stream<number>("a").selectKey(String);
const counted = () =>
  newKeys().groupByKey().count({ store: "n" }).join(table("b"), (count) => count).to("out");

Deno.test("rekeyed records use the joined table's partitioner, and the join is refused if that partitioner is unknown", async () => {
  const applications = [
    () => newKeys().join(table("b"), () => 1).to("out"),
    () => table<number>("a").join(table("b"), String, () => 1).to("out"),
    counted,
  ];
  for (const hashOfB of [PARTITIONERS.librdkafka, PARTITIONERS.sarama]) {
    for (const declare of applications) {
      assert.deepEqual(await over(declare, texts(String), texts(String), { hashOfB }), ALL);
    }
  }
  const byHand = { hashOfB: (key: Uint8Array) => key.length };
  await assert.rejects(
    over(counted, texts(String), texts(String), byHand),
    /of "b", but the partitioner in use .*repartition\(\)/,
  );
});

Deno.test("sources with different partitioners are refused, unless they are repartitioned or feed no stateful operator", async () => {
  const run = (declare: () => unknown, hashes: object = { hashOfA: crcPartitionOfKey }) =>
    over(declare, texts(String), texts(String), hashes);
  const merged = () => stream<number>("a").merge(stream("b"));
  const joined = () => stream("a").join(table("b"), () => 1).to("out");
  for (const declare of [joined, () => merged().groupByKey().count().to("out")]) {
    await assert.rejects(run(declare), /partitioner in use \(librdkafka\).*repartition\(\)/);
    const byHand = (key: Uint8Array) => key.length;
    assert.deepEqual(await run(declare, { hashOfA: byHand, hashOfB: byHand, partitioner: "custom" }), ALL);
  }
  assert.deepEqual(await run(() => merged().to("out")), ALL);
  assert.deepEqual(await run(() => merged().repartition().groupByKey().count().to("out")), ALL);
  assert.deepEqual(await run(() => stream("a").repartition().join(table("b"), () => 1).to("out")), ALL);
});

/**
 * Runs `act` with functions that write all keys to a topic with a hash, and that run an application until it is done.
 */
async function inSteps(
  act: (steps: {
    readonly write: (topic: string, hash?: typeof partitionOfKey) => Promise<void>;
    readonly during: (declare: () => unknown, work?: () => Promise<unknown>) => Promise<void>;
    readonly lab: StreamLab;
  }) => Promise<void>,
) {
  const lab = new StreamLab(realHost, 1);
  let timestamp = 0;
  return await lab.run(async () => {
    await lab.createTopics(["a", "b", "out"], 4);
    await act({
      lab,
      write: (topic, hash = partitionOfKey) =>
        lab.produce(
          topic,
          texts(String).map((key) => ({
            key,
            value: key,
            timestamp: timestamp++,
            headers: [],
            partition: hash(key, 4),
          })),
        ),
      async during(declare, work) {
        const topology = topologyOf(await declared(declare), "app");
        const { instance } = lab.start({ topology });
        await lab.sleep(2_000);
        await work?.();
        await lab.untilDone(topology, 300);
        await instance.stop();
      },
    });
    const last = new Map((await lab.read("out")).map(({ key, value }) => [key!.join(), textOf(value!)]));
    return { keys: last.size, values: [...new Set(last.values())], warnings: lab.warnings.join("\n") };
  });
}

Deno.test("the partitioner of a joined table that is filled after startup is detected, and is still used after a restart", async () => {
  const found = await inSteps(async ({ write, during, lab }) => {
    await during(
      counted,
      () => write("b", crcPartitionOfKey).then(() => lab.sleep(500)).then(() => write("a")),
    );
    await during(counted, () => write("a"));
    // Without the join, the rows of the store are still where the table's hash has put them.
    await during(() => newKeys().groupByKey().count({ store: "n" }).to("out"), () => write("a"));
    lab.warnings.splice(0, Infinity, ...lab.warnings.filter((text) => !text.includes("b-table")));
  });
  assert.deepEqual(found, { keys: KEYS, values: ["3"], warnings: "" });
});

Deno.test("a store partitioned with Java's hash is not joined with a table that has got rows from another partitioner", async () => {
  const leftJoined = () =>
    newKeys().groupByKey().count({ store: "n" }).leftJoin(table("b"), (count) => count).to("out");
  const ran = inSteps(async ({ write, during }) => {
    await during(leftJoined, () => write("a"));
    await write("b", crcPartitionOfKey);
    await during(leftJoined, () => write("a"));
  });
  await assert.rejects(ran, /partitioner in use \(java\).*stream reset app/);
});

const joinsWith: Record<
  string,
  (b: () => KStream<string, unknown>, rows: () => KTable<string, unknown>) => unknown
> = {
  "two tables": (_, rows) => table("a").join(rows(), () => 1).to("out"),
  "a foreign key": (_, rows) => table<number>("a").join(rows(), String, () => 1).to("out"),
  "an aggregate": (_, rows) => newKeys().groupByKey().count().join(rows(), (count) => count).to("out"),
  "two streams": (b) => newKeys().join(b(), () => 1, { within: "1h" }).to("out"),
};

for (const [kind, join] of Object.entries(joinsWith)) {
  Deno.test(`${kind}: a join of sources with different partitioners refuses to start, and loses no record once repartitioned`, async () => {
    const direct = () => join(() => stream("b"), () => table("b"));
    const placed = () => stream("b").repartition();
    const found = await inSteps(async ({ write, lab, during }) => {
      const start = async () =>
        lab.start({ topology: topologyOf(await declared(direct), "app") }, { mayFail: true });
      await during(direct, () => write("a"));
      await write("b", crcPartitionOfKey);
      const advice = /partitioner in use.*read "b" with stream\(topic\).repartition/;
      assert.match(String(await (await start()).ended), advice);
      assert.deepEqual(await lab.read("out"), []);
      await during(() => join(placed, () => placed().toTable()));
    });
    assert.deepEqual(found, { keys: KEYS, values: ["1"], warnings: "" });
  });
}

const PLACEMENTS: Record<string, typeof partitionOfKey> = {
  ...PARTITIONERS,
  "by hand": (key) => key.at(-1)! % 4,
};

for (
  const [kind, declare] of Object.entries({
    "an aggregate": () => stream("a").groupByKey().count().to("out"),
    "a join": () => stream("a").leftJoin(table("b"), () => 1).to("out"),
  })
) {
  for (const isEmpty of [false, true]) {
    const topics = isEmpty ? "empty" : "filled";
    Deno.test(`${kind} that started with ${topics} topics stops when keys from a second partitioner appear`, async () => {
      for (const [first, before] of Object.entries(PARTITIONERS)) {
        for (const second of new Set([first, "librdkafka", "by hand"])) {
          const ran = inSteps(async ({ write, during }) => {
            const fill = () => write("b", before).then(() => write("a", before));
            if (!isEmpty) await fill();
            await during(declare, async () => {
              if (isEmpty) await fill();
              await write("a", PLACEMENTS[second]);
            });
          });
          if (first === second) assert.equal((await ran).warnings, "");
          else await assert.rejects(ran, /are not co-partitioned.*repartition\(/, `${first}, then ${second}`);
        }
      }
    });
  }
}

Deno.test("one misplaced key stops an application before it is counted, wherever it stands in a long topic", async () => {
  const declare = () => stream("a").groupByKey().count().to("out");
  const keys = Array.from({ length: 4_000 }, (_, at) => encodeUtf8(String(at % 50)));
  for (const stray of [0, 60, 2_000, 3_999]) {
    const hashesOf = (
      at: number,
    ) => [(key: Uint8Array) => (partitionOfKey(key, 4) + Number(at === stray)) % 4];
    await assert.rejects(restart({ declare, keys, hashesOf }), /are not co-partitioned/, `record ${stray}`);
  }
});
