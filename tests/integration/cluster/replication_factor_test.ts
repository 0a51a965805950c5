/** The default replication of a new cluster, and the commands that change a topic's replication factor. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { startNodes } from "../../harness/node.ts";
import { clientOf } from "../../harness/client.ts";
import { listTopics } from "../../../src/client/admin/topics.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";

Deno.test("topic alter and a cluster file raise and lower the replication factor", async () => {
  await using nodes = await startNodes(3, { "default.replication.automatic": false });
  const { run, succeed } = commands(nodes);
  using cluster = clientOf([nodes.nodes[0]!.address]);
  const inSync = async (name: string) =>
    (await listTopics(cluster, [name]))[0]!.partitions.map(({ isr, replicas }) =>
      `${isr.length}/${replicas.length}`
    ).join();
  await succeed("topic create orders -p 2");
  await succeed("produce orders -p 0", "a\nb\n");
  assert.match(
    (await run("doctor")).stdout,
    /sluice config set default.replication.automatic=true --all-brokers/,
  );
  await succeed("config set default.replication.automatic=true --all-brokers");
  assert.doesNotMatch((await run("doctor")).stdout, /a new topic gets only one replica/);
  await succeed("produce created", "a\n");
  await becomes(() => inSync("created"), "3/3");

  const tooMany = await run("topic alter orders -r 4 -c retention.ms=1h");
  assert.match(tooMany.stderr, /cannot give topic "orders" 4 replicas: only 3 brokers can hold one/);
  await succeed("topic alter orders -r 3 --dry-run");
  assert.equal(await inSync("orders"), "1/1,1/1");
  await succeed("topic alter orders -r 3 -p 3 --throttle 10MiB");
  await becomes(() => inSync("orders"), "3/3,3/3,3/3");
  for (const line of ["topic alter orders -r 1", "cluster reassign -p orders:0=1 --execute"]) {
    const { code, stderr } = await run(line);
    assert.equal(code, 1);
    assert.match(stderr, /would leave one of 3 replicas of orders-0.*--force/);
  }
  await succeed("topic alter orders -r 1 --wait --force");
  await becomes(() => inSync("orders"), "1/1,1/1,1/1");

  const file = `${temporaryDirectory()}/cluster.yaml`;
  Deno.writeTextFileSync(file, "topics:\n  orders: { replicationFactor: 2 }\n");
  await succeed(["apply", file]);
  await becomes(() => inSync("orders"), "2/2,2/2,2/2");
  assert.equal((await succeed("consume orders --exit")).stdout, "a\nb\n");
  Deno.writeTextFileSync(file, "topics:\n  orders: { replicationFactor: 1 }\n");
  assert.match((await run(["apply", file])).stderr, /would leave one of 2 replicas.*--force/);
  await succeed(["apply", file, "--force"]);
  await becomes(() => inSync("orders"), "1/1,1/1,1/1");

  for (const id of [2, 3]) await succeed(`config set log.retention.ms=1h --broker ${id}`);
  await succeed("topic create archive -r 1");
  await succeed("cluster reassign -p archive:0=1 --execute --wait");
  await eventually(async () =>
    assert.match(
      (await run("topic alter archive -r 3 --dry-run")).stderr,
      /would delete records of archive-0: on broker/,
    )
  );
});

Deno.test("a node whose cluster file has fewer replicas than a topic starts, and leaves the replicas", async () => {
  await using nodes = await startNodes(2);
  const { succeed } = commands(nodes);
  await succeed("topic create orders -r 2");
  const file = `${temporaryDirectory()}/cluster.yaml`;
  Deno.writeTextFileSync(file, "topics: { orders: { replicationFactor: 1 }, marker: {} }");
  await using _third = await startBroker({
    args: ["--node-id", "3", "--join", bootstrapOf(nodes.nodes[0]!.address), "--apply", file],
  });
  using cluster = clientOf([nodes.nodes[0]!.address]);
  await until(
    async () => (await listTopics(cluster)).some(({ name }) => name === "marker"),
    "the file to be applied",
  );
  assert.match((await succeed("export --only topics")).stdout, /orders:\n.*\n +replicationFactor: 2/);
});

Deno.test("with default configs, every acknowledged record survives the loss of a node's directory under load", async () => {
  await using cluster = await startCluster();
  const client = cluster.client();
  const producer = new Producer(client, { createsTopics: true });
  const acknowledged: string[] = [];
  let isWriting = true;
  const writing = (async () => {
    for (let round = 0; isWriting; round++) {
      const values = Array.from({ length: 20 }, (_, at) => `${round}-${at}`);
      await storeRecords(producer, "orders", values.map((one) => ({ key: null, value: encodeUtf8(one) })));
      acknowledged.push(...values);
    }
  })();
  try {
    await until(() => acknowledged.length >= 1_000, "records before the loss");
    const leader = (await client.topic("orders")).partitions[0]!.leaderId;
    await cluster.kill(leader);
    Deno.removeSync(cluster.node(leader).dataDir, { recursive: true });
    const before = acknowledged.length;
    await until(() => acknowledged.length >= before + 1_000, "records after the loss");
  } finally {
    isWriting = false;
    await writing.finally(() => producer.abort());
  }
  const { stdout } = await commands(cluster).succeed("consume orders --exit");
  assert.deepEqual(stdout.trimEnd().split("\n"), acknowledged);
});
