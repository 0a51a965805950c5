/** A program warns of keys that a store and a sink tell apart in different ways, and of no others. */

import assert from "node:assert/strict";
import { schema, stream, testStream, tumbling } from "../../../../src/stream/index.ts";

const AVRO = JSON.stringify({
  type: "record",
  name: "K",
  fields: [{ name: "a", type: "string" }, { name: "b", type: ["null", "string"], default: null }, {
    name: "n",
    type: "int",
    default: 0,
  }],
});
const SINKS = { plain: {}, json: { key: "json" }, schema: { key: schema() }, windows: {} } as const;

async function warningsOf(sink: keyof typeof SINKS, keys: readonly unknown[]): Promise<string> {
  const app = await testStream(() => {
    const groups = stream<number>("in").groupBy((index) => keys[index]);
    if (sink === "windows") groups.windowedBy(tumbling("1m")).count().to("out");
    else groups.count().to("out", SINKS[sink]);
  }, { schemas: { "out-key": { type: "AVRO", schema: AVRO } } });
  for (const value of [...keys.keys(), ...keys.keys()]) await app.send("in", { key: "k", value });
  return app.warnings.join("\n");
}

Deno.test("keys that differ in a store and are the same bytes in the sink are told once", async () => {
  const date = new Date(0);
  for (
    const [sink, ...keys] of [
      ["plain", ["de", undefined], ["de", null]],
      ["plain", 1, "1"],
      ["plain", "true", true],
      ["plain", [1], "[1]"],
      ["plain", "ab", Uint8Array.of(97, 98)],
      ["json", { at: date }, { at: date.toISOString() }],
      ["json", { at: date, city: undefined }, { at: date }],
      ["json", new Set([1]), [1]],
      ["json", new Map([["a", 1]]), { a: 1 }],
      ["schema", { a: "x" }, { a: "x", b: null }],
      ["schema", { a: "x", n: 5 }, { a: "x" }, { a: "x", n: 0 }],
      ["windows", ["de", undefined], ["de", null]],
    ] as const
  ) assert.match(await warningsOf(sink, keys), /^the keys .* of "out" .* two rows in a store and one key.*$/);
  assert.match(await warningsOf("plain", [1, "1"]), /the keys 1 and '1'/);
  assert.match(await warningsOf("json", [[1], [1n]]), /have the types number and bigint/);
});

Deno.test("keys that the store and the sink tell apart alike cause no warning", async () => {
  for (
    const [sink, ...keys] of [
      ["plain", "ann", "10115", "true", "[x", "", "2026-01-01T00:00:00.000Z", new Date(0)],
      ["plain", 1, 2.5, 2n ** 60n, "ann", ["de", "Ulm"], ["de", null], ["de"], [1], ["1"]],
      ["plain", { a: 1, b: undefined }, { a: 1 }, { a: 1, b: null }, { b: null, a: 1 }],
      ["json", 1, "1", { a: 1 }, { a: 1, b: null }, { a: 2n ** 60n }],
      ["schema", { a: "x", b: "y" }, { a: "1", b: null }],
      ["windows", 1, "1"],
    ] as const
  ) assert.equal(await warningsOf(sink, keys), "");
});

Deno.test("keys that are one row and two keys in the sink are told, unless the program has no store", async () => {
  for (const hasStore of [true, false]) {
    const app = await testStream(() => {
      const records = stream("in", { key: "json" });
      (hasStore ? records.groupByKey().count().toStream() : records.selectKey((_, key) => key)).to("out");
    });
    for (const key of [{ a: 1, b: 2 }, { b: 2, a: 1 }]) await app.send("in", { key, value: 1 });
    assert.match(app.warnings.join(), hasStore ? /one row in a store and two keys in the topic/ : /^$/);
  }
});
