/** Loads for a cluster with three replicas and acks=all. Each also runs on one node, for comparison. */

import { kcatProduce } from "../peers/other_clients.ts";
import { sleep } from "../peers/process.ts";
import { endWithUs, type Peer, type PeerProcess } from "../peers/peer.ts";
import { untilBrokers } from "../peers/probe.ts";
import { withTopic } from "../peers/topics.ts";
import { produceFrame, run } from "./load.ts";

const TIMEOUT_MS = 300_000;
const RECORDS_PER_BATCH = 16;

/** Running brokers, with the directory of their files. */
export interface Nodes {
  readonly processes: readonly PeerProcess[];
  readonly directory: string;
}

export async function startNodes(peer: Peer, count: 1 | 3): Promise<Nodes & AsyncDisposable> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-replicas-" });
  const processes = count === 3
    ? await peer.spawnThree(directory)
    : [peer.spawn(`${directory}/1`, { isUnsynced: true })];
  for (const { port } of processes) await untilBrokers(port, count, TIMEOUT_MS);
  return {
    processes,
    directory,
    async [Symbol.asyncDispose]() {
      await Promise.all(processes.map((process) => process.kill()));
      await Deno.remove(directory, { recursive: true });
    },
  };
}

/** A topic that is ready, with the port of each partition's leader. */
interface Topic {
  readonly bootstrap: string;
  readonly name: string;
  readonly leaderPorts: readonly number[];
}

export interface ReplicatedLoad {
  readonly name: string;
  readonly partitions: number;
  /** Sends about so many batches, and returns their exact number. */
  send(topic: Topic, batches: number): Promise<number>;
  /** The number of batches in one measurement. */
  readonly batches: number;
}

function kcat(idempotent: boolean): ReplicatedLoad["send"] {
  return async ({ bootstrap, name }, batches) => {
    const configs = { "enable.idempotence": `${idempotent}`, "batch.num.messages": RECORDS_PER_BATCH };
    const records = batches * RECORDS_PER_BATCH;
    await kcatProduce({ bootstrap, topic: name, records, recordBytes: 1000, acks: "all", configs });
    return batches;
  };
}

/** One record in each request, one request at a time for each partition, and a reader at the end of the log. */
async function light({ bootstrap, name, leaderPorts }: Topic, batches: number): Promise<number> {
  const args = ["-C", "-q", "-b", bootstrap, "-t", name, "-o", "end", "-f", ""];
  const reader = new Deno.Command("kcat", { args, stdout: "null" }).spawn();
  endWithUs(reader);
  await sleep(300);
  const results = await Promise.all(leaderPorts.map((port, partition) => {
    const frame = produceFrame(name, { count: 1, size: 1000 }, { partitions: [partition], acks: -1 });
    const maxBytes = frame.length * Math.floor(batches / leaderPorts.length);
    return run({ port, connections: 1, pipelined: 1, frame, seconds: 300, maxBytes, pauseMs: 1 });
  }));
  reader.kill();
  await reader.status;
  return results.reduce((sum, { requests }) => sum + requests, 0);
}

/** Pre-encoded requests for one partition, one at a time. */
function oneInFlight(records: number): ReplicatedLoad["send"] {
  return async ({ name, leaderPorts: [port] }, batches) => {
    const frame = produceFrame(name, { count: records, size: 1000 }, { partitions: [0], acks: -1 });
    const maxBytes = frame.length * batches;
    return (await run({ port: port!, connections: 1, pipelined: 1, frame, seconds: 300, maxBytes })).requests;
  };
}

export const replicatedLoads: readonly ReplicatedLoad[] = [
  { name: "1 KB batches, one in flight", partitions: 1, batches: 12_000, send: oneInFlight(1) },
  { name: "16 KB batches, one in flight", partitions: 1, batches: 8_000, send: oneInFlight(16) },
  { name: "16 KiB batches, few in flight", partitions: 12, batches: 4_000, send: kcat(true) },
  { name: "16 KiB batches, many in flight", partitions: 12, batches: 8_000, send: kcat(false) },
  { name: "single records with a reader", partitions: 3, batches: 3_000, send: light },
];

/** Runs `task` with a new topic that has a replica on each node. */
export function withLoadTopic<T>(
  { processes }: Nodes,
  { partitions }: Pick<ReplicatedLoad, "partitions">,
  task: (topic: Topic) => Promise<T>,
): Promise<T> {
  const bootstrap = processes.map(({ port }) => `127.0.0.1:${port}`).join(",");
  return withTopic(bootstrap, { partitions, replicationFactor: processes.length }, async (name, admin) => {
    const { brokers } = await admin.describeCluster();
    const { topics: [topic] } = await admin.fetchTopicMetadata({ topics: [name] });
    const leaderPorts = topic!.partitions.toSorted((a, b) => a.partitionId - b.partitionId)
      .map(({ leader }) => brokers.find(({ nodeId }) => nodeId === leader)!.port);
    return await task({ bootstrap, name, leaderPorts });
  });
}
