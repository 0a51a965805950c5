/**
 * Cuts the power of one machine at a chosen disk operation of an append, a checkpoint, a truncation or a topic's
 * deletion, with default configs for durability. Nothing that was acknowledged or read may be lost, and nothing that was
 * deleted may come back.
 */

import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { type ClusterPlan, clusterSettings } from "../cluster/cluster_plan.ts";
import { SimCluster } from "../cluster/sim_cluster.ts";
import { SimNode } from "../cluster/sim_node.ts";
import type { Directory } from "../disk/directory.ts";
import type { Finding } from "../findings.ts";
import { Prng } from "../prng.ts";
import type { Host } from "../scheduler.ts";
import { Transcript } from "../transcript.ts";
import { World } from "../world.ts";
import { Interrupted, PowerClient, type PromisedTopic } from "./power_client.ts";

const TIMEOUT_US = 120e6;
const RETURN_US = 15e6;
const CHECKPOINT_MS = 10_000;

/** Each layout lists the machine of each node. */
export const LAYOUTS = {
  "a single node": ["a"],
  "three machines": ["a", "b", "c"],
  "three brokers on one machine": ["a", "a", "a"],
} as const;

interface Stage {
  readonly client: PowerClient;
  readonly cluster: SimCluster;
  readonly world: World;
  /** Has a replica on each node, and is led by the first. */
  readonly replicated: PromisedTopic;
  /** Has its only replica on the machine that loses its power. */
  readonly alone: PromisedTopic;
  readonly victimId: number;
}

export const SCENES = {
  async "an append"({ client, replicated, alone }: Stage) {
    await Promise.all([client.produce(replicated), client.produce(alone), client.commit(alone)]);
    // This record is too large for the journal.
    const last = await client.produce(alone, { paddingBytes: 140_000 });
    await Promise.all([client.consume(alone, last + 1), client.produce(alone, { acks: 1 })]);
    // The index is so small that one of these begins a new segment.
    for (let count = 0; count < 6; count++) await client.produce(alone);
    await Promise.all([client.produce(replicated), client.produce(alone)]);
  },
  async "a checkpoint"({ client, replicated, alone }: Stage) {
    await client.sleep(CHECKPOINT_MS + 1000);
    await Promise.all([client.produce(replicated), client.produce(alone)]);
  },
  async "a truncation"(stage: Stage) {
    const { client, cluster, alone } = stage;
    if (cluster.nodes.length > 1) await diverge(stage);
    await client.trim(alone, await client.produce(alone));
    await client.produce(alone);
    await client.sleep(2000);
    await client.produce(alone);
  },
  async "a topic's deletion"({ client, replicated, alone, victimId }: Stage) {
    await client.delete(alone);
    const next = await client.create(alone.name, [victimId]);
    await Promise.all([client.produce(next), client.produce(replicated)]);
    await client.produce(next);
    await client.delete(next);
    await client.produce(await client.create(alone.name, [victimId]));
  },
};

/** Lets the leader append a record that no follower gets, and that it must truncate when it follows. */
async function diverge({ client, cluster, world, replicated }: Stage): Promise<void> {
  const leader = cluster.node(cluster.partition(replicated.id, 0)!.leader)!;
  const links = cluster.links.filter(({ from, to }) => [from, to].includes(leader.machine.host));
  for (const link of links) link.cut = true;
  try {
    await client.produce(replicated, { acks: 1 });
    await client.produce(replicated);
  } finally {
    for (const link of links) link.cut = false;
  }
  while (!cluster.isWhole && !client.isInterrupted && world.findings.first === null) await client.sleep(100);
  await client.produce(replicated);
}

export interface PowerCut {
  readonly layout: keyof typeof LAYOUTS;
  readonly machine: string;
  readonly scene: keyof typeof SCENES;
  /** The number of changes that the machine makes to its disks in the scene before it loses its power. */
  readonly point: number;
  /** Decides the latencies, and which unsynced writes survive. */
  readonly seed: number;
}

export interface PowerCutResult {
  readonly finding: Finding | null;
  /** True if the scene has fewer operations, so that the power failed at its end. */
  readonly isPastEnd: boolean;
  readonly virtualUs: number;
}

export function drawPowerCut(seed: number): PowerCut {
  const prng = new Prng(seed);
  const layout = prng.pick(Object.keys(LAYOUTS) as PowerCut["layout"][]);
  const scene = prng.pick(Object.keys(SCENES) as PowerCut["scene"][]);
  return { layout, machine: prng.pick(LAYOUTS[layout]), scene, point: prng.below(100), seed };
}

export async function runPowerCut(host: Host, cut: PowerCut): Promise<PowerCutResult> {
  const world = new World(host, cut.seed, new Transcript());
  const cluster = buildCluster(world, LAYOUTS[cut.layout]);
  const client = new PowerClient(cluster, world.addMachine("10.0.1.1").boot().platform, world.findings);
  const victims = cluster.nodes.filter(({ machine }) => machine.medium.machine === cut.machine);
  const reach = async (what: string, isReached: () => boolean) => {
    world.findings.require(await world.runFor(TIMEOUT_US, isReached), what, () => cluster.lagging.join("; "));
  };
  const perform = (what: string, task: () => Promise<void>) => {
    let isDone = false;
    world.spawn(what, async () => {
      await task().catch((error) => error instanceof Interrupted ? undefined : Promise.reject(error));
      isDone = true;
    });
    return reach(what, () => isDone);
  };
  const cutPower = () => {
    client.isInterrupted = true;
    for (const { machine } of victims) machine.faults.onOperation = () => {};
    for (const node of victims) node.crash("power");
  };

  for (const node of cluster.nodes) node.start();
  await reach("the nodes start", () => cluster.areUp);
  let isPastEnd = false;
  await perform("the scene ends", async () => {
    const stage = await prepare({ client, cluster, world, victimId: victims[0]!.plan.id });
    let left = cut.point;
    for (const { machine } of victims) {
      machine.faults.onOperation = (action) => void (action !== "read" && left-- === 0 && cutPower());
    }
    await SCENES[cut.scene](stage);
  });
  if (!client.isInterrupted) {
    isPastEnd = true;
    cutPower();
  }
  await world.runFor(1e6);
  if (victims.length > 1 && cut.seed % 2 === 1) await returnOneByOne(world, victims);
  else for (const node of victims) node.start();
  await reach(
    "the cluster recovers",
    () => cluster.areUp && victims.every((one) => cluster.hasRecovered(one)),
  );
  client.isInterrupted = false;
  await perform("the cluster serves", () => client.check());
  // The logs of deleted topics are recovered in the background, and renamed afterwards.
  await world.runFor(3e6);
  client.checkDeleted(victims[0]!.machine.medium.root.get("data") as Directory);
  return { finding: world.findings.first, isPastEnd, virtualUs: world.scheduler.nowUs };
}

/** The last node to return is elected while the former leader is down again. */
async function returnOneByOne(world: World, [first, second, last]: readonly SimNode[]): Promise<void> {
  const steps = [
    () => first!.start(),
    () => second!.start(),
    () => first!.crash("process"),
    () => last!.start(),
  ];
  for (const step of steps) {
    step();
    await world.runFor(RETURN_US);
  }
  first!.start();
}

/** Leaves records that are durable only in the journal. */
async function prepare(parts: Omit<Stage, "replicated" | "alone">): Promise<Stage> {
  const { client, cluster, victimId } = parts;
  const configs = { "segment.index.bytes": "96", "index.interval.bytes": "0", "file.delete.delay.ms": "0" };
  const replicated = await client.create("replicated", cluster.nodes.map(({ plan }) => plan.id), configs);
  const alone = await client.create("alone", [victimId], configs);
  for (let round = 0; round < 3; round++) {
    await Promise.all([client.produce(replicated), client.produce(alone), client.commit(replicated)]);
  }
  return { ...parts, replicated, alone };
}

function buildCluster(world: World, machines: readonly string[]): SimCluster {
  const plan: ClusterPlan = {
    nodes: machines.map((_, index) => ({
      id: index + 1,
      host: `10.0.0.${index + 1}`,
      roles: ["broker", "controller"],
      joinsLate: false,
    })),
    quorum: machines.length === 1 ? "alone" : "named",
    flushes: false,
    losesTogether: false,
    hasRacks: false,
    hasLogins: false,
    isTiered: false,
    replicationFactor: machines.length,
    minInSync: 1,
  };
  const nodes = plan.nodes.map((each, index) => {
    const settings = {
      ...clusterSettings(plan, each),
      "node.id": each.id,
      "log.dirs": "/data",
      "http.listen": "off",
      "offsets.topic.num.partitions": 1,
      "broker.session.timeout.ms": 2000,
      "broker.heartbeat.interval.ms": 400,
      "log.flush.offset.checkpoint.interval.ms": CHECKPOINT_MS,
    };
    const machine = world.addMachine(each.host);
    machine.medium.machine = machines[index]!;
    return new SimNode(world, machine, { plan: each, newConfig: () => BrokerConfig.of(settings) });
  });
  return new SimCluster(world, plan, nodes, { losesDisks: false });
}
