/** Nodes in virtual time that a test stops, restores and reads from, step by step. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import type { Partition } from "../../src/engine/broker/replica/partition.ts";
import { ClientConnection } from "../../src/client/connection/connection.ts";
import { FetchedRecords } from "../../src/client/consumer/fetched.ts";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { decodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { fetch } from "../../src/common/protocol/messages/01_fetch.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { electLeaders } from "../../src/common/protocol/messages/43_elect_leaders.ts";
import type { Api, Decoded, Encodable } from "../../src/common/protocol/schema.ts";
import { txnMarkerBatch } from "../../src/common/records/txn_marker.ts";
import { batch, type TestRecord } from "../harness/batches.ts";
import { type ClusterPlan, clusterSettings, type NodeRole } from "../simulator/cluster/cluster_plan.ts";
import { SimCluster } from "../simulator/cluster/sim_cluster.ts";
import { SimNode } from "../simulator/cluster/sim_node.ts";
import { copyOf } from "../simulator/disk/copies.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { Transcript } from "../simulator/transcript.ts";
import { World } from "../simulator/world.ts";
import { Bucket } from "../simulator/store/bucket.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { silentLogger } from "../../src/common/core/logger.ts";

const TIMEOUT_US = 60e6;
const AGAIN_MS = 200;
const TRIES = 100;
const CLIENT_HOST = "10.0.1.1";

export const BOTH: readonly NodeRole[] = ["broker", "controller"];

/** Topic configs with which a segment is closed after a few batches, each of which is in the indexes. */
export const SMALL_SEGMENTS = { "segment.index.bytes": "96", "index.interval.bytes": "0" };

/** The committed records of a partition, as "key=value" by offset. */
export type Served = Map<number, string>;

export class StagedCluster {
  readonly transcript: Transcript;
  readonly world: World;
  readonly cluster: SimCluster;
  readonly #client: Platform;
  #link: { readonly node: SimNode; readonly starts: number; readonly open: ClientConnection } | null = null;
  #producerId = 1000;

  /** The nodes have the ids 1, 2 and so on. The transcript keeps its last `lines`, which include the nodes' logs. */
  constructor(
    roles: readonly (readonly NodeRole[])[],
    settings: Parameters<typeof BrokerConfig.of>[0] = {},
    { lines = Number(Deno.env.get("SIMULATION_LINES") ?? 0), hasRacks = false } = {},
  ) {
    this.transcript = new Transcript(lines);
    this.world = new World(realHost, 1, this.transcript);
    const plan: ClusterPlan = {
      nodes: roles.map((roles, at) => ({ id: at + 1, host: `10.0.0.${at + 1}`, roles, joinsLate: false })),
      quorum: roles.length === 1 ? "alone" : "named",
      flushes: false,
      losesTogether: false,
      hasRacks,
      hasLogins: false,
      isTiered: false,
      replicationFactor: roles.length,
      minInSync: 1,
    };
    const bucket = "remote.storage.url" in settings
      ? new Bucket(this.world.scheduler, this.world.prng.fork())
      : null;
    const nodes = plan.nodes.map((each) => {
      const newConfig = () =>
        BrokerConfig.of({
          ...clusterSettings(plan, each),
          "node.id": each.id,
          "log.dirs": "/data",
          "http.listen": "off",
          "min.insync.replicas": plan.minInSync,
          "broker.session.timeout.ms": 2000,
          "broker.heartbeat.interval.ms": 400,
          "replica.lag.time.max.ms": 3000,
          "log.cleaner.backoff.ms": 300,
          "log.cleaner.replica.wait.ms": 0,
          "log.initial.task.delay.ms": 0,
          ...settings,
        });
      return new SimNode(this.world, this.world.addMachine(each.host), { plan: each, newConfig, bucket });
    });
    this.cluster = new SimCluster(this.world, plan, nodes, { losesDisks: true, bucket });
    this.#client = this.world.addMachine(CLIENT_HOST).boot().platform;
  }

  node(id: number): SimNode {
    return this.cluster.node(id)!;
  }

  /** Returns a list that collects the warnings of all nodes from now on, except the one about missing TLS. */
  collectWarnings(): string[] {
    const warnings: string[] = [];
    this.world.onWarning = (text) => void (text.includes("without TLS") || warnings.push(text));
    return warnings;
  }

  /** Freezes the process of a node. */
  pause(id: number, ms: number): void {
    this.node(id).machine.life!.pauseUntil(this.world.scheduler.nowUs + 1000 * ms);
  }

  /** Runs `task` with the production client. */
  withClient<T>(task: (cluster: Cluster) => Promise<T>): Promise<T> {
    const cluster = new Cluster({
      ...this.#client,
      logger: silentLogger,
      bootstrap: this.cluster.addresses,
      clientId: "test",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 3000,
    });
    return this.until(task(cluster).finally(() => cluster.close()));
  }

  /** The replica of a topic's only partition on a running node. */
  replica(id: number, topic: string): Partition | undefined {
    return this.node(id).partitions.find((one) => one.topic === topic);
  }

  /** Lets time pass until a condition holds. Throws on a finding, and after a minute. */
  async reach(isReached: () => boolean): Promise<void> {
    const isDone = await this.world.runFor(TIMEOUT_US, isReached);
    assert.equal(this.world.findings.first, null);
    assert(isDone, `within a minute: ${isReached}; ${this.cluster.states}; ${this.cluster.lagging}`);
  }

  async wait(ms: number): Promise<void> {
    await this.world.runFor(ms * 1000);
    assert.equal(this.world.findings.first, null);
  }

  /** Lets time pass until a task has ended. */
  async until<T>(task: Promise<T>): Promise<T> {
    let isDone = false;
    task.then(() => isDone = true, () => isDone = true);
    await this.reach(() => isDone);
    return await task;
  }

  /** Starts nodes, by default all that are down, and waits until they are up. */
  async start(...ids: number[]): Promise<void> {
    const nodes = ids.length === 0 ? this.cluster.nodes : ids.map((id) => this.node(id));
    for (const node of nodes) if (node.state === "down") node.start();
    await this.reach(() => nodes.every(({ state }) => state === "up"));
  }

  /** Stops nodes cleanly, one after the other. */
  async stop(...ids: number[]): Promise<void> {
    for (const node of ids.map((id) => this.node(id))) {
      node.stop();
      await this.reach(() => node.state === "down");
    }
  }

  backUp(id: number): Directory {
    return copyOf(this.node(id).machine.medium.root);
  }

  /** Puts a copy of a backup in the place of a stopped node's disk. */
  restore(id: number, backup: Directory): void {
    const { machine } = this.node(id);
    machine.medium.root = copyOf(backup);
    machine.medium.usedBytes = [...backup.files("")].reduce((sum, [, { size }]) => sum + size, 0);
    machine.wasCorrupt = true;
    if (this.node(id).plan.roles.includes("controller")) this.cluster.forgetImages();
  }

  async send<A extends Api>(id: number, api: A, request: Encodable<A["request"]>) {
    const connection = await this.#connectionTo(id);
    return await this.until<Decoded<A["response"]>>(connection.send(api, request));
  }

  /** Runs `task`, and holds up the requests that it sends at once, so that they reach the node together. */
  async sendTogether<T>(id: number, task: (connection: ClientConnection) => Promise<T>): Promise<T> {
    const connection = await this.#connectionTo(id);
    const link = this.world.fabric.link(CLIENT_HOST, this.node(id).plan.host);
    link.cut = true;
    const result = task(connection);
    await this.wait(10);
    link.cut = false;
    return await this.until(result);
  }

  async #connectionTo(id: number): Promise<ClientConnection> {
    const node = this.node(id);
    if (this.#link?.node !== node || this.#link.starts !== node.starts) {
      const options = { ...this.#client, clientId: "test", softwareVersion: "1", requestTimeoutMs: 30_000 };
      this.#link?.open.close();
      const open = await this.until(ClientConnection.open(node.address, options));
      this.#link = { node, starts: node.starts, open };
    }
    return this.#link.open;
  }

  /** Creates a topic of one partition. The first replica leads it. */
  async createTopic(name: string, brokerIds: number[], configs: Record<string, string> = {}): Promise<void> {
    const { topics } = await this.send(brokerIds[0]!, createTopics, {
      topics: [{
        name,
        numPartitions: -1,
        replicationFactor: -1,
        assignments: [{ partitionIndex: 0, brokerIds }],
        configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
      }],
    });
    assert.equal(topics[0]!.errorCode, ErrorCode.NONE);
  }

  /** Waits until a topic has a leader that serves. */
  async leaderOf(topic: string): Promise<Partition> {
    const find = () =>
      this.cluster.nodes.flatMap(({ partitions }) => partitions).find((one) =>
        one.topic === topic && one.isLeader && this.cluster.partition(one.topicId, 0)?.leader === one.localId
      );
    await this.reach(() => find() !== undefined);
    return find()!;
  }

  /** Waits until all replicas are in sync, and makes the first replica of each partition its leader. */
  async preferLeaders(): Promise<void> {
    const isPreferred = () =>
      [...this.cluster.newestImage!.topics.byName.values()]
        .every(({ partitions }) => partitions.every(({ leader, replicas }) => leader === replicas[0]));
    for (let tries = 0; tries < TRIES; tries++) {
      await this.reach(() =>
        this.cluster.isWhole && this.cluster.nodes.every((one) => this.cluster.isRegistered(one))
      );
      if (isPreferred()) return;
      await this.send(this.cluster.brokers[0]!.plan.id, electLeaders, { topicPartitions: null });
      await this.wait(AGAIN_MS);
    }
    assert.fail("the preferred replicas do not become leaders");
  }

  /** Appends a batch and waits until it is committed; returns its offset. With `ends`, it is a whole transaction. */
  async write(topic: string, records: readonly TestRecord[], ends?: "commit" | "abort"): Promise<number> {
    const end = await this.begin(topic, records, ends !== undefined);
    if (ends !== undefined) await end.transaction(ends);
    return end.offset;
  }

  /** Like {@link write}, but leaves the transaction open. */
  async begin(topic: string, records: readonly TestRecord[], isTransactional = true) {
    const producer = { producerId: this.#producerId++, producerEpoch: 0 };
    const timestamp = records[0]!.timestamp ?? this.#client.clock.wallMs();
    const bytes = batch(records.map((record) => ({ timestamp, ...record })), {
      ...producer,
      baseSequence: 0,
      isTransactional,
    });
    const offset = await this.#commit(topic, (leader) => leader.append(bytes, { origin: "coordinator" }));
    const transaction = (ends: "commit" | "abort") => {
      const marker = txnMarkerBatch({
        ...producer,
        coordinatorEpoch: 0,
        committed: ends === "commit",
        timestamp,
      });
      return this.#commit(topic, (leader) => leader.appendMarker(marker, { transactionVersion: 1 }));
    };
    return { offset, transaction };
  }

  async #commit(topic: string, append: (leader: Partition) => ReturnType<Partition["append"]>) {
    const leader = await this.leaderOf(topic);
    const result = append(leader);
    assert(result.error === null, JSON.stringify(result));
    await this.reach(() => leader.highWatermark > result.lastOffset);
    await this.wait(2);
    return result.baseOffset;
  }

  /** Reads the committed records from the leader. Each batch is a fetch of its own, so that the indexes are used. */
  async read(topic: string, { from = 0, isolationLevel = 1 } = {}): Promise<Served> {
    const served: Served = new Map();
    for (let offset = from, tries = 0; tries < TRIES;) {
      const { localId, topicId, log } = await this.leaderOf(topic);
      // A transaction whose marker is lost stays open until an operator aborts it.
      const isHanging = isolationLevel === 1 && log.integrity.ranges.some(({ kind }) => kind === "lost");
      if (offset >= (isHanging ? log.lastStableOffset : log.logEndOffset)) return served;
      offset = Math.max(offset, log.logStartOffset);
      const partitions = [{ partition: 0, fetchOffset: offset, partitionMaxBytes: 1 }];
      const request = { maxWaitMs: 0, minBytes: 0, isolationLevel, topics: [{ topic, topicId, partitions }] };
      const data = (await this.send(localId, fetch, request)).responses[0]!.partitions[0]!;
      const fetched = new FetchedRecords(
        { topic, partition: 0 },
        {
          records: data.records ?? new Uint8Array(0),
          fromOffset: offset,
          highWatermark: data.highWatermark,
          abortedTransactions: data.abortedTransactions ?? [],
        },
      );
      fetched.forEach((
        { offset, key, value },
      ) => (served.set(offset, `${textOf(key)}=${textOf(value)}`), true));
      if (fetched.isEmpty) await (tries++, this.wait(AGAIN_MS));
      offset = fetched.nextOffset;
    }
    assert.fail(`a reader of ${topic} is stuck after offset ${[...served.keys()].at(-1)}`);
  }
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? "" : decodeUtf8(bytes, 0, bytes.length);
}

/** The last value of each key that has not been deleted, sorted. */
export function tableOf(served: Served): string[] {
  const last = new Map([...served.values()].map((record) => [record.split("=")[0], record]));
  return [...last.values()].filter((record) => !record.endsWith("=")).sort();
}
