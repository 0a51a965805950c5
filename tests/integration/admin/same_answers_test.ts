/** Commands, REST, the dashboard and metrics give the same answers about trimmed, compacted, transactional and tiered topics. */

import assert from "node:assert/strict";
import { startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { eventsOf } from "../../harness/events.ts";
import { eventually } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { Rest } from "../../harness/rest.ts";
import { tieredNode } from "../../harness/tiered.ts";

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
  // The coordinator follows one of its partitions, and a follower knows only its local log.
  "tiered-twice": { start: 0, end: 100, lag: 90, records: 100 },
};
const SMALL_SEGMENTS = { "internal.segment.bytes": 2_000 };
const TIERED = { ...SMALL_SEGMENTS, "remote.storage.enable": true, "local.retention.bytes": 1 };
const configs: Readonly<Record<string, object>> = {
  compacted: { ...SMALL_SEGMENTS, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0 },
  tiered: TIERED,
  "tiered-twice": TIERED,
};

async function fill(rest: Rest, topic: string): Promise<void> {
  await rest.done("POST", `/topics/${topic}`, {
    partitions: 2,
    replicationFactor: topic === "tiered-twice" ? 2 : 1,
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

Deno.test("the CLI, REST and metrics report the same offsets, lag and record counts", async (t) => {
  await using cluster = await startCluster({
    nodes: 2,
    configs: {
      ...tieredNode(temporaryDirectory()),
      "log.cleaner.backoff.ms": 50,
      // Automatic balancing would move the partitions after ten seconds.
      "rebalance.mode": "off",
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
    },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  await using standalone = await startDashboard(["-b", cluster.bootstrap]);
  const nodes = cluster.ids.map((id) => cluster.node(id).httpUrl);
  const sluice = async (line: string) => (await commands(cluster.bootstrap).run(line)).stdout;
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
          topic.startsWith("tiered"),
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
        assert.equal(
          metric("sluice_group_partition_lag_seconds", { group: topic }).filter((age) => age > 0).length,
          2,
        );
        if (topic === "tiered-twice") {
          assert.ok(metric("sluice_partition_log_start_offset", { topic }).some((offset) => offset > 10));
        }
      }));
  }

  await t.step(
    "the dashboard history reports the same group lag as the CLI, REST and metrics",
    () =>
      eventually(async () => {
        const { series } = await new Rest(nodes[0]!).done("GET", "/dashboard/history");
        for (const [group, { lag }] of Object.entries(expected)) {
          assert.equal(series[`lag:${group}`].at(-1), 2 * lag, group);
        }
      }),
  );

  await t.step(
    "the CLI, REST, metrics and dashboard mark a group's lag as partly unknown when a partition's only replica is offline",
    async () => {
      const { lag } = expected.tiered;
      await cluster.node(2).stop();
      await eventually(async () => {
        const rest = new Rest(nodes[0]!);
        const listed = await runCommand(["group", "list", "-o", "json", "-b", cluster.bootstrap]);
        assert.match(listed.stderr, /the lag of "compacted" and 3 other groups may be higher than shown/);
        const { pulse } = await dashboardOf(nodes[0]!);
        const isOurs = (one: Json) => one.groupId === "tiered";
        assert.deepEqual(new Set(pulse.groups.find(isOurs).lags), new Set([lag, null]));
        for (
          const group of [
            JSON.parse(listed.stdout).find(isOurs),
            await rest.done("GET", "/consumer-groups/tiered"),
          ]
        ) {
          assert.deepEqual([group.lag, group.isLagComplete], [lag, false]);
        }
        const scrape = await Scrape.of(nodes[0]!);
        const metric = (name: string) => scrape.find(name, { group: "tiered" }).map(({ value }) => value);
        assert.deepEqual(
          [metric("sluice_group_lag_records"), metric("sluice_group_unknown_lag_partitions")],
          [
            [],
            [1],
          ],
        );
      });
    },
  );
});

Deno.test("without a controller quorum, the dashboard still lists all groups, with the lag of the reachable partitions", async () => {
  await using cluster = await startCluster({
    nodes: 3,
    configs: { "rebalance.mode": "off", "offsets.topic.num.partitions": 3 },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  const url = cluster.node(1).httpUrl;
  const rest = new Rest(url);
  await rest.done("POST", "/topics/t", { partitions: 3, replicationFactor: 3 });
  await rest.done("POST", "/topics/t/produce", {
    records: [0, 1, 2].map((partition) => ({ value: "v", partition })),
  });
  // These ids belong to three different partitions of the offsets topic, so each broker coordinates one group.
  const ids = ["a", "b", "c"];
  for (const id of ids) {
    await eventually(() =>
      rest.done("POST", `/consumer-groups/${id}/reset`, { to: "0", topics: [{ topic: "t" }] })
    );
  }
  let isBroken = false;
  const deadlineMs = performance.now() + 60_000;
  for await (const { data: { groups, quorum } } of eventsOf(`${url}/dashboard/events`)) {
    if (!groups) continue;
    const lags = groups.flatMap((one: Json) => one.lags);
    assert.ok(performance.now() < deadlineMs, `the lags are still ${lags}`);
    if (isBroken) {
      assert.deepEqual(groups.map((one: Json) => one.groupId), ids);
      if (quorum === null && lags.includes(1) && lags.includes(null)) return;
    } else if (lags.join("") === "111111111") {
      await Promise.all([cluster.node(2).kill(), cluster.node(3).kill()]);
      isBroken = true;
    }
  }
  assert.fail("the events ended");
});
