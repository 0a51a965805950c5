/** A broker with several log directories says which replica is in which (KIP-858). */

import assert from "node:assert/strict";
import { statfsSync } from "node:fs";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import type { MetadataQuorum } from "../../../src/engine/quorum/metadata_quorum.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { Node } from "../../../src/node/node.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { alterReplicaLogDirs } from "../../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { electLeaders } from "../../../src/common/protocol/messages/43_elect_leaders.ts";
import { batch } from "../../harness/batches.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, produceTo, readAll, tryProduce } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

Deno.test("log directories: the metadata log records each replica's directory, also after a restart", async () => {
  const directories = [temporaryDirectory(), temporaryDirectory()];
  const config = BrokerConfig.of({
    "listeners": "PLAINTEXT://127.0.0.1:0",
    "http.listen": "off",
    "log.dirs": directories.join(","),
  });
  let quorum: MetadataQuorum | undefined;
  const start = () =>
    Node.start({
      platform: denoPlatform(),
      config,
      logger: silentLogger,
      onParts: (parts) => quorum = parts.quorum,
    });
  const places = () => {
    const [broker] = quorum!.image.brokers.values();
    const { partitions } = quorum!.image.topics.byName.get("t")!;
    return partitions.map((partition) => broker!.logDirs.indexOf(partition.directories[0]!));
  };
  const node = await start();
  const client = await WireClient.connect([...node.addresses.values()][0]!);
  await client.send(createTopics, 7, {
    topics: [{ name: "t", numPartitions: 4, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 5000,
  });
  client.close();
  await becomes(() => [...places()].sort().join(), "0,0,1,1");
  const before = places();
  await node.stop();
  const again = await start();
  assert.deepEqual(places(), before);
  const leaders = quorum!.image.topics.byName.get("t")!.partitions.map(({ leader }) => leader);
  assert.ok(leaders.every((leader) => leader >= 0), `${leaders}`);
  await again.stop();
});

Deno.test("log directories: a log directory that is unexpectedly empty is not written to, and only its partitions stay offline", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  await using broker = await startBroker({ dataDir: `${first},${second}` });
  let client = await WireClient.connect(broker.address);
  await createTopic(client, "t", { partitions: 4 });
  for (let partition = 0; partition < 4; partition++) {
    await tryProduce(client, { topic: "t", partition }, batch([`${partition}`]));
  }
  const codes = async () => {
    const found: number[] = [];
    for (let partition = 0; partition < 4; partition++) {
      found.push((await tryProduce(client, { topic: "t", partition }, batch(["more"]))).errorCode);
    }
    return found.filter((code) => code === ErrorCode.NONE).length;
  };
  const restart = async () => {
    client.close();
    await broker.start();
    client = await WireClient.connect(broker.address);
  };
  await broker.stop();
  Deno.renameSync(second, `${second}.away`);
  Deno.mkdirSync(second);
  await restart();
  assert.equal(await codes(), 2, "the partitions of the other directory go on");
  assert.deepEqual([...Deno.readDirSync(second)], []);

  await broker.stop();
  Deno.removeSync(second);
  Deno.renameSync(`${second}.away`, second);
  await restart();
  await becomes(codes, 4);
  assert.deepEqual((await readAll(client, { topic: "t", partition: 3 })).length > 1, true);

  // The disk is lost for good, and the operator says so.
  await broker.stop();
  Deno.removeSync(second, { recursive: true });
  Deno.mkdirSync(second);
  Deno.writeTextFileSync(`${second}/meta.properties`, "");
  await restart();
  assert.equal(await codes(), 2);
  const { replicaElectionResults } = await client.send(electLeaders, 2, {
    electionType: 1,
    topicPartitions: null,
    timeoutMs: 5000,
  });
  assert.equal(replicaElectionResults[0]?.partitionResult.length, 2);
  await becomes(codes, 4);
  client.close();
});

Deno.test("log directories: a deleted meta.properties is recreated with the same content, and the records stay readable", async () => {
  const directories = [temporaryDirectory(), temporaryDirectory()];
  const files = directories.map((directory) => `${directory}/meta.properties`);
  await using broker = await startBroker({ dataDir: directories.join() });
  const places = Array.from({ length: 4 }, (_, partition) => ({ topic: "t", partition }));
  {
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "t", { partitions: places.length });
    for (const place of places) await produceTo(client, place, batch(["kept"]));
  }
  await broker.stop();
  const written = files.map((file) => Deno.readTextFileSync(file));
  for (const file of files) Deno.removeSync(file);
  await broker.start();
  assert.deepEqual(files.map((file) => Deno.readTextFileSync(file)), written);
  {
    using client = await WireClient.connect(broker.address);
    for (const place of places) assert.equal((await readAll(client, place)).length, 1);
  }
  await broker.stop();

  // As an earlier version leaves a directory.
  const notes = `${directories[0]}/sluice.properties`;
  Deno.writeTextFileSync(notes, Deno.readTextFileSync(notes).replace(/^(node\.id=|#crc32c ).*\n/gm, ""));
  Deno.removeSync(files[0]!);
  const { code, stderr } = await runCommand(["broker", "--data-dir", directories[0]!, "--http", "off"]);
  assert.equal(code, 2);
  assert.match(stderr, /meta\.properties is missing, so the node id and cluster id .* recreate the file/);
});

Deno.test("log directories: moving a replica to another log directory during writes loses no records, even if the broker is killed", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  await using broker = await startBroker({ dataDir: `${first},${second}` });
  const run = commands(broker).output;
  const place = { topic: "t", partition: 0 };
  const write = async (count: number) => {
    using client = await WireClient.connect(broker.address);
    for (let index = 0; index < count; index++) await produceTo(client, place, batch(["x".repeat(10_000)]));
  };
  const dirs = async () =>
    (JSON.parse(await run("cluster disks -o json")) as {
      directory: string;
      replicas: number;
      arriving: number;
    }[])
      .map(({ replicas, arriving }) => `${replicas}+${arriving}`).join(" ");
  {
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "t");
  }
  await write(100);
  assert.equal(await dirs(), "1+0 0+0");
  await run("config set --broker 1 replica.alter.log.dirs.io.max.bytes.per.second=300000");
  await run(`cluster disks -m t:0=1:${second}`);
  assert.equal(await dirs(), "1+0 0+1");
  await write(20);
  await broker.kill();
  await broker.start();
  assert.equal(await dirs(), "1+0 0+1", "the next process goes on with the copy");
  await write(20);
  await run(`cluster disks -m t:0=1:${second} --throttle 100MiB`);
  assert.equal(await dirs(), "0+0 1+0");
  await write(10);
  // As kafka-reassign-partitions has it.
  const plan = `${first}/plan.json`;
  const partitions = [{ ...place, replicas: [1], log_dirs: [first] }];
  Deno.writeTextFileSync(plan, JSON.stringify({ version: 1, partitions }));
  await run(`cluster reassign -f ${plan} --execute --wait`);
  assert.equal(await dirs(), "1+0 0+0");
  using client = await WireClient.connect(broker.address);
  assert.equal((await readAll(client, place)).length, 150);
  // One that is not here yet will be created where it was wanted.
  const wish = async (path: string) => {
    const topics = [{ name: "later", partitions: [0] }];
    const { results } = await client.send(alterReplicaLogDirs, 2, { dirs: [{ path, topics }] });
    return results[0]!.partitions[0]!.errorCode;
  };
  assert.equal(await wish(`${second}/elsewhere`), ErrorCode.LOG_DIR_NOT_FOUND);
  assert.equal(await wish(first), ErrorCode.REPLICA_NOT_AVAILABLE);
  await createTopic(client, "later");
  assert.equal(await dirs(), "2+0 0+0");
});

Deno.test("log directories: a move that makes a disk limit delete records needs --force", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  // Each directory gets one topic of 100 kB and may hold 160 kB, so the limit deletes nothing before the move.
  const { blocks, bsize } = statfsSync(second);
  const configs = { "log.retention.disk.percent": (100 * 160_000 / (blocks * bsize)).toFixed(15) };
  await using broker = await startBroker({ dataDir: `${first},${second}`, configs });
  const { run, succeed } = commands(broker);
  for (const topic of ["t", "u"]) await succeed(`produce ${topic}`, `${"x".repeat(999)}\n`.repeat(100));
  const plan = `${first}/plan.json`;
  const partitions = [{ topic: "t", partition: 0, replicas: [1], log_dirs: [second] }];
  Deno.writeTextFileSync(plan, JSON.stringify({ version: 1, partitions }));
  for (const move of [`cluster disks -m t:0=1:${second}`, `cluster reassign -f ${plan} --execute`]) {
    const { code, stderr } = await run(move);
    assert.deepEqual([code, /would delete records of t-0.*--force/s.test(stderr)], [1, true], stderr);
    await succeed(`${move} --force --dry-run`);
  }
});
