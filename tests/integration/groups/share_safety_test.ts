/** A queue loses no job and leaves none waiting: Sluice's workers without configs, and what brokers do for them. */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { clientAccess } from "../../../src/package/client/access.ts";
import { connect, connectWith } from "../../../src/package/client/client.ts";
import { bootstrapOf, sharedBroker, startBroker } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { createTopic, freshTopic, readAll, readData, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  newQueue,
  progressOf,
  REJECT,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker({
  configs: { ...SHARE_CONFIGS, "transaction.state.log.num.partitions": 1, "log.cleaner.backoff.ms": 100 },
});
const test = wireTests(shared);
const text = (bytes: Uint8Array | null | undefined) => bytes && new TextDecoder().decode(bytes);
const noise = (length: number) => crypto.getRandomValues(new Uint8Array(length / 2)).toHex();

async function client(options: Parameters<typeof connect>[1] = {}) {
  const warnings: string[] = [];
  const kafka = await connect(bootstrapOf(shared.address), {
    ...options,
    onWarning: (one) => warnings.push(one),
  });
  return Object.assign(kafka, { warnings });
}

/** Runs a worker until its topic has no more jobs. */
async function workOff(address: typeof shared.address, words: readonly string[]): Promise<void> {
  const { code, stderr } = await runCommand([
    "work",
    ...words,
    "-b",
    bootstrapOf(address),
    "--exit",
    "--",
    "true",
  ]);
  assert.equal(code, 0, stderr);
}

test("a share group created by a worker defaults to retry backoff, whole-record dead letters and read_committed", async (wire) => {
  const topic = freshTopic("safe");
  const group = `${topic}-workers`;
  await createTopic(wire, topic);
  await setConfigs(wire, { group }, { "share.delivery.count.limit": 2 });
  await using kafka = await client();
  await assert.rejects(kafka.transaction(topic, async ({ send }) => {
    await send(topic, { value: "aborted" });
    throw new Error("declined");
  }));
  await kafka.send(topic, { value: "bad", headers: { own: "x" } });
  const runs: [unknown, number][] = [];
  kafka.work(topic, {}, ({ value }) => {
    runs.push([value, performance.now()]);
    throw new Error("broken");
  });
  await until(() => runs.length === 2, "two deliveries");
  assert.deepEqual(runs.map(([value]) => value), ["bad", "bad"]);
  assert.ok(runs[1]![1] - runs[0]![1] >= 999, "the retry waits");
  await becomes(async () => (await readAll(wire, { topic: `dlq.${group}` })).length, 1);
  const [{ headers }] = await readAll(wire, { topic: `dlq.${group}` }) as [
    Awaited<ReturnType<typeof readAll>>[number],
  ];
  assert.deepEqual([headers[0]!.key, text(headers.at(-1)!.value)], ["own", "broken"]);
  assert.match(shared.broker.stderr, new RegExp(`gave up on records; they become dead letters.*${group}`));
  assert.deepEqual(kafka.warnings.filter((one) => !one.startsWith("a job")), []);
});

test("a worker gives an existing group a dead-letter topic", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire);
  await commands(shared).run(["group", "reset", group, "--share", "--topic", topic, "--to", "start"]);
  await using kafka = await client();
  await kafka.send(topic, { value: 1 });
  kafka.work(topic, { group }, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 1));
});

test("a worker refuses a dead-letter topic that is missing or compacted", async (wire) => {
  const topic = freshTopic("lost");
  const letters = `dlq.${topic}-chosen`;
  await createTopic(wire, topic);
  await setConfigs(wire, { group: topic }, { "errors.deadletterqueue.topic.name": letters });
  const work = () =>
    runCommand(["work", topic, "-g", topic, "-b", bootstrapOf(shared.address), "--exit", "--", "true"]);
  assert.match((await work()).stderr, /cannot start a worker.* does not exist/);
  const configs = { "errors.deadletterqueue.group.enable": "true", "cleanup.policy": "compact" };
  await createTopic(wire, letters, { configs });
  assert.match((await work()).stderr, /cannot start a worker.* is compacted/);
});

test("concurrent redrives send each job once, and their offsets cannot be deleted", async (wire) => {
  const topic = freshTopic("once");
  const group = `${topic}-workers`;
  await using kafka = await client();
  await kafka.send(topic, [1, 2, 3].map((value) => ({ value })));
  const worker = kafka.work(topic, {}, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 3));
  await worker.close();
  const words = ["-b", bootstrapOf(shared.address)];
  await Promise.all([1, 2, 3].map(() => runCommand(["group", "redrive", group, ...words])));
  assert.match(
    (await runCommand(["group", "delete", `${group}.redrive`, ...words])).stderr,
    /it is deleted with the queue/,
  );
  assert.equal((await kafka.admin.redriveGroup({ group })).sent, 0);
  assert.equal((await runCommand(["consume", topic, "--exit", ...words])).stdout, "1\n2\n3\n1\n2\n3\n");
});

test("redriving a record that was dead-lettered twice restores the headers of its first dead-letter record", async (wire) => {
  const topic = freshTopic("twice");
  const [letters, alerts] = [`dlq.${topic}-workers`, `${topic}-alerts`];
  await createTopic(wire, topic);
  await using kafka = await client();
  await kafka.send(topic, { value: "bad", headers: { own: "x" } });
  const first = kafka.work(topic, {}, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: letters })).length, 1));
  const second = kafka.work(letters, { group: alerts }, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${alerts}` })).length, 1));
  await Promise.all([first.close(), second.close()]);
  await kafka.admin.redriveGroup({ group: alerts });
  const [letter, again] = await readAll(wire, { topic: letters });
  assert.deepEqual(again!.headers, letter!.headers);
});

test("group redrive of a job without headers does not add the headers of another record", async (wire) => {
  const topic = freshTopic("bare");
  const group = `${topic}-workers`;
  await createTopic(wire, topic);
  await using kafka = await client();
  await kafka.send(topic, { value: "tick" });
  const worker = kafka.work(topic, {}, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 1));
  await worker.close();
  await kafka.admin.deleteTopic({ topic });
  await createTopic(wire, topic);
  await kafka.send(topic, { value: "tick", headers: { tenant: "other" } });
  await kafka.admin.redriveGroup({ group });
  assert.deepEqual((await readData(wire, { topic })).map(({ headers }) => headers.length), [1, 0]);
});

test("group redrive resends two identical jobs that failed at the same offset before and after their topic was recreated", async (wire) => {
  const topic = freshTopic("twins");
  const group = `${topic}-workers`;
  await using kafka = await client();
  for (const count of [1, 2]) {
    if (count > 1) await kafka.admin.deleteTopic({ topic });
    await createTopic(wire, topic);
    await using sender = await client();
    await sender.send(topic, { key: "ann", value: "credit" });
    sender.work(topic, {}, ({ reject }) => reject());
    await eventually(async () =>
      assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, count)
    );
  }
  assert.equal((await kafka.admin.redriveGroup({ group })).sent, 2);
  assert.equal((await readData(wire, { topic })).length, 3);
});

for (const limit of ["max.message.bytes", "segment.bytes"]) {
  test(`group redrive resends a job that fits within ${limit} only when compressed with zstd`, async (wire) => {
    const topic = freshTopic("repeating");
    const group = `${topic}-workers`;
    await createTopic(wire, topic, { configs: { "max.message.bytes": "10000000", [limit]: "1048576" } });
    await using kafka = await client({ compression: "zstd" });
    await kafka.send(topic, { value: noise(60_000).repeat(50) });
    const worker = kafka.work(topic, {}, ({ reject }) => reject());
    await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 1));
    await worker.close();
    assert.equal((await kafka.admin.redriveGroup({ group })).sent, 1);
    const [job, again] = await readAll(wire, { topic });
    assert.deepEqual(again!.value, job!.value);
  });
}

test("group redrive warns if dead-letter records would be skipped", async (wire) => {
  const topic = freshTopic("replacing");
  const group = `${topic}-workers`;
  await createTopic(wire, topic, { configs: { "cleanup.policy": "compact" } });
  await using kafka = await client();
  await kafka.send(topic, { key: "k", value: "old" });
  const worker = kafka.work(topic, {}, ({ reject }) => reject());
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 1));
  await worker.close();
  const redrive = async (...words: string[]) =>
    (await commands(shared).run(["group", "redrive", group, ...words])).stderr;
  assert.match(await redrive("--from", "99"), /earlier ones remain for the next redrive/);
  const change = [
    "config",
    "set",
    "--group",
    group,
    "errors.deadletterqueue.topic.name=dlq.other",
    "--dry-run",
  ];
  const warningOfChange = async () =>
    (await runCommand([...change, "-b", bootstrapOf(shared.address)])).stderr;
  assert.match(await warningOfChange(), /no longer listed or sent back/);
  await redrive();
  assert.equal(await warningOfChange(), "");
});

test("a job whose handler calls retryIn and then throws keeps the retry time, with the error as its failure reason", async (wire) => {
  const topic = freshTopic("reason");
  await createTopic(wire, topic);
  await using kafka = await client();
  await kafka.send(topic, { value: 1 });
  kafka.work(topic, {}, ({ retryIn }) => {
    retryIn("1h");
    throw new Error("database is down");
  });
  await eventually(async () => {
    const { jobs: [job] } = await kafka.admin.listJobs({ group: `${topic}-workers` });
    assert.deepEqual(
      [job?.reason, Date.parse(job?.due ?? "") > Date.now() + 3_000_000],
      ["database is down", true],
    );
  });
});

test("group redrive resends an incompressible job that fits within max.message.bytes only without compression", async (wire) => {
  const topic = freshTopic("random");
  const group = `${topic}-workers`;
  await createTopic(wire, topic, { configs: { "max.message.bytes": "60000" } });
  await send(wire, { topic }, [{ value: crypto.getRandomValues(new Uint8Array(59_925)) }]);
  const words = ["-b", bootstrapOf(shared.address)];
  await runCommand(["work", topic, ...words, "--exit", "--", "/bin/sh", "-c", "exit 65"]);
  await eventually(async () => assert.equal((await readAll(wire, { topic: `dlq.${group}` })).length, 1));
  const { code, stderr } = await runCommand(["group", "redrive", group, ...words]);
  assert.deepEqual([code, (await readData(wire, { topic })).length], [0, 2], stderr);
});

test("a share group's lag includes the records of a new partition that no worker has fetched yet", async (wire) => {
  const topic = freshTopic("wider");
  const group = `${topic}-workers`;
  await createTopic(wire, topic);
  const sluice = async (...words: string[]) => (await commands(shared).run(words)).stdout;
  await using kafka = await client();
  await kafka.send(topic, { value: "first" });
  const worker = kafka.work(topic, {}, () => {});
  await eventually(async () =>
    assert.equal((await kafka.admin.describeGroup({ group })).partitions[0]!.lag, 0)
  );
  await worker.close();
  await sluice("topic", "alter", topic, "--partitions", "2");
  await sluice("produce", topic, "-p", "1", "--value", "a", "--value", "b");
  await becomes(async () => (await kafka.admin.describeGroup({ group })).lag, 2);
  assert.match(await sluice("group", "list"), new RegExp(`^${group}\\t.*\\t2$`, "m"));
  await setConfigs(wire, { group }, { "share.auto.offset.reset": "latest" });
  await becomes(async () => (await kafka.admin.describeGroup({ group })).lag, 0);
});

test("a worker warns about a record whose sluice-deliver-at header is not a valid time", async (wire) => {
  const topic = freshTopic("micros");
  await createTopic(wire, topic);
  await using kafka = await client();
  await kafka.send(topic, { value: 1, headers: { "sluice-deliver-at": "1900000000000000" } });
  kafka.work(topic, {}, () => {});
  await until(() => kafka.warnings.length > 0, "a warning");
  assert.match(kafka.warnings[0]!, /invalid due time.*offset 0 of partition 0.*"1900000000000000"/);
});

for (
  const configs of [
    { "cleanup.policy": "compact", "segment.ms": "1" },
    { "retention.ms": "1" },
    { "retention.bytes": "0" },
  ]
) {
  test(`${Object.keys(configs)[0]} deletes a job only after it is finished`, async (wire) => {
    const topic = freshTopic("held");
    const group = `${topic}-workers`;
    await createTopic(wire, topic);
    await using kafka = await client();
    await kafka.send(topic, [{ key: "a", value: "waits", delay: "30d" }, { key: "a", value: "runs" }]);
    const ran: unknown[] = [];
    kafka.work(topic, {}, ({ value }) => ran.push(value));
    await until(() => ran.length === 1, "the job without a delay");
    await setConfigs(wire, { topic }, configs);
    const isKept = async () => {
      await kafka.admin.cleanTopic({ topic });
      return (await runCommand(["consume", topic, "--exit", "-b", bootstrapOf(shared.address)])).stdout
        .includes("waits");
    };
    assert.equal(await isKept(), true);
    const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(shared.address)]);
    assert.match(
      stdout,
      new RegExp(`jobs of ${group}.*unfinished jobs keep the records of ${topic}-0 from offset 0`),
    );
    await kafka.admin.runJobNow({ group, topic, partition: 0, offset: 0 });
    await becomes(isKept, false);
    assert.deepEqual(ran, ["runs", "waits"]);
  });

  test(`${Object.keys(configs)[0]} keeps a delayed job that was sent before the first worker`, async (wire) => {
    const topic = freshTopic("early");
    await createTopic(wire, topic, { configs });
    await using kafka = await client();
    await kafka.send(topic, [{ key: "a", value: "waits", delay: "30d" }, { key: "a", value: "later" }]);
    await sleep(5);
    const { warnings } = await kafka.admin.cleanTopic({ topic });
    assert.match(
      String(warnings),
      /delayed jobs that no worker has received keep|job at offset 0 is not finished/,
    );
    assert.equal((await readData(wire, { topic })).length, 2);
    const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(shared.address)]);
    assert.match(stdout, new RegExp(`jobs in ${topic}.*delayed jobs .* from offset 0.*start a worker`));
  });
}

test("a dry run of a lower retention names the group that keeps the records, and promises no free space", async (wire) => {
  const topic = freshTopic("stopped");
  const group = `${topic}-workers`;
  const sluice = (line: string) => commands(shared).run(line.split(" "));
  await createTopic(wire, topic);
  await send(wire, { topic }, [{ value: "done", timestamp: Date.now() }]);
  await workOff(shared.address, [topic]);
  await send(wire, { topic }, [{ value: "waits", timestamp: Date.now() }]);
  await sleep(5);
  const preview = async () => {
    const { stdout, stderr } = await sluice(`config set retention.ms=1 --topic ${topic} --dry-run`);
    return stdout + stderr;
  };
  const held = await preview();
  assert.match(
    held,
    new RegExp(`unfinished jobs of group "${group}" keep records of "${topic}" beyond the limit`),
  );
  assert.doesNotMatch(held, /frees|unread/);
  await sluice(`group delete ${group}`);
  assert.match(await preview(), /frees about/);
});

Deno.test("a stopped group holds a topic that is created again, until its offsets of that topic are deleted", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  const sluice = (line: string) => commands(broker).output(line);
  await sluice("produce jobs --value old");
  await workOff(broker.address, ["jobs"]);
  await sluice("topic delete jobs --yes");
  // Another topic rewrites the group's list of partitions.
  await sluice("produce other --value x");
  await workOff(broker.address, ["other", "-g", "jobs-workers"]);
  await broker.restart();
  await sluice("group describe jobs-workers");
  await sluice("topic create jobs -c retention.ms=1");
  await sluice("topic create unread -c retention.ms=1");
  const leftIn = async (topic: string) => {
    await sluice(`topic clean ${topic}`);
    return await sluice(`consume ${topic} --exit`);
  };
  for (const topic of ["jobs", "unread"]) await sluice(`produce ${topic} --value new`);
  await becomes(() => leftIn("unread"), "");
  assert.equal(await leftIn("jobs"), "new\n");
  await sluice("group delete jobs-workers --topic jobs");
  assert.equal(await leftIn("jobs"), "");
});

Deno.test("a restart keeps the backoff and the last error of a job", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  const retrying = async () => {
    await using kafka = await connect(bootstrapOf(broker.address));
    const { jobs: [job] } = await kafka.admin.listJobs({ group: "jobs-workers", state: ["retrying"] });
    return { reason: job?.reason, dueMs: Date.parse(job?.due ?? "") };
  };
  {
    await using kafka = await connect(bootstrapOf(broker.address), { onWarning() {} });
    await kafka.send("jobs", { value: 1 });
    kafka.work("jobs", { backoff: "1m" }, () => Promise.reject(new Error("the database is down")));
    await eventually(async () => assert.equal((await retrying()).reason, "the database is down"));
  }
  const before = await retrying();
  await broker.restart();
  const after = await retrying();
  assert.equal(after.reason, before.reason);
  // The time is converted between two clocks.
  assert.ok(Math.abs(after.dueMs - before.dueMs) < 20, `${after.dueMs - before.dueMs} ms later`);
});

Deno.test("retention keeps an unfinished job after a restart of the broker", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  const servers = bootstrapOf(broker.address);
  {
    await using kafka = await connect(servers);
    await kafka.send("jobs", [{ value: "waits", delay: "30d" }, { value: "runs" }]);
    const ran: unknown[] = [];
    kafka.work("jobs", {}, ({ value }) => ran.push(value));
    await until(() => ran.length === 1, "the job without a delay");
  }
  await broker.restart();
  await using kafka = await connect(servers);
  await kafka.admin.describeGroup({ group: "jobs-workers" });
  await runCommand(["config", "set", "retention.ms=1", "--topic", "jobs", "--force", "-b", servers]);
  await kafka.admin.cleanTopic({ topic: "jobs" });
  assert.match((await runCommand(["consume", "jobs", "--exit", "-b", servers])).stdout, /waits/);
  await kafka.admin.runJobNow({ group: "jobs-workers", topic: "jobs", partition: 0, offset: 0 });
});

test("group redrive reports dead-letter records whose original is deleted, and dead-letter records deleted before any redrive", async (wire) => {
  const topic = freshTopic("gone");
  const group = `${topic}-workers`;
  await createTopic(wire, topic);
  await using kafka = await client();
  await kafka.send(topic, { key: "a", value: "lost" });
  const mayEnd = Promise.withResolvers<void>();
  let hasBegun = false;
  kafka.work(topic, {}, async (job) => {
    if (job.value !== "lost") return;
    hasBegun = true;
    await mayEnd.promise;
    job.reject("broken");
  });
  await until(() => hasBegun, "the job");
  // Only a group without Sluice's configs loses a running job.
  await setConfigs(
    wire,
    { group },
    { "share.delayed.delivery.enable": false, "errors.deadletterqueue.whole.record.enable": false },
  );
  await setConfigs(
    wire,
    { topic },
    { "cleanup.policy": "compact", "segment.ms": 1, "min.cleanable.dirty.ratio": 0 },
  );
  await becomes(async () => {
    await kafka.send(topic, { key: "a", value: "later" });
    return (await readAll(wire, { topic })).some(({ offset }) => offset === 0);
  }, false);
  await setConfigs(wire, { group }, { "errors.deadletterqueue.whole.record.enable": true });
  mayEnd.resolve();
  const logged = new RegExp(`a dead letter has no copy.*${group}.*"offset":0`);
  await until(() => logged.test(shared.broker.stderr), "the broker's warning");

  const { sent, gone } = await kafka.admin.redriveGroup({ group, dryRun: true });
  assert.deepEqual({ sent, gone }, { sent: 0, gone: 1 });
  const words = ["-b", bootstrapOf(shared.address)];
  await runCommand(["topic", "trim", `dlq.${group}`, "--before", "end", ...words]);
  const { stderr } = await runCommand(["group", "redrive", group, ...words]);
  assert.match(stderr, /has deleted offset 0 of dlq\..*which no redrive had read/);
});

test("a worker warns when its topic is deleted and recreated", async (wire) => {
  const topic = freshTopic("again");
  await createTopic(wire, topic);
  await using kafka = await client();
  const ran: unknown[] = [];
  kafka.work(topic, {}, ({ value }) => ran.push(value));
  await kafka.send(topic, { value: "old" });
  await until(() => ran.length === 1, "the first job");
  await kafka.admin.deleteTopics({ topics: [topic] });
  await createTopic(wire, topic);
  await until(() => kafka.warnings.some((one) => one.endsWith("deleted and created again")), "a warning");
});

test("a job is retried if its handler throws a value that cannot be converted to a string", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire);
  await using kafka = await client();
  await kafka.send(topic, [{ value: 0 }, { value: 1 }]);
  const thrown = [Object.create(null), Object.assign(new Error(), { message: { status: 500 } })];
  let done = 0;
  kafka.work<number>(topic, { group }, ({ value, deliveryCount }) => {
    if (deliveryCount === 1) throw thrown[value];
    done++;
  });
  await until(() => done === 2, "the retries");
});

test("a worker warns if reject or retryIn is called after the job has ended", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire);
  await using kafka = await client();
  await kafka.send(topic, { value: 1 });
  kafka.work(topic, { group }, (job) => void sleep(1).then(() => [job.reject(), job.retryIn(1)]));
  const late = () => kafka.warnings.filter((one) => one.includes("has no effect after the job has ended"));
  await until(() => late().length === 2, "two warnings");
});

test("a job whose handler calls retryIn is redelivered after that delay instead of the group's backoff", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire, { "share.retry.backoff.ms": 3_600_000 });
  await using kafka = await client();
  await kafka.send(topic, { value: 1 });
  const runsMs: number[] = [];
  kafka.work(topic, { group }, (job) => runsMs.push(performance.now()) === 1 && job.retryIn("300ms"));
  await until(() => runsMs.length === 2, "the retry");
  assert.ok(runsMs[1]! - runsMs[0]! >= 299);
});

test("a worker alternates between the partitions of its topic, including partitions assigned to a busy worker", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire, {}, { partitions: 2 });
  await using kafka = await client();
  const long = Promise.withResolvers<void>();
  const ran: number[] = [];
  let isBusy = false;
  await kafka.send(topic, { value: "long", partition: 0 });
  kafka.work(topic, { group }, () => (isBusy = true) && long.promise);
  await until(() => isBusy, "the long job");
  await kafka.send(topic, [0, 0, 0, 1, 1, 1].map((partition) => ({ value: "short", partition })));
  kafka.work(topic, { group }, ({ partition }) => sleep(5).then(() => ran.push(partition)));
  await until(() => ran.length === 6, "the short jobs").finally(long.resolve);
  assert.deepEqual(ran.slice(0, 4).sort(), [0, 0, 1, 1]);
});

test("a handler that blocks the event loop past share.record.lock.duration.ms causes a warning, and its job is redelivered", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire, { "share.record.lock.duration.ms": 1_000 });
  await using kafka = await client();
  await kafka.send(topic, { value: 1 });
  const aborted: boolean[] = [];
  kafka.work(topic, { group }, (job) => {
    if (job.deliveryCount === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100);
    aborted.push(job.signal.aborted);
  });
  await until(() => aborted.length >= 2, "the second delivery");
  assert.equal(aborted[0], true);
  assert.match(kafka.warnings.join("\n"), /lost the lock on a record.*the event loop was blocked/);
});

test("a worker is warned about jobs that were deleted before they finished", async (wire) => {
  const { topic, groupId: group } = await newQueue(wire);
  await using kafka = await client();
  await kafka.send(topic, [{ value: "later", delay: "1h" }, { value: "now" }]);
  let hasRun = false;
  kafka.work(topic, { group }, () => hasRun = true);
  await until(() => hasRun, "the first job");
  const { code } = await runCommand([
    "topic",
    "trim",
    topic,
    "--before",
    "1",
    "-b",
    bootstrapOf(shared.address),
  ]);
  assert.equal(code, 0);
  await until(
    () => kafka.warnings.some((one) => /were deleted.*up to 1 unfinished/.test(one)),
    "the warning",
  );
});

test("a delayed record's delivery time is based on the broker's clock", async (wire) => {
  const topic = freshTopic();
  await createTopic(wire, topic, { configs: { "retention.ms": "60000" } });
  const warnings: string[] = [];
  const access = await clientAccess(bootstrapOf(shared.address), { onWarning: (one) => warnings.push(one) });
  const { clock } = access.cluster;
  const late = Object.assign(Object.create(clock), { wallMs: () => clock.wallMs() - 3_600_000 });
  await using kafka = await connectWith({ ...access, cluster: { ...access.cluster, clock: late } }, {});
  await kafka.send(topic, { value: 1, delay: "30s", timestamp: Date.now() });
  const [record] = await readAll(wire, { topic });
  assert.ok(Math.abs(Number(text(record!.headers[0]!.value)) - Date.now()) < 600_000);
  assert.equal(warnings.length, 0);
});

test("a ShareFetch limited to one record returns only that record's bytes, not the whole 2,000-record batch", async (wire) => {
  const queue = await newQueue(wire);
  await send(wire, queue, Array.from({ length: 2_000 }, () => noise(80)));
  const member = new ShareMember(wire, queue);
  const strict = { maxRecords: 1, shareAcquireMode: 1 };
  assert.deepEqual(await member.take(strict), ["0-0#1"]);
  const { responses } = await member.fetchOnce({ ...strict, acknowledge: [[0, 0, ACCEPT]] });
  const { records, acquiredRecords } = responses[0]!.partitions[0]!;
  assert.deepEqual([acquiredRecords[0]!.firstOffset, records!.length < 200], [1, true]);
});

for (const kind of ["whole", "copy"]) {
  test(`a large dead-letter record is compressed, and a record still too large does not block other dead-letter records (${kind})`, async (wire) => {
    const letters = `dlq.${freshTopic()}`;
    const configs = { "errors.deadletterqueue.group.enable": "true", "max.message.bytes": "5000" };
    await createTopic(wire, letters, { configs });
    const queue = await newQueue(wire, {
      "errors.deadletterqueue.topic.name": letters,
      [`errors.deadletterqueue.${kind}.record.enable`]: true,
    });
    await send(wire, queue, [noise(40_000), "x".repeat(40_000), "small"]);
    const member = new ShareMember(wire, queue);
    await member.take();
    await member.acknowledge([[0, 2, REJECT]]);
    const sizes = async () =>
      (await readAll(wire, { topic: letters })).map(({ value }) => value?.length ?? null);
    await becomes(
      async () => JSON.stringify(await sizes()),
      kind === "copy" ? "[null,40000,5]" : "[40000,5]",
    );
    await becomes(async () => (await progressOf(wire, queue))[1], kind === "copy" ? 0 : 1);
    const logged = new RegExp(`a dead letter is too large.*${queue.groupId}`);
    await until(() => logged.test(shared.broker.stderr), "the broker's warning");
  });

  const refusals = {
    "segment.bytes": { "segment.bytes": "1048576", "max.message.bytes": "5000000" },
    compaction: { "cleanup.policy": "compact" },
  };
  for (const [what, configs] of Object.entries(refusals)) {
    test(`${what} of the dead-letter topic loses no dead-letter record that the topic would accept individually (${kind})`, async (wire) => {
      const letters = `dlq.${freshTopic()}`;
      await createTopic(wire, letters, {
        configs: { "errors.deadletterqueue.group.enable": "true", ...configs },
      });
      const queue = await newQueue(wire, {
        "errors.deadletterqueue.topic.name": letters,
        [`errors.deadletterqueue.${kind}.record.enable`]: true,
      });
      const value = "x".repeat(what === "compaction" ? 1 : 400_000);
      for (const key of ["a", "b", null, "c"]) await send(wire, queue, [{ key, value }]);
      const member = new ShareMember(wire, queue);
      await member.take({ maxBytes: 2_000_000 });
      assert.equal(await member.acknowledge([[0, 3, REJECT]]), "NONE");
      await becomes(
        async () => (await readAll(wire, { topic: letters })).map(({ key }) => text(key) ?? "none").join(),
        what === "compaction" ? "a,b,c" : "a,b,none,c",
      );
    });
  }
}

test("group redrive fails and resends no records if it cannot commit its offset in the dead-letter topic", async (wire) => {
  const topic = freshTopic("unstored");
  const group = `${topic}-workers`;
  await using kafka = await client();
  await kafka.send(topic, { value: "job" });
  const worker = kafka.work(topic, {}, (job) => job.reject("bad"));
  await becomes(async () => (await kafka.admin.listJobs({ group, state: ["dead"] })).jobs.length, 1);
  await worker.close();
  let isMember = false;
  const reader = kafka.work(topic, { group: `${group}.redrive` }, () => isMember = true);
  await until(() => isMember, "a share group with the name of the redrive's group");
  await reader.close();
  await assert.rejects(
    kafka.admin.redriveGroup({ group }),
    /cannot commit the offset of .* for group/,
  );
  assert.equal((await readAll(wire, { topic })).length, 1);
});
