/**
 * Kafka Streams with `group.protocol=streams` (KIP-1071) and exactly_once_v2. The runs with kills, and with a directory
 * that goes between Kafka and Sluice, take minutes: `deno task streams-groups`.
 */

import assert from "node:assert/strict";
import { runMain } from "../../../scripts/golden/java.ts";
import { smallBroker, startRealKafka } from "../../../scripts/golden/real_kafka.ts";
import { createTopics } from "../../../src/client/admin/topics.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { streamsGroupDescribe } from "../../../src/common/protocol/messages/89_streams_group_describe.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { bootstrapOf, BrokerProcess, startBroker, startCluster } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually } from "../../harness/eventually.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { WireClient } from "../../harness/wire.ts";
import { assertCounts, compiled, Instances, KAFKA_STREAMS, Writer } from "./word_count.ts";
import { runCommand } from "../../harness/command.ts";
import { Scrape } from "../../harness/metrics.ts";
import { requires } from "../../harness/requires.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";

const GROUP = "word-count";
const PATIENCE_MS = 180_000;
const options = { sanitizeOps: false, sanitizeResources: false };
const long = { ...options, ignore: Deno.env.get("SLUICE_STREAMS_GROUPS") === undefined };

const configs = {
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
  "group.streams.initial.rebalance.delay.ms": "0",
  "group.streams.num.standby.replicas": "1",
  "group.streams.min.heartbeat.interval.ms": "300",
  "group.streams.heartbeat.interval.ms": "300",
};

const topics = (replicationFactor: number) =>
  ["lines", "counts"].map((name) => ({ name, partitions: 3, replicationFactor, configs: [] }));

/** Waits until the group is stable with so many members. Returns its description and its coordinator. */
async function untilStable(address: Address, members: number) {
  const look = async () => {
    using any = await WireClient.connect(address);
    const { coordinators: [coordinator] } = await any.send(findCoordinator, 4, {
      keyType: 0,
      coordinatorKeys: [GROUP],
    });
    assert.equal(coordinator!.errorCode, 0);
    using client = await WireClient.connect(coordinator!);
    const { groups: [group] } = await client.send(streamsGroupDescribe, 0, {
      groupIds: [GROUP],
      includeAuthorizedOperations: false,
    });
    assert.deepEqual([group!.groupState, group!.members.length], ["Stable", members]);
    return { group: group!, coordinator: coordinator!.nodeId };
  };
  let found: Awaited<ReturnType<typeof look>>;
  await eventually(async () => void (found = await look()), PATIENCE_MS);
  return found!;
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

requires(KAFKA_STREAMS, KAFKA_TOOLS).test(
  "streams groups: a Kafka Streams word count gives correct results and metrics, and kafka-streams-groups shows its tasks",
  options,
  async () => {
    const [classPath, tools] = [await compiled(), (await kafkaTools())!];
    await using broker = await startBroker({ configs, http: "127.0.0.1:0" });
    const bootstrap = bootstrapOf(broker.address);
    using cluster = clientOf([broker.address]);
    await createTopics(cluster, topics(1));
    assert.equal(
      (await runCommand(["telemetry", "subscribe", "all", "--interval-ms", "500", "-b", bootstrap])).code,
      0,
    );
    const instances = new Instances(classPath, bootstrap, "streams");
    try {
      instances.start();
      const writer = new Writer(cluster);
      await sleep(500);
      await writer.stop();
      await untilStable(broker.address, 1);
      await assertCounts(bootstrap, writer.expected);
      await eventually(async () => {
        const page = await Scrape.of(broker.httpUrl);
        assert.ok(
          page.value("sluice_client_reported", { name: "org.apache.kafka.producer.request.latency.avg" })! >
            0,
        );
        assert.ok(
          page.value("sluice_client_reported_events_total", {
            name: "org.apache.kafka.producer.record.error.total",
          }) !== null,
        );
      });
      const words = ["--bootstrap-server", bootstrap, "--describe", "--members", "--group", GROUP];
      const shown = await runMain(tools, "org.apache.kafka.tools.streams.StreamsGroupCommand", words);
      assert.match(shown, /ACTIVE: 0:\[0,1,2\]; 1:\[0,1,2\]/);
    } finally {
      await instances.killAll();
    }
  },
);

requires(KAFKA_STREAMS, KAFKA_TOOLS).test(
  "streams groups: three instances count every word exactly once, although an instance and the coordinator are killed",
  long,
  async () => {
    const session = {
      "group.streams.min.session.timeout.ms": "5000",
      "group.streams.session.timeout.ms": "5000",
    };
    const replicated = { "default.replication.factor": "3", "min.insync.replicas": "2" };
    await using nodes = await startCluster({ configs: { ...configs, ...session, ...replicated } });
    await createTopics(nodes.client(), topics(3));
    const instances = new Instances(await compiled(), nodes.bootstrap, "streams");
    const running = () => nodes.node(nodes.runningIds[0]!).address;
    try {
      for (let count = 0; count < 3; count++) instances.start();
      const { group, coordinator } = await untilStable(running(), 3);
      const standbys = group.members.flatMap(({ assignment }) =>
        assignment.standbyTasks.flatMap((one) => one.partitions)
      );
      assert.deepEqual(standbys.sort(), [0, 1, 2]);
      assert.equal(new Set(group.members.map(({ userEndpoint }) => userEndpoint!.host)).size, 3);
      const writer = new Writer(nodes.client());
      await sleep(2_000);
      await instances.killOldest();
      await untilStable(running(), 2);
      instances.start();
      await nodes.kill(coordinator);
      assert.notEqual((await untilStable(running(), 3)).coordinator, coordinator);
      await nodes.start(coordinator);
      await sleep(2_000);
      await writer.stop();
      await assertCounts(nodes.bootstrap, writer.expected);
    } finally {
      await instances.killAll();
    }
  },
);

requires(KAFKA_STREAMS, KAFKA_TOOLS).test(
  "streams groups: a running group keeps its members and counts when the broker's data moves from Kafka to Sluice and back",
  long,
  async () => {
    const tools = (await kafkaTools())!;
    const properties = { ...smallBroker, ...configs };
    let kafka = await startRealKafka(tools, { name: "handover", properties });
    const { port, controllerPort, dataDir } = kafka;
    const address = { host: "127.0.0.1", port };
    const instances = new Instances(await compiled(), bootstrapOf(address), "streams");
    const expected = new Map<string, number>();
    /** Counts some more words. Returns the ids of the members, and their tasks. */
    const count = async () => {
      const { group } = await untilStable(address, 2);
      using cluster = clientOf([address]);
      const writer = new Writer(cluster);
      await sleep(1_000);
      await writer.stop();
      for (const [word, times] of writer.expected) expected.set(word, times + (expected.get(word) ?? 0));
      await assertCounts(bootstrapOf(address), expected);
      return new Map(group.members.map(({ memberId, assignment }) => [memberId, assignment]));
    };
    try {
      using cluster = clientOf([address]);
      await eventually(async () => void await createTopics(cluster, topics(1)));
      instances.start();
      instances.start();
      const members = await count();
      await kafka.stop();
      {
        await using sluice = new BrokerProcess({ dataDir, port, configs: { ...configs, "node.id": 1 } });
        await sluice.start();
        assert.deepEqual(await count(), members);
      }
      kafka = await startRealKafka(tools, { name: "handover", properties, ports: { port, controllerPort } });
      assert.deepEqual(await count(), members);
    } finally {
      await instances.killAll();
      await kafka.kill().catch(() => {});
    }
  },
);
