/** A seeded property of REST writes between and during changes of their topic. It holds for every interleaving. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { eventually } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { Rest, REST_CONFIGS } from "../../harness/rest.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";

const WAYS = ["0", "1", "all", "transaction"] as const;
const KEYS = [..."abcdefghijkl"];

const step = fc.record({
  change: fc.constantFrom("grow", "recreate", "recreate after a write"),
  size: fc.integer({ min: 1, max: 4 }),
  hash: fc.constantFrom("java", "librdkafka"),
  // A refused request with acks=0 closes its connection, which may lose the next request too.
  during: fc.subarray(WAYS.filter((way) => way !== "0")),
});

function write(
  rest: Rest,
  way: (typeof WAYS)[number],
  { value, query = "" }: { value: string; query?: string },
) {
  const records = KEYS.map((key) => ({ key, value }));
  return way === "transaction"
    ? rest.ask("POST", `/transactions?${query}`, { body: { topics: { t: records } } })
    : rest.ask("POST", `/topics/t/produce?acks=${way}&${query}`, { body: { records } });
}

/** The key and partition of each committed record with this value, sorted. */
async function placesOf(rest: Rest, value: string): Promise<string[]> {
  const { records } = await rest.done("GET", "/topics/t/records?limit=1000&isolation=read_committed");
  return (records as { key: string; value: string; partition: number }[])
    .filter((one) => one.value === value).map(({ key, partition }) => `${key}:${partition}`).sort();
}

for (const server of ["a node", "sluice dashboard"]) {
  Deno.test(`REST writes to ${server} are stored once, in the partitions of the current topic, however the topic changes`, async () => {
    await using node = await startNode({
      ...REST_CONFIGS,
      "auto.create.topics.enable": "false",
      "transaction.state.log.num.partitions": "1",
    });
    const { rest } = node;
    await using dashboard = server === "a node"
      ? null
      : await startDashboard(["-b", bootstrapOf(node.address)]);
    const writer = dashboard === null ? rest : new Rest(dashboard.url);
    let count = 1;
    await rest.done("POST", "/topics/t", { partitions: count });
    for (
      const [index, { change, size, hash, during }] of (await fc.sample(step, { seed: 1, numRuns: 12 }))
        .entries()
    ) {
      const placesIn = (partitions: number) =>
        KEYS.map((key) => `${key}:${PARTITIONERS[hash](new TextEncoder().encode(key), partitions)}`);
      const formerPlaces = change === "grow" ? placesIn(count) : [];
      count = change === "grow" ? count + size : size;
      const racing = during.map((way) =>
        write(writer, way, { value: `during ${index} ${way}`, query: `partitioner=${hash}` })
      );
      if (change !== "grow") await rest.done("DELETE", "/topics/t");
      if (change === "recreate after a write") {
        for (const way of WAYS) assert.equal((await write(writer, way, { value: "refused" })).status, 404);
      }
      await rest.done(change === "grow" ? "PATCH" : "POST", "/topics/t", {
        partitions: count,
        configs: { "key.partitioner": hash },
      });
      await Promise.all(racing);

      for (const way of WAYS) {
        const value = `after ${index} ${way}`;
        assert.equal((await write(writer, way, { value })).status, 200, value);
        await eventually(async () => assert.deepEqual(await placesOf(rest, value), placesIn(count)));
      }
      for (const way of during) {
        const places = await placesOf(rest, `during ${index} ${way}`);
        const allowed = [...formerPlaces, ...placesIn(count)];
        assert.deepEqual(places.filter((place) => !allowed.includes(place)), []);
        assert.equal(new Set(places.map(([key]) => key)).size, places.length, "no record is stored twice");
      }
    }
  });
}

Deno.test("/consume refuses the offsets of a topic that was recreated, whether or not the new one has them", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  const path = "/topics/t/partitions/0/consume";
  await write(rest, "all", { value: "old" });
  const { topicId, nextOffset } = await rest.done("GET", `${path}?limit=2`);
  assert.equal(topicId, (await rest.done("GET", "/topics/t")).topicId);
  const next = `${path}?offset=${nextOffset}&topicId=${topicId}`;
  assert.equal((await rest.done("GET", next)).records[0].offset, 2);
  await rest.done("DELETE", "/topics/t");
  await rest.done("POST", "/topics/t", { partitions: 1 });
  assert.equal((await rest.ask("GET", next)).status, 409);
  await write(rest, "all", { value: "new" });
  assert.equal((await rest.ask("GET", next)).status, 409);
  assert.equal((await rest.done("GET", path)).topicId, (await rest.done("GET", "/topics/t")).topicId);
});

Deno.test("sluice dashboard follows a change of key.partitioner with the next write", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using dashboard = await startDashboard(["-b", bootstrapOf(node.address)]);
  await node.rest.done("POST", "/topics/t", { partitions: 5 });
  for (const hash of ["java", "librdkafka", "sarama"] as const) {
    await node.rest.done("PATCH", "/topics/t", { configs: { "key.partitioner": hash } });
    await write(new Rest(dashboard.url), "all", { value: hash });
    const expected = KEYS.map((key) => `${key}:${PARTITIONERS[hash](new TextEncoder().encode(key), 5)}`);
    assert.deepEqual(await placesOf(node.rest, hash), expected);
  }
});
