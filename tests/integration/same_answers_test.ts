/** Commands, REST, the dashboard and metrics give the same answers about trimmed, compacted, transactional and tiered topics. */

import assert from "node:assert/strict";
import { temporaryDirectory } from "../harness/broker.ts";
import { startCluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/command.ts";
import { startDashboard } from "../harness/dashboard_process.ts";
import { eventsOf } from "../harness/events.ts";
import { eventually } from "../harness/eventually.ts";
import { Scrape } from "../harness/metrics.ts";
import { Rest } from "../harness/rest.ts";
import { tieredNode } from "../harness/tiered.ts";

// deno-lint-ignore no-explicit-any -- whatever the views return
type Json = any;

/** Each topic has two equal partitions, one on each broker, and a group of its name that has committed offset 10. */
const expected = {
  trimmed: { start: 90, end: 100, lag: 10, records: 10 },
  // Compaction keeps the last of each of five keys, and the record in the active segment.
  compacted: { start: 0, end: 101, lag: 91, records: 6 },
  // Two transactions, each with a marker.
  transactional: { start: 0, end: 102, lag: 92, records: 100 },
  tiered: { start: 0, end: 100, lag: 90, records: 100 },
};
const SMALL_SEGMENTS = { "internal.segment.bytes": 2_000 };
const configs: Readonly<Record<string, object>> = {
  compacted: { ...SMALL_SEGMENTS, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0 },
  tiered: { ...SMALL_SEGMENTS, "remote.storage.enable": true, "local.retention.bytes": 1 },
};

async function fill(rest: Rest, topic: string): Promise<void> {
  await rest.done("POST", `/topics/${topic}`, {
    partitions: 2,
    replicationFactor: 1,
    configs: configs[topic] ?? {},
  });
  const recordsOf = (count: number, key: (n: number) => string, length = 20) =>
    [0, 1].flatMap((partition) =>
      Array.from({ length: count }, (_, n) => ({ key: key(n), value: "v".repeat(length), partition }))
    );
  for (let half = 0; half < 2; half++) {
    const records = recordsOf(50, (n) => `k${n % 5}`);
    if (topic === "transactional") await rest.done("POST", "/transactions", { topics: { [topic]: records } });
    else await rest.done("POST", `/topics/${topic}/produce`, { records });
  }
  if (topic === "compacted") {
    await rest.done("POST", `/topics/${topic}/produce`, { records: recordsOf(1, () => "last", 1_000) });
  }
  await eventually(() =>
    rest.done("POST", `/consumer-groups/${topic}/reset`, { to: "10", topics: [{ topic }] })
  );
  if (topic === "trimmed") await rest.done("POST", `/topics/${topic}/trim`, { before: "90" });
}

/** The first layout of a dashboard with a pulse that has offsets and groups. */
async function dashboardOf(url: string): Promise<{ layout: Json; pulse: Json }> {
  let [layout, groups]: Json[] = [];
  for await (const { name, data } of eventsOf(`${url}/dashboard/events`)) {
    if (name === "layout") layout = data;
    else if ((groups = data.groups ?? groups) && data.offsets) return { layout, pulse: { ...data, groups } };
  }
  throw new Error("the events ended");
}

Deno.test("all views agree on offsets, lag and records", async (t) => {
  await using cluster = await startCluster({
    nodes: 2,
    configs: {
      ...tieredNode(temporaryDirectory()),
      "log.cleaner.backoff.ms": 50,
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
    },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  await using standalone = await startDashboard(["-b", cluster.bootstrap]);
  const nodes = cluster.ids.map((id) => cluster.node(id).httpUrl);
  const sluice = async (line: string) =>
    (await runCommand([...line.split(" "), "-b", cluster.bootstrap])).stdout;
  const json = async (line: string) => JSON.parse(await sluice(`${line} -o json`));
  for (const topic of Object.keys(expected)) await fill(new Rest(nodes[0]!), topic);

  for (const [topic, { start, end, lag, records }] of Object.entries(expected)) {
    const bounds = [[start, end], [start, end]];
    const boundsOf = ({ partitions }: Json) =>
      partitions.map((one: Json) => [one.startOffset, one.endOffset]);
    const lagsOf = (group: Json) => [group.lag, ...group.partitions.map((one: Json) => one.lag)];
    await t.step(topic, () =>
      eventually(async () => {
        const [described] = await json(`topic describe ${topic}`);
        assert.deepEqual(new Set(described.partitions.map((one: Json) => one.leaderId)), new Set([1, 2]));
        assert.equal(
          described.partitions.every((one: Json) => one.localStartOffset > one.startOffset),
          topic === "tiered",
        );
        assert.deepEqual(boundsOf(described), bounds, "topic describe");
        assert.deepEqual(
          lagsOf((await json(`group describe ${topic}`))[0]),
          [2 * lag, lag, lag],
          "group describe",
        );
        assert.equal(
          (await json("group list")).find((one: Json) => one.groupId === topic).lag,
          2 * lag,
          "group list",
        );
        const consumed = (await sluice(`consume ${topic} --exit --format json`)).trim().split("\n").map((
          one,
        ) => JSON.parse(one));
        consumed.sort((a, b) => a.partition - b.partition);
        assert.equal(consumed.length, 2 * records, "consume");

        for (const url of [nodes[1]!, standalone.url]) {
          const rest = new Rest(url);
          assert.deepEqual(boundsOf(await rest.done("GET", `/topics/${topic}`)), bounds, `REST of ${url}`);
          assert.deepEqual(
            lagsOf(await rest.done("GET", `/consumer-groups/${topic}`)),
            [2 * lag, lag, lag],
            `REST of ${url}`,
          );
          assert.deepEqual(
            (await rest.done("GET", `/topics/${topic}/records?limit=1000`)).records,
            consumed,
            `search of ${url}`,
          );
          const { layout, pulse } = await dashboardOf(url);
          const offsets = pulse.offsets[layout.topics.findIndex((one: Json) => one.name === topic)];
          assert.deepEqual(offsets, { starts: [start, start], ends: [end, end] }, `dashboard of ${url}`);
          assert.deepEqual(
            pulse.groups.find((one: Json) => one.groupId === topic).lags,
            [lag, lag],
            `dashboard of ${url}`,
          );
        }

        const scrapes = await Promise.all(nodes.map((url) => Scrape.of(url)));
        const metric = (name: string, labels: Record<string, string>) =>
          scrapes.flatMap((one) => one.find(name, labels)).map(({ value }) => value);
        assert.deepEqual(
          metric("sluice_group_partition_lag_records", { group: topic }),
          [lag, lag],
          "metrics",
        );
        assert.deepEqual(metric("sluice_group_lag_records", { group: topic }), [2 * lag], "metrics");
      }));
  }

  await t.step("the history", () =>
    eventually(async () => {
      const { series } = await new Rest(nodes[0]!).done("GET", "/dashboard/history");
      for (const [group, { lag }] of Object.entries(expected)) {
        assert.equal(series[`lag:${group}`].at(-1), 2 * lag, group);
      }
    }));
});
