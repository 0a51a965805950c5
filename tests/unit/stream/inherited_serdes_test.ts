/** A user's serde that an operator inherits must not drop a field in silence. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { stream, testStream } from "../../../src/stream/index.ts";

/** Keeps only the field `n`. */
const narrow = {
  serialize: ({ n }: { n: number }) => encodeUtf8(`${n}`),
  deserialize: (bytes: Uint8Array) => ({ n: Number(new TextDecoder().decode(bytes)) }),
};
const narrowed = () => stream("a", { value: narrow });
const wide = () => stream<{ n: number }>("b");
const inherited: Record<string, [() => unknown, RegExp]> = {
  "a merge into a store": [
    () => narrowed().merge(wide()).toTable(),
    /^merge continues with the value serde .*more: 2/,
  ],
  "a merge into a sink": [() => narrowed().merge(wide()).to("out"), /^merge continues with the value serde/],
  "a merge that keeps JSON": [() => wide().merge(narrowed()).toTable(), /^$/],
  "a merge before another serde": [() => narrowed().merge(wide()).toTable({ value: "json" }), /^$/],
  "a reduce that adds a field": [
    () => (wide(), narrowed().groupByKey().reduce((all) => ({ ...all, more: 1 }))),
    /^reduce keeps its results with the serde of its input/,
  ],
  "a reduce that keeps its fields": [
    () => (wide(), narrowed().groupByKey().reduce(({ n }) => ({ n: n + 1 }))),
    /^$/,
  ],
};

for (const [name, [declare, refusal]] of Object.entries(inherited)) {
  Deno.test(`a serde inherited from an upstream topic fails the record if serializing with it alters a value: ${name}`, async () => {
    const app = await testStream(declare);
    const sendAll = async () => {
      for (const timestamp of [1, 2]) await app.send("a", { key: "k", value: { n: 1 }, timestamp });
      await app.send("b", { key: "k", value: { n: 1, more: 2 }, timestamp: 3 });
    };
    assert.match(await sendAll().then(() => "", (error) => error.message), refusal);
  });
}
