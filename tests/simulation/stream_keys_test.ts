/** Keys whose schema ids differ: a program finds all rows, or says that it cannot. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { encodeUtf8 } from "../../src/core/bytes/bytes.ts";
import { encoderOf } from "../../src/schemas/wire_format.ts";
import { declared } from "../../src/stream/graph/program.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { type KTable, stream, table } from "../../src/stream/index.ts";
import { givenSchemas } from "../../src/stream/serdes/given_schemas.ts";
import type { SchemaText } from "../../src/stream/serdes/serde.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const KEYS = 40;
const keySchema = (namespace: string): SchemaText => ({
  type: "AVRO",
  schema: JSON.stringify({ type: "record", name: "Key", namespace, fields: [{ name: "id", type: "int" }] }),
});
const registry = await givenSchemas({ "a-key": keySchema("a"), "b-key": keySchema("b") }, null);

/** Writes all keys to each topic with the schema of the subject, runs the program, and counts its results. */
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

Deno.test("a join of keys with different schema ids is refused, unless it can find all rows", async () => {
  await assert.rejects(run(tables, OWN), /the join cannot find its rows: .*schema ids differ.*repartition/);
  const all = { count: KEYS, warnings: "" };
  assert.deepEqual(await run(tables, OWN, 1), all);
  assert.deepEqual(await run(tables, [["a", "a-key"], ["b", "a-key"]]), all);
  const placed = joining((topic) =>
    stream<number, object>(topic, options).repartition({ key: "json" }).toTable()
  );
  assert.deepEqual(await run(placed, OWN), all);
});

Deno.test("new keys are placed with the newest schema of the table, which must be that of its rows", async () => {
  const lookUp = () =>
    stream<number>("a", { key: "bytes" } as never).selectKey((id): object => ({ id }))
      .join(table<number, object>("b", options), (one) => one).to("out", out);
  assert.equal((await run(lookUp, [["b", "b-key"], ["a", "a-key"]])).count, KEYS);
  await assert.rejects(run(lookUp, [["b", "a-key"], ["a", "a-key"]]), /the join cannot find its rows/);
});

Deno.test("an aggregate warns when the schema id of its keys changes", async () => {
  const counts = () => stream<number, object>("a", options).groupByKey().count().to("out", out);
  assert.match((await run(counts, [["a", "a-key"], ["a", "b-key"]])).warnings, /schema ids differ/);
});

Deno.test("a foreign-key join finds rows whose keys have a schema, or is refused", async () => {
  const lookUp = () =>
    table<number, object>("a", options)
      .join(table<number, object>("b", options), (id): object => ({ id }), (one) => one).to(
        "out",
        out,
      );
  assert.deepEqual(await run(lookUp, OWN), { count: KEYS, warnings: "" });
  await assert.rejects(run(lookUp, [["a", "a-key"], ["b", "a-key"]]), /the join cannot find its rows/);
});
