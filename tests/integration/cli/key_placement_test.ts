/** Commands and REST tell by which hash the keys of a topic are placed, and write keys where they belong. */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { keyHasherOf } from "../../../src/tools/admin/records/key_hash.ts";
import { keptPartitioner } from "../../../src/tools/admin/topics/kept_partitioner.ts";
import { main } from "../../../src/cli/main.ts";
import { growTopic } from "../../../src/client/admin/topics.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { testPlatform } from "../../harness/platform.ts";
import { Rest } from "../../harness/rest.ts";
import { patient } from "../../harness/sluice_command.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const rest = () => new Rest(shared.broker.httpUrl);
const sluice = commands(shared).succeed;

const KEYS = Array.from({ length: 30 }, (_, n) => `c${n}`);
const FOLLOWS_INPUT = "keys are partitioned by librdkafka's hash, like those of the input\n";
const home = (name: PartitionerName, key: string, count: number) =>
  PARTITIONERS[name](encodeUtf8(key), count);
const exported = async (topic: string) => (await sluice(`consume ${topic} --exit --format json`)).stdout;

async function fill(topic: string, partitionOf: (key: string) => number, flags = "-p 3"): Promise<void> {
  await sluice(`topic create ${topic} ${flags}`);
  const records = KEYS.map((key) => ({ key, value: "data", partition: partitionOf(key) }));
  await rest().done("POST", `/topics/${topic}/produce`, { records });
}

async function assertPlaced(
  topic: string,
  partitionOf: (key: string) => number,
  count: number,
): Promise<void> {
  const read = async () => (await exported(topic)).trim().split("\n").map((line) => JSON.parse(line));
  // As in Kafka, the markers of a transaction are written after its commit is acknowledged.
  await becomes(async () => (await read()).length, count);
  const records = await read();
  assert.deepEqual(records.filter(({ key, partition }) => partition !== partitionOf(key)), []);
}

Deno.test("the partitioners assign keys to the same partitions as the Java, librdkafka and sarama clients", () => {
  // CRC-32 and FNV-1a of "a" are 0xe8b7be43 and 0xe40c292c. sarama takes the second as a signed number.
  assert.equal(home("librdkafka", "a", 1_000), 0xe8b7be43 % 1_000);
  assert.equal(home("sarama", "a", 1_000), -(0xe40c292c | 0) % 1_000);
});

for (const name of PARTITIONER_NAMES) {
  Deno.test(`a compacted topic partitioned with the hash of ${name} is detected, and produce uses that hash`, async () => {
    const partitionOf = (key: string) => home(name, key, 3);
    await fill(name, partitionOf, "-p 3 -c cleanup.policy=compact");
    assert.equal(JSON.parse((await sluice(`topic describe ${name} -o json`)).stdout)[0].partitioner, name);
    assert.match(
      (await sluice(`topic describe ${name}`, { isTerminal: true })).stdout,
      new RegExp(`partitioned by ${name}`, "i"),
    );
    assert.match((await sluice(`topic describe ${name}`)).stdout, /^(\w+(\t\d+){7}\n){3}$/);

    const { stderr } = await sluice(`produce ${name} --tombstone`, KEYS.join("\n"));
    assert.equal(
      stderr,
      name === "java" ? "" : `keys are partitioned by ${name}'s hash, like those that "${name}" has\n`,
    );
    const records = KEYS.map((key) => ({ key, value: null }));
    const { partitioner = "java" } = await rest().done("POST", `/topics/${name}/produce`, { records });
    assert.equal(partitioner, name);
    await rest().done("POST", `/topics/${name}/produce`, records[0]);
    await rest().done("POST", "/transactions", { topics: { [name]: records } });
    await assertPlaced(name, partitionOf, 4 * KEYS.length + 1);
  });

  Deno.test(`produce and REST place keys with the ${name} partitioner when it is selected explicitly`, async () => {
    const topic = `chosen-${name}`;
    await sluice(`topic create ${topic} -p 5`);
    await sluice(`produce ${topic} --tombstone --partitioner ${name}`, KEYS.join("\n"));
    const records = KEYS.map((key) => ({ key, value: 1 }));
    await rest().done("POST", `/topics/${topic}/produce?partitioner=${name}`, { records });
    await rest().done("POST", `/transactions?partitioner=${name}`, { topics: { [topic]: records } });
    await assertPlaced(topic, (key) => home(name, key, 5), 3 * KEYS.length);
  });
}

Deno.test("an import repartitions records by key hash, but keeps the partitions if the original producer chose them explicitly", async () => {
  const byHand = (key: string) => key.length % 3;
  await fill("by-hand", byHand);
  await fill("hashed", (key) => home("librdkafka", key, 3));
  assert.equal((await rest().done("GET", "/topics/by-hand")).partitioner, "other");
  const elsewhere = (await exported("hashed")).replaceAll('"topic":"hashed"', '"topic":"elsewhere"');
  const cases = [
    [await exported("by-hand"), 3, byHand, ""],
    [elsewhere, 3, (key: string) => home("librdkafka", key, 3), ""],
    // The producers of the original must find its keys in the copy.
    [await exported("hashed"), 6, (key: string) => home("librdkafka", key, 6), FOLLOWS_INPUT],
    [elsewhere, 7, (key: string) => home("librdkafka", key, 7), FOLLOWS_INPUT],
    [elsewhere, 2, (key: string) => home("librdkafka", key, 2), FOLLOWS_INPUT],
  ] as const;
  for (const [index, [input, count, partitionOf, said]] of cases.entries()) {
    await sluice(`topic create copy-${index} -p ${count}`);
    assert.equal((await sluice(`produce copy-${index} --format json`, input)).stderr, said);
    await assertPlaced(`copy-${index}`, partitionOf, KEYS.length);
  }
  await sluice("produce copy-2 --format json", (await exported("hashed")).split("\n")[1]);
  await assertPlaced("copy-2", cases[2][2], KEYS.length + 1);
});

for (const [from, to] of [["java", "librdkafka"], ["librdkafka", "java"]] as const) {
  Deno.test(`records imported from a topic with the ${from} partitioner follow the ${to} partitioner of the compacted target topic`, async () => {
    await fill(`from-${from}`, (key) => home(from, key, 3));
    await fill(`to-${to}`, (key) => home(to, key, 3), "-p 3 -c cleanup.policy=compact");
    const input = await exported(`from-${from}`);
    await sluice(`produce to-${to} --format json`, input);
    await sluice(`produce to-${to} --format json`, input.replaceAll(`"from-${from}"`, '"elsewhere"'));
    await assertPlaced(`to-${to}`, (key) => home(to, key, 3), 3 * KEYS.length);
  });
}

Deno.test("produce refuses a tombstone with a plain text key if all keys of the topic have a schema", async () => {
  await sluice("topic create framed -c cleanup.policy=compact");
  const record = { key: 7, keySchema: { schema: '"long"' }, value: "data" };
  await sluice("produce framed --format json", JSON.stringify(record));
  const line = ["produce", "framed", "--tombstone", "-b", bootstrapOf(shared.address)];
  const { code, stderr } = await runCommand(line, { input: "7" });
  assert.equal(code, 1);
  assert.match(stderr, /line 1: this tombstone would delete nothing, .* --key-schema .* framed-key/);
  const asJson = await runCommand(line.with(2, "--format=json"), { input: '{"key":"7","value":null}' });
  assert.deepEqual([asJson.code, asJson.stderr], [code, stderr]);
  await sluice("produce framed --tombstone --key-schema framed-key", "7");
  await sluice("produce framed --format json", '{"keyBase64":"Nw==","value":null}');
  assert.equal((await exported("framed")).trim().split("\n").length, 3);
});

type Line = { key: string; value: string | null; partition: number };
const recordsOf = async (topic: string): Promise<Line[]> =>
  (await exported(topic)).trim().split("\n").map((line) => JSON.parse(line));
/** What compaction would leave, as `key=value`. */
async function rowsOf(topic: string): Promise<string[]> {
  const last = new Map((await recordsOf(topic)).map((one) => [`${one.partition} ${one.key}`, one]));
  return [...last.values()].flatMap(({ key, value }) => value === null ? [] : `${key}=${value}`).sort();
}

const COMPACTED = "-c cleanup.policy=compact";

/** The ways to store copies. The command returns what it has said. */
const senders: Record<string, (topic: string, records: readonly object[]) => Promise<string | void>> = {
  command: async (topic, records) =>
    (await sluice(`produce ${topic} --format json`, JSON.stringify(records))).stderr,
  rest: async (topic, records) => void await rest().done("POST", `/topics/${topic}/produce`, { records }),
  transaction: async (topic, records) =>
    void await rest().done("POST", "/transactions", { topics: { [topic]: records } }),
};

for (const [way, sender] of Object.entries(senders)) {
  const send = async (topic: string, records: readonly object[]) =>
    assert.doesNotMatch(await sender(topic, records) ?? "", /warning/);
  const by = (name: PartitionerName, count: number) => (key: string) => home(name, key, count);

  Deno.test(`${way}: imported records go to the partitions in which the target topic already has their keys`, async () => {
    await fill(`${way}-source`, by("librdkafka", 3));
    const records = await recordsOf(`${way}-source`);
    for (const [at, flags] of [`-p 3 ${COMPACTED}`, `-p 2 ${COMPACTED}`, "-p 5"].entries()) {
      const partitionOf = by("sarama", Number(flags.split(" ")[1]));
      await fill(`${way}-${at}`, partitionOf, flags);
      await send(`${way}-${at}`, records);
      await send(`${way}-${at}`, records.slice(0, 1));
      await assertPlaced(`${way}-${at}`, partitionOf, 2 * KEYS.length + 1);
    }
    await sluice(`topic create ${way}-empty -p 7`);
    await send(`${way}-empty`, records.slice(0, 2));
    await assertPlaced(`${way}-empty`, by("librdkafka", 7), 2);
  });

  Deno.test(`${way}: a record with an edited key goes to the partition of the new key`, async () => {
    const [own, other] = [`${way}-edited`, `${way}-rekeyed`];
    await fill(own, by("librdkafka", 3));
    await sluice(`topic create ${other} -p 3`);
    const edited = (await recordsOf(own)).map((one) => ({ ...one, key: `new-${one.key}` }));
    await send(other, edited);
    await assertPlaced(other, by("librdkafka", 3), KEYS.length);
    for (const some of [edited.slice(0, 1), edited.slice(1, 3), edited.slice(3)]) await send(own, some);
    await assertPlaced(own, by("librdkafka", 3), 2 * KEYS.length);
  });

  Deno.test(`${way}: a tombstone made from an exported record stays in that record's partition, even if the key hashes elsewhere`, async () => {
    const topic = `${way}-stray`;
    await fill(topic, by("librdkafka", 3), `-p 3 ${COMPACTED}`);
    const key = KEYS.find((one) => home("java", one, 3) !== home("librdkafka", one, 3))!;
    await sluice(`produce ${topic} --partitioner java --key ${key} --value stray`);
    const stray = (await recordsOf(topic)).find(({ value }) => value === "stray")!;
    await send(topic, [{ ...stray, value: null }]);
    assert.equal((await recordsOf(topic)).find(({ value }) => value === null)!.partition, stray.partition);
  });
}

Deno.test("an imported record keeps its explicit partition, even if that partition matches a key hash by chance", async () => {
  await sluice("topic create named -p 3");
  // Two keys that Java's hash puts into the first partitions of a much larger topic.
  const many = Array.from({ length: 2_000 }, (_, n) => `k${n}`);
  const records = many.map((key) => ({ key, value: "v", partition: home("java", key, 50) }))
    .filter(({ key, partition }) =>
      partition < 3 && PARTITIONER_NAMES.every((name) => home(name, key, 3) !== partition)
    ).slice(0, 2);
  await sluice("produce named --format json", JSON.stringify(records));
  await assertPlaced("named", (key) => home("java", key, 50), 2);
});

/** The export of a topic that is gone, one partition after the other. */
const exportOf = (count: number, partitionOf: (key: string) => number) =>
  Array.from({ length: count }, (_, offset) => {
    const key = `k${offset}`;
    return { topic: "gone", offset, key, value: "v", partition: partitionOf(key) };
  }).sort((a, b) => a.partition - b.partition);

Deno.test("an import keeps the exported partitions if the source mixed partitioners or gained partitions", async () => {
  const cases = {
    mixed: (key: string) => home(key.endsWith("0") ? "librdkafka" : "java", key, 4),
    grown: (key: string) => home("java", key, key.endsWith("0") || key.endsWith("1") ? 2 : 4),
  };
  for (const [topic, partitionOf] of Object.entries(cases)) {
    await sluice(`topic create ${topic} -p 4`);
    const { stderr } = await sluice(
      `produce ${topic} --format json`,
      JSON.stringify(exportOf(300, partitionOf)),
    );
    assert.equal(stderr, "");
    await assertPlaced(topic, partitionOf, 300);
  }
});

Deno.test("an export of kcat is refused if no partitioner maps its keys to their partitions", async () => {
  const partitionOf = (key: string) => home("librdkafka", key, 3);
  const input = asLines(
    KEYS.map((key, offset) => ({ key, payload: "v", offset, partition: partitionOf(key) })),
  );
  await sluice("topic create kcat-same -p 3");
  await sluice("produce kcat-same --format json", input);
  await assertPlaced("kcat-same", partitionOf, KEYS.length);
  await sluice("topic create kcat-more -p 7");
  await assert.rejects(
    sluice("produce kcat-more --format json", input),
    /pass --partitioner java\|librdkafka/,
  );
});

async function createWith(topic: string, partitions: number, records: readonly object[]): Promise<void> {
  await sluice(`topic create ${topic} -p ${partitions}`);
  await sluice(`produce ${topic} --format json`, JSON.stringify(records));
}

/** The rows share one timestamp, as those of a batch do. */
function rowsBy(count: number): object[] {
  const timestamp = Date.now();
  return KEYS.map((key) => ({ key, value: "v", timestamp, partition: home("librdkafka", key, count) }));
}

const linesOf = async (topic: string) =>
  (await exported(topic)).trim().split("\n").map((line) => JSON.parse(line));

Deno.test("importing an export into a recreated topic of the same name with more partitions repartitions the records by key", async () => {
  await createWith("restored", 3, rowsBy(3));
  const lines = await linesOf("restored");
  await sluice("topic delete restored --yes");
  for (const topic of ["restored", "restored-again"]) {
    await createWith(topic, 6, lines);
    await assertPlaced(topic, (key) => home("librdkafka", key, 6), KEYS.length);
  }
});

Deno.test("an exported record whose partition field was edited is imported into the edited partition", async () => {
  await createWith("spread", 3, rowsBy(3));
  await createWith("gathered", 3, (await linesOf("spread")).map((one) => ({ ...one, partition: 2 })));
  await assertPlaced("gathered", () => 2, KEYS.length);
});

const withKeyHash = (record: { partition: number }) => ({
  ...record,
  keyHash: { name: "librdkafka", partition: record.partition },
});

const asLines = (records: readonly object[]) => records.map((one) => JSON.stringify(one) + "\n").join("");

Deno.test("a continuous import stores its records while the pipe is still open", async () => {
  await sluice("topic create live -p 3");
  async function* trickle() {
    for (const record of exportOf(1_000, (key) => home("java", key, 3))) {
      yield asLines([record]);
      if (await exported("live") !== "") return;
      await sleep(20);
    }
    assert.fail("nothing was stored");
  }
  await sluice("produce live --format json", { input: trickle() });
});

Deno.test("small follow-up imports put each key into the same partition as the initial import did", async () => {
  const records = exportOf(60, (key) => home("librdkafka", key, 6)).map(withKeyHash);
  for (const count of [4, 12]) {
    await createWith(`increments-${count}`, count, records);
    for (const some of [records.slice(0, 1), records.slice(1, 4), records.slice(20, 25)]) {
      await sluice(`produce increments-${count} --format json`, asLines(some));
    }
    await assertPlaced(`increments-${count}`, (key) => home("librdkafka", key, count), 69);
  }
});

Deno.test("an import keeps the exported partitions if the source topic gained partitions after its last write", async () => {
  const partitionOf = (key: string) => home("java", key, 3);
  await sluice("topic create backup -p 6");
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(
      file,
      asLines(exportOf(60, partitionOf).map((one) => ({ ...one, topic: "backup" }))),
    );
    await sluice(`produce backup --format json --file ${file}`);
    await assertPlaced("backup", partitionOf, 60);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("a compacted topic written with two partitioners reports partitioner 'other', and tombstones delete all its keys", async () => {
  await fill("twice", (key) => home("librdkafka", key, 3), `-p 3 ${COMPACTED}`);
  await sluice("produce twice -k : --partitioner java", KEYS.map((key) => `${key}:new`).join("\n"));
  assert.equal((await rest().done("GET", "/topics/twice")).partitioner, "other");
  assert.equal((await sluice("produce twice --tombstone", KEYS.join("\n"))).stderr, "");
  assert.deepEqual(await rowsOf("twice"), []);
});

for (const [way, send] of Object.entries(senders)) {
  const strays = ["admin", "root", "guest", "demo", "support"];
  const pasts = {
    "were seeded with Java's hash": ["java", 6],
    "were written before it grew": ["librdkafka", 3],
  } as const;
  for (const [past, [hash, count]] of Object.entries(pasts)) {
    Deno.test(`${way}: tombstones delete keys whose older records are in other partitions of a compacted topic that ${past}`, async () => {
      const topic = `${way}-past-${hash}`;
      await sluice(`topic create ${topic} -p 6 ${COMPACTED} -c key.partitioner=librdkafka`);
      const seeds = strays.map((key) => ({ key, value: "old", partition: home(hash, key, count) }));
      await sluice(`produce ${topic} --format json --partitioner keep`, asLines(seeds));
      await sluice(`produce ${topic} -k : -n 300 --template user{{n}}:v --partitioner librdkafka`);
      const ofStrays = async () => (await rowsOf(topic)).filter((row) => !row.startsWith("user"));
      await send(topic, [...strays.map((key) => ({ key, value: null })), { key: "guest", value: "back" }]);
      assert.deepEqual(await ofStrays(), ["guest=back"]);
    });
  }
}

for (const hash of PARTITIONER_NAMES) {
  Deno.test(`produce keeps using the ${hash} partitioner of a compacted topic after partitions are added`, async () => {
    const topic = `growing-${hash}`;
    const write = (prefix: string, flag = "") =>
      sluice(`produce ${topic} -k : -n 15 --template ${prefix}{{n}}:v${flag}`);
    await sluice(`topic create ${topic} -p 6 ${COMPACTED}`);
    await write("old", ` --partitioner ${hash}`);
    await sluice(`topic alter ${topic} -p 8`);
    assert.equal((await rest().done("GET", `/topics/${topic}`)).partitioner, hash);
    // The second run finds keys of both numbers of partitions.
    for (const prefix of ["new", "newer"]) await write(prefix);
    await assertPlaced(
      topic,
      (key) => home(hash, key, key.startsWith("old") ? 6 : 8),
      45,
    );
  });
}

Deno.test("an import refuses a record with both a null value and valueBase64, and accepts a plain tombstone", async () => {
  await sluice(`topic create binary ${COMPACTED}`);
  const record = { key: "eve", value: 1000, valueSchema: { schema: '"long"' } };
  await sluice("produce binary --format json", JSON.stringify(record));
  const [row] = await recordsOf("binary");
  const valueSchema = { subject: "binary-value" };
  const edits = [
    [{ value: null }, false],
    [{ value: null, valueBase64: undefined }, true],
  ] as const;
  const conflict = /conflicts with another form of the value; edit "decodedValue" instead/;
  for (const [edit, hasSchema] of edits) {
    const flag = hasSchema ? " --schema binary-value" : "";
    const line = `produce binary --format json -b ${bootstrapOf(shared.address)}${flag}`;
    const { code, stderr } = await runCommand(line.split(" "), { input: asLines([{ ...row, ...edit }]) });
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`field "value" ${conflict.source}`));
    const body = { ...row, ...edit, ...hasSchema && { valueSchema } };
    assert.match((await rest().refused(422, "POST", "/topics/binary/produce", { body })).detail, conflict);
  }
  const tombstone = { key: row!.key, partition: row!.partition, value: null };
  assert.equal(
    (await sluice("produce binary --format json --partitioner keep", asLines([tombstone]))).stderr,
    "",
  );
  assert.deepEqual((await recordsOf("binary")).map(({ value }) => value), [
    "<binary: see valueBase64>",
    null,
  ]);
});

Deno.test("an import interrupted by SIGINT stores the records read so far and exits with 130", async () => {
  await sluice("topic create interrupted -p 4");
  async function* quiet() {
    yield asLines(exportOf(2, (key) => home("java", key, 4)));
    process.signal("SIGINT");
    await new Promise(() => {});
  }
  const args = patient(`produce interrupted --format json -b ${bootstrapOf(shared.address)}`.split(" "), {});
  const process = new FakeProcess({ args, input: quiet() });
  assert.equal(await main(process, () => Promise.resolve(testPlatform())), 130, process.stderr.text);
  await assertPlaced("interrupted", (key) => home("java", key, 4), 2);
});

Deno.test("importing from a topic that gained partitions into a compacted topic keeps the newest value of each key", async () => {
  const nowMs = Date.now();
  const version = (value: string, count: number, timestamp: number) =>
    exportOf(60, (key) => home("java", key, count)).map((one) => ({ ...one, value, timestamp }));
  // A later record of the same partition wins, whatever its timestamp.
  const input = [
    ...version("old", 4, nowMs - 2),
    ...version("mid", 6, nowMs),
    ...version("new", 6, nowMs - 1),
  ]
    .sort((a, b) => a.partition - b.partition);
  for (const count of [1, 3]) {
    await sluice(`topic create merged-${count} -p ${count} ${COMPACTED}`);
    const { stderr } = await sluice(
      `produce merged-${count} --format json --partitioner java`,
      asLines(input),
    );
    assert.match(stderr, /^left out \d+ records, /m);
    const last = new Map((await recordsOf(`merged-${count}`)).map(({ key, value }) => [key, value]));
    assert.deepEqual([last.size, new Set(last.values())], [60, new Set(["new"])]);
  }
});

Deno.test("after a compacted topic's partitioner changed, a tombstone deletes its key wherever it is", async () => {
  await sluice(`topic create eras -p 2 ${COMPACTED}`);
  for (const hash of ["java", "librdkafka"]) {
    await sluice(`produce eras -k : -n 500 --template ${hash}{{n}}:v --partitioner ${hash}`);
  }
  // The oldest and the newest keys are seen, and these are between them.
  const keys = KEYS.map((_, n) => `java${500 - n}`);
  await sluice("produce eras --tombstone", keys.join("\n"));
  assert.deepEqual((await rowsOf("eras")).filter((row) => keys.includes(row.split("=")[0]!)), []);
});

Deno.test("produce and REST use the partitioner detected from the existing keys of a topic that is not compacted", async () => {
  const partitionOf = (key: string) => home("librdkafka", key, 3);
  await fill("ordinary", partitionOf);
  for (const send of Object.values(senders)) {
    await send("ordinary", KEYS.map((key) => ({ key, value: "paid" })));
  }
  await assertPlaced("ordinary", partitionOf, 4 * KEYS.length);
});

Deno.test("produce --partition overrides the partition field of a JSON record", async () => {
  await sluice("topic create flagged -p 3");
  await sluice("produce flagged --format json -p 2", asLines([{ key: "a", value: "v", partition: 1 }]));
  await assertPlaced("flagged", () => 2, 1);
});

Deno.test("an import over REST does not revive a key that was deleted in another partition", async () => {
  await sluice("topic create joined joined-atomically -p 1 -c cleanup.policy=compact");
  const records = [null, "old"].map((value, partition) => (
    { topic: "gone", partition, offset: 0, timestamp: 2_000 - partition, key: "a", value }
  ));
  const stored = await rest().done("POST", "/topics/joined/produce", { records });
  assert.deepEqual(stored.records.map(({ offset }: { offset: number }) => offset), [1, 0]);
  await rest().done("POST", "/transactions", { topics: { "joined-atomically": records } });
  for (const topic of ["joined", "joined-atomically"]) {
    assert.deepEqual((await recordsOf(topic)).map(({ value }) => value), ["old", null]);
  }
});

Deno.test("partitioner detection for an export also samples the keys of a partition whose leader responds slowly", async () => {
  // Without partition 0, all keys would fit librdkafka.
  await fill("slow", (key) => key.length === 2 ? 0 : home("librdkafka", key, 3));
  using cluster = clientOf([shared.address]);
  const topic = await cluster.topic("slow");
  const slowId = 99;
  const partitions = topic.partitions.map((one) => one.index === 0 ? { ...one, leaderId: slowId } : one);
  const connectionTo = cluster.connectionTo.bind(cluster);
  cluster.known = () => ({ ...topic, partitions });
  cluster.connectionTo = async (id) => {
    if (id === slowId) await sleep(300);
    return await connectionTo(topic.partitions[0]!.leaderId);
  };
  const keyHashOf = await keyHasherOf(cluster, "slow");
  assert.equal(keyHashOf(encodeUtf8("a"), home("librdkafka", "a", 3)), undefined);
});

Deno.test("REST refuses a record in kcat format with 422 if it has a value field that differs from its payload", async () => {
  const body = { tstype: "create", payload: "old", value: "new" };
  assert.match(
    (await rest().refused(422, "POST", "/topics/edits/produce", { body })).detail,
    /edit "payload"/,
  );
});

Deno.test("after a topic's key.partitioner config is changed, the next REST produce uses the new partitioner", async () => {
  await sluice("topic create restated -p 5");
  const records = KEYS.map((key) => ({ key, value: "v" }));
  for (const name of PARTITIONER_NAMES) {
    await rest().done("PATCH", "/topics/restated", { configs: { "key.partitioner": name } });
    const stored: { partition: number; offset: number }[] =
      (await rest().done("POST", "/topics/restated/produce", { records })).records;
    assert.deepEqual(stored.map(({ partition }) => partition), KEYS.map((key) => home(name, key, 5)));
    const { partition, offset } = stored[0]!;
    const read = await rest().done(
      "GET",
      `/topics/restated/partitions/${partition}/consume?offset=${offset}`,
    );
    assert.deepEqual(read.records[0].keyHash, { name, partition });
  }
});

Deno.test("topic alter saves the detected partitioner as key.partitioner when adding partitions, and produce then uses that config", async () => {
  await fill("pinned", (key) => home("librdkafka", key, 3));
  assert.match((await sluice("topic alter pinned -p6 --dry-run")).stdout, /key\.partitioner: .*librdkafka/);
  await sluice("topic alter pinned -p6");
  await sluice("topic trim pinned --before end");
  await sluice("produce pinned -k:", KEYS.map((key) => `${key}:new`).join("\n"));
  await assertPlaced("pinned", (key) => home("librdkafka", key, 6), KEYS.length);
});

Deno.test("apply saves the detected partitioner when adding partitions, and pruning keeps it", async () => {
  await fill("declared", (key) => home("librdkafka", key, 3));
  const file = "topics: { declared: { partitions: 6 } }";
  await sluice("apply -", file);
  await sluice("apply - --prune --scope declared --yes", file);
  await sluice("topic trim declared --before end");
  await sluice("produce declared -k:", KEYS.map((key) => `${key}:new`).join("\n"));
  await assertPlaced("declared", (key) => home("librdkafka", key, 6), KEYS.length);
});

Deno.test("adding partitions stores no partitioner on a cluster without the key.partitioner config", async () => {
  await fill("on-kafka", (key) => home("librdkafka", key, 3));
  using cluster = clientOf([shared.address]);
  await cluster.topic("on-kafka");
  const send = cluster.sendToAny.bind(cluster);
  // Apache Kafka leaves out the configs that it does not know.
  cluster.sendToAny = async (...request) => {
    const response = await send(...request);
    return Object.is(request[0], describeConfigs) ? { ...response, results: [] } : response;
  };
  assert.deepEqual(await keptPartitioner(cluster, "on-kafka", []), []);
});

Deno.test("after another tool added partitions, produce and REST use Java's partitioner and warn, and tombstones find old keys", async () => {
  await fill("grown-elsewhere", (key) => home("librdkafka", key, 3), `-p 3 ${COMPACTED}`);
  using cluster = clientOf([shared.address]);
  await growTopic(cluster, "grown-elsewhere", 7);
  const warning = /partitioned by java, because .*set the topic config key.partitioner/;
  const records = KEYS.map((key) => ({ key: `rest-${key}`, value: "new" }));
  const stored = await rest().done("POST", "/topics/grown-elsewhere/produce", { records });
  assert.match(stored.records[0].warning, warning);
  const lines = KEYS.map((key) => `cli-${key}:new`).join("\n");
  assert.match((await sluice("produce grown-elsewhere -k:", lines)).stderr, warning);
  await assertPlaced(
    "grown-elsewhere",
    (key) => KEYS.includes(key) ? home("librdkafka", key, 3) : home("java", key, 7),
    90,
  );
  assert.equal((await rest().done("GET", "/topics/grown-elsewhere")).partitioner, "other");
  await sluice("produce grown-elsewhere --tombstone", KEYS.join("\n"));
  assert.equal((await rowsOf("grown-elsewhere")).length, 60);
  assert.doesNotMatch(
    (await sluice("topic alter grown-elsewhere -p 8 --dry-run")).stdout,
    /key\.partitioner/,
  );
});

Deno.test("adding partitions leaves key.partitioner at auto if no partitioner is detected, and keeps a user-set value", async () => {
  const cases = [
    ["single", () => 0, "-p 1", "", "auto"],
    ["custom", (key: string) => key.length % 3, "-p 3", "", "auto"],
    ["stated", (key: string) => home("java", key, 3), "-p 3", " -c key.partitioner=sarama", "sarama"],
  ] as const;
  for (const [topic, partitionOf, before, flags, expected] of cases) {
    await fill(topic, partitionOf, before);
    await sluice(`topic alter ${topic} -p 6${flags}`);
    const { configs } = await rest().done("GET", `/topics/${topic}`);
    assert.equal(
      configs.find(({ name }: { name: string }) => name === "key.partitioner").value,
      expected,
      topic,
    );
  }
});

Deno.test("adding partitions stores no partitioner that matches a key of an earlier count by chance", async () => {
  for (const [real, byChance] of [["java", "librdkafka"], ["librdkafka", "java"]] as const) {
    const topic = `chance-${real}`;
    const key = Array.from({ length: 200 }, (_, n) => `k${n}`).find((key) =>
      (["java", "librdkafka", "sarama"] as const).every((name) =>
        (home(name, key, 3) === home(real, key, 2)) === (name === byChance)
      )
    );
    assert(key !== undefined);
    await sluice(`topic create ${topic} -p 2`);
    await sluice(`produce ${topic} -k: --partitioner ${real}`, `${key}:old`);
    using cluster = clientOf([shared.address]);
    await growTopic(cluster, topic, 3);
    assert.equal((await rest().done("GET", `/topics/${topic}`)).partitioner, byChance);
    assert.doesNotMatch((await sluice(`topic alter ${topic} -p 6 --dry-run`)).stdout, /key\.partitioner/);
  }
});

Deno.test("adding partitions stores a partitioner that only old records show", async () => {
  await fill("buried", (key) => home("librdkafka", key, 3));
  for (const partition of [0, 1, 2]) {
    await sluice(`produce buried --partition ${partition}`, "x\n".repeat(300));
  }
  assert.match((await sluice("topic alter buried -p 6 --dry-run")).stdout, /key\.partitioner.*librdkafka/);
});

Deno.test("produce and REST warn if no partitioner fits the keys of a topic that is not compacted", async () => {
  await fill("unfitting", (key) => key.length % 3);
  const warning = /the sampled keys of "unfitting" do not show its partitioner/;
  assert.match((await sluice("produce unfitting -k:", "a:1")).stderr, warning);
  assert.match(
    (await rest().done("POST", "/topics/unfitting/produce", { key: "a", value: "1" })).warning,
    warning,
  );
  assert.equal((await sluice("produce unfitting -k: --partitioner java", "a:1")).stderr, "");
  assert.equal((await sluice("produce unfitting", "1")).stderr, "");
});

Deno.test("restoring values from before a topic gained partitions is refused, and --partitioner makes them current", async () => {
  await fill("regrown", (key) => home("librdkafka", key, 3), `-p 3 ${COMPACTED}`);
  await sluice("topic alter regrown -p 4");
  await sluice("produce regrown -k:", KEYS.map((key) => `${key}:bad`).join("\n"));
  const records = await recordsOf("regrown");
  const good = records.filter(({ value }) => value === "data");
  const refusal = /is not the partition that the key has .*partitioner.librdkafka /;
  await assert.rejects(sluice("produce regrown --format json", asLines(good)), refusal);
  assert.match(
    (await rest().refused(422, "POST", "/topics/regrown/produce", { body: { records: good } })).detail,
    refusal,
  );
  await sluice("produce regrown --format json --partitioner librdkafka", asLines(good));
  const { stdout } = await sluice("consume regrown --latest-per-key");
  assert.equal(stdout, "data\n".repeat(KEYS.length));

  await sluice("topic create regrown-copy -p 4");
  assert.equal((await sluice("produce regrown-copy --format json", asLines(records))).stderr, "");
});
