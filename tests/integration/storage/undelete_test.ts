/** `topic undelete`, the space of deleted topics, and `deletion.protection`. */

import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { EARLIEST_LOCAL } from "../../../src/client/offsets.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { Transaction } from "../../../src/client/transactions/transaction.ts";
import { TransactionalProducer } from "../../../src/client/transactions/transactional_producer.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { connect } from "../../../src/package/client/client.ts";
import type { Change } from "../../../src/tools/admin/change.ts";
import { startNode } from "../../harness/node.ts";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { offsetOf } from "../../harness/requests.ts";
import { requires } from "../../harness/requires.ts";
import { SHARE_CONFIGS } from "../../harness/share_member.ts";
import { createTiered, fill, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { mountTinyDisk, TINY_DISKS, unmount } from "../../harness/tiny_disk.ts";
import { WireClient } from "../../harness/wire.ts";

type Target = Parameters<typeof commands>[0];

const KEPT = { "delete.topic.keep.ms": 86_400_000 };
const numbers = (count: number) => Array.from({ length: count }, (_, at) => `k${at}:v\n`).join("");
const keptIn = (directory: string) =>
  [...Deno.readDirSync(directory)].filter(({ name }) => /-delete$|_deleted-/.test(name));

async function stateOf(target: Target, topic: string) {
  const { output } = commands(target);
  const records = await output([
    "consume",
    topic,
    "--from",
    "start",
    "--exit",
    "--format",
    "%p %o %T %k %v\\n",
  ]);
  const offsets = (await output("group export billing")).trim().split("\n").map((line) => JSON.parse(line))
    .filter((one) => one.topic === topic).map(({ partition, offset }) => [partition, offset]);
  return {
    records: records.split("\n").sort(),
    offsets: offsets.sort(),
    retention: await output(`config get retention.ms --topic ${topic}`),
  };
}

async function fillOrders(target: Target): Promise<void> {
  const { succeed } = commands(target);
  await succeed("topic create orders -p 3 -c retention.ms=30d");
  await succeed("produce orders -k : --transaction", numbers(300));
  await succeed("topic trim orders --before 20");
  await succeed("consume orders -g billing -n 100");
}

async function deleteAsKafkaClient(client: WireClient, name: string): Promise<number> {
  return (await client.send(deleteTopics, 5, { topicNames: [name], timeoutMs: 30_000 })).responses[0]!
    .errorCode;
}

Deno.test("a topic that any client has deleted comes back after a kill, also beside a new one with its name", async () => {
  const dataDir = temporaryDirectory();
  await using broker = await startBroker({ dataDir, configs: KEPT });
  const { succeed, run, output } = commands(broker);
  await fillOrders(broker);
  const before = await stateOf(broker, "orders");
  {
    using client = await WireClient.connect(broker.address);
    assert.equal(await deleteAsKafkaClient(client, "orders"), ErrorCode.NONE);
  }
  await broker.kill();
  await broker.start();
  await succeed("produce orders", "new\n");
  await broker.restart();
  assert.match(await output("topic list --deleted"), /^orders\t.*\t3\t\d+\t[\w-]{22}\n$/);
  assert.match(
    (await run("topic undelete orders")).stderr,
    /is never overwritten; choose another name with --as/,
  );
  await succeed("topic undelete orders --as old");
  assert.deepEqual(await stateOf(broker, "old"), before);
  assert.equal(await output("consume orders --from start --exit"), "new\n");
  await succeed("produce old", "more\n");
  assert.match(
    (await run("topic undelete orders --as again")).stderr,
    /no broker keeps a deleted topic "orders"/,
  );
  await becomes(() => keptIn(dataDir).length, 0);
});

Deno.test("a cluster brings back a topic although a replica had missed its last records", async () => {
  await using cluster = await startCluster({ configs: KEPT });
  const { succeed } = commands(cluster);
  await fillOrders(cluster);
  await cluster.stop(1);
  await succeed("produce orders -k :", numbers(30));
  const before = await stateOf(cluster, "orders");
  await succeed("topic delete orders");
  await cluster.start(1);
  await cluster.stop(2);
  assert.match(
    (await commands(cluster).run("topic undelete orders")).stderr,
    /offsets of some groups are on a broker that is down/,
  );
  await cluster.start(2);
  await succeed("topic undelete orders");
  assert.deepEqual(await stateOf(cluster, "orders"), before);
});

Deno.test("a tiered topic comes back with the records that were only in the bucket, which a purge then removes", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...KEPT });
  const { succeed, run, output } = commands(node);
  using client = await WireClient.connect(node.address);
  await createTiered(client, "t");
  await fill(client, { topic: "t" }, 4);
  await until(() => storedFiles(folder, ".log").length >= 3, "uploaded segments");
  await until(
    async () => await offsetOf(client, { topic: "t" }, EARLIEST_LOCAL) > 0,
    "removed local segments",
  );
  const read = () => output("consume t --from start --exit --format %o,%v\\n");
  const before = await read();
  await succeed("topic delete t");
  const objects = storedFiles(folder, ".log");
  assert.match((await run("topic undelete t --as u")).stderr, /its objects in tiered storage have that one/);
  await succeed("topic undelete t");
  assert.equal(await read(), before);
  assert.deepEqual(storedFiles(folder, ".log").slice(0, objects.length), objects);
  await succeed("topic delete t --purge");
  await becomes(() => storedFiles(folder, ".log").length, 0);
});

Deno.test("retention goes on in the bucket while a tiered topic is kept", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...KEPT });
  const { succeed, output } = commands(node);
  using client = await WireClient.connect(node.address);
  await createTiered(client, "t");
  await fill(client, { topic: "t" }, 4);
  await until(() => storedFiles(folder, ".log").length >= 3, "uploaded segments");
  await succeed("config set --all-brokers log.retention.ms=-1");
  await succeed("topic alter t -d retention.ms");
  await succeed("topic delete t");
  assert.notEqual(storedFiles(folder, ".log").length, 0);
  await succeed("config set --all-brokers log.retention.ms=1");
  await becomes(() => storedFiles(folder, ".log").length, 0);
  await succeed("topic undelete t");
  await succeed("topic alter t -c retention.ms=1d");
  await succeed("produce t --value new");
  assert.match(await output("consume t --from start --exit"), /^new\n$/);
});

Deno.test("the space of a deleted topic is freed by a purge and by time, and at once on a test broker", async () => {
  const dataDir = temporaryDirectory();
  const deleted = async (target: Target, name: string) => {
    await commands(target).succeed(`produce ${name}`, "a\n");
    await commands(target).succeed(`topic delete ${name}`);
  };
  const directories = () => keptIn(dataDir).filter(({ isDirectory }) => isDirectory).length;
  {
    await using broker = await startBroker({ dataDir, configs: KEPT });
    const { succeed, run, output } = commands(broker);
    for (const name of ["purged", "expired"]) await deleted(broker, name);
    assert.match(await output("topic delete purged --purge --dry-run"), /cannot be undeleted/);
    assert.equal(directories(), 2);
    await succeed("produce expired", "created again\n");
    await succeed("topic delete purged expired --purge --yes");
    assert.match(await output("topic list --deleted"), /^expired\t[^\n]*\n$/);
    await becomes(directories, 1);
    await succeed("config set --all-brokers delete.topic.keep.ms=1");
    await becomes(() => keptIn(dataDir).length, 0);
    assert.equal((await run("topic delete typo --purge")).code, 1);
  }
  await using broker = await startBroker({ configs: { ...KEPT, "test.controls.enable": true } });
  await deleted(broker, "t");
  assert.equal(await commands(broker).output("topic list --deleted"), "");
});

Deno.test("a large topic is listed and purged while its last segment is still being closed", async () => {
  const dataDir = temporaryDirectory();
  await using broker = await startBroker({ dataDir, configs: { ...KEPT, "log.flush.before.ack": false } });
  const { succeed } = commands(broker);
  await using kafka = await connect(bootstrapOf(broker.address));
  await succeed("produce t --compression none", `${"x".repeat(100_000)}\n`.repeat(300));
  await kafka.admin.deleteTopic({ topic: "t" });
  assert.equal((await kafka.admin.listDeletedTopics()).topics[0]!.keptPartitions, 1);
  await kafka.admin.purgeDeletedTopic({ topic: "t" });
  await becomes(() => [...Deno.readDirSync(dataDir)].filter(({ name }) => name.startsWith("t-")).length, 0);
});

Deno.test("a purge names a broker that is down and still has the records", async () => {
  await using cluster = await startCluster({ configs: KEPT });
  const { succeed, run, output } = commands(cluster.node(1));
  await succeed("topic create t --replication-factor 3");
  await succeed("topic delete t");
  await cluster.stop(3);
  await becomes(async () => (await run("topic list --deleted")).code, 0);
  const { code, stderr } = await run("topic delete t --purge");
  assert.equal(code, 1);
  assert.match(stderr, /its records are still on broker 3, which is down/);
  assert.equal(await output("topic list --deleted"), "");
  await cluster.start(3);
  await becomes(async () => (await output("topic list --deleted")).startsWith("t\t"), true);
  await succeed("topic delete t --purge");
  assert.equal(await output("topic list --deleted"), "");
});

Deno.test("a purge does not wait for a broker that was removed after the deletion", async () => {
  await using cluster = await startCluster({ configs: KEPT });
  const { succeed, run, output } = commands(cluster.node(1));
  await succeed("topic create t --replication-factor 3");
  await succeed("topic delete t");
  await succeed("cluster remove 3 --fewer-replicas --force");
  await cluster.stop(3);
  await becomes(async () => (await run("topic list --deleted")).code, 0);
  await succeed("topic delete t --purge");
  assert.equal(await output("topic list --deleted"), "");
});

Deno.test("an undeleted queue has each job in its former state, also after a restart", async () => {
  await using broker = await startBroker({ configs: { ...KEPT, ...SHARE_CONFIGS } });
  const { succeed, output } = commands(broker);
  await succeed("topic create q -c cleanup.policy=compact");
  await succeed("config set --group late share.auto.offset.reset=latest");
  await succeed("group reset late --share --topic q --to start");
  // The records get a leader epoch that the new topic does not have.
  await broker.restart();
  await succeed("produce q -k :", "k:done\nk:postponed\nk:done\nk:dead\nk:done\n");
  {
    await using kafka = await connect(bootstrapOf(broker.address));
    let runs = 0;
    kafka.work("q", {}, (job) => {
      if (job.value === "postponed") job.postpone("1h");
      if (job.value === "dead") job.reject();
      runs++;
    });
    await until(() => runs === 5, "all jobs");
  }
  await succeed("produce q -k :", "k:ready\n");
  const jobsOf = async (group: string) =>
    JSON.parse(await output(`group jobs ${group} -o json`)).jobs
      .map(({ offset, state }: { offset: number; state: string }) => `${offset} ${state}`).sort().join();
  const states = "1 delayed,3 dead,5 ready";
  await becomes(() => jobsOf("q-workers"), states);
  await succeed("topic delete q");
  assert.match(await output("topic undelete q"), /the offsets of 2 groups/);
  assert.equal(await jobsOf("q-workers"), states);
  await broker.restart();
  assert.equal(await jobsOf("q-workers"), states);
  assert.equal(await jobsOf("late"), "0 ready,1 ready,2 ready,3 ready,4 ready,5 ready");
});

Deno.test("a consumer group with members gets its offsets back, and a queue with workers needs --force", async () => {
  await using broker = await startBroker({
    configs: { ...KEPT, ...SHARE_CONFIGS, "auto.create.topics.enable": false },
  });
  const { succeed, run, output } = commands(broker);
  await fillOrders(broker);
  await succeed("topic create other");
  await succeed("produce other", "a\n");
  await succeed("group reset queue --share --topic orders --to start");
  const before = await stateOf(broker, "orders");
  await using kafka = await connect(bootstrapOf(broker.address));
  await kafka.consume("other", { group: "billing", from: "start" })[Symbol.asyncIterator]().next();
  let runs = 0;
  kafka.work("other", { group: "queue" }, () => void runs++);
  await until(() => runs > 0, "the worker");
  await succeed("topic delete orders");
  const loss = /group "queue" is not moved, because it has members; its offsets were \d+ in partition/;
  for (
    const [flags, expected] of [
      [["--dry-run"], 1],
      [[], 1],
      [["--force", "--dry-run"], 0],
      [["--force"], 0],
    ] as const
  ) {
    assert.doesNotMatch(await output("topic list"), /orders/);
    const { code, stderr } = await run(["topic", "undelete", "orders", ...flags]);
    assert.equal(code, expected);
    assert.match(stderr, loss);
  }
  assert.deepEqual(await stateOf(broker, "orders"), before);
  assert.equal(await output("topic list --deleted"), "");

  // A repeated undelete looks for what is still missing, and moves no group that has gone on.
  await kafka.close();
  await succeed("group reset billing --topic orders --to 33");
  await succeed("topic undelete ord*");
  assert.deepEqual((await stateOf(broker, "orders")).offsets, [[0, 33], [1, 33], [2, 33]]);
  assert.match(await output("group describe queue"), /orders/);
});

Deno.test("a backup reports no loss for the trimmed records of a topic that its last point lacks", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed } = commands(broker);
  const backUp = `backup create ${temporaryDirectory()}`;
  await succeed("produce t", numbers(20));
  await succeed(backUp);
  await succeed("topic trim t --before 10");
  await succeed("topic delete t");
  await succeed(backUp);
  await succeed("topic undelete t");
  await succeed(backUp);
});

Deno.test("one can choose among deleted topics of the same name, and patterns match them", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run, output } = commands(broker);
  for (
    const [topic, value] of [["t", "1"], ["t", "2"], ["t", "3"], ["a-1", "4"], ["a-2", "5"], ["b-1", "6"]]
  ) {
    await succeed(`produce ${topic} --value ${value}`);
    await succeed(`topic delete ${topic}`);
  }
  const deleted = async () =>
    (await output("topic list --deleted")).split("\n").filter(Boolean).map((line) => line.split("\t"));
  const [third, second, first] = (await deleted()).filter(([name]) => name === "t").map((row) => row.at(-1));
  await succeed(`topic undelete t --id=${first}`);
  assert.equal(await output("consume t --from start --exit"), "1\n");
  assert.equal(JSON.parse(await output("topic describe t -o json"))[0].topicId, first);
  await succeed(`topic delete t --purge --id=${third}`);
  assert.match(
    (await run(`topic undelete t --id=${third} --as u`)).stderr,
    /no broker keeps a deleted topic "t" with the id/,
  );
  assert.match((await run("topic undelete a-* --as u")).stderr, /--as needs the name of one topic/);
  assert.match((await run("topic undelete *")).stderr, /topic "t" exists/);
  assert.equal((await deleted()).length, 4);
  await succeed("topic undelete a-*");
  assert.equal(await output("consume a-2 --from start --exit"), "5\n");
  await succeed("topic delete b-* --purge --yes");
  assert.deepEqual((await deleted()).map((row) => row.at(-1)), [second]);
  assert.equal(await output("consume t --from start --exit"), "1\n");
});

Deno.test("an undelete that has failed to restore some offsets is finished by repeating it", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run } = commands(broker);
  await fillOrders(broker);
  await succeed("consume orders -g audit -n 1 --from start");
  const before = await stateOf(broker, "orders");
  await succeed("topic delete orders");
  await succeed("topic alter __consumer_offsets -c max.message.bytes=70 --force");
  // No consumer may find the topic without its offsets.
  assert.match((await run("topic undelete orders")).stderr, /cannot restore the offsets of group "audit"/);
  assert.doesNotMatch((await run("topic list")).stdout, /orders/);
  await succeed("topic alter __consumer_offsets -d max.message.bytes --force");
  await broker.restart();
  await succeed("topic undelete ord*");
  assert.deepEqual(await stateOf(broker, "orders"), before);
  assert.match((await run("topic undelete orders")).stderr, /no broker keeps/);
});

Deno.test("retention in a kept topic spares the jobs of a queue", async () => {
  const configs = { ...KEPT, ...SHARE_CONFIGS, "log.retention.check.interval.ms": 100 };
  await using broker = await startBroker({ configs });
  const { succeed, run, output } = commands(broker);
  await succeed("topic create jobs plain");
  await succeed("produce jobs --value first");
  const work = async (topic: string) => {
    const file = `${temporaryDirectory()}/done`;
    await succeed([
      "work",
      topic,
      "--group=jobs-workers",
      "-b",
      bootstrapOf(broker.address),
      "--exit",
      "--",
      "sh",
      "-c",
      `cat >${file}`,
    ]);
    return Deno.readTextFileSync(file);
  };
  assert.equal(await work("jobs"), "first");
  for (const topic of ["jobs", "plain"]) await succeed(`produce ${topic} --value second`);
  await succeed("topic delete jobs plain");
  await succeed("config set --all-brokers log.retention.ms=1");
  await becomes(async () => /^plain\t.*\t0\t[\w-]{22}$/m.test(await output("topic list --deleted")), true);
  await delay(1_000);
  await succeed("topic undelete plain");
  assert.equal(await output("consume plain --from start --exit"), "");

  // Under another name, the jobs also outlast an undelete that fails before their state is back.
  await succeed("topic alter __consumer_offsets -c max.message.bytes=70 --force");
  assert.equal((await run("topic undelete jobs --as renamed")).code, 1);
  await delay(1_000);
  await succeed("topic alter __consumer_offsets -d max.message.bytes --force");
  await succeed("topic undelete jobs --as renamed");
  assert.equal(await work("renamed"), "second");
});

Deno.test("workers that ran through a deletion go on after a forced undelete", async () => {
  await using broker = await startBroker({
    configs: { ...KEPT, ...SHARE_CONFIGS, "auto.create.topics.enable": false },
  });
  const { succeed } = commands(broker);
  await succeed("topic create q");
  await succeed("produce q --value before");
  await using kafka = await connect(bootstrapOf(broker.address));
  const done: unknown[] = [];
  kafka.work("q", {}, ({ value }) => void done.push(value));
  await until(() => done.includes("before"), "the first job");
  await kafka.admin.deleteTopic({ topic: "q" });
  await kafka.admin.undeleteTopic({ topic: "q", force: true });
  await succeed("produce q --value after");
  await until(() => done.includes("after"), "the second job");
});

Deno.test("the topics that an earlier release has kept come back", async () => {
  const dataDir = temporaryDirectory();
  const archive = fileURLToPath(new URL("../../golden/sluice_first_kept_topics.tar.gz", import.meta.url));
  assert.ok((await new Deno.Command("tar", { args: ["-xzf", archive, "-C", dataDir] }).output()).success);
  await using broker = await startBroker({
    dataDir,
    configs: { "delete.topic.keep.ms": 100 * 365 * 86_400_000 },
  });
  const { succeed, output } = commands(broker);
  await succeed("topic undelete orders");
  await succeed("produce orders --value 7");
  await broker.restart();
  assert.equal(await output("consume orders --from start --exit"), "2\n3\n4\n5\n6\n7\n");
  assert.equal(await output("consume orders -g billing --exit"), "5\n6\n7\n");
  assert.match(await output("config get restore.time.ms --topic orders"), /^\d{13}$/m);
  await becomes(() => keptIn(dataDir).length, 0);
});

requires(TINY_DISKS).test("an undelete needs no room for the topic", async () => {
  await using stack = new AsyncDisposableStack();
  const dataDir = stack.adopt((await mountTinyDisk(64 * 1024 * 1024))!, unmount);
  await using broker = await startBroker({ dataDir, configs: KEPT });
  const { succeed, output } = commands(broker);
  await succeed("produce t --compression none", `${"x".repeat(100_000)}\n`.repeat(350));
  await succeed("topic delete t");
  await succeed("topic undelete t");
  assert.equal((await output("consume t --from start --exit")).length, 350 * 100_001);
});

requires(TINY_DISKS).test("a low disk gives up a deleted topic, so that producers go on", async () => {
  await using stack = new AsyncDisposableStack();
  const dataDir = stack.adopt((await mountTinyDisk(64 * 1024 * 1024))!, unmount);
  await using broker = await startBroker({ dataDir, configs: KEPT });
  const { succeed, run } = commands(broker);
  const records = `${"x".repeat(100_000)}\n`.repeat(350);
  await succeed("produce first --compression none", records);
  await succeed("topic delete first");
  await becomes(() => keptIn(dataDir).length, 2);
  await succeed("produce second --compression none", records);
  assert.match((await run("topic undelete first")).stderr, /has needed the space/);
});

Deno.test("no client can delete a topic with deletion.protection", async () => {
  await using broker = await startBroker();
  const { succeed, run } = commands(broker);
  using client = await WireClient.connect(broker.address);
  await succeed(["topic", "create", "t", "-c", "deletion.protection=true"]);
  assert.equal(await deleteAsKafkaClient(client, "t"), ErrorCode.POLICY_VIOLATION);
  for (const flags of ["--dry-run", "--force", "--purge"]) {
    const { code, stdout, stderr } = await run(`topic delete t ${flags}`);
    assert.equal(code, 1);
    assert.match(stdout + stderr, /deletion.protection=true/);
    assert.doesNotMatch(stdout + stderr, /done:/);
  }
  await succeed("topic alter t -c deletion.protection=false");
  await succeed("topic delete t");
});

Deno.test("an undelete that could not restore the offsets of a group creates nothing", async () => {
  const configs = {
    ...KEPT,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  };
  await using broker = await startBroker({ configs });
  const { succeed, run, output } = commands(broker);
  await fillOrders(broker);
  await succeed("topic delete orders");
  await succeed("acl add alice read group:billing");
  assert.match((await run("topic undelete orders")).stderr, /group "billing" needs READ on it/);
  assert.equal(await output("topic list"), "");
});

Deno.test("an undelete aborts a transaction that was open at the deletion only with --force", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run, output } = commands(broker);
  await succeed("produce t", "before\n");
  using cluster = clientOf([broker.address]);
  const transaction = await Transaction.begin(cluster, { transactionalId: "open", timeoutMs: 600_000 });
  const producer = new Producer(cluster, { transaction });
  await producer.send("t", { key: null, value: Uint8Array.of(120) });
  await producer.close();
  await succeed("topic delete t");
  assert.match((await run("topic undelete t")).stderr, /a transaction was open in partition 0/);
  assert.match(await output("topic undelete t --force --dry-run"), /^would undelete topic t/);
  await transaction.commit();
  await succeed("topic undelete t --force");
  await succeed("produce t", "after\n");
  assert.equal(await output("consume t --from start --exit"), "before\nafter\n");
});

Deno.test("an undelete needs --force if an open transaction had offsets in the topic", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run } = commands(broker);
  await fillOrders(broker);
  using cluster = clientOf([broker.address]);
  const producer = await TransactionalProducer.init(cluster, { transactionalId: "app", timeoutMs: 600_000 });
  producer.begin();
  const committer = { groupId: "billing", memberId: "", generationId: -1, groupInstanceId: null };
  await producer.sendOffsets(committer, [{ topic: "orders", partition: 0, offset: 70 }]);
  await succeed("topic delete orders");
  await producer.commit();
  await producer.close();
  assert.match(
    (await run("topic undelete orders")).stderr,
    /a transaction with offsets of group "billing" was open/,
  );
});

Deno.test("an undelete does not put a topic's records into an internal topic", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run } = commands(broker);
  await succeed("produce t --value a");
  await succeed("topic delete t");
  assert.match((await run("topic undelete t --as _schemas")).stderr, /"_schemas" is internal/);
});

Deno.test("the plan of a deletion says whether the topic's bytes are kept or freed", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, output } = commands(broker);
  const effectsOf = async (flags: string) =>
    (JSON.parse(await output(`topic delete t ${flags} -o json`)) as Change[]).flatMap(({ effects = [] }) =>
      effects
    );
  await succeed("produce t --value a");
  const { amount } = (await effectsOf("--dry-run"))[0]!;
  assert.deepEqual(await effectsOf("--dry-run"), [{ kind: "bytes-kept", amount }]);
  assert.match(await output("topic delete t --dry-run"), /kept with its configs, offsets and jobs for 1d/);
  assert.deepEqual(await effectsOf("--dry-run --purge"), [{ kind: "bytes-freed", amount }]);
  await succeed("config set delete.topic.keep.ms=0 --all-brokers");
  await becomes(async () => (await effectsOf("--dry-run"))[0]?.kind, "bytes-freed");
});
