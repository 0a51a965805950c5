/** What a restore brings back besides records: configs, the offsets of groups, jobs, and running producers. */

import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { hexOfUuid } from "../../../src/common/core/bytes/uuid.ts";
import { connect } from "../../../src/package/client/client.ts";
import { filesIn, flipLastBit, offline, restoredBroker, type Target } from "../../harness/backups.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { commitTransaction, openTransaction, takeId } from "../../harness/open_transaction.ts";
import { offsetOf, produceTo, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  newQueue,
  type Queue,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { WireClient } from "../../harness/wire.ts";

/** The value and the source of a config. */
async function configOf(target: Target, name: string, resource: string): Promise<string> {
  const listed: { name: string; value: string; source: string }[] = JSON.parse(
    await commands(target).output(`config list ${resource} --all -o json`),
  );
  const found = listed.find((one) => one.name === name);
  return `${found?.value} from ${found?.source}`;
}

async function idOf(target: Target, topic: string): Promise<string> {
  return JSON.parse(await commands(target).output(`topic describe ${topic} -o json`))[0].topicId;
}

Deno.test("a restored cluster has the cluster-wide configs, and its topics still follow them", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed(
    "config set --all-brokers topic.policy.shop.=max.topics=20 log.retention.ms=90d min.insync.replicas=3",
  );
  await succeed("config set --all-brokers leader.replication.throttled.rate=1000");
  using client = await WireClient.connect(broker.address);
  assert.equal(await setConfigs(client, { broker: "" }, { "plugin.token": "secret" }), null);
  await succeed(`backup create ${url}`);

  // A cluster-wide config has had precedence over the config file in the original too.
  await using restored = await restoredBroker(url, { configs: { "min.insync.replicas": 2 } });
  const expected = {
    "topic.policy.shop.": "max.topics=20 from cluster",
    "log.retention.ms": "7776000000 from cluster",
    "min.insync.replicas": "3 from cluster",
  };
  for (const [name, value] of Object.entries(expected)) {
    assert.equal(await configOf(restored, name, "--all-brokers"), value);
  }
  assert.equal(await configOf(restored, "retention.ms", "--topic t"), "7776000000 from cluster");
  assert.doesNotMatch(await commands(restored).output("config list --all-brokers"), /throttled/);
  await commands(restored).succeed("produce t", "b\n");

  assert.match(
    (await offline.succeed(`restore ${url} --data-dir ${temporaryDirectory()} --dry-run`)).stderr,
    /config plugin.token is not restored: the brokers do not reveal its value/,
  );
  await succeed(`backup create ${url} --exclude cluster-configs`);
  assert.match(
    await offline.output(`restore ${url} --data-dir ${temporaryDirectory()}`),
    /That point has no cluster-configs\./,
  );
});

Deno.test("a restore overrides nothing in the node's config file, and keeps what that file lacks", async () => {
  const configs = { "log.retention.hours": 2_000, "message.max.bytes": 5_000_000, "min.insync.replicas": 3 };
  await using broker = await startBroker({ configs });
  const url = temporaryDirectory();
  await commands(broker).succeed("topic create inheriting");
  await commands(broker).succeed("topic create own -c retention.ms=1h");
  await commands(broker).succeed(`backup create ${url}`);

  await using restored = await restoredBroker(url, {
    configs: { "log.retention.hours": -1, "min.insync.replicas": 2 },
  });
  assert.equal(
    await configOf(restored, "retention.ms", "--topic inheriting").then((one) => one.split(" ")[0]),
    "-1",
  );
  assert.equal(await configOf(restored, "retention.ms", "--topic own"), "3600000 from topic");
  assert.equal(await configOf(restored, "max.message.bytes", "--topic inheriting"), "5000000 from topic");
  assert.equal(await configOf(restored, "min.insync.replicas", "--topic inheriting"), "2 from cluster");

  for (const [target, source] of [[broker, "file"], [restored, "topic"]] as const) {
    await commands(target).succeed(`backup restore ${url} --topic inheriting --as copy`);
    assert.equal(await configOf(target, "max.message.bytes", "--topic copy"), `5000000 from ${source}`);
  }

  await using bare = await restoredBroker(url);
  assert.equal(await configOf(bare, "min.insync.replicas", "--topic inheriting"), "3 from cluster");
});

Deno.test("a restored cluster chooses min.insync.replicas only if the original did", async () => {
  const urls = [temporaryDirectory(), temporaryDirectory()];
  {
    await using cluster = await startCluster();
    const { succeed } = commands(cluster);
    await succeed(`backup create ${urls[0]}`);
    await succeed("config set --all-brokers min.insync.replicas=1");
    await succeed(`backup create ${urls[1]}`);
  }
  for (const [url, minIsr] of [[urls[0], "2 from default"], [urls[1], "1 from cluster"]]) {
    const dataDir = temporaryDirectory();
    await offline.succeed(`restore ${url} --data-dir ${dataDir}`);
    await using cluster = await startCluster({ node: (id) => id === 1 ? { dataDir } : {} });
    await commands(cluster).succeed("topic create t --replication-factor 3");
    assert.equal(await configOf(cluster, "min.insync.replicas", "--topic t"), minIsr);
  }
});

Deno.test("a producer that outlives a restore goes on, although its last batches are lost", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  const write = async (target: typeof broker, baseSequence: number) => {
    using client = await WireClient.connect(target.address);
    const producer = { producerId: 7, producerEpoch: 0, baseSequence };
    return await produceTo(client, { topic: "t" }, batch([`${baseSequence}`], producer));
  };
  await succeed("topic create t");
  await write(broker, 0);
  await succeed(`backup create ${url}`);
  await write(broker, 1);

  await using restored = await restoredBroker(url);
  await succeed("topic delete t --purge --yes");
  await succeed(`backup restore ${url} --topic t`);
  for (const target of [restored, broker]) {
    assert.equal(await commands(target).output("consume t --from start --exit"), "0\n");
    assert.equal(await write(target, 2), 1);
  }
});

/** Leaves a queue of ten jobs, of which 3 has failed once and 8 and 9 have never run. The others are finished. */
async function workedQueue(client: WireClient): Promise<Queue> {
  const queue = await newQueue(client);
  await send(client, queue, 8);
  const member = new ShareMember(client, queue);
  await member.join();
  await member.take();
  await member.close([[0, 2, ACCEPT], [3, 3, RELEASE], [4, 7, ACCEPT]]);
  await member.heartbeat(-1);
  await send(client, queue, 2);
  return queue;
}

Deno.test("a topic that is restored under its own name gets its offsets and the state of its jobs back", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  const { succeed, output } = commands(broker);
  using client = await WireClient.connect(broker.address);
  const url = temporaryDirectory();
  const queue = await workedQueue(client);
  const { topic } = queue;
  await succeed("produce other", "a\nb\n");
  using audit = await GroupMember.connect(broker.address, "audit");
  using eager = await GroupMember.connect(broker.address, "eager");
  await audit.commit(topic, { 0: 7 }, { metadata: "so far" });
  await audit.commit("other", { 0: 1 });
  await eager.commit(topic, { 0: 15 });
  await succeed(`backup create ${url}`);
  await audit.commit("other", { 0: 2 });

  await succeed(`backup restore ${url} --topic ${topic} --as copy`);
  assert.deepEqual(await audit.committed("copy", 0), [-1]);
  await succeed(`topic delete ${topic} --purge --yes`);
  const restore = `backup restore ${url} --topic ${topic}`;
  assert.match(
    await output(`${restore} --dry-run`),
    /Would restore the offsets of 3 groups: audit, eager, workers/,
  );
  assert.deepEqual(await audit.committed(topic, 0), [-1]);
  assert.match(await output(restore), /Restored the offsets of 3 groups/);
  assert.deepEqual(
    [await audit.committed(topic, 0), await audit.committed("other", 0), await eager.committed(topic, 0)],
    [[7], [2], [10]],
  );
  assert.match(await output("group export audit"), /so far/);
  await using restored = await restoredBroker(url, { configs: SHARE_CONFIGS });
  for (const target of [broker, restored]) {
    using client = await WireClient.connect(target.address);
    const member = new ShareMember(client, { ...queue, topicId: await idOf(target, topic) });
    await member.join();
    assert.deepEqual(await member.take(), ["3-3#2", "8-9#1"]);
  }
});

Deno.test("a topic that is restored into another cluster keeps its policy, and its queue keeps its configs", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  using client = await WireClient.connect(broker.address);
  const url = temporaryDirectory();
  const { topic, groupId } = await workedQueue(client);
  await setConfigs(client, { group: groupId }, { "share.delivery.count.limit": "7" });
  await commands(broker).succeed(`backup create ${url}`);
  const defaults = { "log.cleanup.policy": "compact", "log.retention.bytes": 100 };
  await using other = await startBroker({ configs: { ...SHARE_CONFIGS, ...defaults } });
  await commands(other).succeed(`backup restore ${url} --topic ${topic}`);
  assert.equal(await configOf(other, "cleanup.policy", `--topic ${topic}`), "delete from topic");
  assert.equal(await configOf(other, "retention.bytes", `--topic ${topic}`), "-1 from topic");
  assert.equal(await configOf(other, "retention.ms", `--topic ${topic}`), "604800000 from default");
  assert.equal(await configOf(other, "share.delivery.count.limit", `--group ${groupId}`), "7 from group");
});

Deno.test("a worker gets no job from a topic that is being restored", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  using client = await WireClient.connect(broker.address);
  const queue = await workedQueue(client);
  await setConfigs(client, { topic: queue.topic }, { "restore.running": "true" });
  await using kafka = await connect(bootstrapOf(broker.address));
  let runs = 0;
  kafka.work(queue.topic, { group: queue.groupId }, () => void runs++);
  await until(
    async () => (await kafka.admin.describeGroup({ group: queue.groupId })).members.length > 0,
    "the worker",
  );
  await delay(1_000);
  assert.equal(runs, 0);
  await commands(broker).succeed(`topic alter ${queue.topic} -d restore.running`);
  await until(() => runs === 3, "the unfinished jobs");
});

Deno.test("a topic restore moves no group that has members, and is refused while workers would run its finished jobs", async () => {
  await using broker = await startBroker({ configs: SHARE_CONFIGS });
  const { succeed, run, output } = commands(broker);
  using client = await WireClient.connect(broker.address);
  const url = temporaryDirectory();
  const queue = await workedQueue(client);
  const { topic } = queue;
  using busy = await GroupMember.connect(broker.address, "busy");
  await busy.commit(topic, { 0: 7 });
  await succeed(`backup create ${url}`);
  const worker = new ShareMember(client, queue);
  await worker.join();
  await busy.enter();
  await succeed(`topic delete ${topic} --purge --yes --force`);

  const restore = `backup restore ${url} --topic ${topic}`;
  assert.match((await run(restore)).stderr, /queue "workers.*" has workers, .* finished jobs .*--no-groups/s);
  assert.doesNotMatch(await output("topic list"), /jobs/);
  await worker.heartbeat(-1);
  const { stdout, stderr } = await succeed(restore);
  assert.match(stdout, /Restored the offsets of 1 group: workers/);
  assert.match(stderr, /group "busy" is not moved, because it has members; .* 7 in partition 0/);
  assert.deepEqual(await busy.committed(topic, 0), [-1]);
});

Deno.test("a topic restore fails before it creates the topic if it cannot restore a group, until that is excluded", async () => {
  const configs = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  };
  await using broker = await startBroker({ configs });
  const { succeed, run, output } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed("consume t -g g -n 1");
  await succeed(`backup create ${url}`);
  await succeed("topic delete t --purge --yes");
  await succeed("acl add alice read group:g");
  const restore = `backup restore ${url} --topic t`;
  assert.match((await run(restore)).stderr, /group "g" needs READ.*--no-groups/s);
  for (const operation of ["create", "write", "describe-configs", "alter-configs"]) {
    await succeed(`acl add ANONYMOUS ${operation} topic:t`);
  }
  assert.match((await run(restore)).stderr, /needs READ on topic "t".*--no-groups/s);
  await succeed("acl add ANONYMOUS read topic:t");

  const folder = hexOfUuid(await idOf(broker, "__consumer_offsets"));
  filesIn(`${url}/records/${folder}`).forEach(flipLastBit);
  assert.match((await run(restore)).stderr, /is corrupt.*--no-groups/s);
  await succeed(`${restore} --no-groups`);
  assert.equal(await output("consume t --from start --exit"), "a\n");
  assert.match(
    (await offline.run(`restore ${url} --data-dir ${temporaryDirectory()} --no-groups`)).stderr,
    /requires --topic/,
  );
});

Deno.test("list, show and restore count the records, and say when a name stood for another topic", async () => {
  await using broker = await startBroker();
  const { succeed, output } = commands(broker);
  const url = temporaryDirectory();
  const create = async (): Promise<string> => JSON.parse(await output(`backup create ${url} -o json`)).time;
  await succeed("produce steady", "a\n");
  await create();
  await succeed("produce t", "a\nb\nc\nd\n");
  await succeed("consume t -g billing -n 2");
  await create();
  await succeed("topic trim t --before 1");
  const [time, id] = [await create(), await idOf(broker, "t")];
  await succeed("topic delete t --purge --yes");
  await create();
  await succeed("topic create t");
  await create();
  await create();

  const rows = (await offline.output(`list ${url}`)).trim().split("\n").map((line) =>
    line.split("\t").slice(-2).join()
  );
  assert.deepEqual(rows, ["1,-", "5,-", "4,-", "1,-", "1,t", "1,-"]);
  assert.equal(
    await offline.output(`show ${url} --at ${time}`),
    `topic\tsteady\t1\t1\t${await idOf(
      broker,
      "steady",
    )}\ntopic\tt\t1\t3\t${id}\noffset\tbilling\tconsumer\tt\t0\t2\n`,
  );
  const { topics, offsets } = JSON.parse(await offline.output(`show ${url} -o json`));
  assert.deepEqual([topics[1].partitions, offsets], [[{ partition: 0, startOffset: 0, endOffset: 0 }], []]);

  const namesake = `The name "t" stood for another topic before, which had 3 records\\. .* --at ${time}\\.\n`;
  assert.match(
    await output(`backup restore ${url} --topic t --as new`),
    new RegExp(`and 0 records .*\n${namesake}$`),
  );
  assert.match(await output(`backup restore ${url} --topic t --as old --at ${time}`), /and 3 records .*\n$/);
  assert.match(
    await offline.output(`restore ${url} --data-dir ${temporaryDirectory()}`),
    new RegExp(`^Restored 2 topics with 1 record [^]*--node-id 1\n${namesake}$`),
  );
});

Deno.test("a transaction leaves no marker in a topic that is being restored, where it would take a record's offset", async () => {
  await using broker = await startBroker();
  const { succeed, output } = commands(broker);
  await succeed("topic create restoring -p 1 -c restore.running=true");
  using client = await WireClient.connect(broker.address);
  // A producer adds the partition to its transaction before the broker refuses its first record.
  await assert.rejects(openTransaction(client, "restoring", { transactionalId: "app" }), /POLICY_VIOLATION/);
  // The successor gets its epoch only when the markers of the aborted transaction are written.
  await takeId(client, "app");
  const [{ partitions }] = JSON.parse(await output("topic describe restoring -o json"));
  assert.equal(partitions[0].endOffset, 0);
});

Deno.test("a transaction that is open when restore.running is set ends once that config is removed", async () => {
  await using broker = await startBroker();
  using client = await WireClient.connect(broker.address);
  await commands(broker).succeed("topic create t -p 1");
  const open = await openTransaction(client, "t", { transactionalId: "app" });
  assert.equal(await setConfigs(client, { topic: "t" }, { "restore.running": "true" }), null);
  await commitTransaction(client, "app", open);
  await commands(broker).succeed("config set --topic t restore.running=false");
  await until(
    async () => await offsetOf(client, { topic: "t" }, -1, { isolationLevel: 1 }) === 2,
    "the commit",
  );
});
