/** `topic undelete`, the space of deleted topics, and `deletion.protection`. */

import assert from "node:assert/strict";
import { statfs } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { EARLIEST_LOCAL } from "../../../src/client/offsets.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { Transaction } from "../../../src/client/transactions/transaction.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { deletedTopics } from "../../../src/common/protocol/own/backups.ts";
import { connect } from "../../../src/package/client/client.ts";
import type { Change } from "../../../src/tools/admin/change.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { startCluster } from "../../harness/cluster.ts";
import { commands } from "../../harness/command.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { offsetOf } from "../../harness/requests.ts";
import { requires } from "../../harness/requires.ts";
import { SHARE_CONFIGS } from "../../harness/share_member.ts";
import { createTiered, fill, startTieredNode, storedFiles } from "../../harness/tiered.ts";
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
  assert.match(await output("topic list --deleted"), /^orders\t.*\t3\t\d+\n$/);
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
  const tiered = await startTieredNode(KEPT);
  await using node = tiered.node;
  const { folder } = tiered;
  const { succeed, output } = commands(node);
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
  const { topicId } = JSON.parse(await output("topic describe t -o json"))[0];
  await succeed("topic delete t");
  const { sizeBytes } = await client.send(deletedTopics, 0, { action: "measure", topicId, partition: 0 });
  assert.ok(sizeBytes >= before.length, "the room that the copy needs includes the bucket's records");
  await succeed("topic undelete t");
  assert.equal(await read(), before);
  await until(() => storedFiles(folder, ".log").length >= 3, "uploaded segments");
  await succeed("topic delete t --purge");
  await becomes(() => storedFiles(folder, ".log").length, 0);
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

Deno.test("an undelete and its preview need --force while a group of the topic has members", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, run, output } = commands(broker);
  await fillOrders(broker);
  await succeed("produce other", "a\n");
  await using kafka = await connect(bootstrapOf(broker.address));
  await kafka.consume("other", { group: "billing", from: "start" })[Symbol.asyncIterator]().next();
  await succeed("topic delete orders");
  const loss = /cannot restore the offsets of group "billing": it has members; they were \d+ in partition/;
  for (
    const [flags, expected] of [[["--dry-run"], 1], [[], 1], [["--force", "--dry-run"], 0], [
      ["--force"],
      0,
    ]] as const
  ) {
    assert.doesNotMatch(await output("topic list"), /orders/);
    const { code, stderr } = await run(["topic", "undelete", "orders", ...flags]);
    assert.equal(code, expected);
    assert.match(stderr, loss);
  }
  assert.match(await output("topic list"), /orders/);
  assert.equal(await output("topic list --deleted"), "");
});

Deno.test("only the source of an undelete outlives its time while a copy is incomplete", async () => {
  await using broker = await startBroker({ configs: KEPT });
  const { succeed, output } = commands(broker);
  for (const topic of ["t", "other"]) {
    await succeed(`produce ${topic}`, "a\n");
    await succeed(`topic delete ${topic}`);
  }
  await succeed("topic undelete t --dry-run");
  await succeed("topic create copy -c restore.running=true");
  await succeed("config set --all-brokers delete.topic.keep.ms=1");
  await until(() => broker.stderr.includes("removed the records of a deleted topic"), "an expired topic");
  await becomes(async () => /^t\t.*\n$/.test(await output("topic list --deleted")), true);
  await succeed("topic delete copy");
  await becomes(() => output("topic list --deleted"), "");
});

requires(TINY_DISKS).test("an undelete for which the disk has no room loses no deleted topic", async () => {
  await using stack = new AsyncDisposableStack();
  const dataDir = stack.adopt((await mountTinyDisk(64 * 1024 * 1024))!, unmount);
  await using broker = await startBroker({ dataDir, configs: KEPT });
  const { succeed, run, output } = commands(broker);
  await succeed("produce t --compression none", `${"x".repeat(100_000)}\n`.repeat(350));
  await succeed("topic delete t");
  const kept = await output("topic list --deleted");
  for (const flags of [["--dry-run"], []]) {
    const { stderr } = await run(["topic", "undelete", "t", ...flags]);
    assert.match(stderr, /its copy needs 33 MiB on broker 1, which has room for/);
  }
  assert.equal(await output("topic list"), "");

  // Something else can still fill the disk during a copy.
  await succeed("topic create copy -c restore.running=true");
  const { bavail, bsize } = await statfs(dataDir);
  Deno.writeFileSync(`${dataDir}/filler`, new Uint8Array(bavail * bsize - 2 * 1024 * 1024));
  await until(() => broker.stderr.includes("the disk is nearly full"), "a full disk");
  await delay(1_500);
  assert.equal(await output("topic list --deleted"), kept);
  await succeed("topic delete copy");
  await until(() => broker.stderr.includes("removed the records of a deleted topic"), "free space");
});

requires(TINY_DISKS).test("a low disk gives up a deleted topic, so that producers go on", async () => {
  await using stack = new AsyncDisposableStack();
  const dataDir = stack.adopt((await mountTinyDisk(64 * 1024 * 1024))!, unmount);
  await using broker = await startBroker({ dataDir, configs: KEPT });
  const { succeed, run } = commands(broker);
  const records = `${"x".repeat(100_000)}\n`.repeat(350);
  await succeed("produce first --compression none", records);
  await succeed("topic delete first");
  assert.equal(keptIn(dataDir).length, 2);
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
  await succeed("topic undelete t --force");
  assert.equal(await output("consume t --from start --exit"), "before\n");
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
  assert.deepEqual(await effectsOf("--dry-run --purge"), [{ kind: "bytes-freed", amount }]);
  await succeed("config set delete.topic.keep.ms=0 --all-brokers");
  await becomes(async () => (await effectsOf("--dry-run"))[0]?.kind, "bytes-freed");
});
