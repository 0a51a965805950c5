/** State comes back as it was stored or is refused, and equal keys are one group. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { stream, testStream } from "../../../../src/stream/index.ts";
import { storedSerde } from "../../../../src/common/serdes/serde.ts";
import { bytesOfHeld, ValueCodec } from "../../../../src/stream/stores/rows/cell.ts";
import { KeyForm } from "../../../../src/common/serdes/key_form.ts";
import { jsonOf, storedText, unshared, valueOfStored } from "../../../../src/common/serdes/values.ts";

Deno.test("Dates, Sets, Maps, bytes, bigints and non-finite numbers round-trip through the state store's serialization", async () => {
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(fc.string(), fc.integer(), fc.bigInt(), fc.date({ noInvalidDate: true }), fc.uint8Array()),
      fc.constantFrom(NaN, Infinity, -Infinity, null, true, "~", "Date"),
      fc.array(tie("value")),
      fc.array(tie("value")).map((all) => new Set(all)),
      fc.array(fc.tuple(fc.string(), tie("value"))).map((all) => new Map(all)),
      fc.array(fc.tuple(fc.string(), tie("value"))).map((all) => Object.fromEntries(all)),
    ),
  }));
  await fc.assert(fc.property(value, (one) => assert.deepEqual(valueOfStored(storedText(one)), one)));
});

Deno.test("values that JSON can represent are stored as JSON, as in earlier releases", () => {
  assert.equal(storedText({ b: [1, "x"], a: undefined }), '{"b":[1,"x"]}');
});

Deno.test("storing a class instance, a function or a circular reference throws", () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  assert.throws(() => storedText({ at: new URL("http://host/") }), /class URL cannot be stored/);
  assert.throws(() => storedText({ add: () => 1 }), /cannot store a value of type function/);
  assert.throws(() => storedText(cycle), /has a circular reference/);
});

Deno.test("a sink serializes Set, Map, BigInt, Date and bytes as JSON, and throws on Infinity", () => {
  const value = {
    set: new Set([1]),
    map: new Map([["a", 2n ** 70n]]),
    at: new Date(0),
    bytes: new Uint8Array(1),
  };
  assert.equal(
    jsonOf(value),
    '{"set":[1],"map":{"a":1180591620717411303424},"at":"1970-01-01T00:00:00.000Z","bytes":"AA=="}',
  );
  assert.throws(() => jsonOf({ min: Infinity }), /Infinity cannot be represented in JSON/);
});

Deno.test("a Set keeps its type in an aggregate store, and a Date keeps its type through a repartition topic", async () => {
  const app = await testStream(() =>
    stream<number>("in").mapValues((ms) => new Date(ms)).groupBy(() => "all")
      .aggregate(() => new Set<number>(), (seen, date) => seen.add(date.getTime())).mapValues((seen) =>
        seen.size
      )
      .to("out")
  );
  for (const value of [1, 2, 1]) await app.send("in", { value });
  assert.deepEqual(app.read("out").map(({ value }) => value), [1, 2, 2]);
});

Deno.test("object keys that differ only in property order are aggregated into the same group", async () => {
  const app = await testStream(() => {
    stream<object>("values").groupBy((value) => value).count().to("out");
    stream<number, object>("keys", { key: "json" }).groupByKey().count().to("out");
  });
  for (const one of [{ a: 1, b: { c: 2, d: 3 } }, { b: { d: 3, c: 2 }, a: 1 }]) {
    await app.send("values", { value: one });
    await app.send("keys", { key: one, value: 1 });
  }
  assert.deepEqual(app.read("out").map(({ value }) => value), [1, 1, 2, 2]);
});

Deno.test("with key sorting off, as for applications of earlier releases, object keys keep their property order", () => {
  const form = new KeyForm();
  form.isSorted = false;
  assert.equal(storedText(form.ofJson({ b: new Date(0), a: 1 })), '{"b":"1970-01-01T00:00:00.000Z","a":1}');
});

Deno.test("a stored value preserves -0, while -0 and 0 are the same grouping key", async () => {
  for (const value of [-0, { a: [-0] }, new Map([["a", -0]])]) {
    const codec = new ValueCodec(storedSerde, "store");
    assert.deepEqual(codec.valueOf(codec.restored(bytesOfHeld(codec.heldOf(value)!))!), value);
  }
  const app = await testStream(() => stream<number>("in").groupBy(Math.round).count().to("out"));
  for (const value of [-0.1, 0.1]) await app.send("in", { value });
  assert.deepEqual(app.read("out").map(({ value }) => value), [1, 2]);
});

Deno.test("storing a Map, Set, Date, Array or Uint8Array with extra methods or fields throws, also after copying it", () => {
  for (const Base of [Map, Set, Date, Array, Uint8Array] as (new () => object)[]) {
    class WithMethod extends Base {
      sum() {}
    }
    class WithField extends Base {
      total = 0;
    }
    assert.throws(
      () => storedText(unshared([new WithMethod()])),
      /class WithMethod .* its methods would be lost/,
    );
    assert.throws(() => storedText(unshared([new WithField()])), /its field "total" would be lost/);
    if (Base !== Uint8Array) {
      assert.throws(() => storedText(Object.assign(new Base(), { n: 1 })), /field "n"/);
    }
  }
  assert.equal(storedText("ab".match(/(b)/)), '["b","b"]');
  assert.throws(
    () => jsonOf(Object.assign(new Map(), { n: 1 })),
    /Map would be written without its own fields/,
  );
});
