/** What Kafka's clients and tools, and the operator, see of Sluice's own defaults and decisions. */

import assert from "node:assert/strict";
import { relative } from "node:path";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { alterReplicaLogDirs } from "../../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { describeLogDirs } from "../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, startNodes } from "../../harness/node.ts";
import { WireClient } from "../../harness/wire.ts";

Deno.test("a Kafka client gets UNKNOWN_TOPIC_OR_PARTITION for a topic that the controller refuses to create", async () => {
  await using node = await startNode({ "default.replication.factor": 2 });
  await using limited = await startNode();
  await commands(limited).succeed("config set topic.policy.shop.=retention.ms=1h..2h --all-brokers");
  for (const { address } of [node, limited]) {
    using wire = await WireClient.connect(address);
    const request = { topics: [{ name: "shop.typo" }], allowAutoTopicCreation: true };
    await becomes(
      async () => (await wire.send(metadata, 12, request)).topics[0]!.errorCode,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
  }
});

Deno.test("brokers show the min.insync.replicas that new topics get, until a user sets it", async () => {
  await using nodes = await startNodes(3, { "default.replication.automatic": true });
  const { output, succeed } = commands(nodes);
  using wire = await WireClient.connect(nodes.nodes[0]!.address);
  const shown = async () => {
    const resources = ["1", ""].map((resourceName) => ({
      resourceType: 4,
      resourceName,
      configurationKeys: ["min.insync.replicas"],
    }));
    const { results } = await wire.send(describeConfigs, 4, { resources });
    return results.map(({ configs }) => configs[0]?.value).join();
  };
  await becomes(shown, "2,2");
  assert.doesNotMatch(await output("export"), /min\.insync\.replicas: 2/);
  await succeed("config set min.insync.replicas=1 --all-brokers --force");
  await becomes(shown, "1,1");
});

Deno.test("relative log directories are reported as absolute paths, which a move and a cordon accept", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  await using node = await startNode({ "log.dirs": [first, second].map((one) => relative(".", one)).join() });
  const { succeed } = commands(node);
  using wire = await WireClient.connect(node.address);
  const directories = async () => (await wire.send(describeLogDirs, 5, { topics: null })).results;
  const directoriesWhere = async (
    isWanted: (one: Awaited<ReturnType<typeof directories>>[number]) => boolean,
  ) => (await directories()).filter(isWanted).map(({ logDir }) => logDir).join();
  const holders = () => directoriesWhere(({ topics }) => topics.length > 0);
  await succeed("topic create orders");
  const target = await holders() === first ? second : first;
  const dirs = [{ path: target, topics: [{ name: "orders", partitions: [0] }] }];
  await wire.send(alterReplicaLogDirs, 2, { dirs });
  await becomes(holders, target);
  await succeed(`config set cordoned.log.dirs=${second} --broker 1`);
  await becomes(() => directoriesWhere(({ isCordoned }) => isCordoned), second);
});

Deno.test("a config that only the controller reads is refused for a single broker", async () => {
  await using node = await startNode();
  const { run, succeed } = commands(node);
  for (
    const change of [
      "rebalance.mode=off",
      "rebalance.replace.after.ms=60000",
      "default.replication.automatic=false",
      "unclean.leader.election.enable=false",
    ]
  ) {
    const { code, stderr } = await run(`config set ${change} --broker 1`);
    assert.equal(code, 1);
    assert.match(stderr, /applies to the whole cluster; set it for all brokers/);
    await succeed(`config set ${change} --all-brokers`);
  }
});

Deno.test("trims and deletions are logged without authentication, and other changes are not", async () => {
  await using node = await startNode();
  const { succeed } = commands(node);
  await succeed("topic create orders");
  await succeed("produce orders", "a\nb\n");
  await succeed("consume orders --exit -g billing");
  await succeed("group delete billing");
  await succeed("topic trim orders --before end");
  await succeed("topic delete orders");
  const changes = node.log.filter((line) => line.includes("a client changed the cluster"));
  assert.deepEqual(changes.map((line) => /"request":"(.*?)","what":"(.*?)"/.exec(line)?.slice(1).join(" ")), [
    "DeleteGroups billing",
    "DeleteRecords orders-0",
    "DeleteTopics orders",
  ]);
});
