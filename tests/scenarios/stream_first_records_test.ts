/** A join starts before its topics have records, which then come one at a time from clients with different hashes. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { PARTITIONERS } from "../../src/client/partitioner.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { stream, table } from "../../src/stream/index.ts";
import type { StatedPartitioner } from "../../src/stream/runtime/topics/key_routing.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const { java, librdkafka } = PARTITIONERS;
const PARTITIONS = 4;
const all = Array.from({ length: 60 }, (_, at) => `k${at}`);
const agrees = (key: string) => java(encodeUtf8(key), PARTITIONS) === librdkafka(encodeUtf8(key), PARTITIONS);
const apart = all.filter((key) => !agrees(key)).slice(0, 5);
/** Both hashes choose the same partition for the first key, so that it says nothing about its producer. */
const byChance = [all.find(agrees)!, ...apart];

/** `moved` are the topics that the application reads through `repartition()`. */
type Application = (moved: readonly string[]) => unknown;
const read = (topic: string, moved: readonly string[]) =>
  moved.includes(topic) ? stream<string>(topic).repartition() : stream<string>(topic);
const rows = (moved: readonly string[]) =>
  moved.includes("rows") ? read("rows", moved).toTable() : table<string>("rows");
const rekeyed = () => stream<string>("orders").selectKey((key) => key);
const second = (_: unknown, row: unknown) => row ?? "none";
const lookUp: Application = (moved) => read("orders", moved).leftJoin(rows(moved), second).to("out");
const pairs: Application = (moved) =>
  read("orders", moved).join(read("rows", moved), second, { within: "1h" }).to("out");

type Write = readonly [topic: string, key: string, hash: typeof java];
const inTurn = (keys: readonly string[], ofRows: typeof java, ofOrders: typeof java) =>
  keys.flatMap((key): Write[] => [["rows", key, ofRows], ["orders", key, ofOrders]]);

function write(lab: StreamLab, [topic, text, hash]: Write, timestamp: number): Promise<void> {
  const [key, value] = [encodeUtf8(text), encodeUtf8(`"${text}"`)];
  return lab.produce(topic, [{ key, value, timestamp, headers: [], partition: hash(key, PARTITIONS) }]);
}

interface Setup {
  readonly instances?: number;
  /** The config `key.partitioner` of the application, and that of its sources. */
  readonly partitioner?: StatedPartitioner;
  readonly ofTopics?: string;
}

const topologyWith = async (application: Application, moved: readonly string[] = []) =>
  topologyOf(await declared(() => application(moved)), "app");

/** Writes the records while the application runs. */
async function run(
  application: Application,
  writes: readonly Write[],
  { instances = 1, partitioner = null, ofTopics = "auto" }: Setup = {},
) {
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    await lab.createTopics(["rows", "orders"], PARTITIONS, { "key.partitioner": ofTopics });
    await lab.createTopics(["out"], PARTITIONS);
    for (let count = 0; count < instances; count++) {
      lab.start({ topology: await topologyWith(application), partitioner });
    }
    await lab.sleep(5_000);
    for (const [timestamp, one] of writes.entries()) {
      await write(lab, one, timestamp);
      await lab.sleep(300);
    }
    await lab.untilDone(await topologyWith(application), 300);
    const results = (await lab.read("out")).map(({ key, value }) => `${textOf(key!)} ${textOf(value!)}`);
    return { results: results.sort(), warnings: lab.warnings };
  });
}

/** Runs `first` over one row and one order, and resolves with the error of the `next` start. */
async function errorAfter(first: Application, next: Parameters<StreamLab["start"]>[0]): Promise<string> {
  const lab = new StreamLab(realHost, 1);
  const topology = await topologyWith(first);
  return await lab.run(async () => {
    await lab.createTopics(["rows", "orders", "out"], PARTITIONS);
    for (const one of inTurn([apart[0]!], java, java)) await write(lab, one, 0);
    const { instance } = lab.start({ topology });
    await lab.untilDone(topology, 300);
    await instance.stop();
    return String(await lab.start(next, { mayFail: true }).ended);
  });
}

const right = (keys: readonly string[]) => ({
  results: keys.map((key) => `${key} "${key}"`).sort(),
  warnings: [],
});

const MISMATCH = /are not co-partitioned: key .* selects another.*repartition\(\)/;

for (const [kind, application] of Object.entries({ "a table": lookUp, "two streams": pairs })) {
  Deno.test(`${kind}: a join of differently partitioned topics stops, and gives each result once after the advised repartitioning`, async () => {
    for (const keys of [apart, byChance]) {
      const writes = inTurn(keys, librdkafka, java);
      await assert.rejects(run(application, writes), MISMATCH);
      assert.deepEqual(await run(() => application(["rows", "orders"]), writes), right(keys));
    }
  });
}

Deno.test("keys that producers place themselves are refused, until the topics or the application have key.partitioner=custom", async () => {
  const writes = inTurn(apart, () => 1, () => 1);
  await assert.rejects(run(lookUp, writes), /key.partitioner=custom/);
  assert.deepEqual(await run(lookUp, writes, { partitioner: "custom" }), right(apart));
  assert.deepEqual(await run(lookUp, writes, { ofTopics: "custom" }), right(apart));
});

const withNewKeys = () => rekeyed().leftJoin(rows([]), second).to("out");

Deno.test("rekeyed records use the partitioner detected from the joined table's first rows, even with three instances", async () => {
  assert.deepEqual(await run(withNewKeys, inTurn(apart, librdkafka, java), { instances: 3 }), right(apart));
});

Deno.test("a join stops if a table's first keys do not reveal its partitioner, and is correct once the partitioner is configured", async () => {
  const writes = inTurn(byChance, librdkafka, java);
  await assert.rejects(run(withNewKeys, writes), MISMATCH);
  for (const setup of [{ partitioner: "librdkafka" }, { ofTopics: "librdkafka" }] as const) {
    assert.deepEqual(await run(withNewKeys, writes, setup), right(byChance));
  }
});

Deno.test("a configured key.partitioner is refused if it differs from the partitioner that an existing state store uses", async () => {
  const counts = () => rekeyed().groupByKey().count({ store: "n" }).to("out");
  const error = await errorAfter(counts, { topology: await topologyWith(counts), partitioner: "sarama" });
  assert.match(error, /key.partitioner is sarama, but store "n" is partitioned by java/);
});

Deno.test("the partitioner mismatch error advises sluice stream reset if unprocessed repartitioned records used the old partitioner", async () => {
  const application = () => rekeyed().leftJoin(rows([]), second).to("out");
  const [first, next] = [
    topologyOf(await declared(application), "app"),
    topologyOf(await declared(application), "app"),
  ];
  const lab = new StreamLab(realHost, 1);
  const refusal = await lab.run(async () => {
    await lab.createTopics(["rows", "orders", "out"], PARTITIONS);
    const { instance } = lab.start({ topology: first });
    await lab.sleep(2_000);
    await instance.stop();
    await write(lab, ["rows", apart[0]!, librdkafka], 0);
    await write(lab, ["app-orders-joined-repartition", apart[0]!, librdkafka], 1);
    await write(lab, ["rows", apart[1]!, java], 2);
    return await lab.start({ topology: next }, { mayFail: true }).ended;
  });
  assert.match(String(refusal), /read "rows" with .* also run "sluice stream reset app"/);
});

Deno.test("adding a repartition topic before an already loaded table is refused, because the table would start empty", async () => {
  const error = await errorAfter(lookUp, { topology: await topologyWith(lookUp, ["orders", "rows"]) });
  assert.match(error, /"rows-toTable" is new and begins empty.*sluice stream reset app/);
});
