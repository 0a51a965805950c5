/**
 * What a small client notices on an ordinary day of three nodes. README.md in the directory above has the figures.
 *
 *     main.ts volume EXECUTABLE|kafka [--xfs] [--partitions N] [--seconds S] [--only calm|burst]
 *     main.ts restart EXECUTABLE|kafka [--partitions N]
 *     main.ts busy EXECUTABLE|kafka [--seconds S]
 */

import { fileURLToPath } from "node:url";
import { Kafka, logLevel } from "kafkajs";
import { until } from "../../../tests/harness/eventually.ts";
import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { kafkaPeer } from "../peers/kafka_peer.ts";
import { endWithUs, type Peer, type PeerProcess } from "../peers/peer.ts";
import { untilBrokers } from "../peers/probe.ts";
import { runClient, sleep } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { numberOption, option } from "../shared/options.ts";
import { attachVolume, VOLUME } from "./volume.ts";
import { partitionsOf, Watch } from "./watch.ts";

const TIMEOUT_MS = 600_000;
const BUSY_LOOPS = 8;
const SMALL = { topic: "small", partitions: [0, 1, 2], countsChanges: true };
/** The loads, in MB/s. */
const [CALM, BURST] = [VOLUME.bytesPerSecond / 5e6, VOLUME.bytesPerSecond * 4e-6];

const portsOf = (nodes: readonly PeerProcess[]) => nodes.map(({ port }) => port);
const addressesOf = (nodes: readonly PeerProcess[]) => nodes.map(({ port }) => `127.0.0.1:${port}`);

/** Waits until `node` sees three replicas of each partition in sync. */
async function untilWhole(node: PeerProcess, topic: string): Promise<void> {
  await until(
    async () => {
      await sleep(1000);
      const partitions = [...(await partitionsOf([node.port], topic).catch(() => new Map())).values()];
      return partitions.length > 0 && partitions.every(({ leader, inSync }) => leader >= 0 && inSync === 3);
    },
    `all replicas of ${topic}`,
    TIMEOUT_MS,
  );
}

async function createTopic(
  nodes: readonly PeerProcess[],
  topic: string,
  numPartitions: number,
): Promise<void> {
  const admin = new Kafka({ brokers: addressesOf(nodes), logLevel: logLevel.NOTHING }).admin();
  const configEntries = [{ name: "min.insync.replicas", value: "2" }, {
    name: "segment.bytes",
    value: `${2 ** 26}`,
  }];
  await admin.createTopics({
    topics: [{ topic, numPartitions, replicationFactor: 3, configEntries }],
    waitForLeaders: false,
  });
  await admin.disconnect();
  await untilWhole(nodes[0]!, topic);
}

/** Writes to the topic "bulk", and returns the MB/s that the cluster took. */
async function writeBulk(
  nodes: readonly PeerProcess[],
  load: { partitions: number; rate: number; seconds: number },
) {
  const writer = fileURLToPath(new URL("bulk_writer.ts", import.meta.url));
  const words = [
    addressesOf(nodes).join(","),
    "bulk",
    ...[load.partitions, load.rate, load.seconds].map(String),
  ];
  return (await runClient(Deno.execPath(), ["run", "-A", writer, ...words], { timeoutMs: TIMEOUT_MS }))
    .trim();
}

/** Each node has a rented volume. The load is a fifth of its rate, and then four times its rate. */
async function onVolumes(nodes: readonly PeerProcess[]): Promise<void> {
  const load = { partitions: numberOption("partitions", 6), seconds: numberOption("seconds", 40) };
  await createTopic(nodes, SMALL.topic, 3);
  await createTopic(nodes, "bulk", load.partitions);
  await using watch = new Watch(portsOf(nodes), SMALL);
  // The files of new partitions are synced one after the other, and that belongs to no phase.
  await writeBulk(nodes, { ...load, rate: CALM, seconds: 15 + Math.floor(load.partitions / 40) });
  for (const [phase, rate] of Object.entries({ calm: CALM, burst: BURST })) {
    if ((option("only") ?? phase) !== phase) continue;
    watch.take();
    console.log(`${phase}: ${await writeBulk(nodes, { ...load, rate })} MB/s; ${watch.take()}`);
  }
}

/** Restarts one node after the other, while every hundredth partition gets records. */
async function restartInTurn(nodes: PeerProcess[]): Promise<void> {
  const count = numberOption("partitions", 3000);
  await createTopic(nodes, "bulk", count);
  await writeBulk(nodes, { partitions: count, rate: 20, seconds: 10 });
  const partitions = Array.from({ length: Math.ceil(count / 100) }, (_, index) => 100 * index);
  await using watch = new Watch(portsOf(nodes), { topic: "bulk", partitions, countsChanges: false });
  await sleep(5000);
  for (const [index, node] of nodes.entries()) {
    watch.take();
    const startMs = performance.now();
    await node.stop(TIMEOUT_MS);
    nodes[index] = node.startAgain();
    await untilWhole(nodes[index], "bulk");
    console.log(
      `node ${index + 1}: whole after ${
        ((performance.now() - startMs) / 1000).toFixed(0)
      } s; ${watch.take()}`,
    );
  }
}

/** Other programs keep the processors busy, and nothing fails. */
async function besideBusyLoops(nodes: readonly PeerProcess[]): Promise<void> {
  await createTopic(nodes, SMALL.topic, 3);
  await createTopic(nodes, "bulk", 6);
  await using watch = new Watch(portsOf(nodes), SMALL);
  for (let count = 0; count < BUSY_LOOPS; count++) {
    endWithUs(new Deno.Command("sh", { args: ["-c", "while :; do :; done"] }).spawn());
  }
  const rate = await writeBulk(nodes, { partitions: 6, rate: CALM, seconds: numberOption("seconds", 300) });
  console.log(`busy: ${rate} MB/s; ${watch.take()}`);
}

async function peerOf(program: string): Promise<Peer> {
  if (program !== "kafka") return await sluicePeer({ form: "executable", executable: program });
  const tools = await kafkaTools();
  if (tools === null) throw new Error("wanted a JDK and Maven that can resolve Kafka's jars");
  return kafkaPeer(tools);
}

const [name = "", program] = Deno.args;
const day = { volume: onVolumes, restart: restartInTurn, busy: besideBusyLoops }[name];
if (day === undefined || program === undefined) {
  console.error('days: name "volume", "restart" or "busy", and an executable or "kafka"');
  Deno.exit(2);
}
{
  await using undo = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "sluice-bench-" });
  undo.defer(() => Deno.remove(directory, { recursive: true }));
  for (const id of name === "volume" ? [1, 2, 3] : []) {
    undo.use(await attachVolume(`${directory}/${id}`, Deno.args.includes("--xfs") ? "xfs" : "ext4"));
  }
  const nodes = [...await (await peerOf(program)).spawnThree(directory)];
  undo.defer(async () => void await Promise.all(nodes.map((node) => node.kill())));
  await untilBrokers(nodes[0]!.port, 3, TIMEOUT_MS);
  await day(nodes);
}
Deno.exit(0);
