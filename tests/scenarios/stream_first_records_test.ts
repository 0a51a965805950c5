/** A join starts before its topics have records, which then come one at a time from clients with different hashes. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { PARTITIONERS } from "../../src/client/partitioner.ts";
import { encodeUtf8, textOf } from "../../src/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/program.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { stream, table } from "../../src/stream/index.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const { java, librdkafka } = PARTITIONERS;
const PARTITIONS = 4;
const all = Array.from({ length: 60 }, (_, at) => `k${at}`);
const agrees = (key: string) => java(encodeUtf8(key), PARTITIONS) === librdkafka(encodeUtf8(key), PARTITIONS);
const apart = all.filter((key) => !agrees(key)).slice(0, 5);
/** Both hashes choose the same partition for the first key, so that it says nothing about its producer. */
const byChance = [all.find(agrees)!, ...apart];

/** `moved` are the topics that the program reads through `repartition()`. */
type Program = (moved: readonly string[]) => unknown;
const read = (topic: string, moved: readonly string[]) =>
  moved.includes(topic) ? stream<string>(topic).repartition() : stream<string>(topic);
const rows = (moved: readonly string[]) =>
  moved.includes("rows") ? read("rows", moved).toTable() : table<string>("rows");
const rekeyed = () => stream<string>("orders").selectKey((key) => key);
const second = (_: unknown, row: unknown) => row ?? "none";
const lookUp: Program = (moved) => read("orders", moved).leftJoin(rows(moved), second).to("out");
const pairs: Program = (moved) =>
  read("orders", moved).join(read("rows", moved), second, { within: "1h" }).to("out");

type Write = readonly [topic: string, key: string, hash: typeof java];
const inTurn = (keys: readonly string[], ofRows: typeof java, ofOrders: typeof java) =>
  keys.flatMap((key): Write[] => [["rows", key, ofRows], ["orders", key, ofOrders]]);

function write(lab: StreamLab, [topic, text, hash]: Write, timestamp: number): Promise<void> {
  const [key, value] = [encodeUtf8(text), encodeUtf8(`"${text}"`)];
  return lab.produce(topic, [{ key, value, timestamp, headers: [], partition: hash(key, PARTITIONS) }]);
}

/** Writes the records while the program runs. If it ends, runs the program that `correct` makes of its message. */
async function run(
  program: Program,
  writes: readonly Write[],
  { instances = 1, correct = (message: string) => message.match(/; read (.*) with/)![1]!.split('"') } = {},
) {
  const lab = new StreamLab(realHost, 1);
  const topologyWith = async (moved: readonly string[]) =>
    topologyOf(await declared(() => program(moved)), "app");
  return await lab.run(async () => {
    await lab.createTopics(["rows", "orders", "out"], PARTITIONS);
    let [topology, message] = [await topologyWith([]), ""];
    for (let count = 0; count < instances; count++) {
      const { ended } = lab.start({ topology: await topologyWith([]) }, { mayFail: true });
      void ended.then((error) => message ||= String(error ?? ""));
    }
    await lab.sleep(5_000);
    for (const [timestamp, one] of writes.entries()) {
      await write(lab, one, timestamp);
      await lab.sleep(300);
    }
    if (message !== "") lab.start({ topology: topology = await topologyWith(correct(message)) });
    await lab.untilDone(topology, 300);
    const results = (await lab.read("out")).map(({ key, value }) => `${textOf(key!)} ${textOf(value!)}`);
    return { message, outcome: { results: results.sort(), warnings: lab.warnings } };
  });
}

const right = (keys: readonly string[]) => ({
  results: keys.map((key) => `${key} "${key}"`).sort(),
  warnings: [],
});

for (const [kind, program] of Object.entries({ "a table": lookUp, "two streams": pairs })) {
  Deno.test(`${kind}: a join ends before it misses a key, and its advice gives each result once`, async () => {
    const cases = [[apart, librdkafka, java], [byChance, librdkafka, java], [
      byChance,
      java,
      librdkafka,
    ]] as const;
    for (const [keys, ofRows, ofOrders] of cases) {
      const { message, outcome } = await run(program, inTurn(keys, ofRows, ofOrders));
      assert.match(message, /with stream\(topic\).repartition\(\), and add toTable\(\) for a table$/);
      assert.deepEqual(outcome, right(keys));
    }
  });
}

Deno.test("a join ends also if its first records have different keys", async () => {
  const first: Write[] = [["rows", apart[0]!, librdkafka], ["orders", apart[1]!, java]];
  const { outcome } = await run(lookUp, [...first, ...inTurn(apart.slice(2), librdkafka, java)]);
  assert.deepEqual(outcome, {
    ...right([]),
    results: [`${apart[1]} "none"`, ...right(apart.slice(2)).results].sort(),
  });
});

Deno.test("a second producer among the first orders ends a join before its record", async () => {
  const writes = apart.flatMap((key, at) => inTurn([key], librdkafka, at === 2 ? java : librdkafka));
  assert.deepEqual((await run(lookUp, writes)).outcome, right(apart));
});

Deno.test("new keys follow the first rows of a table, whichever instance reads these", async () => {
  const program = () => rekeyed().leftJoin(rows([]), second).to("out");
  for (const keys of [apart, byChance]) {
    const found = await run(program, inTurn(keys, librdkafka, java), { instances: 3 });
    assert.deepEqual(found, { message: "", outcome: right(keys) });
  }
});

Deno.test("the advice names the reset if orders on their way to a table were placed with its hash", async () => {
  const program = () => rekeyed().leftJoin(rows([]), second).to("out");
  const [first, next] = [
    topologyOf(await declared(program), "app"),
    topologyOf(await declared(program), "app"),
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
  assert.match(String(refusal), /read "rows" with .*; then run "sluice stream reset app"/);
});

Deno.test("a table that has been read does not begin empty behind a repartition topic", async () => {
  const found = run(lookUp, inTurn(byChance, librdkafka, java), { correct: () => ["orders", "rows"] });
  await assert.rejects(found, /"rows-toTable" is new and begins empty.*sluice stream reset app/);
});
