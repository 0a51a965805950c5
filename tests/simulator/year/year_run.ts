/**
 * Runs three nodes and Sluice's clients for many weeks. Busy periods, quiet weeks, deployments and ordinary faults
 * alternate. Every record must be processed exactly once, and nothing may warn unless a fault explains it.
 *
 * A quiet period is skipped by advancing all wall clocks, on which every retention and expiry is based. These keep their
 * default lengths. Only the intervals of the checks are shorter, because their timers do not follow the wall clock.
 */

import assert from "node:assert/strict";
import { waitForGroup } from "../../../src/tools/admin/test_controls/wait_for_group.ts";
import { createMissingTopics } from "../../../src/client/admin/topics.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { TransactionalProducer } from "../../../src/client/transactions/transactional_producer.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { type ClusterPlan, clusterSettings } from "../cluster/cluster_plan.ts";
import { SimCluster } from "../cluster/sim_cluster.ts";
import { SimNode } from "../cluster/sim_node.ts";
import { Side } from "../mirror/mirror_lab.ts";
import type { Host } from "../scheduler.ts";
import { SimLogger } from "../sim_logger.ts";
import { Transcript } from "../transcript.ts";
import { World } from "../world.ts";
import { consumerOf, workerOf } from "./applications.ts";
import { changeSubscriptions, migrate } from "./offset_episodes.ts";

const DAY_MS = 86_400_000;
const STEP_MS = 60_000;
const CHECK_MS = 3_000;
const PATIENCE_MS = 120_000;

const CHECK_INTERVALS = [
  "log.retention.check.interval.ms",
  "offsets.retention.check.interval.ms",
  "producer.id.expiration.check.interval.ms",
  "transaction.remove.expired.transaction.cleanup.interval.ms",
];

/** The log messages that show that each expiry has really passed. */
export const EXPIRIES = [
  "committed offsets expired",
  "a transactional id expired",
  "retention deleted records",
];

const PLAN: ClusterPlan = {
  nodes: [1, 2, 3].map((id) => ({
    id,
    host: `10.0.0.${id}`,
    roles: ["broker", "controller"],
    joinsLate: false,
  })),
  quorum: "named",
  flushes: false,
  losesTogether: false,
  hasRacks: false,
  hasLogins: false,
  isTiered: false,
  replicationFactor: 3,
  minInSync: 2,
};

/** The compacted topic keeps its records, so a lost offset shows as a second delivery. */
const TOPICS = { orders: "delete", prices: "compact", jobs: "delete" };

export class YearRun {
  /** How often the nodes have logged each message. */
  readonly messages = new Map<string, number>();
  readonly #world: World;
  readonly #cluster: SimCluster;
  /** The source of the mirrors. */
  readonly #source: Side;
  readonly #client: Cluster;
  readonly #producer: Producer;
  readonly #sent: string[] = [];
  readonly #falseAlarms: string[] = [];
  readonly #applications = [
    consumerOf("orders", { groupId: "billing", protocol: "consumer" }),
    // Many other clients commit an offset only once.
    consumerOf("prices", { groupId: "catalog", protocol: "consumer", renewsOffsets: false }),
    consumerOf("prices", { groupId: "legacy", protocol: "classic", renewsOffsets: false }),
    workerOf("jobs", "workers"),
  ];
  #hasFault = true;

  constructor(host: Host, seed: number) {
    const world = this.#world = new World(host, seed, new Transcript());
    host.onUncaught((error) => world.onUncaught(error, "a promise"));
    world.onInfo = (message) => this.messages.set(message, (this.messages.get(message) ?? 0) + 1);
    world.onWarning = (text) => {
      // No ordinary fault explains a loss.
      if (!this.#hasFault || /deleted before/.test(text)) this.#falseAlarms.push(text);
    };
    const nodes = PLAN.nodes.map((plan) => {
      const newConfig = () =>
        BrokerConfig.of({
          ...clusterSettings(PLAN, plan),
          ...Object.fromEntries(CHECK_INTERVALS.map((name) => [name, CHECK_MS])),
          "node.id": plan.id,
          "log.dirs": "/data",
          "http.listen": "off",
        });
      return new SimNode(world, world.addMachine(plan.host), { plan, newConfig });
    });
    this.#cluster = new SimCluster(world, PLAN, nodes, { losesDisks: false });
    this.#source = new Side(world, "10.0.1", {});
    const { platform, life } = world.addMachine("10.0.0.100").boot();
    this.#client = new Cluster({
      ...platform,
      logger: new SimLogger(world, life, () => false),
      bootstrap: this.#cluster.addresses,
      clientId: "application",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 30_000,
    });
    this.#producer = new Producer(this.#client);
  }

  /** Rejects if a check fails. */
  async run(days: number): Promise<void> {
    let isDone = false;
    const result = this.#live(days).finally(() => isDone = true);
    result.catch(() => {});
    await this.#world.runFor(DAY_MS * 1000, () => isDone);
    assert.equal(this.#world.findings.first, null, JSON.stringify(this.#world.findings.first));
    assert(isDone, "the run did not end");
    await result;
  }

  async #live(days: number): Promise<void> {
    const { prng } = this.#world;
    await this.#start();
    for (let day = 0, period = 0; day < days; period++) {
      await this.#work(day);
      await this.#runEpisode(period);
      const quietDays = 8 + prng.below(21);
      day += quietDays;
      this.#skip(quietDays);
      await this.#passChecks();
      const deploys = period === 0 || prng.chance(0.6);
      if (deploys) { for (const application of this.#applications) await application.stop(); }
      if (period === 0 || prng.chance(0.4)) await this.#restartNode();
      if (!deploys) continue;
      await this.#passChecks();
      this.#startApplications();
    }
    await this.#work(days);
  }

  get #nodes(): SimNode[] {
    return [...this.#cluster.nodes, ...this.#source.cluster.nodes];
  }

  /** The days of an episode come in addition to those of the run. */
  #runEpisode(period: number): Promise<void> {
    const passDays = (days: number) => {
      this.#skip(days);
      return this.#passChecks();
    };
    const episode = { name: `episode-${period}`, client: this.#client, passDays };
    if (period % 3 === 0) return changeSubscriptions(episode);
    return migrate(episode, { source: this.#source, isForced: period % 3 === 2 });
  }

  async #start(): Promise<void> {
    for (const node of this.#nodes) node.start();
    await this.#until("the cluster is up", () => this.#cluster.areUp && this.#source.cluster.areUp);
    await createMissingTopics(
      this.#client,
      Object.entries(TOPICS).map(([name, policy]) => (
        { name, partitions: 2, replicationFactor: 3, configs: [["cleanup.policy", policy]] }
      )),
    );
    this.#startApplications();
    this.#hasFault = false;
  }

  #startApplications(): void {
    for (const application of this.#applications) application.start(new Cluster(this.#client.options));
  }

  /** Sends records, and waits until all applications have processed and committed them. */
  async #work(day: number): Promise<void> {
    const values = Array.from({ length: 1 + this.#world.prng.below(5) }, (_, index) => `${day}.${index}`);
    const records = values.map(encodeUtf8).map((value) => ({ key: value, value }));
    for (const topic of ["orders", "prices"]) {
      await this.#producer.open(topic);
      await storeRecords(this.#producer, topic, records);
    }
    const sender = await TransactionalProducer.init(this.#client, {
      transactionalId: "sender",
      timeoutMs: 60_000,
    });
    sender.begin();
    for (const record of records) await sender.send("jobs", record);
    await sender.commit();
    await sender.close();
    await new GroupAdmin(this.#client, `report-${day}`).commit([{
      topic: "orders",
      partition: 0,
      offset: 0,
    }]);
    this.#sent.push(...values);
    for (const { name: group, topic, processed } of this.#applications) {
      await this.#until(
        `${group} has the records of day ${day}`,
        () => values.every((value) => processed.includes(value)),
      );
      await waitForGroup.run(this.#client, { group, topics: [topic], lag: 0, timeoutMs: PATIENCE_MS });
      assert.deepEqual(
        processed.toSorted(),
        this.#sent.toSorted(),
        `by day ${day}, ${group} has processed a record twice`,
      );
    }
    assert.deepEqual(this.#falseAlarms, []);
  }

  async #restartNode(): Promise<void> {
    const { prng } = this.#world;
    const node = this.#cluster.nodes[prng.below(PLAN.nodes.length)]!;
    this.#hasFault = true;
    if (prng.chance(0.5)) node.stop();
    else node.crash("process");
    await this.#until("the node is down", () => node.state === "down");
    await this.#passChecks();
    node.start();
    await this.#until("the cluster has recovered", () => this.#cluster.areUp && this.#cluster.isWhole);
    await this.#passChecks();
    this.#hasFault = false;
  }

  /** Retention distrusts a large jump of the clock, so it sees the time pass in small steps. */
  #skip(days: number): void {
    for (let skippedMs = 0; skippedMs < days * DAY_MS; skippedMs += STEP_MS) {
      for (const { clock } of this.#world.machines) clock.jump(STEP_MS);
      for (const { parts } of this.#nodes) parts!.logs!.retention.clock.look();
    }
  }

  #passChecks(): Promise<void> {
    return this.#client.options.timers.sleep(CHECK_MS + 500);
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const { clock, timers } = this.#client.options;
    for (const endMs = clock.monotonicMs() + PATIENCE_MS; !holds(); await timers.sleep(200)) {
      assert(clock.monotonicMs() < endMs, `timed out waiting until ${what}`);
    }
  }
}
