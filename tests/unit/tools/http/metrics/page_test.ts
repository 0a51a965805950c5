/** The page has its bounds, and gives others their turns. */

import assert from "node:assert/strict";
import { runSteps } from "../../../../../src/common/core/work/runner.ts";
import { metricsPage } from "../../../../../src/tools/http/metrics/page.ts";
import { gauge, labelled, maxLagSeconds } from "../../../../../src/common/metrics/catalog.ts";
import type { GroupSample, MetricsSource } from "../../../../../src/common/metrics/samples.ts";
import { parseMetrics, type Sample } from "../../../../harness/metrics.ts";
import { fakeContext, groupOf, partitionOf } from "../fake_context.ts";

/** The samples of a page; each look at the clock takes `lookMs`. */
async function pageOf(
  metrics: Partial<MetricsSource>,
  settings: Parameters<typeof fakeContext>[1] = {},
  lookMs = 0,
): Promise<{ readonly samples: Sample[]; readonly yields: number }> {
  const { context, time } = fakeContext(metrics, settings);
  const clock = { ...context.clock, monotonicMs: () => time.nowMs += lookMs };
  const page = metricsPage({ ...context, clock } as never, "prometheus", {
    groups: [...context.metrics.groups()].filter((one) => one !== null),
  });
  const pieces = await runSteps(page, { loop: { ...context, clock }, what: "a test" });
  const text = pieces.map((piece) => new TextDecoder().decode(piece)).join("");
  return { samples: parseMetrics(text), yields: time.yields };
}

const valuesOf = (samples: readonly Sample[], name: string, label: string) =>
  samples.filter((one) => one.name === name).map((one) => `${one.labels[label]} ${one.value}`);

Deno.test("above metrics.max.partitions, only the busiest partitions are listed, and the topic totals still include all", async () => {
  const partitions = () => [
    partitionOf("a", 0, { bytesIn: 1 }),
    partitionOf("a", 1, { bytesOut: 30 }),
    partitionOf("a", 2, { bytesIn: 20 }),
  ];
  const { samples } = await pageOf({ partitions }, { "metrics.max.partitions": 2 });
  assert.deepEqual(valuesOf(samples, "sluice_partition_bytes_in_total", "partition"), ["1 0", "2 20"]);
  assert.deepEqual(valuesOf(samples, "sluice_topic_bytes_in_total", "topic"), ["a 21"]);
  assert.deepEqual(valuesOf(samples, "sluice_metrics_left_out", "kind"), [
    "partition 1",
    "group_partition 0",
    "client_series 0",
    "topic 0",
    "group 0",
  ]);
});

Deno.test("the limits keep the busy topics and the lagging groups, and never omit a series that an alert needs", async () => {
  const partitions = () => [
    partitionOf("idle", 0),
    { ...partitionOf("stuck", 0), isAlerting: true },
    partitionOf("busy", 0, { bytesIn: 9 }),
  ];
  const groups = () => [groupOf("done", 0), groupOf("near", 2), groupOf("far", 400), groupOf("last", 500)];
  const rows = {
    partition: [],
    group: labelled<GroupSample>(["group"], [gauge("lag", { help: "The lag.", read: maxLagSeconds })]),
  };
  for (
    const [limit, kept] of [[1, ["far 400", "last 500"]], [3, ["near 2", "far 400", "last 500"]]] as const
  ) {
    const { samples } = await pageOf(
      { partitions, groups, rows },
      { "metrics.max.partitions": 1, "metrics.max.group.partitions": limit },
    );
    assert.deepEqual(valuesOf(samples, "lag", "group"), kept);
    assert.deepEqual(valuesOf(samples, "sluice_topic_bytes_in_total", "topic"), ["busy 9"]);
    assert.deepEqual(valuesOf(samples, "sluice_partition_bytes_in_total", "topic"), ["stuck 0"]);
    assert.deepEqual(valuesOf(samples, "sluice_metrics_left_out", "kind").slice(-2), [
      "topic 2",
      `group ${4 - kept.length}`,
    ]);
  }
});

Deno.test("above metrics.max.group.partitions, lag metrics are exported only for the partitions with the largest lag", async () => {
  const groups = () => [groupOf("g", 5, 50, 1), groupOf("h", 7, 5, -1)];
  for (const [limit, lags] of [[0, []], [1, [50]], [2, [50, 7]], [4, [5, 50, 7, 5]]] as const) {
    const { samples } = await pageOf({ groups }, { "metrics.max.group.partitions": limit });
    const shown = samples.filter((one) => one.name === "sluice_group_partition_lag_records");
    assert.deepEqual(shown.map((one) => one.value), lags);
    const left = samples.find((one) => one.labels["kind"] === "group_partition")!;
    assert.equal(left.value, 6 - limit);
  }
});

Deno.test("a partition with an unknown lag has a committed offset sample but no lag samples", async () => {
  const { samples } = await pageOf({ groups: () => [groupOf("g", -1)] });
  assert.deepEqual(valuesOf(samples, "sluice_group_committed_offset", "partition"), ["0 0"]);
  assert.deepEqual(valuesOf(samples, "sluice_group_partition_lag_records", "partition"), []);
  assert.deepEqual(valuesOf(samples, "sluice_group_partition_lag_seconds", "partition"), []);
});

Deno.test("only the active controller reports cluster metrics, and every node reports whether it is active", async () => {
  const counts = { activeBrokers: 3, fencedBrokers: 0, topics: 0, partitions: 0 };
  const sample = { ...counts, offlinePartitions: 0, notPreferredLeaders: 0 };
  const valueOf = (samples: readonly Sample[], name: string) =>
    samples.find((one) => one.name === name)?.value;
  const { samples: active } = await pageOf({ controller: () => sample });
  assert.equal(valueOf(active, "sluice_controller_active"), 1);
  assert.equal(valueOf(active, "sluice_controller_active_brokers"), 3);
  const { samples: other } = await pageOf({ controller: () => null });
  assert.equal(valueOf(other, "sluice_controller_active"), 0);
  assert.equal(valueOf(other, "sluice_controller_unclean_elections_total"), 0);
  assert.equal(valueOf(other, "sluice_controller_active_brokers"), undefined);
});

Deno.test("slow generation of a metrics page yields to the event loop and still produces every sample", async () => {
  const partitions = () => Array.from({ length: 1_000 }, (_, index) => partitionOf("t", index));
  const quick = await pageOf({ partitions });
  assert.equal(quick.yields, 0, "one that takes no time needs no pause");
  const slow = await pageOf({ partitions }, {}, 1);
  assert(slow.yields > 50, `${slow.yields} pauses`);
  assert.equal(slow.samples.length, quick.samples.length);
});

Deno.test("generating a metrics page of over a million characters yields to the event loop at least every 5 ms", async () => {
  const partitions = () => Array.from({ length: 2_000 }, (_, index) => partitionOf("t".repeat(100), index));
  const { context, time } = fakeContext({ partitions });
  const clock = { ...context.clock, monotonicMs: () => time.nowMs += 0.01 };
  let turnMs = 0;
  let longestMs = 0;
  const endTurn = () => {
    longestMs = Math.max(longestMs, time.nowMs - turnMs);
    turnMs = time.nowMs;
  };
  const timers = { ...context.timers, yield: () => Promise.resolve(endTurn()) };
  const page = metricsPage({ ...context, clock, timers } as never, "prometheus");
  const pieces = await runSteps(page, { loop: { clock, timers }, what: "a test" });
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
  endTurn();
  assert.ok(length > 1_000_000, `${length} characters`);
  assert.ok(longestMs < 5, `a turn took ${longestMs} ms`);
});

Deno.test("at the metrics.max.group.partitions limit, partitions with equal lags do not displace a partition with a larger lag", async () => {
  const groups = () => [groupOf("g", 0, 0, 900)];
  const { samples } = await pageOf({ groups }, { "metrics.max.group.partitions": 2 });
  assert.deepEqual(valuesOf(samples, "sluice_group_partition_lag_records", "partition"), ["0 0", "2 900"]);
});

Deno.test("at the limit, the partition behind a lag alert keeps its series, although it lags by few records", async () => {
  const group = groupOf("g", 50, 1);
  const partitions = group.partitions.with(1, { ...group.partitions[1]!, lagSeconds: 7_200 });
  const { samples } = await pageOf(
    { groups: () => [{ ...group, partitions }] },
    { "metrics.max.group.partitions": 1 },
  );
  assert.deepEqual(valuesOf(samples, "sluice_group_partition_lag_records", "partition"), ["1 1"]);
});

Deno.test("the largest topics have their size in the metrics even if they are idle, and the others are summed", async () => {
  const partitions = () => [
    { ...partitionOf("archive", 0), sizeBytes: 500 },
    { ...partitionOf("archive", 1), sizeBytes: 500 },
    { ...partitionOf("busy", 0, { bytesIn: 9 }), sizeBytes: 9 },
    { ...partitionOf("small", 0, { bytesIn: 1 }), sizeBytes: 1 },
  ];
  const sizesWith = async (limit: number) =>
    valuesOf(
      (await pageOf({ partitions }, { "metrics.max.partitions": limit })).samples,
      "sluice_topic_size_bytes",
      "topic",
    );
  assert.deepEqual(await sizesWith(1), ["archive 1000", "(others) 10"]);
  assert.deepEqual(await sizesWith(3), ["archive 1000", "busy 9", "small 1"]);
});
