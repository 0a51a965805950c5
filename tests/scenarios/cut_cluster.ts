/** A cluster with default timeouts whose links are cut, while the shipped producer writes to each partition. */

import assert from "node:assert/strict";
import { Cluster } from "../../src/client/cluster.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { BROKER_PORT, CONTROLLER_PORT, type NodeRole } from "../simulator/cluster/cluster_plan.ts";
import { DEFAULT_TIMES } from "./large_cluster.ts";
import { StagedCluster } from "./staged_cluster.ts";

/** The time within which writes must resume. */
const RECOVERY_MS = 15_000;
/** Longer than the delay and the interval after which leadership returns to preferred replicas. */
const STEADY_MS = 25_000;
const WRITE_INTERVAL_MS = 500;

/** What does not get from one node to another. "packets" is a link that loses everything in that direction. */
export type CutKind = "packets" | {
  readonly action: "drop" | "reject";
  readonly ports: readonly number[];
  /** "gone" is a network without any UDP. */
  readonly udp: "open" | "cut" | "gone";
};

export const CUT_KINDS: readonly CutKind[] = [
  "packets",
  ...(["drop", "reject"] as const).flatMap((action) =>
    [[BROKER_PORT], [CONTROLLER_PORT], [BROKER_PORT, CONTROLLER_PORT]].flatMap((ports) =>
      (["open", "cut", "gone"] as const).map((udp) => ({ action, ports, udp }))
    )
  ),
];

export type DirectedLink = readonly [from: number, to: number];

export class CutCluster {
  readonly staged: StagedCluster;
  /** The replicas of each topic, which has one partition. */
  readonly topics = new Map<string, readonly number[]>();
  /** When each record was sent and acknowledged, in virtual milliseconds. */
  readonly #writes: { topic: string; sentMs: number; ackedMs: number }[] = [];
  readonly #producer: Producer;

  constructor(roles: readonly (readonly NodeRole[])[], settings: Readonly<Record<string, number>> = {}) {
    const times = { ...DEFAULT_TIMES, "leader.imbalance.check.interval.seconds": 20 };
    this.staged = new StagedCluster(roles, { ...times, "min.insync.replicas": 2, ...settings });
    const client = new Cluster({
      ...this.staged.world.addMachine("10.0.9.1").boot().platform,
      logger: silentLogger,
      bootstrap: this.staged.cluster.addresses,
      clientId: "writer",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 3000,
    });
    this.#producer = new Producer(client, {});
  }

  /** Starts all nodes, and creates a topic for each list of replicas. Its first replica leads it. */
  async start(assignments: readonly (readonly number[])[]): Promise<void> {
    await this.staged.start();
    for (const replicas of assignments) {
      const topic = `t${replicas.join("")}`;
      this.topics.set(topic, replicas);
      await this.staged.createTopic(topic, [...replicas]);
    }
    await this.write(3_000);
  }

  get controllerId(): number {
    return this.staged.cluster.activeController!.plan.id;
  }

  get #nowMs(): number {
    return this.staged.world.scheduler.nowUs / 1000;
  }

  cut(links: readonly DirectedLink[], kind: CutKind): void {
    const { fabric } = this.staged.world;
    for (const [from, to] of links) {
      const link = fabric.link(this.staged.node(from).plan.host, this.staged.node(to).plan.host);
      if (kind === "packets") link.cut = true;
      else {
        for (const port of kind.ports) link.blockedPorts.set(port, kind.action);
        link.blocksDatagrams = kind.udp === "cut";
      }
    }
    if (kind !== "packets" && kind.udp === "gone") {
      for (const link of fabric.links) link.blocksDatagrams = true;
    }
  }

  async write(forMs: number): Promise<void> {
    for (let ms = 0; ms < forMs; ms += WRITE_INTERVAL_MS) {
      for (const topic of this.topics.keys()) {
        const write = { topic, sentMs: this.#nowMs, ackedMs: Infinity };
        const record = { key: null, value: encodeUtf8(String(this.#writes.push(write) - 1)) };
        void this.#producer.send(topic, record, ({ error }) => {
          if (error === null) write.ackedMs = this.#nowMs;
        });
      }
      await this.staged.wait(WRITE_INTERVAL_MS);
    }
  }

  partition(topic: string) {
    return this.staged.cluster.newestImage!.topics.byName.get(topic)!.partitions[0]!;
  }

  /**
   * Writes while the fault lasts. Returns the topics whose writes have not resumed in time, or whose leader has changed
   * afterwards.
   */
  async unavailableTopics(): Promise<string[]> {
    const deadlineMs = this.#nowMs + RECOVERY_MS;
    const epochs = () =>
      new Map([...this.topics.keys()].map((one) => [one, this.partition(one).leaderEpoch]));
    await this.write(RECOVERY_MS);
    const before = epochs();
    await this.write(STEADY_MS);
    const after = epochs();
    const late = this.#writes.filter(({ sentMs, ackedMs }) =>
      ackedMs > Math.max(deadlineMs, sentMs + WRITE_INTERVAL_MS)
    );
    return [...this.topics.keys()].filter((topic) =>
      before.get(topic) !== after.get(topic) || late.some((one) => one.topic === topic)
    );
  }

  /** Ends the fault, and checks that all replicas return and that each acknowledged record is stored once. */
  async heal(): Promise<void> {
    for (const link of this.staged.world.fabric.links) {
      link.cut = link.blocksDatagrams = false;
      link.blockedPorts.clear();
    }
    await this.staged.reach(() => this.staged.cluster.isWhole);
    await this.staged.reach(() => this.#writes.every(({ ackedMs }) => ackedMs < Infinity));
    for (const topic of this.topics.keys()) {
      const expected = this.#writes.flatMap((one, number) => one.topic === topic ? `=${number}` : []);
      assert.deepEqual([...(await this.staged.read(topic)).values()], expected, topic);
    }
  }
}
