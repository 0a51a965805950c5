/** A changed application never begins with an empty store, or with another operator's, without a word. */

import assert from "node:assert/strict";
import { schema, stream, table, windowStore } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { knownStores, storeChanges } from "../../../../src/stream/graph/store_changes.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";

async function changesOf(former: () => unknown, now: () => unknown, kept: string[] = []) {
  const storesOf = async (declare: () => unknown) => knownStores(topologyOf(await declared(declare), "app"));
  const { conflicts, notes } = storeChanges(await storesOf(former), await storesOf(now), { kept });
  return { conflicts: conflicts.join("; "), notes: notes.join("; ") };
}

const grouped = () => stream<number>("in").groupByKey();
const large = () => stream<number>("in").filter((n) => n > 100).groupByKey().count().to("large");
const small = () => stream<number>("in").filter((n) => n < 10).groupByKey().count().to("small");
const NONE = { conflicts: "", notes: "" };

Deno.test("changing a filter, or replacing reduce with an aggregate under the same store name, reports no conflict or warning", async () => {
  assert.deepEqual(await changesOf(large, small), NONE);
  const sum = () => grouped().reduce((all, n) => all + n, 0);
  const named = () => grouped().aggregate(() => 0, (all, n) => all + n, { store: "in-reduce" });
  assert.deepEqual(await changesOf(sum, named), NONE);
});

Deno.test("adding or removing a store at the end of a topology reports a warning and no conflict", async () => {
  const both = () => [large(), small()];
  assert.match((await changesOf(large, both)).notes, /^store "in-count-2" is new and begins empty/);
  assert.match((await changesOf(both, large)).notes, /^store "in-count-2" is no longer used/);
  assert.equal((await changesOf(large, both)).conflicts + (await changesOf(both, large)).conflicts, "");
});

Deno.test("renaming, renumbering or swapping stores, or changing their windows, reports a conflict", async () => {
  const conflicts = async (former: () => unknown, now: () => unknown) =>
    (await changesOf(former, now)).conflicts;
  assert.match(
    await conflicts(large, () => grouped().reduce((all, n) => all + n)),
    /"in-count" is no longer used.*"in-reduce" is new/,
  );
  const unwritten = () => grouped().count();
  const versions = [
    [large, () => [small(), large()]],
    [() => [small(), large()], large],
    [() => [large(), small()], () => [small(), large()]],
    // Nothing shows whether the new count comes first.
    [unwritten, () => [unwritten(), unwritten()]],
  ] as const;
  for (const [former, now] of versions) {
    assert.match(await conflicts(former, now), /^store "in-count" is one of several .* a different operator/);
  }
  const named = () => [grouped().count({ store: "other" }), grouped().count({ store: "in-count" })];
  assert.equal(await conflicts(unwritten, named), "");
  assert.match(
    await conflicts(() => grouped().window("1m").count(), () => grouped().window("5m").count()),
    /contains time windows of 60000 ms, but the application would now read it as time windows of 300000 ms/,
  );
});

Deno.test("replacing all source topics of a named store reports a conflict; adding one reports only a warning", async () => {
  const from = (...topics: string[]) => () => stream(topics).groupBy(() => "all").count({ store: "n" });
  assert.equal(
    (await changesOf(from("a"), from("b"))).conflicts,
    'store "n" was built from a, but the application now fills it from b',
  );
  assert.deepEqual(await changesOf(from("a"), from("a", "b")), {
    conflicts: "",
    notes: 'store "n" was built from a, but the application now fills it from a, b',
  });
  assert.deepEqual(await changesOf(from("b", "a"), from("a", "b")), NONE);
});

Deno.test("changing a store's built-in serde reports a conflict; changing a window's grace, emit or advance reports a warning", async () => {
  const sum = (value: "long" | "double" | "json") => () =>
    grouped().reduce((all, n) => all + n, 0, { value });
  assert.match((await changesOf(sum("long"), sum("double"))).conflicts, /its values as long, .* as double$/);
  const keyed = (key: "text" | "json") => () => grouped().count({ key });
  assert.match((await changesOf(keyed("text"), keyed("json"))).conflicts, /its keys as text, .* as json$/);
  const windows = (options: object) => () => grouped().window("1s", options).count();
  for (const options of [{ grace: "1m" }, { emit: "onClose" }, { advance: 500 }]) {
    assert.match(
      (await changesOf(windows(options), windows({}))).notes,
      /^the windows of store "in-count" had/,
    );
  }
});

Deno.test("changing the window of a stream-stream join reports one warning and no conflict", async () => {
  const joined = (options: object) => () =>
    stream("a").join(stream("b"), () => 1, { within: 100, ...options });
  assert.deepEqual(await changesOf(joined({}), joined({ before: 100 })), NONE);
  for (const options of [{ within: "10s" }, { within: 50 }, { before: 0, after: 200 }, { grace: 1 }]) {
    const { conflicts, notes } = await changesOf(joined(options), joined({}));
    assert.match(notes, /^the join with store "a-b-join-left" had .*, and now has before 100 ms, .* missing/);
    assert.deepEqual([conflicts, notes.match(/store "/g)!.length], ["", 1]);
  }
});

Deno.test("increasing a store's history or retention reports a warning; decreasing it reports nothing", async () => {
  const history = (history: number) => () => table("a", { history });
  const retention = (retention: number) => () =>
    stream("a").process(() => () => {}, { stores: { rows: windowStore({ retention }) } });
  for (const keeping of [history, retention]) {
    assert.match((await changesOf(keeping(5), keeping(9))).notes, /for 5 ms, and now .* for 9 ms/);
    assert.deepEqual(await changesOf(keeping(9), keeping(5)), NONE);
  }
});

Deno.test("changing a source's serde or reader schema is a conflict for its downstream stores", async () => {
  const reader = (type: string) => schema({ reader: { type: "AVRO", schema: `"${type}"` } });
  const serdes = [
    "json",
    "schema",
    schema({ typed: true }),
    reader("int"),
    reader("long"),
  ] as const;
  const rows = (value: object | string) => () => table("a", { value: value as "json", store: "n" });
  const counts = (key: object | string) => () =>
    stream("a", { key: key as "json" }).groupBy((_, one) => one).count({ store: "n" });
  for (const [application, part] of [[rows, "values"], [counts, "keys"]] as const) {
    for (const former of serdes) {
      for (const now of serdes) {
        const { conflicts, notes } = await changesOf(application(former), application(now));
        assert.equal(notes, "");
        assert.match(
          conflicts,
          former === now ? /^$/ : new RegExp(`^store "n" .* ${part} of a read as .*reset`),
        );
      }
    }
  }
  assert.deepEqual(await changesOf(rows("schema"), rows(schema({ typed: false }))), NONE);
  assert.deepEqual(await changesOf(rows("json"), rows("text")), NONE);
});

Deno.test("a store that release 0.2.0 recorded with the serde json-bigint continues with json", async () => {
  const counts = () => stream("a", { key: "json" }).groupBy((_, key) => key).count({ store: "n" });
  const now = knownStores(topologyOf(await declared(counts), "app"));
  const former = JSON.stringify(now).replace('"keys of a":"json"', '"keys of a":"json-bigint"');
  assert.match(former, /json-bigint/);
  assert.deepEqual(storeChanges(JSON.parse(former), now), { conflicts: [], notes: [] });
});

Deno.test("a re-added store whose changelog still exists is reported as continuing with its old state", async () => {
  const { notes } = await changesOf(() => stream("in").to("out"), large, ["app-in-count-changelog"]);
  assert.match(notes, /^store "in-count" is used again and continues with its old state/);
});

Deno.test("moving a named store between count and reduce is a conflict that names both operators", async () => {
  const count = () => grouped().count({ store: "n" });
  const sum = () => grouped().reduce((all, n) => all + n, 0, { store: "n" });
  assert.match((await changesOf(count, sum)).conflicts, /^store "n" has the state of count, .* to reduce/);
  assert.match((await changesOf(sum, count)).conflicts, /^store "n" has the state of reduce, .* to count/);
});

Deno.test("replacing either input topic of a two-input operator reports a conflict or a warning for its store", async () => {
  const store = { store: "j" };
  const windows = { ...store, within: "1h" } as const;
  const grouped = (topic: string) => stream<number>(topic).groupByKey();
  const operators: Record<string, (left: string, right: string) => unknown> = {
    join: (left, right) => stream(left).join(stream(right), () => 1, windows),
    outerJoin: (left, right) => stream(left).outerJoin(stream(right), () => 1, windows),
    tables: (left, right) => table(left).join(table(right), () => 1, store),
    foreign: (left, right) => table(left).join(table(right), () => "key", () => 1, store),
    cogroup: (left, right) =>
      grouped(left).cogroup<number>(() => 1).cogroup(grouped(right), () => 1).aggregate(() => 0, store),
    merge: (left, right) => stream(left).merge(stream(right)).groupByKey().count(store),
  };
  for (const [name, declare] of Object.entries(operators)) {
    for (
      const [side, now] of [["left", () => declare("c", "b")], ["right", () => declare("a", "c")]] as const
    ) {
      const { conflicts, notes } = await changesOf(() => declare("a", "b"), now);
      if (!/join/i.test(name)) assert.match(conflicts + notes, /store "j" was built from a, b/, name);
      else assert.deepEqual([...new Set(conflicts.match(/j-(left|right)/g))], [`j-${side}`], name);
    }
  }
  // An earlier release has recorded the left topic for both stores.
  const now = knownStores(topologyOf(await declared(() => operators["join"]!("a", "b")), "app"));
  const former = now.map(({ inputs: _, ...store }) => ({ ...store, sources: ["a"] }));
  assert.deepEqual(storeChanges(former, now), { conflicts: [], notes: [] });
});

Deno.test("stores with the same default name keep their state if only functions change, also after an upgrade", async () => {
  const above = (limit: number) => () =>
    [1, 2].map((factor) => stream<number>("in").filter((n) => n > factor * limit).groupByKey().count());
  assert.deepEqual(await changesOf(above(1), above(2)), NONE);
  const now = knownStores(topologyOf(await declared(above(1)), "app"));
  assert.deepEqual(storeChanges(now.map(({ route: _, ...store }) => store), now), {
    conflicts: [],
    notes: [],
  });
});
