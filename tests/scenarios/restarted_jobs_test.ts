/** Jobs while their broker restarts, and what the client reports about them. */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import { seeds } from "../harness/sample.ts";
import { SMALL_INTERNAL_TOPICS, startApplication } from "./application.ts";
import { SmallCluster } from "./small_cluster.ts";

const JOBS = 150;
const jobs = (length: number) => Array.from({ length }, (_, value) => ({ value }));

Deno.test("no finished job runs again when a single node restarts cleanly", async () => {
  for (const seed of seeds({ gate: 6, long: 60 })) {
    const prng = new Prng(seed);
    const { small, kafka, sleep, wait, results, stopNode, startNode } = await startApplication();
    await small.until(kafka.send("jobs", jobs(JOBS)));
    const finished: number[] = [];
    const longestMs = prng.pick([2, 60, 2_000]);
    for (const rate of [undefined, { jobs: 20, per: "1s" }]) {
      kafka.work("jobs", { parallel: prng.pick([1, 4, 16]), rate }, async ({ offset }) => {
        await sleep(prng.below(longestMs));
        finished.push(offset);
      });
    }
    for (const count of [10, 60, 110]) {
      await small.reach(() => finished.length >= count);
      await stopNode();
      await wait(prng.pick([0, 1_000, 8_000]));
      await startNode();
    }
    await small.reach(() => finished.length >= JOBS);
    await wait(5_000);
    assert.deepEqual(finished.sort((a, b) => a - b), [...Array(JOBS).keys()], `seed ${seed}`);
    assert.deepEqual(results(), Array(JOBS).fill("accepted"), `seed ${seed}`);
  }
});

Deno.test("a job that is reported as accepted does not run again after a crash", async () => {
  for (const seed of seeds({ gate: 4, long: 40 })) {
    const prng = new Prng(seed);
    const { small, kafka, node, events, sleep, wait, results, startNode } = await startApplication();
    await small.until(kafka.send("jobs", jobs(JOBS)));
    let runs = 0;
    kafka.work("jobs", { parallel: prng.pick([1, 8]) }, () => (runs++, sleep(prng.below(4))));
    for (const count of [30, 80, 130]) {
      await small.reach(() => runs >= count);
      node.crash("process");
      await startNode();
    }
    await wait(20_000);
    const accepted = new Set<string>();
    for (const event of events) {
      if (event.type === "job.started") {
        assert(!accepted.has(event.id), `seed ${seed}: offset ${event.offset}`);
      }
      if (event.type === "job.ended" && event.result === "accepted") accepted.add(event.id);
    }
    assert(runs > JOBS, `seed ${seed}: the crashes have repeated jobs`);
    assert.equal(results().length, runs, `seed ${seed}: each run has one result`);
  }
});

Deno.test("a hanging job does not delay the acknowledgement of an earlier job, and delays a broker shutdown by only 5 s", async () => {
  const { small, kafka, results, wait, stopNode } = await startApplication();
  await small.until(kafka.send("jobs", jobs(2)));
  let runs = 0;
  kafka.work("jobs", {}, () => ++runs === 1 || new Promise(() => {}));
  await small.reach(() => runs === 2);
  await wait(1_100);
  assert.deepEqual(results(), ["accepted"]);
  const startMs = small.nowMs();
  await stopNode();
  assert.equal(Math.round((small.nowMs() - startMs) / 1_000), 5);
});

Deno.test("a broker that can hand over its partitions stops without waiting for running jobs, and the jobs are still accepted", async () => {
  const cluster = new SmallCluster({
    ...SMALL_INTERNAL_TOPICS,
    "min.insync.replicas": 1,
    "share.coordinator.state.topic.min.isr": 1,
  });
  const { small, admin, kafka, results, sleep, stopNode } = await startApplication(cluster);
  await small.createTopic(admin, "jobs");
  await small.until(kafka.send("jobs", jobs(2)));
  let runs = 0;
  kafka.work("jobs", { parallel: 2 }, () => (runs++, sleep(4_000)));
  await small.reach(() => runs === 2);
  await stopNode();
  assert.deepEqual(results(), []);
  await small.reach(() => results().length === 2);
  assert.deepEqual([runs, results()], [2, ["accepted", "accepted"]]);
});
