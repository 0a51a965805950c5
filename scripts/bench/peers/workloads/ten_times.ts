/** What Sluice takes for ten times as many partitions, or connections. */

import { apiVersions } from "../../../../src/common/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { metadata } from "../../../../src/common/protocol/messages/03_metadata.ts";
import { produce } from "../../../../src/common/protocol/messages/00_produce.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { requestFrame } from "../../shared/load.ts";
import type { FigureName, Figures } from "../figures.ts";
import { freePort } from "../../../testing/free_ports.ts";
import type { Peer, PeerProcess } from "../peer.ts";
import { decodeAnswer, exchange, untilProduced } from "../probe.ts";
import { residentBytes, sleep } from "../process.ts";
import { inDirectory, type LifeWorkload } from "./life.ts";

const START_TIMEOUT_MS = 120_000;
const STOP_TIMEOUT_MS = 300_000;
const SETTLING_MS = 2000;
/** More connections at once may not fit in the queue of those that wait to be accepted. */
const CONNECTED_AT_ONCE = 20;
/** For Metadata, in rounds over all connections. Both sides send as many, so that the broker's code is equally warm. */
const REQUESTS = 50_000;
/** Of a round, with either number of connections: more answers at once are mostly work for who measures. */
const ASKED_AT_ONCE = 100;

async function askOnce({ port }: PeerProcess, frame: Uint8Array): Promise<Uint8Array<ArrayBuffer>> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  return await exchange(connection, frame);
}

async function get(httpPort: number, path: string): Promise<void> {
  const response = await fetch(`http://127.0.0.1:${httpPort}${path}`);
  await response.body?.pipeTo(new WritableStream());
  if (!response.ok) throw new Error(`GET ${path} was answered with ${response.status}`);
}

/** An answer that refuses is fast, and no figure. */
function checkAll(what: string, answers: readonly { readonly errorCode: number }[], wanted: number): void {
  const good = answers.filter(({ errorCode }) => errorCode === 0).length;
  if (good < wanted) throw new Error(`${what}: ${good} of ${wanted} without an error`);
}

function createFrame(names: readonly string[]): Uint8Array<ArrayBuffer> {
  return requestFrame(createTopics, 5, {
    topics: names.map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    })),
    timeoutMs: 300_000,
    validateOnly: false,
  });
}

/** One record of 100 bytes for each partition. */
function fillFrame(names: readonly string[]): Uint8Array<ArrayBuffer> {
  const builder = new BatchBuilder({});
  builder.append({ timestamp: Date.now(), key: null, value: new Uint8Array(100), headers: [] });
  const records = builder.build();
  return requestFrame(produce, 9, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 60_000,
    topicData: names.map((name) => ({
      name,
      partitionData: [{ index: 0, records }],
    })),
  });
}

/** What a node with many partitions takes for what operators do: create, ask, stop and start it, also after kill -9. */
function measurePartitions(peer: Peer, topics: number): Promise<Figures> {
  const names = Array.from({ length: topics }, (_, index) => `many-${index}`);
  const figures: Figures = {};
  const time = async <T>(figure: FigureName, work: () => Promise<T>): Promise<T> => {
    const startedMs = performance.now();
    const result = await work();
    figures[figure] = performance.now() - startedMs;
    return result;
  };
  return inDirectory(async (directory) => {
    await peer.prepare(directory);
    const httpPort = freePort();
    let broker = peer.spawn(directory, { httpPort });
    const untilReady = () => untilProduced(broker.port, "first", START_TIMEOUT_MS);
    const restart = () => {
      broker = peer.spawn(directory, { httpPort });
      return untilReady();
    };
    const fill = async (figure: FigureName) => {
      const answer = await time(figure, () => askOnce(broker, fillFrame(names)));
      const { responses } = decodeAnswer(produce, answer);
      const partitions = responses.flatMap(({ partitionResponses }) => partitionResponses);
      checkAll("Produce", partitions, topics);
    };
    try {
      await untilReady();
      const created = await time("createMs", () => askOnce(broker, createFrame(names)));
      checkAll("CreateTopics", decodeAnswer(createTopics, created, 5).topics, topics);
      await fill("produceToAllMs");
      const known = await time(
        "metadataMs",
        () => askOnce(broker, requestFrame(metadata, 9, { topics: null })),
      );
      checkAll("Metadata", decodeAnswer(metadata, known).topics, topics);
      await time("metricsMs", () => get(httpPort, "/metrics"));
      await time("clusterStatusMs", () => get(httpPort, "/cluster/status"));
      await sleep(SETTLING_MS);
      figures.idleRssMiB = residentBytes([broker.pid]) / 2 ** 20;
      await time("stopMs", () => broker.stop(STOP_TIMEOUT_MS));
      await time("restartMs", restart);
      await askOnce(broker, fillFrame(names));
      await broker.kill();
      await time("restartAfterKillMs", restart);
      await fill("firstProduceMs");
    } finally {
      await broker.kill();
    }
    return figures;
  });
}

function measureConnections(peer: Peer, count: number): Promise<Figures> {
  return inDirectory(async (directory) => {
    await peer.prepare(directory);
    const broker = peer.spawn(directory);
    const connections: Deno.TcpConn[] = [];
    try {
      await untilProduced(broker.port, "first", START_TIMEOUT_MS);
      const hello = requestFrame(apiVersions, 2, {});
      const connect = async () => {
        const connection = await Deno.connect({ hostname: "127.0.0.1", port: broker.port });
        connections.push(connection);
        await exchange(connection, hello);
      };
      const startedMs = performance.now();
      while (connections.length < count) {
        await Promise.all(Array.from({ length: CONNECTED_AT_ONCE }, connect));
      }
      const connectMs = performance.now() - startedMs;
      const question = requestFrame(metadata, 9, { topics: null });
      const askedMs = performance.now();
      for (let asked = 0; asked < REQUESTS; asked += ASKED_AT_ONCE) {
        const from = asked % count;
        const some = connections.slice(from, from + ASKED_AT_ONCE);
        await Promise.all(some.map((connection) => exchange(connection, question)));
      }
      const metadataMs = (performance.now() - askedMs) * count / REQUESTS;
      await sleep(SETTLING_MS);
      return { connectMs, metadataMs, idleRssMiB: residentBytes([broker.pid]) / 2 ** 20 };
    } finally {
      for (const connection of connections) connection.close();
      await broker.kill();
    }
  });
}

export const tenTimesWorkloads: readonly LifeWorkload[] = [
  {
    name: "10x-partitions",
    title: "one node with 1,000 and with 10,000 topics of one partition",
    sides: { ours: "10,000 partitions", theirs: "1,000 partitions" },
    pairSeconds: 50,
    run: (side, peers) => measurePartitions(peers.ours, side === "ours" ? 10_000 : 1000),
  },
  {
    name: "10x-connections",
    title: "500 and 5,000 connections, Metadata on each of them, 100 at a time, then idle",
    sides: { ours: "5,000 connections", theirs: "500 connections" },
    pairSeconds: 15,
    run: (side, peers) => measureConnections(peers.ours, side === "ours" ? 5000 : 500),
  },
];
