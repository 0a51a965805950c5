/** A service written with `sluice/client`, through the restarts, freezes, bursts and quiet hours of an ordinary day. */

import assert from "node:assert/strict";
import { silentLogger } from "../../src/common/core/logger.ts";
import type { ClientAccess } from "../../src/package/client/access.ts";
import { connectWith } from "../../src/package/client/client.ts";
import type { ClientEvent, Job, WorkOptions } from "../../src/package/client/index.d.cts";
import type { Connection, Network } from "../../src/common/platform/network/network.ts";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { SmallCluster } from "./small_cluster.ts";

const numbers = (length: number) => Array.from({ length }, (_, index) => index);

/** The topic `jobs` is led by node 3. One replica is enough for a write, so that either broker may stop. */
async function newService() {
  const small = new SmallCluster({
    "min.insync.replicas": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "transactional.id.expiration.ms": 20_000,
    "transaction.remove.expired.transaction.cleanup.interval.ms": 1_000,
  });
  const { world, cluster } = small;
  const admin = await small.start();
  await small.createTopic(admin, "jobs");
  const [warnings, events]: [string[], ClientEvent[]] = [[], []];
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  let hosts = 0;
  async function connect(through = (network: Network) => network) {
    const { platform } = world.addMachine(`10.0.3.${++hosts}`).boot();
    const timeouts = { requestTimeoutMs: 30_000, connectTimeoutMs: 10_000 };
    const options = {
      ...platform,
      network: through(platform.network),
      ...timeouts,
      logger,
      clientId: "app",
      softwareVersion: "1",
    };
    const access = {
      cluster: { ...options, bootstrap: cluster.addresses },
      settings: {} as ClientAccess["settings"],
    };
    const kafka = await small.until(connectWith(access, { onEvent: (event) => events.push(event) }));
    return { kafka, sleep: (ms: number) => platform.timers.sleep(ms) };
  }
  const { kafka } = await connect();
  const runs: { readonly job: Job<number>; readonly atMs: number }[] = [];
  return {
    small,
    admin,
    kafka,
    warnings,
    events,
    runs,
    connect,
    wait: (ms: number) => world.runFor(ms * 1000),
    send: (topic: string, values: readonly number[]) =>
      small.until(kafka.send(topic, values.map((value) => ({ key: `k${value % 8}`, value })))),
    values: () => runs.map(({ job }) => job.value),
    /** Starts a worker on a machine of its own. `handle` returns how long the job takes. */
    async work(
      topics: string | string[],
      options: WorkOptions<number>,
      handle: (job: Job<number>) => number | void,
    ) {
      const { kafka, sleep } = await connect();
      const worker = kafka.work<number>(topics, options, async (job) => {
        runs.push({ job, atMs: small.nowMs() });
        await sleep(handle(job) ?? 0);
      });
      return { kafka, worker };
    },
  };
}

type Service = Awaited<ReturnType<typeof newService>>;

const moveTo = ({ small, admin }: Service, replicas: number[]) =>
  small.until(admin.send(alterPartitionReassignments, {
    timeoutMs: 5000,
    topics: [{ name: "jobs", partitions: [{ partitionIndex: 0, replicas }] }],
  }));

const PLANNED: Readonly<Record<string, (service: Service) => unknown>> = {
  "its leader stops": ({ small }) => small.cluster.node(3)!.stop(),
  "it moves to another broker": (service) => moveTo(service, [2]),
  "it loses a follower": (service) => moveTo(service, [3]),
  "it moves away and back": async (service) => {
    await moveTo(service, [2]);
    await service.wait(1000);
    await moveTo(service, [3]);
  },
};

for (const [name, change] of Object.entries(PLANNED)) {
  Deno.test(`workers sharing a partition run each job exactly once when ${name}`, async () => {
    const service = await newService();
    const { small, runs, send, wait, work, values, warnings } = service;
    const JOBS = 400;
    await send("jobs", numbers(JOBS));
    // The first worker has no free slot for longer than a lock lasts. The others acknowledge all the time.
    await work("jobs", { parallel: 2 }, ({ value }) => value < 2 ? 45_000 : 10);
    await small.reach(() => runs.length === 2);
    for (const parallel of [1, 5]) {
      await work("jobs", { parallel }, ({ value }) => value % 50 === 0 ? 3000 : 20);
    }
    await small.reach(() => runs.length > JOBS / 4);
    await change(service);
    await wait(90_000);
    assert.deepEqual(values().sort((a, b) => a - b), numbers(JOBS));
    assert.deepEqual(runs.filter(({ job }) => job.deliveryCount > 1), []);
    assert.deepEqual(warnings.filter((text) => /lock|acknowledge|session/.test(text)), []);
  });
}

Deno.test("with share.key.order.enable, a job that keeps running across a leader change still blocks later jobs with its key", async () => {
  const service = await newService();
  const { small, kafka, runs, send, wait, work, values } = service;
  await small.until(
    kafka.admin.alterGroupConfigs({ group: "jobs-workers", configs: { "share.key.order.enable": "true" } }),
  );
  await send("jobs", [0, 8, 1]);
  await work("jobs", { parallel: 4 }, ({ value }) => value === 0 ? 20_000 : 0);
  await small.reach(() => runs.length === 2);
  await moveTo(service, [2]);
  await wait(15_000);
  assert.deepEqual(values(), [0, 1]);
  await wait(10_000);
  assert.deepEqual(values(), [0, 1, 8]);
});

const VANISHINGS: Readonly<Record<string, (service: Service) => void>> = {
  freezes: ({ small }) =>
    small.cluster.node(3)!.machine.life!.pauseUntil(small.world.scheduler.nowUs + 3600e6),
  "loses its power": ({ small }) => small.cluster.node(3)!.crash("power"),
};

for (const [name, vanish] of Object.entries(VANISHINGS)) {
  Deno.test(`within 10 s, a client's sends, consumers and workers switch away from a broker that ${name}`, async () => {
    const service = await newService();
    const { small, kafka, connect, runs, send, wait, work } = service;
    const read: unknown[] = [];
    await send("jobs", [0]);
    await work("jobs", {}, () => {});
    void kafka.consume("jobs", { group: "readers" }).each(({ value }) => read.push(value));
    const [{ kafka: operator }, { kafka: newcomer }] = [await connect(), await connect()];
    const describe = () => operator.admin.describeTopic({ topic: "jobs" });
    await small.until(describe());
    await small.reach(() => runs.length === 1 && read.length === 1);
    await wait(1000);
    vanish(service);
    const startMs = small.nowMs();
    await small.until(
      Promise.all([describe(), ...[kafka, newcomer].map((one) => one.send("jobs", { value: 1 }))]),
    );
    await small.reach(() => runs.length === 3 && read.length === 3);
    assert(small.nowMs() - startMs < 10_000, `after ${small.nowMs() - startMs} ms`);
  });
}

Deno.test("a rolling restart causes no client warning in an application that produces, consumes and runs a worker", async () => {
  const { small, kafka, runs, send, wait, warnings, work } = await newService();
  await send("jobs", [0]);
  await work("jobs", {}, () => {});
  void kafka.consume("jobs", { group: "readers" }).each(() => {});
  await wait(10_000);
  warnings.length = 0;
  for (const broker of small.cluster.nodes.slice(1)) {
    void broker.stop();
    for (const value of numbers(50)) await send("jobs", [value]).then(() => wait(100));
    broker.start();
    await wait(20_000);
  }
  assert.deepEqual([runs.length, warnings], [101, []]);
});

Deno.test("a worker closes within seconds when all brokers are down", async () => {
  const { small, runs, send, wait, work } = await newService();
  await send("jobs", [0]);
  const { worker } = await work("jobs", {}, () => {});
  await small.reach(() => runs.length === 1);
  await wait(1000);
  for (const node of small.cluster.nodes) node.crash("process");
  await wait(10_000);
  const startMs = small.nowMs();
  await small.until(worker.close());
  assert(small.nowMs() - startMs < 3000, `after ${small.nowMs() - startMs} ms`);
});

Deno.test("a send succeeds within 8 s on a new connection after a NAT has silently dropped the old connection", async () => {
  const { small, connect, events, wait } = await newService();
  const opened: Connection[] = [];
  const { kafka } = await connect((network) => ({
    listen: (...args) => network.listen(...args),
    connect: (...args) => network.connect(...args).then((one) => (opened.push(one), one)),
  }));
  const send = () => small.until(kafka.send("jobs", { value: 0 }));
  await send();
  await wait(240_000);
  await send();
  assert.equal(events.length, 0);
  await wait(240_000);
  for (const one of opened) Object.assign(one, { write: () => Promise.resolve(), writeNow: () => 0 });
  const startMs = small.nowMs();
  await send();
  assert(small.nowMs() - startMs < 8000, `after ${small.nowMs() - startMs} ms`);
  assert.equal(events[0]!.type, "connection.lost");
});

Deno.test("a worker on two topics takes jobs from the first topic ahead of the second's backlog, and then resumes the backlog", async () => {
  const { small, admin, runs, send, wait, work, values } = await newService();
  await small.createTopic(admin, "urgent");
  await send("jobs", numbers(100));
  await send("urgent", [1000, 1001]);
  await work(["urgent", "jobs"], {}, () => 200);
  await small.reach(() => runs.length === 10);
  assert.deepEqual(values().slice(0, 3), [1000, 1001, 0]);
  await send("urgent", [1002, 1003, 1004]);
  await wait(100 * 210);
  assert.deepEqual(values().slice(10, 14), [1002, 1003, 1004, 8]);
  assert.equal(runs.length, 105);
});

Deno.test("a worker limited to 5 jobs per 2 s starts jobs at that rate, neither faster nor noticeably slower", async () => {
  const { small, runs, send, work } = await newService();
  await send("jobs", numbers(50));
  await work("jobs", { parallel: 20, rate: { jobs: 5, per: "2s" } }, ({ value }) => value * 10);
  await small.reach(() => runs.length === 50);
  const periodsMs = runs.slice(5).map(({ atMs }, index) => atMs - runs[index]!.atMs);
  assert.deepEqual(periodsMs.filter((ms) => ms < 1999 || ms > 2200), []);
  assert(runs.every(({ job }) => job.deliveryCount === 1));
});

Deno.test("a paused worker starts no job, raises no delivery count and stays healthy", async () => {
  const { small, runs, send, wait, work } = await newService();
  await send("jobs", [0]);
  const { kafka, worker } = await work("jobs", { parallel: 4 }, () => {});
  await small.reach(() => runs.length === 1);
  await wait(100);
  worker.pause();
  await send("jobs", [1, 2]);
  await wait(70_000);
  assert.deepEqual([runs.length, kafka.health().ok], [1, true]);
  worker.resume();
  await wait(1000);
  assert.deepEqual(runs.map(({ job }) => job.deliveryCount), [1, 1, 1]);
});

Deno.test("a postponed job runs again after its delay with the same id and delivery count, and does not block other jobs", async () => {
  const { small, runs, send, work, values } = await newService();
  await send("jobs", [0, 1]);
  await work("jobs", { attempts: 1 }, (job) => {
    if (job.value === 0 && runs.length < 8) job.postpone("3s");
  });
  await small.reach(() => runs.length === 8);
  assert.deepEqual(values(), [0, 1, 0, 0, 0, 0, 0, 0]);
  assert(runs[3]!.atMs - runs[2]!.atMs >= 2999);
  assert.equal(new Set(runs.map(({ job }) => `${job.id} ${job.deliveryCount}`)).size, 2);
});

for (const attempts of [1, 120]) {
  Deno.test(`a failing job gets ${attempts} attempts with exponential backoff, and its dead-letter record states the error and its cause`, async () => {
    const { small, kafka, events, runs, send, wait, work } = await newService();
    const error = new Error("fetch failed", { cause: new Error("connection refused") });
    await send("jobs", [0]);
    await work("jobs", { attempts, backoff: 50, maxBackoff: "200ms" }, () => {
      throw error;
    });
    await small.reach(() => runs.length === attempts);
    await wait(5000);
    const pausesMs = runs.slice(1).map(({ atMs }, index) => Math.floor((atMs - runs[index]!.atMs) / 50) * 50);
    assert.deepEqual(pausesMs, numbers(attempts - 1).map((index) => Math.min(50 * 2 ** index, 200)));
    const failures = events.filter((event) => event.type === "job.failed");
    assert.deepEqual(
      failures.map(({ final }) => final),
      numbers(attempts).map((index) => index === attempts - 1),
    );
    assert.equal(failures[0]!.error, error);
    const { value } = await small.until(kafka.consume("dlq.jobs-workers")[Symbol.asyncIterator]().next());
    assert.equal(value.headers["__dlq.errors.reason"], "fetch failed; caused by: connection refused");
  });
}

Deno.test("a job whose delay is a future Date runs at that time, a past Date runs at once, and an invalid Date is rejected", async () => {
  const { small, kafka, runs, work, values } = await newService();
  const dueMs = small.nowMs() + 20_000;
  await small.until(kafka.send("jobs", [dueMs, 0].map((ms, value) => ({ value, delay: new Date(ms) }))));
  await assert.rejects(kafka.send("jobs", { value: 2, delay: new Date(NaN) }), /invalid date/);
  await work("jobs", {}, () => {});
  await small.reach(() => runs.length === 2);
  assert.deepEqual(values(), [1, 0]);
  assert(Math.abs(runs[1]!.atMs - dueMs) < 1500);
});

Deno.test("resending a worker's job assigns a new timestamp, while resending a consumed record keeps the original timestamp", async () => {
  const { small, kafka, runs, work } = await newService();
  const timestamp = small.nowMs() - 3_600_000;
  await small.until(kafka.send("jobs", { value: 0, timestamp }));
  const { kafka: own } = await work("jobs", {}, () => {});
  await small.reach(() => runs.length === 1);
  await small.until(own.send("jobs", { ...runs[0]!.job }));
  const { value: read } = await small.until(kafka.consume("jobs")[Symbol.asyncIterator]().next());
  await small.until(kafka.send("jobs", read));
  await small.reach(() => runs.length === 3);
  assert.deepEqual(runs.map(({ job }) => job.timestamp === timestamp), [true, false, true]);
});

Deno.test("a transaction succeeds without a warning after its transactional id has expired on the coordinator", async () => {
  const { small, kafka, wait, warnings } = await newService();
  const run = () => small.until(kafka.transaction("billing", ({ send }) => send("jobs", { value: 0 })));
  await run();
  await wait(40_000);
  assert.deepEqual((await small.until(kafka.admin.listTransactions({}))).transactions, []);
  await run();
  assert.deepEqual(warnings, []);
});

Deno.test("a worker and a consumer resume after a broker outage, during which health() reports them as stalled", async () => {
  const { small, kafka, events, runs, send, wait } = await newService();
  const [read, failures]: [string[], unknown[]] = [[], []];
  const consume = (group: string, outageTimeout?: number) =>
    kafka.consume("jobs", { group, outageTimeout }).each(({ value }) => value === 1 && read.push(group))
      .catch(({ code, retriable }) => failures.push([group, code, retriable]));
  const brokers = small.cluster.nodes.slice(1);
  void consume("early", Infinity);
  await send("jobs", [0]);
  void consume("usual");
  await wait(70_000);
  assert.deepEqual(kafka.health(), { ok: true, stalled: [] });
  assert.deepEqual(events.map(({ type }) => type), ["partitions.assigned", "partitions.assigned"]);
  for (const broker of brokers) broker.crash("process");
  void consume("late", Infinity);
  kafka.work<number>("jobs", {}, (job) => runs.push({ job, atMs: 0 }));
  await wait(180_000);
  kafka.send("jobs", { value: 0 }).catch(() => {});
  await wait(61_000);
  const { ok, stalled } = kafka.health();
  assert.deepEqual(
    [ok, ...stalled.map(({ part, error }) => error === undefined ? part : `failed ${part}`)],
    [false, "send", "consumer", "consumer", "worker", "failed consumer"],
  );
  assert(events.some(({ type }) => type === "connection.lost"));
  for (const broker of brokers) broker.start();
  await small.reach(() => small.cluster.areUp);
  await send("jobs", [1]);
  await small.reach(() => runs.length > 0 && read.length >= 2);
  assert.equal(kafka.health().stalled.length, 1, "the consumer that gave up is still missing");
  void consume("usual");
  assert.deepEqual([kafka.health().ok, failures], [true, [["usual", "NETWORK_EXCEPTION", true]]]);
});

Deno.test("health() turns unhealthy after consecutive failed sends, and healthy again after a successful send", async () => {
  const { small, kafka, send, wait } = await newService();
  await send("jobs", [0]);
  const brokers = small.cluster.nodes.slice(1);
  for (const broker of brokers) broker.crash("process");
  const healthy = [];
  for (const value of numbers(4)) {
    const impatience = new AbortController();
    const sent = assert.rejects(kafka.send("jobs", { value }, { signal: impatience.signal }));
    await wait(25_000);
    healthy.push(kafka.health().ok);
    impatience.abort();
    await small.until(sent);
  }
  assert.deepEqual([...healthy, kafka.health().ok], [true, true, false, false, true]);
  for (const broker of brokers) broker.start();
  await send("jobs", [1]);
  const next = send("jobs", [2]);
  assert.equal(kafka.health().ok, true);
  await next;
});

Deno.test("health() reports a worker as stalled once its job has run for longer than stalledAfter", async () => {
  const { small, runs, send, wait, work } = await newService();
  await send("jobs", [0]);
  const { kafka } = await work("jobs", {}, () => 3_600_000);
  await small.reach(() => runs.length === 1);
  await wait(11_000);
  assert.equal(kafka.health().ok, true);
  assert.deepEqual(kafka.health({ stalledAfter: "10s" }).stalled.map(({ topics }) => topics), [["jobs"]]);
});

Deno.test("both a starting worker and the doctor command warn about a job topic with replication factor 1", async () => {
  const { small, kafka, warnings, runs, send, work } = await newService();
  await small.until(kafka.admin.createTopic({ topic: "mails", replicationFactor: 1 }));
  await send("mails", [0]);
  await work(["jobs", "mails"], {}, () => {});
  await small.reach(() => runs.length === 1);
  assert.deepEqual(warnings, ["one disk failure would destroy the jobs"]);
  const { findings } = await small.until(kafka.admin.checkCluster({}));
  assert.match(findings.find(({ check }) => check === "replicas")!.detail, /: dlq.mails-workers, mails;/);
});

Deno.test("a client with a new transactional id for each order warns once, and forgets the oldest expired ids", async () => {
  const { small, kafka, connect, warnings, wait } = await newService();
  const order = (id: number, client = kafka) =>
    client.transaction(`order-${id}`, ({ send }) => send("jobs", { value: id }));
  await small.until(order(0));
  await small.until(Promise.all(numbers(1_000).map((id) => kafka.transaction(`idle-${id}`, () => {}))));
  await small.until(order(1));
  await wait(25_000);
  await small.until(order(2));
  assert.equal(warnings.filter((text) => text.includes("transactional ids")).length, 1);
  // Only a client that remembers an id notices that it has another owner.
  const other = await connect();
  for (const id of [0, 1]) await small.until(order(id, other.kafka));
  const results = await small.until(Promise.allSettled([order(0), order(1)]));
  assert.deepEqual(results.map(({ status }) => status), ["fulfilled", "rejected"]);
});
