// A real Apache Kafka starts on a data directory that Sluice wrote, serves what is in it and writes more; and Sluice
// goes on with what Kafka left. Needs a JDK and Maven that can resolve Kafka's jars; skipped without them.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { startRealKafka } from "../../scripts/golden/real_kafka.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { offsetFetch } from "../../src/common/protocol/messages/09_offset_fetch.ts";
import { describeConfigs } from "../../src/common/protocol/messages/32_describe_configs.ts";
import { batch } from "../harness/batches.ts";
import { BrokerProcess, startCluster, temporaryDirectory } from "../harness/broker.ts";
import { commands, runCommand } from "../harness/command.ts";
import { becomes, eventually, until } from "../harness/eventually.ts";
import { kafkaTools } from "../harness/kafka_tools.ts";
import { commitTransaction, type OpenTransaction, openTransaction } from "../harness/open_transaction.ts";
import { createTopic, offsetOf, produceTo, readAll, untilLed } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { ACCEPT, newQueue, type Queue, RELEASE, send, ShareMember } from "../harness/share_member.ts";
import { WireClient } from "../harness/wire.ts";
import { fillBroker, filledOffsets, filledPartitions } from "./fill_broker.ts";
import { KAFKA_TOOLS } from "./tools/requirement.ts";

const tools = await kafkaTools();

/** Internal topics as small as a test needs them; both brokers are told the same. */
const configs = {
  "offsets.topic.num.partitions": "3",
  "offsets.topic.replication.factor": "1",
  "transaction.state.log.num.partitions": "3",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "share.coordinator.state.topic.num.partitions": "3",
  "share.coordinator.state.topic.replication.factor": "1",
  "share.coordinator.state.topic.min.isr": "1",
  "log.flush.offset.checkpoint.interval.ms": "100",
  "log.flush.start.offset.checkpoint.interval.ms": "100",
};

/** Everything that clients can see of what {@link fillBroker} has left. */
async function seenBy(client: WireClient) {
  const records: Record<string, unknown> = {};
  for (const place of filledPartitions) {
    const start = await offsetOf(client, place, -2);
    const found = await readAll(client, place, start);
    records[`${place.topic}-${place.partition}`] = {
      start,
      end: await offsetOf(client, place, -1),
      records: found.map((one) => ({
        ...one,
        key: text(one.key),
        value: text(one.value),
        headers: one.headers.map(({ key, value }) => ({ key, value: text(value) })),
      })),
    };
  }
  const { topics } = await client.send(metadata, 12, { topics: null, allowAutoTopicCreation: false });
  const described = await client.send(describeConfigs, 4, {
    resources: topics.map(({ name }) => ({ resourceType: 2, resourceName: name!, configurationKeys: null })),
    includeSynonyms: false,
    includeDocumentation: false,
  });
  return {
    records,
    offsets: await committedOffsets(client),
    topics: Object.fromEntries(
      topics.map(({ name, topicId, partitions }) => [name!, { topicId, partitions: partitions.length }])
        .sort(),
    ),
    /** Those that were set for a topic (source 1). */
    configs: Object.fromEntries(
      described.results.map(({ resourceName, configs }) => [
        resourceName,
        configs.filter((one) => one.configSource === 1).map(({ name, value }) => `${name}=${value}`).sort(),
      ]).sort(),
    ),
  };
}

const text = (bytes: Uint8Array | null) => bytes === null ? null : Buffer.from(bytes).toString("latin1");

/** A coordinator may still be loading when a broker has just started. */
async function committedOffsets(client: WireClient) {
  const ask = async () => {
    const { groups } = await client.send(offsetFetch, 9, {
      groups: Object.keys(filledOffsets).map((groupId) => ({
        groupId,
        memberId: null,
        memberEpoch: -1,
        topics: null,
      })),
      requireStable: false,
    });
    return groups.map(({ groupId, errorCode, topics }) => ({ groupId, errorCode, topics }));
  };
  await becomes(async () => (await ask()).find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0, 0);
  return await ask();
}

async function withClient<T>(
  address: { host: string; port: number },
  use: (client: WireClient) => Promise<T>,
) {
  using client = await WireClient.connect(address);
  return await use(client);
}

async function append(client: WireClient, value: string): Promise<void> {
  for (const place of filledPartitions) {
    const end = await offsetOf(client, place, -1);
    assert.equal(await produceTo(client, place, batch([{ key: "later", value }])), end);
  }
}

/** The topic and the id of transactions that one broker leaves open and the other commits. */
const UNDECIDED = "undecided";

async function handOn(client: WireClient, open: OpenTransaction): Promise<OpenTransaction> {
  const committedEnd = () => offsetOf(client, { topic: UNDECIDED }, -1, { isolationLevel: 1 });
  await commitTransaction(client, UNDECIDED, open);
  await becomes(async () => await committedEnd() - await offsetOf(client, { topic: UNDECIDED }, -1), 0);
  return await openTransaction(client, UNDECIDED, { transactionalId: UNDECIDED });
}

/** Each broker in turn delivers what the share group has not finished; the last of these records is accepted. */
async function workOn(client: WireClient, queue: Queue, turn: number): Promise<void> {
  const member = new ShareMember(client, queue, `member-${turn}`);
  await member.join();
  const last = 5 - turn;
  assert.deepEqual(await member.take(), [`0-${last}#${turn}`]);
  await member.close([[0, last - 1, RELEASE], [last, last, ACCEPT]]);
  await member.heartbeat(-1);
}

/** A crash forgets DeleteRecords until the next checkpoint, in Kafka as in Sluice. */
async function untilTrimmedForGood(dataDir: string): Promise<void> {
  const path = `${dataDir}/log-start-offset-checkpoint`;
  const isSaved = async () => (await Deno.readTextFile(path).catch(() => "")).includes("trimmed 0 7\n");
  await until(isSaved, `the beginning of trimmed-0 in ${path}`);
}

/** Starts Kafka on the directory, lets `use` do its work with it and ends it as told. */
async function withKafka<T>(
  name: string,
  end: "stop" | "kill",
  use: (client: WireClient, bootstrap: string) => Promise<T>,
): Promise<T> {
  const kafka = await startRealKafka(tools!, { name, properties: configs });
  try {
    return await withClient({ host: "127.0.0.1", port: kafka.port }, async (client) => {
      for (const { topic } of filledPartitions) await untilLed(client, topic);
      return await use(client, `127.0.0.1:${kafka.port}`);
    });
  } finally {
    await kafka[end]();
  }
}

/** A broker of Kafka passes over our own fields of DescribeLogDirs, and the command does without them. */
async function assertDescribesStorage(bootstrap: string, logDir: string): Promise<void> {
  const { code, stdout } = await runCommand(["topic", "describe", "large", "--storage", "-b", bootstrap]);
  assert.equal(code, 0);
  assert.match(stdout, new RegExp(`^large\t0\t1\t\\d{7}\t\\?\t\\?\t\\?\t0\t-\t${logDir}\n$`));
}

for (const end of ["stop", "kill"] as const) {
  requires(KAFKA_TOOLS).test({
    name:
      `takeover: Apache Kafka serves a data directory written by Sluice, and Sluice then serves what Kafka added (${end})`,
    async fn() {
      const name = `takeover-${end}`;
      const dataDir = `${tools!.workDir}/${name}`;
      await using broker = new BrokerProcess({
        dataDir,
        configs: { ...configs, "delete.topic.keep.ms": 3_600_000 },
      });
      await broker.start();
      let open: OpenTransaction | undefined;
      let queue: Queue | undefined;
      const written = await withClient(broker.address, async (client) => {
        await createTopic(client, UNDECIDED);
        open = await openTransaction(client, UNDECIDED, { transactionalId: UNDECIDED });
        await fillBroker(client, 1);
        await fillBroker(client, 2);
        await send(client, queue = await newQueue(client, { "share.delivery.count.limit": 10 }), 5);
        await workOn(client, queue, 1);
        return await seenBy(client);
      });
      // The metadata log then has topic ids that were removed and created again.
      const topics = [...new Set(filledPartitions.map(({ topic }) => topic))].join(" ");
      await commands(broker).succeed(`topic delete ${topics}`);
      await commands(broker).succeed(`topic undelete ${topics}`);
      await untilTrimmedForGood(dataDir);
      await broker[end]();
      const offsets = written.offsets.map(({ groupId, topics }) => [
        groupId,
        topics[0]!.partitions[0]!.committedOffset,
      ]);
      assert.deepEqual(Object.fromEntries(offsets), filledOffsets);

      const added = await withKafka(name, end, async (client, bootstrap) => {
        assert.deepEqual(await seenBy(client), written);
        await assertDescribesStorage(bootstrap, dataDir);
        open = await handOn(client, open!);
        await workOn(client, queue!, 2);
        await append(client, "from Kafka");
        return await seenBy(client);
      });
      const verified = await runCommand(["log", "verify", "--deep", dataDir]);
      assert.equal(verified.code, 0, verified.stdout);

      await broker.start();
      const again = await withClient(broker.address, async (client) => {
        // After a killed Kafka all logs are checked, and each is served once it has been.
        await eventually(async () => void await seenBy(client));
        assert.deepEqual(await seenBy(client), added);
        await handOn(client, open!);
        await workOn(client, queue!, 3);
        await append(client, "from Sluice again");
        return await seenBy(client);
      });
      const ended = await broker[end]();
      assert.doesNotMatch(ended.stderr, /"level":"error"/);
      assert.deepEqual(await withKafka(name, end, seenBy), again);
    },
  });
}

requires(KAFKA_TOOLS).test({
  name:
    "takeover: Apache Kafka opens a cluster that Sluice has formed, with every kind of Sluice's own metadata",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const name = "takeover-metadata";
    const dataDir = `${tools!.workDir}/${name}`;
    const storage = { "remote.storage.url": `file://${temporaryDirectory()}` };
    await using source = await startCluster({ nodes: 1 });
    await using nodes = await startCluster({
      nodes: 4,
      configs: { ...storage, "test.controls.enable": true },
      node: (id) => id === 1 ? { dataDir } : {},
    });
    const sluice = async (line: string, { input = "", on = nodes } = {}) => {
      const { code, stderr } = await runCommand([...line.split(" "), "-b", on.bootstrap], { input });
      assert.equal(code, 0, `${line}: ${stderr}`);
    };
    await sluice("produce mirrored", { input: "m\n", on: source });
    await sluice("produce earlier", { input: "e\n" });
    await sluice("cluster reset --yes");
    await sluice("cluster remove 4");
    await nodes.forget(4);
    await sluice("produce orders", { input: "a\nb\nc\n" });
    await sluice("topic trim orders --before 1");
    await sluice("topic create deleted");
    await sluice("topic delete deleted --yes");
    await sluice(
      "config set min.insync.replicas=1 rebalance.mode=off topic.policy.team-=max.topics=4 --all-brokers",
    );
    await sluice(`mirror create source --source ${source.bootstrap}`);
    await eventually(() => sluice("topic describe mirrored"));
    await sluice("mirror promote source --yes");
    for (const id of nodes.ids.toReversed()) await nodes.stop(id);
    assert.equal((await runCommand(["cluster", "recover", dataDir, "--lost", "2,3"])).code, 0);
    await nodes.start(1);
    await nodes.stop(1);

    const kafka = await startRealKafka(tools!, { name, properties: configs });
    try {
      await withClient({ host: "127.0.0.1", port: kafka.port }, async (client) => {
        await untilLed(client, "orders");
        assert.deepEqual((await readAll(client, { topic: "orders" }, 1)).map(({ value }) => text(value)), [
          "b",
          "c",
        ]);
        await createTopic(client, "from-kafka");
      });
    } finally {
      await kafka.stop();
    }
  },
});
