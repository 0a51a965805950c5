/**
 * One run: a cluster and its clients from a seed. First the chosen faults happen. Then they end, and all clients must
 * make progress. At the end the remaining data is checked against all guarantees.
 */

import { invariants } from "../../src/common/core/assert.ts";
import { debugging } from "../../src/common/core/debugging.ts";
import { operate } from "./operator/operator_run.ts";
import type { Prng } from "./prng.ts";
import { CalmRun } from "./calm/calm_run.ts";
import { BacklogCheck } from "./checks/backlog_check.ts";
import { BoundsCheck } from "./checks/bounds_check.ts";
import { checkFiles } from "./checks/check_files.ts";
import { checkLogs } from "./checks/check_logs.ts";
import { ClusterWatch } from "./checks/cluster_watch.ts";
import { unlevelReplicas, unlikeEpochs } from "./checks/replica_likeness.ts";
import { unlikeTables } from "./checks/table_likeness.ts";
import { HealthCheck } from "./checks/health_check.ts";
import { corruptPartitions, orphansIn, uncopiedSegments } from "./checks/deletion/tier_check.ts";
import { describePlan, drawCluster } from "./cluster/cluster_plan.ts";
import { buildCluster } from "./cluster/build_cluster.ts";
import type { SimCluster } from "./cluster/sim_cluster.ts";
import { FaultInjector } from "./faults/fault_injector.ts";
import {
  clusterKinds,
  corruptionKinds,
  type FaultKind,
  faultKinds,
  logKinds,
  nodeKinds,
  objectKinds,
  storeKinds,
} from "./faults/fault_kinds.ts";
import type { SimNode } from "./cluster/sim_node.ts";
import type { Finding } from "./findings.ts";
import type { Host } from "./scheduler.ts";
import { Transcript } from "./transcript.ts";
import { type ClientChoice, Workload } from "./workload.ts";
import { World } from "./world.ts";
import { topicConfigs } from "../../src/common/metadata/image.ts";

/** What is run. */
export interface RunOptions {
  readonly seed: number;
  /** How long faults happen, in virtual seconds. */
  readonly seconds: number;
  /** How many nodes there are, 1 unless set. */
  readonly nodes?: number;
  /** The possible faults; each run picks some of these. */
  readonly kinds?: readonly FaultKind[];
  /** The exact faults, instead of a random choice. */
  readonly exactly?: readonly FaultKind[];
  /** Forces the cluster to have an object store; unless set, only some clusters have one. */
  readonly tiered?: boolean;
  /** Whether the nodes are test brokers, and get random fault rules in addition to the other faults. */
  readonly rules?: boolean;
  /** The clients that use the cluster; all kinds unless set. */
  readonly clients?: ClientChoice;
  /** A day without faults, on which an operator restarts nodes and moves replicas. */
  readonly calm?: boolean;
  /** An operator performs procedures of the manual, with mistakes. */
  readonly operator?: boolean;
  /** Whether a run with faults ends with backlogs that must cross slow links in time. */
  readonly backlogs?: boolean;
  /** How many lines of the transcript are kept. */
  readonly keepLines?: number;
}

/** How it went. */
export interface RunResult {
  readonly seed: number;
  /** A description of the cluster's structure. */
  readonly shape: string;
  readonly kinds: readonly FaultKind[];
  readonly finding: Finding | null;
  readonly hash: string;
  readonly virtualUs: number;
  readonly events: number;
  readonly lines: readonly string[];
  /** How often nodes were started. */
  readonly starts: number;
}

/** How long any operation may take in a cluster without faults, in virtual microseconds. */
const PROGRESS_TIMEOUT_US = 120e6;
/** The same for gossip. */
const GOSSIP_TIMEOUT_US = 2e6;
/** The same for compaction to put a segment in the place of others. */
const SWAP_TIMEOUT_US = 2e6;

/** The interval of checks whether a phase is complete, in virtual microseconds. */
const CHECK_INTERVAL_US = 20_000;

/** Runs a seed to its end, or to the first finding. */
export async function simulate(host: Host, options: RunOptions): Promise<RunResult> {
  const transcript = new Transcript(options.keepLines ?? 0);
  const world = new World(host, options.seed, transcript);
  host.onUncaught((error) => world.onUncaught(error, "somewhere"));
  invariants.onBroken = (error) => world.onInvariant(error);
  debugging.overwritesRequests = true;
  const run = options.operator === true
    ? null
    : options.calm === true
    ? new CalmRun(world, options)
    : new Run(world, options);
  let shape = run === null ? "" : describePlan(run.cluster.plan);
  try {
    if (run === null) shape = await operate(world, Math.min(5, options.nodes ?? 3));
    else await run.all();
  } catch (error) {
    world.onUncaught(error, "the run");
  } finally {
    invariants.onBroken = () => {};
  }
  return {
    seed: options.seed,
    shape,
    kinds: run?.kinds ?? [],
    finding: world.findings.first,
    hash: transcript.hash,
    virtualUs: world.scheduler.nowUs,
    events: world.scheduler.events,
    lines: transcript.lines(),
    starts: run?.cluster.starts ?? 0,
  };
}

class Run {
  readonly cluster: SimCluster;
  readonly kinds: readonly FaultKind[];
  readonly #world: World;
  readonly #seconds: number;
  readonly #hasBacklogs: boolean;
  readonly #prng: Prng;
  readonly #workload: Workload;
  readonly #watch: ClusterWatch;
  readonly #bounds: BoundsCheck;
  readonly #health: HealthCheck;
  #hasLeft = () => true;

  constructor(world: World, options: RunOptions) {
    const { nodes = 1, seconds, exactly, kinds } = options;
    this.#world = world;
    this.#prng = world.prng.fork();
    this.#seconds = seconds;
    this.#hasBacklogs = options.backlogs === true;
    const plan = drawCluster(this.#prng.fork(), nodes, options.tiered);
    const usual = [
      ...nodeKinds,
      ...(nodes === 1 ? [] : [...clusterKinds, ...corruptionKinds]),
      ...(plan.isTiered ? [...storeKinds, ...objectKinds] : []),
      ...logKinds,
    ];
    const shares = nodes === 1 ? [0.2, 0.4, 0.7] : [0.12, 0.25, 0.5];
    const drawn = drawKinds(world.prng.fork(), kinds ?? usual, shares);
    this.kinds = exactly ?? drawn;
    this.cluster = buildCluster(world, plan, this.#prng.fork(), this.kinds, {
      "test.controls.enable": options.rules === true,
    });
    this.#workload = new Workload(world, this.cluster, this.#prng.fork(), {
      kinds: this.kinds,
      clients: options.clients,
      hasRules: options.rules,
    });
    this.#watch = new ClusterWatch(world, this.cluster, this.#workload.context);
    this.#health = new HealthCheck(world, this.cluster);
    this.#bounds = new BoundsCheck(world, this.cluster);
  }

  async all(): Promise<void> {
    this.#world.scheduler.note("run", describePlan(this.cluster.plan), this.kinds.join(" "));
    const steps = [
      () => this.#setUp(),
      () => this.#faults(),
      () => this.#recover(),
      () => this.#finish(),
      ...(this.#hasBacklogs ? [() => this.#deliverBacklogs()] : []),
      () => this.#checkAtRest(),
    ];
    for (const step of steps) {
      await step();
      if (this.#world.findings.first !== null) return;
    }
  }

  /** Waits until a condition holds; a timeout is a finding. */
  async #await(
    what: string,
    isDone: () => boolean,
    detail: () => string = () => "",
    patienceUs = PROGRESS_TIMEOUT_US,
  ): Promise<void> {
    const done = await this.#world.runFor(patienceUs, isDone);
    if (!done) this.#world.findings.report(`without faults ${what}`, detail());
  }

  /** Wraps a condition so that it is checked less often than after each event. */
  #nowAndThen(isDone: () => boolean): () => boolean {
    let nextUs = 0;
    let done = false;
    return () => {
      const { nowUs } = this.#world.scheduler;
      if (done || nowUs < nextUs) return done;
      nextUs = nowUs + CHECK_INTERVAL_US;
      return done = isDone();
    };
  }

  /** Waits until a search finds nothing any more. */
  async #awaitNone(what: string, find: () => readonly string[], patienceUs?: number): Promise<void> {
    const isDone = this.#nowAndThen(() => find().length === 0);
    await this.#await(what, isDone, () => find().join("; "), patienceUs);
  }

  async #awaitStart(): Promise<void> {
    await this.#await("nodes start", () => this.cluster.areUp, () => this.cluster.states);
  }

  async #setUp(): Promise<void> {
    this.#watch.begin();
    this.#bounds.begin();
    this.#health.begin();
    const early = this.cluster.nodes.filter(({ plan }) => !plan.joinsLate);
    // A cluster that is formed by joining gets its topics while it has one node, so they must gain their replicas.
    const founders = this.cluster.plan.quorum === "joined" ? early.slice(0, 1) : early;
    for (const node of founders) node.start();
    await this.#awaitStart();
    let done = false;
    this.#world.spawn("setting up", async () => {
      await this.#workload.createTopics();
      done = true;
    });
    await this.#await("topics are created", () => done);
    for (const node of early.slice(founders.length)) node.start();
    await this.#awaitStart();
    await this.#awaitNone("topics get the default replication", () => this.#underReplicatedTopics());
    if (this.#world.findings.first === null) this.#workload.begin();
  }

  /** The topics of the workload that lack the replicas or the minimum ISR that its checks rely on. */
  #underReplicatedTopics(): string[] {
    const { newestImage: image, plan } = this.cluster;
    return this.#workload.context.topics.present().map(({ name }) => name).filter((name) => {
      const partitions = image?.topics.byName.get(name)?.partitions;
      if (image === null || partitions === undefined) return true;
      return Number(topicConfigs(image, name).get("min.insync.replicas") ?? 1) !== plan.minInSync ||
        partitions.some(({ replicas, removingReplicas }) =>
          replicas.length - removingReplicas.length !== plan.replicationFactor
        );
    });
  }

  async #faults(): Promise<void> {
    const injector = new FaultInjector(this.#world, this.cluster, this.#prng.fork());
    injector.begin(this.kinds, this.cluster.nodes.length === 1 ? 1 : this.#prng.pick([1, 2, 3]));
    for (const node of this.cluster.nodes) {
      if (!node.plan.joinsLate) continue;
      injector.startLater(node, this.#prng.below(this.#seconds * 1000));
    }
    const leaver = this.cluster.nodes.at(-1)!;
    const mayLeave = this.cluster.mayShrink && this.#workload.context.movesReplicas;
    if (mayLeave && this.#prng.chance(0.3)) this.#hasLeft = this.#workload.takeOut(leaver);
    await this.#world.runFor(this.#seconds * 1e6);
    if (this.#world.findings.first !== null) return;
    this.#world.scheduler.note("run", "heals");
    injector.heal();
    this.#workload.onCalm();
  }

  async #recover(): Promise<void> {
    // A paused process has postponed the work that was due during the pause.
    const pauses = this.#world.machines.map(({ life }) => life?.pausedUntilUs ?? 0);
    await this.#world.runFor(Math.max(0, ...pauses.map((untilUs) => untilUs - this.#world.scheduler.nowUs)));
    await this.#await("a node can be removed", this.#hasLeft);
    await this.#awaitStart();
    await this.#awaitRepairs();
    await this.#awaitSync();
    this.#workload.onHealed();
    await this.#awaitClients("clients get on");
    if (this.cluster.mayLack && this.#prng.chance(0.5)) {
      const node = this.#prng.pick(this.cluster.staying);
      if (!this.#hasLastSoundCopy(node)) await this.#loseOne(node);
    }
    this.#workload.enter("draining");
    await this.#awaitClients("clients finish");
  }

  /** Whether all other replicas of one of its partitions are corrupt. They rightly wait for this node then. */
  #hasLastSoundCopy(node: SimNode): boolean {
    const { damage, staying } = this.cluster;
    return node.partitions.some((partition) => {
      const others = staying.filter((one) =>
        one !== node && partition.state.replicas.some((id) => id === one.plan.id)
      );
      return others.length > 0 && others.every((one) => damage.has(one, partition));
    });
  }

  /** All clients must make progress without any single node, however long it takes. */
  async #loseOne(node: SimNode): Promise<void> {
    if (this.#world.findings.first !== null) return;
    this.#world.scheduler.note("run", "goes on without", node.machine.host);
    const how = this.#prng.pick(["process", "power"] as const);
    node.crash(this.cluster.damage.isEmpty ? how : "process");
    this.#workload.onShorthanded();
    await this.#awaitClients("clients get on without a node");
    // A node that leaves the cluster may have been started because it was given a replica.
    if (node.state === "down") node.start();
    await this.#awaitStart();
    await this.#awaitSync();
    this.#workload.onHealed();
  }

  #awaitRepairs(): Promise<void> {
    return this.#awaitNone("damage is found and repaired", () => this.cluster.damage.unrepaired);
  }

  async #awaitSync(): Promise<void> {
    const isWhole = this.#nowAndThen(() => this.cluster.isWhole);
    await this.#await("replicas get in sync", isWhole, () => this.cluster.lagging.join("; "));
    await this.#awaitNone("nodes know who lives", () => this.cluster.strangers, GOSSIP_TIMEOUT_US);
    await this.#awaitNone("controllers vote", () => this.cluster.observers);
    await this.#await("connections deliver", this.#nowAndThen(() => !this.#world.fabric.isRetransmitting));
  }

  async #awaitClients(what: string): Promise<void> {
    await this.#awaitNone(what, this.#workload.unsettled);
  }

  async #finish(): Promise<void> {
    this.#workload.enter("over");
    let done = false;
    this.#world.spawn("checking logs", async () => {
      await this.#workload.look();
      await checkLogs(this.#workload.clientOptions("checker"));
      await this.#workload.checkTransactions();
      done = true;
    });
    await this.#await("all logs can be read", () => done);
    await this.#awaitRepairs();
    await this.#awaitNone("replicas are level", () => unlevelReplicas(this.cluster));
    await this.#awaitNone("replicas give the same table", () => unlikeTables(this.cluster), SWAP_TIMEOUT_US);
    const unlike = unlikeEpochs(this.cluster);
    this.#world.findings.require(
      unlike.length === 0,
      "replicas know the same leader epochs",
      () => unlike.join("; "),
    );
    if (this.cluster.bucket !== null) {
      await this.#awaitNone("closed segments are copied", () => uncopiedSegments(this.cluster));
      await this.#awaitNone("the store has only what somebody needs", () => orphansIn(this.cluster));
      await this.#awaitNone("the store is repaired", () => corruptPartitions(this.cluster));
    }
    await this.#awaitNone("health reports no problem", () => this.#health.problems);
    this.#watch.checkConnections();
    await this.#awaitNone("nothing is left of what clients wanted", () => this.#bounds.leftOver);
  }

  async #deliverBacklogs(): Promise<void> {
    const check = new BacklogCheck(this.#workload.context, this.#prng.fork());
    let hasBegun = false;
    this.#world.spawn("creating backlogs", async () => {
      await check.begin();
      hasBegun = true;
    });
    await this.#await("backlogs are created", () => hasBegun);
    await this.#awaitNone("a backlog crosses a slow link in time", () => check.unfinished, check.limitUs);
    check.end();
    await this.#awaitSync();
  }

  async #checkAtRest(): Promise<void> {
    const nodes = this.cluster.staying;
    for (const node of nodes.toReversed()) {
      node.stop();
      await this.#await("a node stops", () => node.state === "down", () => node.machine.host);
    }
    const { topics } = this.#workload.context;
    for (const node of nodes) {
      checkFiles(this.#world, node, {
        compacts: (topic) => topics.mayCompact(topic),
        isFlipped: (file) => this.cluster.damage.isFlipped(file),
      });
    }
  }
}

/** Draws some of the kinds: in one run a few, in another many. */
function drawKinds(prng: Prng, from: readonly FaultKind[], shares: readonly number[]): FaultKind[] {
  const share = prng.pick(shares);
  return faultKinds.filter((kind) => prng.chance(share) && from.includes(kind));
}
