/** Replicas repair each other: an acknowledged record is served as long as one good copy of its batch exists. */

import assert from "node:assert/strict";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { startCluster, type TestCluster } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import {
  consumed,
  flipBit,
  numbers,
  removeSegment,
  segmentsIn,
  SMALL_SEGMENTS,
  tenFrom,
} from "../../harness/corruption.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { produceTo } from "../../harness/requests.ts";

const COUNT = 170;

/** Brokers 1 to 3. Only the first is a controller, so that both others may be down. */
function startBrokers(configs: Record<string, number | boolean | string> = {}): Promise<TestCluster> {
  return startCluster({
    form: "controllers",
    nodes: 3,
    voters: 1,
    configs: { "replica.high.watermark.checkpoint.interval.ms": 3_600_000, ...configs },
  });
}

async function stateOf(cluster: TestCluster, name: string) {
  using client = await cluster.connect(1);
  const { topics } = await client.send(metadata, 12, { topics: [{ name }], allowAutoTopicCreation: false });
  const { leaderId, isrNodes: isr } = topics[0]!.partitions[0]!;
  return { leaderId, isr };
}

function untilInSync(cluster: TestCluster, topic: string, replicas: readonly number[]): Promise<void> {
  return becomes(
    async () => (await stateOf(cluster, topic)).isr.toSorted().join(),
    replicas.toSorted().join(),
  );
}

/** Creates a topic that the first of `replicas` leads, with {@link COUNT} records in six segments. */
async function fill(
  cluster: TestCluster,
  topic: string,
  replicas: readonly number[],
  minIsr = 1,
): Promise<void> {
  const { bootstrap } = cluster;
  const configs = Object.entries({ ...SMALL_SEGMENTS, "min.insync.replicas": minIsr }).map(([key, value]) =>
    `-c ${key}=${value}`
  );
  await commands(bootstrap).output(
    `topic create ${topic} -p 1 --replication-factor ${replicas.length} ${configs.join(" ")}`,
  );
  await commands(bootstrap).output(`cluster reassign -p ${topic}:0=${replicas.join()} --execute --wait`);
  await eventually(async () => {
    await commands(bootstrap).output(`cluster elect --preferred ${topic}`);
    assert.equal((await stateOf(cluster, topic)).leaderId, replicas[0]);
  });
  await untilInSync(cluster, topic, replicas);
  using client = await cluster.connect(replicas[0]!);
  await eventually(async () => void await produceTo(client, { topic }, tenFrom(0)));
  for (let from = 10; from < COUNT; from += 10) {
    await produceTo(client, { topic }, tenFrom(from));
  }
}

const logOf = (cluster: TestCluster, id: number, topic: string) => `${cluster.node(id).dataDir}/${topic}-0`;
const segment = (cluster: TestCluster, id: number, topic: string, number: number) =>
  segmentsIn(logOf(cluster, id, topic)).at(number)!;

/** Waits until all replicas are in sync with the same bytes, and reads every record. */
async function assertWhole(cluster: TestCluster, topic: string, replicas: readonly number[]): Promise<void> {
  assert.deepEqual(await consumed(cluster.bootstrap, topic), numbers(0, COUNT), topic);
  const bytesOf = (id: number) =>
    segmentsIn(logOf(cluster, id, topic)).flatMap((path) => [...Deno.readFileSync(path)]).join();
  await becomes(() => new Set(replicas.map(bytesOf)).size, 1);
  await untilInSync(cluster, topic, replicas);
}

Deno.test("corruption: a replica whose segments were lost or damaged while it was stopped restores them from another replica", async () => {
  await using cluster = await startBrokers({ "log.scrub.interval.ms": 500, "rebalance.mode": "off" });
  const of = (topic: string, number: number) => segment(cluster, 2, topic, number);
  const corruptions: Record<string, (topic: string) => unknown> = {
    first: (topic) => removeSegment(of(topic, 0)),
    middle: (topic) => removeSegment(of(topic, 2)),
    last: (topic) => removeSegment(of(topic, -1)),
    emptied: (topic) => Deno.truncateSync(of(topic, 1)),
    cut: (topic) => Deno.truncateSync(of(topic, 3), 200),
    flipped: (topic) => flipBit(of(topic, 1), 1),
    length: (topic) => flipBit(of(topic, 1), 0, 11),
    offset: (topic) => flipBit(of(topic, 1), 1, 6),
    epoch: (topic) => flipBit(of(topic, 1), 1, 15),
    files: (topic) => segmentsIn(logOf(cluster, 2, topic)).forEach(removeSegment),
    directory: (topic) => Deno.removeSync(logOf(cluster, 2, topic), { recursive: true }),
  };
  await Promise.all(Object.keys(corruptions).map((topic) => fill(cluster, topic, [2, 3])));
  // Broker 2 is the last one in sync, and returns first.
  await cluster.stop(3);
  await cluster.stop(2);
  for (const [topic, corruption] of Object.entries(corruptions)) corruption(topic);
  await cluster.start(2);
  await cluster.start(3);
  for (const topic of Object.keys(corruptions)) await assertWhole(cluster, topic, [2, 3]);
  await eventually(() =>
    assert.match(cluster.node(2).stderr, /missing at the end of log last-0 are restored/)
  );
  assert.doesNotMatch(cluster.node(2).stderr, /has permanently lost records/);
  assert.doesNotMatch(cluster.node(3).stderr, /truncat(ed|ing) a log/);
});

Deno.test("corruption: two replicas with a bit flip in different batches repair each other, and consumers read all records", async () => {
  await using cluster = await startBrokers({ "log.scrub.interval.ms": 0 });
  await fill(cluster, "t", [2, 3]);
  for (const id of [2, 3]) await cluster.stop(id);
  // Each has the only good copy of a batch behind its own corruption, in the same segment.
  flipBit(segment(cluster, 2, "t", 1), 0, 10);
  flipBit(segment(cluster, 3, "t", 1), 1, 10);
  await Promise.all([cluster.start(2), cluster.start(3)]);
  await assertWhole(cluster, "t", [2, 3]);
  assert.ok([...Deno.readDirSync(logOf(cluster, 2, "t"))].some(({ name }) => name.endsWith(".cut")));
});

Deno.test("corruption: a running leader whose segment has a bit flip copies the damaged batch from another replica, losing no records", async () => {
  await using cluster = await startBrokers({ "auto.leader.rebalance.enable": false });
  await fill(cluster, "t", [1, 2, 3], 2);
  await commands(cluster.bootstrap).output("config set log.scrub.interval.ms=300 --all-brokers");
  flipBit(segment(cluster, 1, "t", 2));
  await eventually(() => assert.match(cluster.node(1).stderr, /copied offsets 60 to 69 from broker/));
  await assertWhole(cluster, "t", [1, 2, 3]);
});

Deno.test("corruption: a killed leader recovers its lost log end from a follower that returns later", async () => {
  // Brokers that share a machine would restore the end from their own journal.
  await using cluster = await startBrokers({ "log.flush.before.ack": false });
  await fill(cluster, "t", [2, 3], 2);
  const inventory = `${logOf(cluster, 2, "t")}/.sluice_inventory`;
  await eventually(() => assert.match(Deno.readTextFileSync(inventory), /"open":\{"baseOffset":150,/));
  const last = segment(cluster, 2, "t", -1);
  const { size } = Deno.statSync(last);
  await commands(cluster.bootstrap).output("produce t", `${COUNT}\n`);
  await cluster.kill(3);
  await untilInSync(cluster, "t", [2]);
  await cluster.kill(2);
  // No checkpoint knows of the last batch yet.
  Deno.truncateSync(last, size);
  await cluster.start(2);
  await becomes(async () => (await stateOf(cluster, "t")).leaderId, 2);
  await cluster.start(3);
  await untilInSync(cluster, "t", [2, 3]);
  await becomes(async () => (await consumed(cluster.bootstrap, "t")).join(), numbers(0, COUNT + 1).join());
  assert.match(cluster.node(2).stderr, /copied offset 170 from broker 3/);
});

Deno.test("corruption: a leader that lost its log restores it from a replica, even if the log start offset is inside a batch", async () => {
  await using cluster = await startBrokers();
  await fill(cluster, "t", [2, 3]);
  await commands(cluster.bootstrap).output("topic trim t --before 165");
  await cluster.kill(3);
  await untilInSync(cluster, "t", [2]);
  const { stderr } = await runCommand([
    ..."topic trim t --before 166 --dry-run -b".split(" "),
    cluster.bootstrap,
  ]);
  assert.match(stderr, /the replica on broker 3 is out of sync, and keeps these records on its disk/);
  await cluster.stop(2);
  Deno.removeSync(logOf(cluster, 2, "t"), { recursive: true });
  await cluster.start(2);
  await becomes(async () => (await stateOf(cluster, "t")).leaderId, 2);
  await cluster.start(3);
  await untilInSync(cluster, "t", [2, 3]);
  await becomes(async () => (await consumed(cluster.bootstrap, "t")).join(), numbers(165, COUNT).join());
});

Deno.test("corruption: lost records that an offline broker may still have are not skipped until an operator accepts the loss", async () => {
  await using cluster = await startBrokers();
  await Promise.all([fill(cluster, "inside", [2, 3]), fill(cluster, "end", [2, 3])]);
  await cluster.stop(3);
  await cluster.stop(2);
  removeSegment(segment(cluster, 2, "inside", 1));
  Deno.truncateSync(segment(cluster, 2, "end", -1));
  await cluster.start(2);
  const { bootstrap } = cluster;
  await eventually(async () => {
    const { stdout } = await runCommand(["doctor", "-b", bootstrap]);
    assert.match(
      stdout,
      /records of inside-0: broker 2 is missing offsets 30 to 59 and is waiting for a copy/,
    );
    assert.match(
      stdout,
      /records of end-0: broker 2 is missing offsets 150 to 169 and is waiting for a copy.*Start all brokers/,
    );
  });
  const preview = await runCommand(["topic", "accept-loss", "inside", "end", "--dry-run", "-b", bootstrap]);
  assert.deepEqual(preview.stderr.match(/broker \d is down and may have these records/g), [
    "broker 3 is down and may have these records",
  ]);
  await commands(bootstrap).output("topic accept-loss inside end");
  assert.deepEqual(await consumed(bootstrap, "inside"), [...numbers(0, 30), ...numbers(60, COUNT)]);
  await commands(bootstrap).output("produce end", "next\n");
  assert.deepEqual(await consumed(bootstrap, "end"), [...numbers(0, 150), "next"]);
  assert.equal(await commands(bootstrap).output(`consume end --from ${COUNT} --exit`), "next\n");
  assert.doesNotMatch((await runCommand(["doctor", "-b", bootstrap])).stdout, /records of/);
  await cluster.start(3);
  for (const topic of ["inside", "end"]) await untilInSync(cluster, topic, [2, 3]);
});

Deno.test("corruption: a leader whose log goes offline gives up leadership, and rejoins the ISR once its directory is back", async () => {
  await using cluster = await startBrokers({ "auto.leader.rebalance.enable": false });
  await fill(cluster, "t", [1, 2, 3], 2);
  const directory = logOf(cluster, 1, "t");
  Deno.renameSync(directory, `${directory}.aside`);
  // The next segment cannot be made.
  for (const value of numbers(COUNT, COUNT + 3)) {
    await commands(cluster.bootstrap).output("produce t", `${value}\n`);
  }
  await untilInSync(cluster, "t", [2, 3]);
  Deno.renameSync(`${directory}.aside`, directory);
  await untilInSync(cluster, "t", [1, 2, 3]);
  await commands(cluster.bootstrap).output("cluster elect --preferred t");
  assert.deepEqual(await consumed(cluster.bootstrap, "t"), numbers(0, COUNT + 3));
});
