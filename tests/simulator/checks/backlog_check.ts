/**
 * Checks that backlogs cross slow links once the faults have ended. Producers, consumers and a follower each move a
 * backlog over a link whose bandwidth their connections share, and must finish in a small multiple of size / rate.
 */

import { callController } from "../../../src/client/admin/call.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { Fetcher } from "../../../src/client/consumer/fetcher.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import type { Prng } from "../prng.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import type { ClientContext } from "../clients/client_context.ts";
import { clientCluster, clusterOptions } from "../clients/streams/client_cluster.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { Boot } from "../machine.ts";
import { type LinkConduct, soundLink } from "../network/link.ts";

const NEAR_HOST = "10.0.6.1";
const DISTANT_HOST = "10.0.6.2";
const BACKLOG_BYTES = 1_000_000;
/**
 * At 1 Mbit/s, a backlog takes 8 s, which is longer than this timeout. A client sees its writes progress in pieces of up
 * to 256 KiB, and such a piece takes 4.2 s at half that rate.
 */
const REQUEST_TIMEOUT_MS = 6000;
/** Each partition has its own client, so that two connections share the link. */
const PARTITIONS = [0, 1];
const MEGABITS = [1, 1, 2, 8];
/** A transfer may take this multiple of size / rate, plus the time to connect and to find its leader. */
const MAX_SLOWDOWN = 2;
const STARTUP_ROUND_TRIPS = 20;
const STARTUP_US = 1e6;

export class BacklogCheck {
  /** How long the transfers may take, in virtual microseconds. */
  readonly limitUs: number;
  readonly #context: ClientContext;
  readonly #conduct: LinkConduct;
  readonly #value: Uint8Array;
  readonly #leader: SimNode;
  readonly #follower: SimNode | undefined;
  readonly #running = new Set<string>();
  /** The partitions that the follower has had. An automatic rebalance may move them away again. */
  readonly #followed = new Set<number>();

  constructor(context: ClientContext, prng: Prng) {
    this.#context = context;
    // At a low rate, one request would outlast such a connection.
    const isBrief = context.cluster.nodes.some(({ hasBriefConnections }) => hasBriefConnections);
    const bytesPerUs = (isBrief ? Math.max(...MEGABITS) : prng.pick(MEGABITS)) / 8;
    const latencyUs = prng.pick([1000, 75_000]);
    this.#conduct = { ...soundLink, latencyUs: [latencyUs, latencyUs], bytesPerUs };
    this.limitUs = MAX_SLOWDOWN * BACKLOG_BYTES / bytesPerUs + STARTUP_ROUND_TRIPS * 2 * latencyUs +
      STARTUP_US;
    this.#value = new Uint8Array(prng.pick([100_000, 500_000]));
    const { brokers } = context.cluster;
    const leader = this.#leader = prng.pick(brokers);
    this.#follower = brokers.length > 1 ? prng.pick(brokers.filter((one) => one !== leader)) : undefined;
  }

  get #recordsPerPartition(): number {
    return BACKLOG_BYTES / PARTITIONS.length / this.#value.length;
  }

  /** Creates the backlogs, limits the links, and starts the transfers. */
  async begin(): Promise<void> {
    const { world } = this.#context;
    const near = clientCluster(this.#context, "near", world.addMachine(NEAR_HOST).boot());
    await this.#createTopics(near);
    await Promise.all(PARTITIONS.map((partition) => this.#produce(near, "download", partition)));
    const distant = world.addMachine(DISTANT_HOST).boot();
    this.#setLinks(this.#conduct);
    await Promise.all(PARTITIONS.map((partition) => this.#produce(near, "replicated", partition, 1)));
    near.close();
    this.#context.note("backlogs", `${8 * this.#conduct.bytesPerUs} Mbit/s`);
    for (const partition of PARTITIONS) {
      this.#start(`producer-${partition}`, distant, (client) => this.#produce(client, "upload", partition));
      this.#start(`consumer-${partition}`, distant, (client) => this.#consume(client, partition));
    }
  }

  /** The transfers that have not finished. */
  get unfinished(): string[] {
    const replicas = this.#follower?.partitions.filter(({ topic }) => topic === "replicated") ?? [];
    for (const { index } of replicas) this.#followed.add(index);
    const isBehind = this.#follower !== undefined && (this.#followed.size < PARTITIONS.length ||
      replicas.some(({ log }) => log.logEndOffset < this.#recordsPerPartition));
    return [...this.#running, ...(isBehind ? [`follower ${this.#follower!.machine.host}`] : [])]
      .map((name) => `${name} at ${8 * this.#conduct.bytesPerUs} Mbit/s`);
  }

  /** Gives the links their full bandwidth again. */
  end(): void {
    this.#setLinks(soundLink);
  }

  #setLinks(conduct: LinkConduct): void {
    const { fabric } = this.#context.world;
    const { host } = this.#leader.machine;
    for (const other of [DISTANT_HOST, ...(this.#follower ? [this.#follower.machine.host] : [])]) {
      fabric.link(host, other).conduct = fabric.link(other, host).conduct = conduct;
    }
  }

  async #createTopics(client: Cluster): Promise<void> {
    const alone = [this.#leader.plan.id];
    const replicas = {
      upload: alone,
      download: alone,
      replicated: this.#follower ? [...alone, this.#follower.plan.id] : alone,
    };
    const { topics } = await callController(client, createTopics, {
      topics: Object.entries(replicas).map(([name, brokerIds]) => ({
        name,
        numPartitions: -1,
        replicationFactor: -1,
        assignments: PARTITIONS.map((partitionIndex) => ({ partitionIndex, brokerIds })),
        configs: [{ name: "min.insync.replicas", value: "1" }],
      })),
      timeoutMs: 3000,
    });
    for (const topic of topics) mustSucceed(`cannot create topic "${topic.name}"`, topic);
    // With `allowAutoCreate`, the client waits for a topic that a broker does not know yet.
    for (const { name } of topics) await client.topic(name, { allowAutoCreate: true });
  }

  #start(name: string, boot: Boot, transfer: (client: Cluster) => Promise<void>): void {
    this.#running.add(name);
    this.#context.world.spawn(name, async () => {
      const options = clusterOptions(this.#context, name, boot);
      const client = new Cluster({ ...options, requestTimeoutMs: REQUEST_TIMEOUT_MS });
      await transfer(client);
      client.close();
      this.#running.delete(name);
    });
  }

  async #produce(client: Cluster, topic: string, partition: number, acks: 1 | -1 = -1): Promise<void> {
    const { findings } = this.#context.world;
    const producer = new Producer(client, {
      acks,
      onDelivery: ({ error }) =>
        findings.require(error === null, "without faults a backlog is stored", () => `${topic}: ${error}`),
    });
    for (let count = 0; count < this.#recordsPerPartition; count++) {
      await producer.send(topic, { key: null, value: this.#value, partition });
    }
    await producer.close();
  }

  async #consume(client: Cluster, partition: number): Promise<void> {
    const fetcher = new Fetcher(client);
    fetcher.add({ topic: "download", partition }, 0);
    let count = 0;
    while (count < this.#recordsPerPartition) (await fetcher.next())!.forEach(() => ++count > 0);
    fetcher.close();
  }
}
