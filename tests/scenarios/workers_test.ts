/** Workers in situations that need exact timing: locks and groups that go unannounced, power cuts, slow closes. */

import assert from "node:assert/strict";
import { listJobs } from "../../src/tools/admin/groups/jobs.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { fetchOnce } from "../../src/client/consumer/fetch_once.ts";
import { CoordinatorClient } from "../../src/client/group/coordinator_client.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { storeRecords } from "../../src/client/producer/store_records.ts";
import { ShareWorker, type WorkerOptions } from "../../src/client/share/worker.ts";
import { nameOf } from "../../src/engine/coordinator/share/state_requests.ts";
import { partitionForName } from "../../src/common/core/bytes/java_hash.ts";
import { sum } from "../../src/common/core/collections/lists.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { SHARE_STATE_TOPIC } from "../../src/common/core/topic_names.ts";
import type { ClientAccess } from "../../src/package/client/access.ts";
import { connectWith } from "../../src/package/client/client.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { deleteGroups } from "../../src/common/protocol/messages/42_delete_groups.ts";
import { deleteShareGroupState } from "../../src/common/protocol/messages/86_delete_share_group_state.ts";
import { SmallCluster } from "./small_cluster.ts";

const LOCK_MS = 30_000;

async function newQueue() {
  const small = new SmallCluster();
  const { world, cluster } = small;
  const admin = await small.start();
  await small.createTopic(admin, "jobs");
  const connect = (host: string) => {
    const { life, platform } = world.addMachine(host).boot();
    const options = {
      clientId: host,
      softwareVersion: "1",
      requestTimeoutMs: 2 * LOCK_MS,
      logger: silentLogger,
    };
    return {
      life,
      client: new Cluster({ ...platform, ...options, connectTimeoutMs: 5000, bootstrap: cluster.addresses }),
    };
  };
  const producer = new Producer(connect("10.0.2.1").client, {});
  return {
    small,
    connect,
    wait: (ms: number) => world.runFor(ms * 1000),
    send: (length = 1) =>
      small.until(
        storeRecords(
          producer,
          "jobs",
          Array.from({ length }, () => ({ key: null, value: new Uint8Array(1) })),
        ),
      ),
    work(host: string, handle: WorkerOptions["handle"]) {
      const { life, client } = connect(host);
      void new ShareWorker(client, { topic: "jobs", parallel: 1, stopsWhenEmpty: false, handle }).run();
      return life;
    },
  };
}

Deno.test("a worker that was frozen during a fetch does not start a job that another worker has finished", async () => {
  const { small, wait, send, work } = await newQueue();
  const runs: string[] = [];
  const start = (host: string) =>
    work(host, ({ deliveryCount }) => {
      runs.push(`delivery ${deliveryCount} on ${host}`);
      return Promise.resolve({ type: "accept" });
    });
  const frozen = start("10.0.3.1");
  await send();
  await small.reach(() => runs.length === 1);
  await wait(100);
  frozen.pauseUntil(small.world.scheduler.nowUs + 1500 * LOCK_MS);
  await send();
  start("10.0.3.2");
  await wait(1.7 * LOCK_MS);
  assert.deepEqual(runs.slice(1), ["delivery 2 on 10.0.3.2"]);
});

Deno.test("a running job is aborted at its next lock renewal after the partition's leader has crashed", async () => {
  const { small, wait, send, work } = await newQueue();
  const signals: AbortSignal[] = [];
  const start = (host: string) =>
    work(host, (_, { signal }) => {
      signals.push(signal);
      return new Promise(() => {});
    });
  start("10.0.3.1");
  await send();
  await small.reach(() => signals.length === 1);
  start("10.0.3.2");
  const leader = small.cluster.node(3)!;
  leader.crash("process");
  leader.start();
  await wait(LOCK_MS / 2);
  assert.deepEqual(signals.map(({ aborted }) => aborted), [true, false]);
});

Deno.test("a worker rejoins its share group if the group was deleted while the worker was frozen", async () => {
  const { small, connect, wait, send, work } = await newQueue();
  const offsets: number[] = [];
  const frozen = work(
    "10.0.3.1",
    ({ offset }) => (offsets.push(offset), Promise.resolve({ type: "accept" })),
  );
  await send();
  await small.reach(() => offsets.length === 1);
  frozen.pauseUntil(small.world.scheduler.nowUs + 52e6);
  await wait(50_000);
  const coordinator = new CoordinatorClient(connect("10.0.2.2").client, "jobs-workers");
  const { results } = await small.until(coordinator.ask(deleteGroups, { groupsNames: ["jobs-workers"] }));
  assert.equal(results[0]!.errorCode, ErrorCode.NONE);
  await wait(10_000);
  await send();
  await small.reach(() => offsets.includes(1));
});

Deno.test("a power failure on all brokers loses no dead-letter record", async () => {
  const { small, connect, wait, send, work } = await newQueue();
  const LETTERS = 5;
  let rejected = 0;
  const worker = work("10.0.3.1", () => (rejected++, Promise.resolve({ type: "reject", reason: "bad" })));
  for (let count = 1; count <= LETTERS; count++) {
    await send();
    await small.reach(() => rejected === count);
    await wait(300);
  }
  // Without a worker, no job can get a second letter.
  worker.pauseUntil(small.world.scheduler.nowUs + 3600e6);
  const brokers = small.cluster.nodes.slice(1);
  for (const broker of brokers) broker.crash("power");
  for (const broker of brokers) broker.start();
  await small.reach(() => small.cluster.areUp);
  await wait(5000);
  const { highWatermark } = await small.until(fetchOnce(
    connect("10.0.2.2").client,
    { topic: "dlq.jobs-workers", partition: 0 },
    { offset: 0, maxBytes: 100_000, isolation: "read_uncommitted" },
  ));
  assert.equal(highWatermark, LETTERS);
});

Deno.test("200 quickly accepted jobs take fewer than 67 share state writes, and none of the jobs runs again after all brokers crash", async () => {
  const { small, wait, send, work } = await newQueue();
  const JOBS = 200;
  const writes = () =>
    Math.max(
      ...small.cluster.nodes.map(({ partitions }) =>
        sum(partitions.filter(({ topic }) => topic === SHARE_STATE_TOPIC).map(({ log }) => log.logEndOffset))
      ),
    );
  await send(JOBS + 1);
  const runs: number[] = [];
  const start = (host: string) =>
    work(host, ({ offset }) => {
      runs.push(offset);
      return offset < JOBS ? Promise.resolve({ type: "accept" }) : new Promise(() => {});
    });
  const first = start("10.0.3.1");
  await small.reach(() => runs.length > JOBS);
  await wait(100);
  assert.ok(writes() < JOBS / 3, `${writes()} writes for ${JOBS} jobs`);
  first.pauseUntil(small.world.scheduler.nowUs + 3600e6);
  for (const broker of small.cluster.nodes.slice(1)) broker.crash("process"), broker.start();
  start("10.0.3.2");
  await small.reach(() => runs.length > JOBS + 1);
  assert.deepEqual(runs.slice(JOBS), [JOBS, JOBS]);
});

Deno.test("a worker warns when close() is blocked by a running job that itself awaits close()", async () => {
  const { small, connect, wait, send } = await newQueue();
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const cluster = { ...connect("10.0.3.1").client.options, logger };
  const kafka = await small.until(connectWith({ cluster, settings: {} as ClientAccess["settings"] }, {}));
  const closed = Promise.withResolvers<void>();
  let isRunning = false;
  const worker = kafka.work("jobs", { value: "bytes" }, () => (isRunning = true, closed.promise));
  await send();
  await small.reach(() => isRunning);
  closed.resolve(worker.close());
  await wait(29_000);
  assert.deepEqual(warnings, []);
  await wait(2000);
  assert.deepEqual(warnings, ["a closing worker is still waiting for its running jobs"]);
});

Deno.test("the dead-letter topic gets as many replicas as the job topic, although a broker is down", async () => {
  const { small, wait, work } = await newQueue();
  const down = small.cluster.nodes[1]!;
  down.crash("process");
  await wait(5000);
  work("10.0.3.1", () => Promise.resolve({ type: "accept" }));
  await wait(5000);
  down.start();
  await small.reach(() => down.partitions.some(({ topic }) => topic === "dlq.jobs-workers"));
});

for (const when of ["before a fetch", "before an acknowledgement"]) {
  Deno.test(`a share group whose share state is lost ${when} delivers its jobs again`, async () => {
    const { small, wait, send, work } = await newQueue();
    const runs: number[] = [];
    const running = Promise.withResolvers<void>();
    work("10.0.3.1", async ({ offset }) => {
      runs.push(offset);
      if (offset === 1) await running.promise;
      return { type: "accept" };
    });
    await send(2);
    await small.reach(() => runs.length === 2);
    if (when === "before a fetch") running.resolve();
    await wait(1000);
    const partitions = small.cluster.nodes.flatMap(({ partitions }) => partitions);
    const { topicId } = partitions.find(({ topic }) => topic === "jobs")!;
    const name = nameOf({ groupId: "jobs-workers", topicId, partition: 0 });
    const states = partitions.filter(({ topic, isLeader }) => topic === SHARE_STATE_TOPIC && isLeader);
    const { localId } = states.find(({ index }) => index === partitionForName(name, states.length))!;
    const link = await small.connect(localId);
    const topics = [{ topicId, partitions: [{ partition: 0 }] }];
    await small.until(link.send(deleteShareGroupState, { groupId: "jobs-workers", topics }));
    if (when === "before a fetch") {
      for (const broker of small.cluster.nodes.slice(1)) broker.crash("process"), broker.start();
    }
    running.resolve();
    await send();
    await small.reach(() => runs.filter((offset) => offset === 0).length === 2 && runs.includes(2));
  });
}

Deno.test("listJobs returns each job exactly once while jobs fail, wait for a retry and are dead-lettered", async () => {
  const { small, connect, send, work } = await newQueue();
  const JOBS = 40;
  await send(JOBS);
  let runs = 0;
  work("10.0.3.1", () => Promise.resolve({ type: "release", reason: "no", retryAfterMs: 20 + runs++ % 50 }));
  await small.reach(() => runs > 0);
  const { client } = connect("10.0.2.2");
  for (let dead = 0; dead < JOBS;) {
    const { jobs } = await small.until(listJobs.run(client, { group: "jobs-workers" }));
    assert.deepEqual(jobs.map(({ offset }) => offset).sort((a, b) => a - b), [...Array(JOBS).keys()]);
    dead = jobs.filter(({ state }) => state === "dead").length;
  }
});
