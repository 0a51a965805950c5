/** The rules that decide whether a run of `deno task bench` counts, and what limited it. */

import assert from "node:assert/strict";
import { bestThreads } from "../../../scripts/bench/peers/kafka_threads.ts";
import {
  figuresOf,
  limitOf,
  type Measurement,
  problemsOf,
} from "../../../scripts/bench/peers/measurement.ts";
import { measureSteadyState } from "../../../scripts/bench/peers/steady_load.ts";
import { loadWorkloads } from "../../../scripts/bench/peers/workloads/under_load.ts";

const workload = (name: string) => loadWorkloads.find((one) => one.name === name)!;
const [replicated, latency, backlog] = [workload("three-replicas"), workload("latency"), workload("backlog")];

const cpu = (cores: number, more = {}) => ({
  cores,
  compilerCores: 0,
  collectorCores: 0,
  busiestThreadCores: cores / 4,
  ...more,
});
const machine = (busyCores: number, ioWaitCores = 0) => ({ cores: 2, busyCores, ioWaitCores });

/** A valid run at 5 MB/s. */
const valid: Measurement = {
  seconds: 62,
  brokers: cpu(0.8),
  client: cpu(0.4),
  machine: machine(1.25),
  producedRecords: 310_000,
  backlogRecords: 0,
  appendedRecords: 310_100,
  deletedRecords: 300_000,
  p50Ms: 4,
  p99Ms: 12,
  consumerLag: 30,
  underReplicatedPartitions: 0,
  diskBytes: 700e6,
  peakRssBytes: 600e6,
};

Deno.test("benchmark figures are divided by the measured time", () => {
  const { produceMBps, cpuPerGB } = figuresOf(replicated, valid);
  assert.deepEqual([produceMBps, cpuPerGB], [5, 160]);
  assert.equal(figuresOf(backlog, { ...valid, backlogRecords: 6_200_000 }).backlogMBps, 100);
});

Deno.test("a benchmark run is rejected for each broken rule, and for no other", () => {
  assert.deepEqual(problemsOf(latency, valid), []);
  assert.deepEqual(problemsOf(latency, { ...valid, client: cpu(0.2, { compilerCores: 0.019 }) }), []);
  const cases: readonly [Partial<Measurement>, RegExp][] = [
    [{ brokers: cpu(0.8, { compilerCores: 0.041 }) }, /^not warm: .* 5.1% .* brokers/],
    [{ client: cpu(0.4, { compilerCores: 0.021 }) }, /^not warm: .* client/],
    [{ deletedRecords: 0 }, /retention deleted nothing/],
    [{ diskBytes: 720e6 }, /720 MB are stored, but retention allows 713 MB/],
    [{ underReplicatedPartitions: 1 }, /outside the ISR/],
    [{ consumerLag: 10_001 }, /10001 records behind/],
    [{ producedRecords: 303_800 }, /4900 records\/s instead of 5000/],
    [{ brokers: cpu(1.3), machine: machine(1.75) }, /in saturation/],
    [{ machine: machine(1.65) }, /other work took 22.5%/],
    [{ brokers: cpu(3.79) }, /^impossible: 4.19 of 2 cores/],
    [{ appendedRecords: 200_000 }, /^impossible: 310000 records were acknowledged/],
    [{ p99Ms: 0 }, /^impossible: p99Ms is 0/],
  ];
  for (const [change, expected] of cases) {
    const problems = problemsOf(latency, { ...valid, ...change });
    assert.equal(problems.length, 1, `${expected}: ${problems}`);
    assert.match(problems[0]!, expected);
  }
});

Deno.test("a throughput run may saturate the machine, but must move records", () => {
  assert.deepEqual(problemsOf(replicated, { ...valid, brokers: cpu(1.6), machine: machine(2) }), []);
  assert.deepEqual(problemsOf(backlog, { ...valid, producedRecords: 620_000, appendedRecords: 620_000 }), [
    "impossible: backlogMBps is 0",
    "impossible: cpuPerGB is Infinity",
  ]);
});

Deno.test("the limit of a run is the disk, a saturated thread, the busier side of a saturated machine, or round trips", () => {
  const limit = (change: Partial<Measurement>) => limitOf(replicated, { ...valid, ...change });
  assert.equal(limit({}), "round trips");
  assert.equal(limit({ machine: machine(1.9) }), "broker");
  assert.equal(limit({ machine: machine(1.9), client: cpu(0.9) }), "client");
  assert.equal(limit({ brokers: cpu(1), client: cpu(0.9, { busiestThreadCores: 0.88 }) }), "client");
  assert.equal(limit({ brokers: cpu(0.9, { busiestThreadCores: 0.88 }), client: cpu(1) }), "broker");
  assert.equal(limit({ machine: machine(1.25, 0.3) }), "disk");
  assert.equal(limitOf(latency, valid), "fixed rate");
});

Deno.test("measurement starts after a warm window with deletions, and restarts if compilation resumes", async () => {
  const cold = { brokers: cpu(0.8, { compilerCores: 0.3 }) };
  const periodsFor = async (changes: Partial<Measurement>[], maxWarmUpSeconds: number) => {
    const periods: number[] = [];
    await measureSteadyState((seconds) => {
      periods.push(seconds);
      return Promise.resolve({ ...valid, seconds, ...changes.shift() });
    }, { seconds: 60, windowSeconds: 10, maxWarmUpSeconds });
    return periods;
  };
  assert.deepEqual(await periodsFor([], 600), [10, 60]);
  assert.deepEqual(await periodsFor([{ deletedRecords: 0 }, cold, {}, cold], 600), [10, 10, 10, 60, 60]);
  assert.deepEqual(await periodsFor([cold, cold, cold, cold], 20), [10, 10, 60]);
});

Deno.test("Kafka keeps the threads with the highest throughput or the lowest latency", () => {
  const trials = [
    { network: 3, io: 8, value: 80 },
    { network: 2, io: 4, value: 100 },
    { network: 1, io: 2, value: 9 },
  ];
  assert.equal(bestThreads(replicated, trials).network, 2);
  assert.equal(bestThreads(latency, trials).network, 1);
});
