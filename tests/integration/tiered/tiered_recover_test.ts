/** `sluice cluster recover --from`: a cluster of which nothing is left but its remote storage. */

import assert from "node:assert/strict";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { writeTxnMarkers } from "../../../src/common/protocol/messages/27_write_txn_markers.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { startNode, startNodes } from "../../harness/node.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import {
  check,
  createTopic,
  offsetOf,
  produceTo,
  readAll,
  setConfigs,
  untilLed,
} from "../../harness/requests.ts";
import { S3_SERVER } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { bucketConfigs, startS3Server } from "../../harness/s3_server.ts";
import { ACCEPT, RELEASE, SHARE_CONFIGS, ShareMember } from "../../harness/share_member.ts";
import { createTiered, fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, LATEST, EARLIEST_LOCAL] = [-2, -1, -4];
const SETTINGS = { "remote.storage.backup.interval.ms": 20, "offsets.topic.num.partitions": 2 };
const place = { topic: "orders" };

/** Runs a cluster until all that can be is in its store; `folder` is where the store has its files. */
async function loseCluster(settings: Readonly<Record<string, string | number | boolean>>, folder: string) {
  await using node = await startNode({ ...settings, ...SETTINGS });
  using client = await WireClient.connect(node.address);
  await createTiered(client, "orders", { "retention.ms": "987654321" });
  await createTopic(client, "plain", { partitions: 3 });
  for (const name of ["sluice-application", "totals-changelog"]) await createTopic(client, `billing-${name}`);
  await createTopic(client, "_schemas", { configs: { "cleanup.policy": "compact" } });
  await produceTo(client, { topic: "_schemas" }, batch([{ key: "a", value: "schema" }]));
  await fill(client, place, 5);
  await fill(client, { topic: "plain", partition: 1 }, 1);
  using billing = await GroupMember.connect(node.address, "billing");
  assert.deepEqual(await billing.commit("orders", { 0: 17 }, { metadata: "so far" }), ["NONE"]);
  using eager = await GroupMember.connect(node.address, "eager");
  assert.deepEqual(await eager.commit("orders", { 0: 45 }), ["NONE"]);
  await until(() => storedFiles(folder, ".rsm-manifest").length === 4, "the closed segments");
  await eventually(() => {
    const [ends] = storedFiles(folder, "").filter((one) => one.includes("/ends/"));
    assert.match(Deno.readTextFileSync(ends!), / 0 50\n/);
    const positions = storedFiles(folder, ".checkpoint").filter((one) => one.includes("/positions/"));
    assert.ok(
      storedFiles(folder, ".checkpoint").some((one) => one.includes("/schemas/") && hasText(one, "schema")),
    );
    for (const group of ["billing", "eager"]) assert.ok(positions.some((one) => hasText(one, group)), group);
  });
  return node.node.clusterId;
}

Deno.test("recover: a cluster is rebuilt from object storage alone, with all uploaded records", async () => {
  const folder = temporaryDirectory();
  const settings = tieredNode(folder);
  const clusterId = await loseCluster(settings, folder);
  // As a power cut leaves a file that is being written.
  Deno.writeTextFileSync(`${folder}/backup/${clusterId}/ends/1.unfinished`, "0\n7\n");
  const directory = `${temporaryDirectory()}/new`;
  const { code, stdout, stderr } = await runCommand([
    "cluster",
    "recover",
    directory,
    "--from",
    `file://${folder}`,
  ]);
  assert.equal(code, 0, stderr);
  for (
    const line of [
      `Cluster ${clusterId}, last backed up at `,
      "  4 topics with their configs\n  40 records (",
      "  2 groups with 2 committed offsets\n  the schema registry\nLost",
      "  orders-0: the newest 10 records; the log continues at offset 40\n",
      "  plain: all 10 records; none is in remote storage\n",
      "so that it reprocesses its input:\n  billing\nCommitted",
      "because they pointed to lost records: 1\n",
    ]
  ) assert.ok(stdout.includes(line), `${line} in ${stdout}`);
  await refusesOtherStorage(directory);

  await using node = await startNode({ ...settings, ...SETTINGS, "log.dirs": directory });
  assert.equal(node.node.clusterId, clusterId);
  using client = await WireClient.connect(node.address);
  await until(async () => await offsetOf(client, place, EARLIEST) === 0, "what the store has");
  assert.equal(await offsetOf(client, place, LATEST), 40);
  assert.equal(node.image().configs.get("2:orders")!.get("retention.ms"), "987654321");
  assert.equal(node.image().topics.byName.get("plain")!.partitions.length, 3);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 40));
  assert.deepEqual(
    (await readAll(client, { topic: "_schemas" })).map(({ value }) => new TextDecoder().decode(value!)),
    ["schema"],
  );
  using billing = await GroupMember.connect(node.address, "billing");
  assert.deepEqual(await billing.committed("orders", 0), [17]);
  using eager = await GroupMember.connect(node.address, "eager");
  assert.deepEqual(await eager.committed("orders", 0), [40]);
  await fill(client, place, 2, 40);
  await until(async () => await offsetOf(client, place, EARLIEST_LOCAL) === 50, "a copy of new segments");
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 60));
});

Deno.test("recover: share groups resume at their start offsets, although they would start at the end", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS, ...SHARE_CONFIGS };
  const starts = { slow: 20, eager: 45 };
  let topicId: string;
  {
    await using node = await startNode(settings);
    using client = await WireClient.connect(node.address);
    topicId = await createTiered(client, "orders");
    await fill(client, place, 5);
    for (const [group, offset] of Object.entries(starts)) {
      const reset = ["group", "reset", group, "--share", "--topic", "orders", "--to", String(offset)];
      const { code, stderr } = await runCommand([...reset, "-b", bootstrapOf(node.address)]);
      assert.equal(code, 0, stderr);
    }
    await until(() => storedFiles(folder, ".rsm-manifest").length === 4, "the closed segments");
    await untilBackedUp(client, folder);
  }
  const directory = `${temporaryDirectory()}/new`;
  const { code, stdout, stderr } = await runCommand([
    "cluster",
    "recover",
    directory,
    "--from",
    `file://${folder}`,
  ]);
  assert.equal(code, 0, stderr);
  await using node = await startNode({ ...settings, "log.dirs": directory });
  using client = await WireClient.connect(node.address);
  await untilLed(client, "orders");
  await fill(client, place, 1, 40);
  for (const [groupId, first] of [["slow", 20], ["eager", 40]] as const) {
    const member = new ShareMember(client, { topic: "orders", topicId, groupId });
    await member.join();
    assert.match((await member.take()).join(), new RegExp(`^${first}-`));
  }
  assert.match(stdout, /2 groups with 2 committed offsets[^]*pointed to lost records: 1/);
  assert.doesNotMatch(stdout, /__share_group_state/);
  assert.doesNotMatch((await runCommand(["log", "verify", `file://${folder}`])).stdout, /unknown object/);
});

/** The end offsets are copied last, so the second of these backups has begun after the call. */
async function untilBackedUp(client: WireClient, folder: string): Promise<void> {
  for (const topic of ["first", "second"]) {
    const id = await createTopic(client, topic);
    await until(
      () => storedFiles(folder, "").some((one) => /\/ends\/\d+$/.test(one) && hasText(one, id)),
      "a backup",
    );
  }
}

Deno.test("recover: finished jobs stay finished, a running producer goes on, and the node's config file counts", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS, ...SHARE_CONFIGS };
  const own = (baseSequence: number) => batch(["own"], { producerId: 7, producerEpoch: 0, baseSequence });
  const queue = { topic: "orders", topicId: "", groupId: "workers" };
  {
    await using node = await startNode(settings);
    using client = await WireClient.connect(node.address);
    queue.topicId = await createTiered(client, "orders");
    await setConfigs(client, { group: "workers" }, { "share.auto.offset.reset": "earliest" });
    await produceTo(client, place, own(0));
    await fill(client, place, 3);
    await produceTo(client, place, own(1));
    const member = new ShareMember(client, queue);
    await member.join();
    await eventually(async () => assert.match((await member.poll()).join(), /-31#/));
    await member.close([[0, 2, ACCEPT], [3, 3, RELEASE], [4, 31, ACCEPT]]);
    await until(() => storedFiles(folder, ".rsm-manifest").length >= 2, "the closed segments");
    await untilBackedUp(client, folder);
  }
  const directory = `${temporaryDirectory()}/new`;
  const { code, stderr } = await runCommand(["cluster", "recover", directory, "--from", `file://${folder}`]);
  assert.equal(code, 0, stderr);
  await using node = await startNode({ ...settings, "log.dirs": directory, "min.insync.replicas": 2 });
  using client = await WireClient.connect(node.address);
  await untilLed(client, "orders");
  const offset = await produceTo(client, place, own(2));
  assert.ok(offset < 32, "the new record has the offset of a finished job");
  const member = new ShareMember(client, queue);
  await member.join();
  const taken: string[] = [];
  while (taken.length < 2) taken.push(...await member.take());
  assert.deepEqual(taken.toSorted(), [`${offset}-${offset}#1`, "3-3#2"].toSorted());
  assert.equal(node.image().configs.get("4:")!.get("min.insync.replicas"), "2");
});

Deno.test("recover: a topic keeps the retention that it had inherited, unless the node's config file has one", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS };
  {
    await using node = await startNode({ ...settings, "log.retention.hours": -1 });
    using client = await WireClient.connect(node.address);
    await createTiered(client, "orders");
    await commands(node).succeed("topic alter orders -d retention.ms");
    await fill(client, place, 3);
    await until(() => storedFiles(folder, ".rsm-manifest").length >= 2, "the closed segments");
    await untilBackedUp(client, folder);
  }
  const directories = [`${temporaryDirectory()}/bare`, `${temporaryDirectory()}/configured`];
  for (const directory of directories) {
    assert.equal((await runCommand(["cluster", "recover", directory, "--from", `file://${folder}`])).code, 0);
  }
  for (const [index, own] of [{}, { "log.retention.hours": 1_000_000 }].entries()) {
    await using node = await startNode({ ...settings, ...own, "log.dirs": directories[index]! });
    using client = await WireClient.connect(node.address);
    await untilLed(client, "orders");
    assert.equal(node.image().configs.get("2:orders")!.get("retention.ms"), index === 0 ? "-1" : undefined);
  }
});

/** A node with a mistyped URL must not take an empty folder for the storage of its cluster. */
async function refusesOtherStorage(directory: string): Promise<void> {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...SETTINGS, "log.dirs": directory });
  await until(() => node.log.some((line) => line.includes("has no object clusters/")), "the refusal");
  assert.deepEqual([...Deno.readDirSync(folder)], []);
}

/** Creates a topic with one partition on these brokers. */
async function createOn(client: WireClient, name: string, brokerIds: number[]): Promise<void> {
  const { topics } = await client.send(createTopics, 7, {
    topics: [{
      name,
      numPartitions: -1,
      replicationFactor: -1,
      configs: [],
      assignments: [{ partitionIndex: 0, brokerIds }],
    }],
    timeoutMs: 10_000,
    validateOnly: false,
  });
  check(`create ${name}`, topics[0]!.errorCode, topics[0]!.errorMessage);
}

function hasText(path: string, text: string): boolean {
  return new TextDecoder().decode(Deno.readFileSync(path)).includes(text);
}

Deno.test("recover: after a cluster is rebuilt, nodes that join with empty directories get their former replicas", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS };
  const url = `file://${folder}`;
  {
    await using cluster = await startNodes(2, settings);
    using client = await WireClient.connect(cluster.nodes[0]!.address);
    await createOn(client, "orders", [1, 2]);
    await until(
      () => storedFiles(folder, ".checkpoint").some((one) => hasText(one, "orders")),
      "a copy",
    );
  }
  const directory = temporaryDirectory();
  const { code, stdout, stderr } = await runCommand([
    "cluster",
    "recover",
    directory,
    "--from",
    url,
    "--node-id",
    "2",
  ]);
  assert.equal(code, 0, stderr);
  assert.match(
    stdout,
    /No data loss was detected.*--node-id 2.*--node-id 1 .*--join HOST:9092/s,
  );
  await using second = await startNode({ ...settings, "log.dirs": directory });
  const partition = () => second.image().topics.byName.get("orders")!.partitions[0]!;
  using client = await WireClient.connect(second.address);
  await untilLed(client, "orders");
  await fill(client, place, 1);
  await using _ = await startNode({ ...settings, "node.id": 1, "cluster.join": bootstrapOf(second.address) });
  await until(() => partition().isr.length === 2, "the other replica in sync");
  assert.deepEqual(partition().replicas, [1, 2]);
});

Deno.test("recover: a cluster rebuilt from older metadata still replaces the lost cluster's backups with its own", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS };
  const clusterId = await loseCluster(settings, folder);
  const schemas = () => storedFiles(`${folder}/backup/${clusterId}/schemas`, ".checkpoint");
  const last = schemas().at(-1)!;
  Deno.renameSync(last, last.replace(/\d{10}-/, "0000000009-"));
  const directory = `${temporaryDirectory()}/new`;
  const { code, stderr } = await runCommand(["cluster", "recover", directory, "--from", `file://${folder}`]);
  assert.equal(code, 0, stderr);
  await using node = await startNode({ ...settings, "log.dirs": directory });
  using client = await WireClient.connect(node.address);
  await produceTo(client, { topic: "_schemas" }, batch([{ key: "b", value: "newer" }]));
  await until(() => hasText(schemas().at(-1)!, "newer"), "a copy that counts");
});

Deno.test("recover: an unreadable segment manifest fails the command with an error that gives the manifest's path", async () => {
  const folder = temporaryDirectory();
  await loseCluster(tieredNode(folder), folder);
  const newest = storedFiles(folder, ".rsm-manifest").at(-1)!;
  Deno.truncateSync(newest, 100);
  const directory = `${temporaryDirectory()}/new`;
  const { code, stderr } = await runCommand(["cluster", "recover", directory, "--from", `file://${folder}`]);
  assert.notEqual(code, 0);
  assert.match(
    stderr,
    /orders-.*\/0{18}30-.*rsm-manifest: cannot read manifest: .*To rebuild without those records, delete the object first/,
  );
});

Deno.test("recover: reports a segment whose .log object is missing, and keeps the records of a segment whose manifest is missing", async () => {
  const folder = temporaryDirectory();
  const settings = { ...tieredNode(folder), ...SETTINGS };
  const clusterId = await loseCluster(settings, folder);
  const [first] = storedFiles(folder, ".log");
  for (
    const file of [first!, ...storedFiles(folder, "summary.json"), storedFiles(folder, ".rsm-manifest")[3]!]
  ) {
    Deno.removeSync(file);
  }
  // Without the claim, the names of the objects tell the history.
  Deno.removeSync(`${folder}/clusters/${clusterId}.writer`);
  const directory = temporaryDirectory();
  const { code, stdout, stderr } = await runCommand([
    "cluster",
    "recover",
    directory,
    "--from",
    `file://${folder}`,
  ]);
  assert.equal(code, 0, stderr);
  assert.match(stdout, / 30 records \(/);
  assert.match(stdout, /the log continues at offset 40\n/);
  assert.match(
    stdout,
    /orders-0: offsets 0 to 9, at the beginning\nSegments whose batches are missing.*\n +orders-/,
  );
  assert.match(stdout, /whose manifests the cluster will rebuild: 1\n/);
  await using node = await startNode({ ...settings, "log.dirs": directory });
  using client = await WireClient.connect(node.address);
  await eventually(async () => assert.deepEqual(await readTiered(client, place, 10), filled(10, 40)));
  await eventually(async () => {
    const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(node.address)]);
    assert.match(stdout, /wrong +remote storage: .*offsets 0 to 9 of orders-0 are missing/);
  });
});

Deno.test("recover: reports a committed transaction whose commit marker was lost, but does not report an aborted transaction", async () => {
  const folder = temporaryDirectory();
  {
    const settings = {
      ...tieredNode(folder),
      ...SETTINGS,
      "transaction.partition.verification.enable": false,
    };
    await using node = await startNode(settings);
    using client = await WireClient.connect(node.address);
    for (const topic of ["aborted", "committed"]) {
      await createTiered(client, topic, { "internal.segment.bytes": "1100" });
      const { producerId, producerEpoch } = await openTransaction(client, topic, { transactionalId: null });
      await fill(client, { topic }, 2, 1);
      const marker = {
        producerId,
        producerEpoch,
        transactionResult: topic === "committed",
        coordinatorEpoch: 0,
      };
      await client.send(writeTxnMarkers, 1, {
        markers: [{ ...marker, topics: [{ name: topic, partitionIndexes: [0] }] }],
      });
    }
    await until(() => storedFiles(folder, ".rsm-manifest").length === 2, "the first segments");
    await eventually(() =>
      assert.ok(storedFiles(folder, ".checkpoint").some((one) => hasText(one, "committed")))
    );
  }
  const { stdout } = await runCommand([
    "cluster",
    "recover",
    temporaryDirectory(),
    "--from",
    `file://${folder}`,
  ]);
  assert.match(
    stdout,
    /Transactions may be incomplete: .*\n +committed-0: the transaction of producer \d+ from offset 0 has lost/,
  );
  assert.doesNotMatch(stdout, /aborted-0: the transaction/);
});

Deno.test("recover: fails if the target directory is not empty or the remote storage contains no cluster", async () => {
  const [full, storage] = [temporaryDirectory(), temporaryDirectory()];
  Deno.writeTextFileSync(`${full}/meta.properties`, "");
  const recover = (directory: string, ...more: string[]) =>
    runCommand(["cluster", "recover", directory, "--from", `file://${storage}`, ...more]);
  const refused = async (result: ReturnType<typeof recover>, expected: RegExp) => {
    const { code, stderr } = await result;
    assert.match(stderr, expected);
    assert.notEqual(code, 0);
  };
  await refused(recover(full), /is not empty \(it contains meta\.properties\); use an empty/);
  const free = `${full}/new`;
  await refused(recover(free), /no cluster metadata was found in the remote storage \(it is empty/);
  Deno.mkdirSync(`${storage}/photos`);
  await refused(recover(free), /no cluster metadata was found in the remote storage \(it has photos/);
  for (const cluster of ["one", "two"]) {
    Deno.mkdirSync(`${storage}/backup/${cluster}/metadata`, { recursive: true });
    Deno.writeTextFileSync(
      `${storage}/backup/${cluster}/metadata/0000000001-${"2".padStart(20, "0")}.checkpoint`,
      "?",
    );
  }
  await refused(recover(free), /several clusters: use --cluster to choose one of one, two/);
  await refused(recover(free, "--cluster", "three"), /cluster three is not in .* are one, two/);
  await refused(
    recover(free, "--cluster", "one"),
    /2\.checkpoint is corrupt: cannot read record batch at 0: truncated/,
  );
  await refused(runCommand(["cluster", "recover", free, "--node-id", "3"]), /require --from URL/);
  assert.deepEqual([...Deno.readDirSync(full)].map(({ name }) => name), ["meta.properties"]);
});

requires(S3_SERVER).test({
  name: "recover: a cluster rebuilt from an S3 bucket serves all uploaded records",
  async fn() {
    await using server = await startS3Server();
    const bucket = bucketConfigs(server);
    const settings = { ...tieredNode(""), ...bucket };
    await loseCluster(settings, server.folder);
    const directory = temporaryDirectory();
    const access = Object.entries(bucket).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
    const from = ["--from", bucket["remote.storage.url"]!, ...access];
    const { code, stdout, stderr } = await runCommand(["cluster", "recover", directory, ...from]);
    assert.equal(code, 0, stderr);
    const start = stdout.split("\n").find((line) => line.includes("sluice broker --data-dir"))!;
    assert.ok(start.includes(`--set remote.storage.endpoint=${server.endpoint}`), start);
    assert.ok(start.includes("--set remote.storage.secret.access.key=..."), start);
    await using node = await startNode({ ...settings, "log.dirs": directory });
    using client = await WireClient.connect(node.address);
    await until(async () => await offsetOf(client, place, EARLIEST) === 0, "what the store has");
    assert.deepEqual(await readTiered(client, place, 0), filled(0, 40));
  },
});
