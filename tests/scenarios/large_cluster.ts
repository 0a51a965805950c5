/** Takes a simulated cluster of many brokers through ordinary events, and counts the traffic of each event. */

import assert from "node:assert/strict";
import { sum } from "../../src/common/core/collections/lists.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { unregisterBroker } from "../../src/common/protocol/messages/64_unregister_broker.ts";
import { chargeForTraffic } from "../simulator/calm/starvation.ts";
import { type NodeRole, rackOf } from "../simulator/cluster/cluster_plan.ts";
import type { SimNode } from "../simulator/cluster/sim_node.ts";
import { StagedCluster } from "./staged_cluster.ts";

const CONTROLLERS = 3;
const VISITORS = 10;
const PARTITIONS_PER_BROKER = 3;
const FROZEN_BROKERS = 5;
const FROZEN_MS = 1_100;
const OVERLOADED_ROUND_MS = 300;
const OVERLOAD_MS = 60_000;
const POLL_MS = 50;
const TIMEOUT_MS = 60_000;
/** Kafka's defaults, which other scenarios shorten. */
export const DEFAULT_TIMES = {
  "broker.session.timeout.ms": 9_000,
  "broker.heartbeat.interval.ms": 2_000,
  "replica.lag.time.max.ms": 30_000,
  "log.cleaner.backoff.ms": 15_000,
};

/** The traffic is that of all nodes, divided by the number of brokers. */
export interface EventCost {
  readonly seconds: number;
  readonly messages: number;
  readonly bytes: number;
  /** The part of `messages` that a controller has sent or received. */
  readonly controllerMessages: number;
  readonly warnings: readonly string[];
}

/** Yields the cost of each event. Throws if the cluster does not recover from one. */
export async function* largeClusterEvents(brokers: number): AsyncGenerator<[event: string, cost: EventCost]> {
  const cluster = new LargeCluster(brokers);
  const events = {
    "cold start": () => cluster.start(),
    "topic creation": () => cluster.createTopic(),
    "first quiet period": () => cluster.staged.wait(15_000),
    "idle": () => cluster.staged.wait(15_000),
    "controller failover": () => cluster.failOver(),
    "pause of all controllers": () => cluster.pauseControllers(),
    "brokers freeze in turn": () => cluster.freezeInTurn(),
    "loss of a rack": () => cluster.loseRack(),
    "rolling restart": () => cluster.restartInTurn(),
    "ten brokers join and leave": () => cluster.hostVisitors(),
  };
  for (const [name, run] of Object.entries(events)) yield [name, await cluster.costOf(run)];
}

export class LargeCluster {
  readonly staged: StagedCluster;
  readonly #controllers: readonly SimNode[];
  readonly #brokers: readonly SimNode[];
  readonly #visitors: readonly SimNode[];

  constructor(brokers: number) {
    const length = CONTROLLERS + brokers + VISITORS;
    const roles = Array.from({ length }, (_, at): NodeRole[] => [at < CONTROLLERS ? "controller" : "broker"]);
    this.staged = new StagedCluster(roles, DEFAULT_TIMES, { hasRacks: true });
    const { nodes } = this.staged.cluster;
    this.#controllers = nodes.slice(0, CONTROLLERS);
    this.#brokers = nodes.slice(CONTROLLERS, -VISITORS);
    this.#visitors = nodes.slice(-VISITORS);
  }

  async costOf(run: () => Promise<void>): Promise<EventCost> {
    const { fabric, scheduler } = this.staged.world;
    for (const { sent } of fabric.links) sent.messages = sent.bytes = 0;
    const warnings = this.staged.collectWarnings();
    const startUs = scheduler.nowUs;
    await run();
    const hosts = this.#controllers.map(({ plan }) => plan.host);
    const perBroker = (what: "messages" | "bytes", links = fabric.links) =>
      Math.round(sum(links.map(({ sent }) => sent[what])) / this.#brokers.length);
    return {
      seconds: (scheduler.nowUs - startUs) / 1e6,
      messages: perBroker("messages"),
      bytes: perBroker("bytes"),
      controllerMessages: perBroker(
        "messages",
        fabric.links.filter(({ from, to }) => hosts.includes(from) || hosts.includes(to)),
      ),
      warnings,
    };
  }

  /** Starts nodes together, and waits until all replicas are in sync. */
  async start(nodes: readonly SimNode[] = [...this.#controllers, ...this.#brokers]): Promise<void> {
    for (const node of nodes) node.start();
    await this.#until(() => nodes.every(({ state }) => state === "up") && this.staged.cluster.isWhole);
  }

  async createTopic(): Promise<void> {
    const numPartitions = PARTITIONS_PER_BROKER * this.#brokers.length;
    const { topics } = await this.staged.send(this.#brokers[0]!.plan.id, createTopics, {
      topics: [{ name: "wide", numPartitions, replicationFactor: 3, assignments: [], configs: [] }],
    });
    assert.equal(topics[0]!.errorCode, ErrorCode.NONE);
  }

  async failOver(): Promise<void> {
    const active = this.staged.cluster.activeController!;
    active.crash("power");
    await this.#until(() => this.#isLedByOne());
    await this.start([active]);
  }

  /** The pause is longer than a session, as on an overloaded machine. No broker may be fenced for it. */
  async pauseControllers(): Promise<void> {
    const before = this.#leaderEpochs;
    for (const { plan } of this.#controllers) this.staged.pause(plan.id, 12_000);
    await this.staged.wait(24_000);
    assert(this.#isLedByOne());
    assert.deepEqual(this.#leaderEpochs, before);
  }

  /**
   * The controllers get so little CPU time that one message to each broker takes `OVERLOADED_ROUND_MS` in all, and the
   * first leader freezes meanwhile. Retries and new connections add to the work. No broker may be fenced for that.
   */
  async overloadControllers(): Promise<void> {
    const { staged } = this;
    const before = this.#leaderEpochs;
    const leaderId = staged.cluster.activeController!.plan.id;
    const costUs = 1000 * OVERLOADED_ROUND_MS / this.#brokers.length;
    const charges = this.#controllers.map((node) => chargeForTraffic(node, staged.world, costUs));
    await staged.wait(OVERLOAD_MS / 2);
    staged.pause(leaderId, 6_000);
    await staged.wait(OVERLOAD_MS / 2);
    for (const end of charges) end();
    await staged.wait(10_000);
    assert(this.#isLedByOne());
    assert.deepEqual(this.#leaderEpochs, before);
  }

  /** Each must be fenced sooner than the routine pings of the controllers would reach every broker. */
  async freezeInTurn(): Promise<void> {
    for (const { plan: { id } } of this.#brokers.slice(0, FROZEN_BROKERS)) {
      this.staged.pause(id, FROZEN_MS);
      await this.staged.wait(FROZEN_MS);
      assert(this.#partitions.every(({ leader }) => leader !== id), `broker ${id} still leads`);
      await this.#until(() => this.staged.cluster.isWhole);
    }
  }

  async loseRack(): Promise<void> {
    const lost = this.#brokers.filter(({ plan }) => rackOf(plan.id) === rackOf(0));
    const ids = new Set(lost.map(({ plan }) => plan.id));
    for (const node of lost) node.crash("power");
    await this.#until(() =>
      this.#partitions.every(({ leader, isr }) => leader >= 0 && !isr.some((id) => ids.has(id)))
    );
    await this.start(lost);
  }

  async restartInTurn(): Promise<void> {
    for (const node of this.#brokers) {
      await this.staged.stop(node.plan.id);
      assert(this.#partitions.every(({ leader }) => leader >= 0));
      await this.start([node]);
    }
  }

  async hostVisitors(): Promise<void> {
    await this.start(this.#visitors);
    for (const { plan: { id: brokerId } } of this.#visitors) {
      await this.staged.stop(brokerId);
      await this.staged.send(this.#brokers[0]!.plan.id, unregisterBroker, { brokerId });
    }
    await this.#until(() => this.#brokers.every(({ image }) => image?.brokers.size === this.#brokers.length));
    assert.deepEqual(this.staged.cluster.lagging, []);
  }

  get #partitions() {
    return this.staged.cluster.newestImage!.topics.byName.get("wide")!.partitions;
  }

  get #leaderEpochs() {
    return this.#partitions.map(({ leaderEpoch }) => leaderEpoch);
  }

  #isLedByOne(): boolean {
    const id = this.staged.cluster.activeController?.plan.id;
    return this.#brokers.every(({ parts }) => parts!.quorum.leadership.leaderId === id);
  }

  /** Polls, because a check of all nodes after each event would cost more than the simulation. */
  async #until(isReached: () => boolean): Promise<void> {
    for (let waitedMs = 0; !isReached(); waitedMs += POLL_MS) {
      assert(waitedMs < TIMEOUT_MS, `within a minute: ${isReached}; ${this.staged.cluster.lagging}`);
      await this.staged.wait(POLL_MS);
    }
  }
}
