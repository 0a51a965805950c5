/**
 * A run in which nothing fails: steady writers, workers, compaction, retention, tiered storage, far links, many partitions
 * and planned operations. It ends with paused processes or starved CPUs.
 */

import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import type { Prng } from "../prng.ts";
import { replicasByName, unlevelReplicas } from "../checks/replica_likeness.ts";
import { tableOf } from "../checks/table_likeness.ts";
import { HealthCheck } from "../checks/health_check.ts";
import { checkThrottle } from "../checks/throttle_check.ts";
import { ClientContext } from "../clients/client_context.ts";
import { type ClusterPlan, clusterSettings, drawCluster } from "../cluster/cluster_plan.ts";
import { SimCluster } from "../cluster/sim_cluster.ts";
import { SimNode } from "../cluster/sim_node.ts";
import { soundLink } from "../network/link.ts";
import type { World } from "../world.ts";
import { CalmWatch } from "./calm_watch.ts";
import {
  disturbanceNames,
  type OperationName,
  operationNames,
  PlannedOperations,
} from "./planned_operations.ts";
import { JOBS_TOPIC, SteadyQueue } from "./steady_queue.ts";
import { SteadyWriter } from "./steady_writer.ts";
import { Bucket } from "../store/bucket.ts";
import { uncopiedSegments } from "../checks/deletion/tier_check.ts";

const MAX_LAG_MS = 4000;
/** How long one operation may take. */
const PATIENCE_US = 150e6;
const USUAL_INTERVAL_US = 100_000;
/** The number of batches that each compacted log gets before the first operation. */
const FIRST_BATCHES = 500;
/** A run has one operation for so many of its seconds. */
const SECONDS_PER_OPERATION = 7;

/** In bytes a second. The first writes overload the slower disk. */
const DISK_RATES = [60_000, 10e6];

const COMPACTED = {
  "cleanup.policy": "compact",
  "min.cleanable.dirty.ratio": "0.1",
  "segment.index.bytes": "600",
  "index.interval.bytes": "0",
};

const EXPIRING = { "retention.ms": "6000", "segment.index.bytes": "200", "index.interval.bytes": "0" };
const TIERED = {
  ...EXPIRING,
  "retention.ms": "15000",
  "remote.storage.enable": "true",
  "local.retention.ms": "3000",
};

interface CalmOptions {
  readonly nodes?: number;
  readonly seconds: number;
  readonly tiered?: boolean;
}

export class CalmRun {
  readonly cluster: SimCluster;
  readonly kinds = [];
  readonly #world: World;
  readonly #prng: Prng;
  readonly #roundTripUs: number;
  readonly #names: readonly OperationName[];
  readonly #watch: CalmWatch;
  readonly #operations: PlannedOperations;
  readonly #queue: SteadyQueue;

  constructor(world: World, { nodes = 3, seconds, tiered = false }: CalmOptions) {
    const prng = this.#prng = world.prng.fork();
    this.#world = world;
    this.#roundTripUs = prng.pick([0, 3000, 20_000, 200_000]);
    this.#names = Array.from(
      { length: seconds / SECONDS_PER_OPERATION + 1 },
      () => prng.pick(operationNames),
    );
    const plan = { ...drawCalmPlan(prng.fork(), Math.max(3, nodes)), isTiered: prng.chance(0.6) || tiered };
    this.cluster = buildCalmCluster(world, plan, this.#roundTripUs);
    const bytesPerSecond = prng.pick(DISK_RATES);
    for (const { machine } of this.cluster.nodes) machine.faults.bytesPerSecond = bytesPerSecond;
    this.#watch = new CalmWatch(world, this.cluster, { roundTripUs: this.#roundTripUs });
    const context = new ClientContext(world, this.cluster);
    const { platform } = world.addMachine("10.0.1.1").boot();
    const options = { name: "operator", context, platform, prng: prng.fork() };
    this.#operations = new PlannedOperations(options, this.#watch);
    this.#queue = new SteadyQueue(context, options.prng.fork());
  }

  async all(): Promise<void> {
    const { cluster } = this;
    this.#world.scheduler.note("run", `round trip ${this.#roundTripUs} us`, this.#names.join(", "));
    for (const node of cluster.nodes) if (!node.plan.joinsLate) node.start();
    await this.#reach("nodes start", () => cluster.areUp);
    await this.#perform("topics are created", () => this.#createTopics());
    await this.#perform("workers start", () => this.#queue.start());
    await this.#world.runFor(1e6 + 10 * this.#roundTripUs);
    this.#watch.begin();
    const health = new HealthCheck(this.#world, cluster);
    health.begin();
    for (const node of cluster.nodes) checkThrottle(this.#world, node);
    const writers = await this.#beginWriting();
    const operate = async (name: OperationName) => {
      await this.#perform(`a ${name} ends`, () => this.#operations.run(name));
      await this.#awaitNone("health reports no problem", () => health.problems);
    };
    for (const name of this.#names) await operate(name);
    await this.#settle(writers, (name) => writers.some(({ topic }) => name.startsWith(topic)));
    this.#watch.allowFailovers();
    this.#queue.mayRepeat = true;
    for (const writer of writers) writer.resume();
    await operate(this.#prng.pick(disturbanceNames));
    for (const writer of writers) writer.stop();
    await this.#perform("all jobs run", () => this.#queue.stop());
    await this.#settle(writers, () => true);
    if (cluster.bucket !== null) {
      await this.#awaitNone("closed segments are copied", () => uncopiedSegments(cluster));
    }
  }

  /** Stops the writers, and checks that all replicas have their records. */
  async #settle(writers: readonly SteadyWriter[], isIdle: (partition: string) => boolean): Promise<void> {
    const { cluster } = this;
    for (const writer of writers) writer.stop();
    await this.#awaitNone(
      "replicas are level",
      () => cluster.isWhole ? unlevelReplicas(cluster).filter(isIdle) : cluster.lagging,
    );
    if (this.#watch.hadFailover) return;
    for (const writer of writers) if (!this.#expiringTopics.has(writer.topic)) this.#checkTable(writer);
  }

  get #expiringTopics(): ReadonlyMap<string, Record<string, string>> {
    const topics = new Map([["expiring", EXPIRING]]);
    return this.cluster.plan.isTiered ? topics.set("tiered", TIERED) : topics;
  }

  async #createTopics(): Promise<void> {
    await this.#operations.createTopic("wide", this.#prng.pick([10, 100, 300]), {});
    await this.#operations.createTopic(JOBS_TOPIC, 3, {});
    await this.#operations.createTopic("table-default", 1, COMPACTED);
    await this.#operations.createTopic("table-short", 1, { ...COMPACTED, "delete.retention.ms": "300" });
    for (const [name, configs] of this.#expiringTopics) await this.#operations.createTopic(name, 1, configs);
  }

  /** Begins with writes that follow each other within a round trip, for longer than a follower may lag. */
  async #beginWriting(): Promise<SteadyWriter[]> {
    const busyUs = 1.6 * MAX_LAG_MS * 1000;
    const writers = [
      { topic: "wide", intervalUs: Math.max(1500, this.#roundTripUs / 4) },
      ...["table-default", "table-short"].map((topic) => ({ topic, intervalUs: busyUs / FIRST_BATCHES })),
      ...[...this.#expiringTopics.keys()].map((topic) => ({ topic, intervalUs: USUAL_INTERVAL_US })),
    ].map((options) => new SteadyWriter(this.#world, this.cluster, options));
    await this.#world.runFor(this.#roundTripUs === 0 ? busyUs / 4 : busyUs);
    for (const writer of writers) writer.intervalUs = USUAL_INTERVAL_US;
    return writers;
  }

  async #awaitNone(what: string, find: () => readonly string[]): Promise<void> {
    const { findings, scheduler } = this.#world;
    const untilUs = scheduler.nowUs + PATIENCE_US;
    do {
      await this.#world.runFor(500_000);
      findings.require(
        scheduler.nowUs < untilUs,
        `without faults ${what}`,
        () => find().slice(0, 5).join("; "),
      );
    } while (findings.first === null && find().length > 0);
  }

  #checkTable({ topic, table }: SteadyWriter): void {
    for (const replica of [...replicasByName(this.cluster).values()].flat()) {
      if (replica.partition.topic !== topic || replica.partition.index > 0) continue;
      const found = tableOf(replica, 0);
      const key = [...table.keys(), ...found.keys()].find((one) => found.get(one) !== table.get(one));
      this.#world.findings.require(
        key === undefined,
        "each replica has the last value of each key",
        () => `${topic} on ${replica.host}: ${key} is at ${found.get(key!)}, expected ${table.get(key!)}`,
      );
    }
  }

  async #perform(what: string, task: () => Promise<void>): Promise<void> {
    if (this.#world.findings.first !== null) return;
    let isDone = false;
    this.#world.spawn(what, () => task().then(() => void (isDone = true)));
    await this.#reach(what, () => isDone);
  }

  async #reach(what: string, isDone: () => boolean): Promise<void> {
    if (await this.#world.runFor(PATIENCE_US, isDone)) return;
    const { states, lagging } = this.cluster;
    this.#world.findings.report(`without faults ${what}`, `${states}; ${lagging.slice(0, 5).join("; ")}`);
  }
}

/** Draws a cluster of `count` nodes that can do without any one of them, and one more node that may join. */
function drawCalmPlan(prng: Prng, count: number): ClusterPlan {
  const plan = drawCluster(prng, count);
  const id = count + 1;
  const { roles } = plan.nodes.at(-1)!;
  const late = { id, host: `10.0.0.${id}`, roles: plan.quorum === "joined" ? roles : ["broker" as const] };
  const nodes = [...plan.nodes.map((node) => ({ ...node, joinsLate: false })), { ...late, joinsLate: true }];
  return { ...plan, nodes, flushes: false, hasRacks: false, hasLogins: false };
}

/** The nodes keep their defaults, except that background work comes soon and moves take seconds. */
function buildCalmCluster(world: World, plan: ClusterPlan, roundTripUs: number): SimCluster {
  const prng = world.prng.fork();
  const bucket = plan.isTiered ? new Bucket(world.scheduler, prng.fork()) : null;
  const tiering = {
    "remote.storage.url": prng.pick(["file:///store", "s3://store"]),
    "remote.log.manager.task.interval.ms": prng.pick([200, 1000, 5000]),
    "remote.storage.backup.interval.ms": 2000,
  };
  const fetchBytes = prng.pick([8000, 50_000]);
  const nodes = plan.nodes.map((node) => {
    const newConfig = () =>
      BrokerConfig.of({
        ...clusterSettings(plan, node),
        "node.id": node.id,
        "log.dirs": "/data",
        "http.listen": "off",
        "min.insync.replicas": plan.minInSync,
        "replica.lag.time.max.ms": MAX_LAG_MS,
        "log.cleaner.backoff.ms": 500,
        "log.initial.task.delay.ms": 0,
        "rebalance.delay.ms": 2000,
        "rebalance.throttle.bytes.per.second": 20_000,
        "replica.fetch.max.bytes": fetchBytes,
        "log.retention.check.interval.ms": 2000,
        ...(plan.isTiered && tiering),
      });
    return new SimNode(world, world.addMachine(node.host), { plan: node, newConfig, bucket });
  });
  const [least, most] = soundLink.latencyUs;
  const conduct = { ...soundLink, latencyUs: [least + roundTripUs / 2, most + roundTripUs / 2] as const };
  for (const from of plan.nodes) {
    for (const to of plan.nodes) if (from !== to) world.fabric.link(from.host, to.host).conduct = conduct;
  }
  return new SimCluster(world, plan, nodes, { losesDisks: false, bucket });
}
