/** A controller and two brokers, or a single node, which a test starts, cuts off and ends. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { ClientConnection } from "../../src/client/connection/connection.ts";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { type ClusterPlan, clusterSettings, type NodeRole } from "../simulator/cluster/cluster_plan.ts";
import { SimCluster } from "../simulator/cluster/sim_cluster.ts";
import { SimNode } from "../simulator/cluster/sim_node.ts";
import { Transcript } from "../simulator/transcript.ts";
import { World } from "../simulator/world.ts";

const TIMEOUT_US = 60e6;

function node(id: number, role: NodeRole) {
  return { id, host: `10.0.0.${id}`, roles: [role], joinsLate: false };
}

const plan: ClusterPlan = {
  nodes: [node(1, "controller"), node(2, "broker"), node(3, "broker")],
  quorum: "named",
  flushes: false,
  losesTogether: false,
  hasRacks: false,
  hasLogins: false,
  isTiered: false,
  replicationFactor: 2,
  minInSync: 2,
};

export const SINGLE_NODE: ClusterPlan = {
  ...plan,
  nodes: [{ ...node(3, "broker"), roles: ["broker", "controller"] }],
  quorum: "alone",
  replicationFactor: 1,
  minInSync: 1,
};

type Settings = Readonly<Record<string, string | number>>;

function buildCluster(world: World, plan: ClusterPlan, settings: Settings): SimCluster {
  const nodes = plan.nodes.map((each) => {
    const config = () =>
      BrokerConfig.of({
        ...clusterSettings(plan, each),
        "node.id": each.id,
        "log.dirs": "/data",
        "http.listen": "off",
        "min.insync.replicas": plan.minInSync,
        "broker.session.timeout.ms": 2000,
        "broker.heartbeat.interval.ms": 400,
        ...settings,
      });
    return new SimNode(world, world.addMachine(each.host), { plan: each, newConfig: config });
  });
  return new SimCluster(world, plan, nodes, { losesDisks: false });
}

export class SmallCluster {
  readonly world = new World(realHost, 1, new Transcript());
  readonly cluster: SimCluster;
  readonly #platform: Platform;

  constructor(settings: Settings = {}, layout = plan) {
    this.cluster = buildCluster(this.world, layout, settings);
    this.#platform = this.world.addMachine("10.0.1.1").boot().platform;
  }

  async reach(isReached: () => boolean): Promise<void> {
    assert(await this.world.runFor(TIMEOUT_US, isReached), `within a minute: ${isReached}`);
  }

  async until<T>(task: Promise<T>): Promise<T> {
    let done = false;
    const settled = task.finally(() => done = true);
    await this.reach(() => done);
    return await settled;
  }

  /** Starts all nodes and connects a client to the last one. */
  async start(): Promise<ClientConnection> {
    for (const each of this.cluster.nodes) each.start();
    await this.reach(() => this.cluster.areUp);
    return await this.connect(3);
  }

  async connect(id: number): Promise<ClientConnection> {
    return await this.until(ClientConnection.open(this.cluster.node(id)!.address, {
      network: this.#platform.network,
      clock: this.#platform.clock,
      timers: this.#platform.timers,
      clientId: "test",
      softwareVersion: "1",
      requestTimeoutMs: 10_000,
    }));
  }

  /** Creates a topic of one partition on both brokers, led by node 3; returns its id. */
  async createTopic(client: ClientConnection, name: string): Promise<string> {
    const assignments = [{ partitionIndex: 0, brokerIds: [3, 2] }];
    const created = await this.until(client.send(createTopics, {
      topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
    }));
    return created.topics[0]!.topicId;
  }

  /** A node and the other two hear nothing of each other, or do again. */
  setCut(host: string, cut: boolean): void {
    for (const { host: other } of plan.nodes) if (other !== host) this.setLinkCut(host, other, cut);
  }

  setLinkCut(host: string, other: string, cut: boolean): void {
    this.world.fabric.link(host, other).cut = cut;
    this.world.fabric.link(other, host).cut = cut;
  }

  nowMs(): number {
    return this.#platform.clock.wallMs();
  }
}
