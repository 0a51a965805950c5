/** An application has a note unless its results are proven to depend only on its input. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { type Assumptions, orderNotes } from "../../../../src/stream/graph/proof/notes.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import {
  globalTable,
  type KStream,
  type KTable,
  store,
  stream,
  table,
  testStream,
  untilTimeLimit,
  untilWindowCloses,
} from "../../../../src/stream/index.ts";

/** Topic "wide" has one partition more than the others. */
async function notesOf(
  declare: () => unknown,
  partitions: number,
  assumed: Assumptions = { hasAnyCode: true },
): Promise<string[]> {
  const partitionsOf = (topic: string) => partitions + Number(topic === "wide");
  return orderNotes(topologyOf(await declared(declare), "app"), { partitionsOf, ...assumed });
}

const add = (sum: number, one: number) => sum + one;
const numbers = (topic = "a") => stream<number>(topic);
const joined = (): KTable<string, number> => table("a").join(table("b"), String, () => 1);
const closed = (topic = "a") =>
  numbers(topic).groupBy(String).window("1m").count().suppress(untilWindowCloses());
const later = (records: KStream<string, number>) => records.mapValuesAsync((one) => Promise.resolve(one));
const stores = () => ({ stores: { rows: store<number>() } });
const timer = (clock: "stream") =>
  numbers().process(({ schedule }) => (schedule("1s", clock, () => {}), () => {}));

const proven: Record<string, () => unknown> = {
  "a word count": () => numbers().flatMapValues((one) => [one, one]).groupBy(String).count().to("out"),
  "a function that chooses a topic of its own": () => (numbers().to(() => "own"), numbers("b").to("out")),
  "a look-up": () => numbers().selectKey(String).join(table("b"), () => 1).to("out"),
  "closed windows": () => closed().toStream().to("out"),
  "a left join of streams": () =>
    numbers().selectKey(String).leftJoin(numbers("b"), () => 1, { within: 5 }).to("out"),
  "the rows of a foreign-key join": () => joined().filter(Boolean).toStream().mapValues(String).to("out"),
  "an aggregate of these rows": () =>
    joined().groupBy((one) => ["all", one]).reduce(add, (sum, one) => sum - one).to("out"),
  "new keys with a repartition topic": () => numbers().selectKey(String).repartition().to("out"),
  "two branches with one sink": () => {
    const branches = numbers().split();
    branches.branch((one) => one > 0).to("out");
    branches.defaultBranch().to("out");
  },
  "an asynchronous step before a merge with another topic": () =>
    later(numbers()).merge(numbers("b")).to("out"),
  "a fold behind a topic of the program":
    () => (numbers().to("mid"), numbers("mid").groupByKey().reduce(add)),
  "held results that look up a history": () =>
    closed().toStream(() => "all").join(table("b", { history: "1h" }), () => 1).groupByKey().count(),
};

for (const [name, declare] of Object.entries(proven)) {
  Deno.test(`the determinism check gives no warning for: ${name}`, async () => {
    for (const partitions of [1, 3]) assert.deepEqual(await notesOf(declare, partitions, {}), []);
  });
}

/** An application, its one warning with three partitions, and whether one partition makes it certain. */
const doubted: [() => unknown, RegExp, "unless alone"?][] = [
  [() => joined().toStream().groupByKey().count().to("out"), /of count .* foreign-key join/],
  [() => joined().toStream().groupByKey().window("1m").count(), /of count .* foreign-key join/],
  [() => joined().toStream().selectKey(String).toTable().to("out"), /of toTable .* foreign-key join/],
  [() => joined().toStream().filter(Boolean).to("out"), /of to\("out"\) .* foreign-key join/],
  [() => joined().transformValues(() => () => 1, stores()), /of transformValues .* foreign-key join/],
  [() => {
    const all = numbers();
    all.merge(all.groupBy(String).reduce(add).toStream().mapValues(Number));
  }, /of reduce .* cycle between tasks/],
  [() => {
    const all = numbers();
    const sums = all.groupByKey().reduce(add);
    later(all).join(sums, add).to("out");
  }, /of join .* asynchronous step/],
  [() => {
    const branches = numbers().split();
    later(branches.branch((one) => one > 0)).merge(branches.defaultBranch()).toTable().to("out");
  }, /of toTable .* asynchronous step/],
  [() => (numbers().to("out"), numbers("b").to("out")), /of to\("out"\) .* call to\(\) once/],
  [() => closed().toStream(() => "all").join(table("b"), () => 1), /store "b-table" .* held back/],
  [() => numbers().join(closed("b").toStream(() => "all").toTable(), () => 1), /held back/],
  [() => closed().toStream().join(closed("b"), () => 1), /looks up the windows of store "b-count"/],
  [() => numbers().merge(numbers("wide")).groupByKey().count(), /different numbers of partitions/],
  [() => joined().toStream().join(numbers("c"), () => 1, { within: 5 }), /of join .* foreign-key join/],
  [() => timer("stream"), /of process .* neither timers .* 3 partitions/, "unless alone"],
  [() => numbers().map((one) => ["all", one]).to("out"), /call repartition/, "unless alone"],
  [() => numbers().flatMap((one) => [["all", one]]).to("out"), /call repartition/, "unless alone"],
  [
    () => numbers().groupBy(String).count().suppress(untilTimeLimit("5s")),
    /of suppress .* newest time/,
    "unless alone",
  ],
  [() => numbers().selectKey(String).to("out"), /of to\("out"\) .* call repartition/, "unless alone"],
  [() => table("a").toStream(() => "all").to("out"), /of to\("out"\) .* call repartition/, "unless alone"],
  [
    () => numbers().process(({ stores: { rows } }) => () => rows.put("all", 1), stores()),
    /of process .* 3 partitions/,
    "unless alone",
  ],
  [
    () => (numbers().to("mid"), numbers("mid").join(table("b"), () => 1)),
    /several tasks write topic "mid"/,
    "unless alone",
  ],
  [
    () => numbers().flatMapValues((one) => [one]).selectKey(String).repartition().groupBy(String).reduce(add),
    /of reduce .* two repartition topics/,
    "unless alone",
  ],
];

for (const [index, [declare, warning, exception]] of doubted.entries()) {
  Deno.test(`the determinism check gives exactly one warning for nondeterministic topology ${index}: ${warning.source}`, async () => {
    const [first, ...others] = await notesOf(declare, 3);
    assert.match(first ?? "", warning);
    assert.deepEqual(others, []);
    assert.equal((await notesOf(declare, 1)).length, exception === undefined ? 1 : 0);
  });
}

Deno.test("testStream warns that counting the results of a foreign-key join can differ from run to run", async () => {
  const app = await testStream(() => joined().toStream().groupByKey().count().to("out"));
  assert.match(app.warnings.join(), /can differ from run to run/);
});

const sum = () => numbers().groupBy(String).reduce(add).to("out");
const twice = () => numbers().selectKey(String).repartition().groupBy(String).reduce(add);
const lookUp = (options = {}) => stream("a", options).join(table("b"), () => 1);
const ofInput: [() => unknown, Assumptions, RegExp][] = [
  [sum, { hasTies: true }, /of reduce .* as for a sum: .* the same time in different partitions/],
  [twice, { hasNonIncreasingTimes: true }, /of reduce .* non-increasing timestamps/],
  [lookUp, { hasDisorder: true }, /of join .* may arrive after newer ones/],
  [
    () => numbers().join(globalTable("b"), String, () => 1),
    { hasDisorder: true },
    /global table has only the newest/,
  ],
  [
    () => stream("a", { timestamp: Number }).groupByKey().window(10).count(),
    { hasDisorder: true },
    /a tombstone has no value/,
  ],
  [
    () => numbers().groupBy(String).count().to("out"),
    { hasTies: true, hasNonIncreasingTimes: true, hasDisorder: true },
    /^$/,
  ],
];

for (const [declare, assumed, note] of ofInput) {
  Deno.test(`the determinism check warns only when told to assume the input condition ${Object.keys(assumed)}: ${note.source}`, async () => {
    assert.deepEqual(await notesOf(declare, 3, {}), []);
    assert.match((await notesOf(declare, 3, assumed)).join(), note);
  });
}

Deno.test("a timer scheduled while processing a record causes a warning that a restart loses it", async () => {
  const app = await testStream(() =>
    numbers().process(({ schedule }) => () => void schedule("1s", "stream", () => {}))
  );
  await app.send("a", { key: "k", value: 1 });
  assert.match(app.warnings.join(), /a restart forgets it/);
});

Deno.test("a window result does not inherit the headers of another key's record that closed the window", async () => {
  const app = await testStream(() => {
    numbers("c").groupByKey().window(10, { emit: "onClose" }).count().toStream((_, { key }) => key).to("out");
  });
  const headers = [{ key: "trace", value: encodeUtf8("1") }];
  for (const timestamp of [1, 50]) {
    await app.send("c", { key: `k${timestamp}`, value: 1, timestamp, headers });
  }
  assert.deepEqual(app.read("out").map(({ key, headers }) => [key, headers]), [["k1", []]]);
});
