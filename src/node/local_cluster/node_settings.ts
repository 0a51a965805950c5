/** Chooses the settings and addresses of the nodes in a demo cluster. */

import { UsageError } from "../../common/core/errors.ts";
import type { Address, Network } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";

const HOST = "127.0.0.1";
/** The first port to try for clients. */
const FIRST_PORT = 9092;
/**
 * The range of all other ports. A node needs its ports again after it was down, so they lie below those that the
 * operating system gives to any program that connects or asks for a free port.
 */
export const NODE_PORTS = { first: 25_000, count: 5_000 };
/** Upper limit of voters in the controller quorum. More voters would only make the quorum slower. */
const MAX_VOTERS = 3;

/** The configs that the cluster chooses for each node, and on which its parent process depends. */
const OWN_CONFIGS = [
  "broker.cores",
  "controller.listen",
  "controller.quorum.voters",
  "http.listen",
  "inter.broker.listener.name",
  "listeners",
  "log.dir",
  "log.dirs",
  "logging.format",
  "node.id",
  "stream.deploy.enable",
];

export interface ClusterSettings {
  readonly brokers: number;
  /** The client port of the first node, which the others follow; 0 for free ports. */
  readonly firstPort?: number | undefined;
  /** "traffic" and "idle" are for people, with and without the samples. "fixture" is for automated tests. */
  readonly mode: "traffic" | "idle" | "fixture";
  /** The user's configs for all nodes. */
  readonly configs: Readonly<Record<string, string>>;
  /** A cluster file, as its path or its content. */
  readonly apply?: string | object | undefined;
}

/** The settings of a node process, as JSON in an environment variable. */
export interface DemoNodeSettings {
  readonly id: number;
  /** The node's broker configs, by their Kafka names. */
  readonly configs: Readonly<Record<string, string>>;
  /** The ports on which other nodes connect to this node. */
  readonly peerPorts: readonly number[];
  readonly isFixture: boolean;
  /** The cluster file that this node applies when it first starts. */
  readonly apply?: ClusterSettings["apply"];
}

/** The variable in which a node finds its settings. */
export const SETTINGS_VARIABLE = "SLUICE_DEMO_NODE";

/** The settings and addresses of a demo node, chosen before it starts. */
export interface PlannedNode {
  readonly settings: DemoNodeSettings;
  readonly client: Address;
  readonly http: Address;
  /** The demo's directory, which also holds state stores and temporary files. */
  readonly directory: string;
}

/** For people: failures are detected within seconds, so that their effects are visible, and the data stays small. */
const INTERACTIVE_CONFIGS = {
  "broker.session.timeout.ms": "4000",
  "replica.lag.time.max.ms": "4000",
  "leader.imbalance.check.interval.seconds": "5",
  "num.partitions": "3",
  "log.retention.bytes": String(64 * 1024 * 1024),
  "log.segment.bytes": String(16 * 1024 * 1024),
  "log.retention.check.interval.ms": "30000",
};

/** For tests: a new group starts at once, and no leader moves unless the test causes it. */
const FIXTURE_CONFIGS = {
  "group.initial.rebalance.delay.ms": "0",
  "auto.leader.rebalance.enable": "false",
};

/** Throws `UsageError` if the user's configs include one that the cluster must choose. */
export function checkConfigs(configs: ClusterSettings["configs"]): void {
  const own = OWN_CONFIGS.find((name) => name in configs);
  if (own !== undefined) throw new UsageError(`cannot set ${own}, because the cluster sets it for each node`);
}

/** Returns the configs that all demo nodes share. Data is replicated to up to three brokers. */
function clusterConfigs({ brokers, mode }: ClusterSettings): Record<string, string> {
  const replicas = String(Math.min(brokers, 3));
  return {
    ...mode === "fixture" ? FIXTURE_CONFIGS : INTERACTIVE_CONFIGS,
    "test.controls.enable": "true",
    "stream.deploy.enable": String(mode === "traffic"),
    "broker.heartbeat.interval.ms": "500",
    "default.replication.factor": replicas,
    "min.insync.replicas": brokers >= 3 ? "2" : "1",
    "offsets.topic.replication.factor": replicas,
    "offsets.topic.num.partitions": "6",
    "share.coordinator.state.topic.num.partitions": "1",
    "broker.cores": "1",
    "inter.broker.listener.name": "PEER",
    "logging.format": "json",
    "logging.level": "info",
  };
}

/**
 * Finds `count` free ports, from a random place on. Another program may take one of them before the node binds it. The
 * node then reports an error.
 */
function freePorts({ network, random }: Pick<Platform, "network" | "random">, count: number): number[] {
  const start = random.below(NODE_PORTS.count);
  const ports: number[] = [];
  for (let step = 0; step < NODE_PORTS.count; step++) {
    const port = NODE_PORTS.first + (start + step) % NODE_PORTS.count;
    if (isFree(network, port)) ports.push(port);
    if (ports.length === count) return ports;
  }
  const last = NODE_PORTS.first + NODE_PORTS.count - 1;
  throw new Error(`found ${ports.length} free ports from ${NODE_PORTS.first} to ${last}; expected ${count}`);
}

function isFree(network: Network, port: number): boolean {
  try {
    network.listen({ host: HOST, port }).close();
    return true;
  } catch {
    return false;
  }
}

/** Throws `UsageError` if a port that the user has chosen is in use. */
export function checkPorts({ firstPort = 0, brokers }: ClusterSettings, network: Network): void {
  for (let port = firstPort; firstPort > 0 && port < firstPort + brokers; port++) {
    if (!isFree(network, port)) {
      throw new UsageError(`port ${port} is in use; pass another --port, or --port 0 for free ports`);
    }
  }
}

/** Chooses the ports and configs of all demo nodes. Their data directories are below `directory`. */
export function planNodes(
  cluster: ClusterSettings,
  directory: string,
  platform: Pick<Platform, "network" | "random">,
): PlannedNode[] {
  const { network } = platform;
  const { brokers, apply, firstPort } = cluster;
  const isFixture = cluster.mode === "fixture";
  const free = freePorts(platform, brokers * 4);
  const take = () => free.pop()!;
  const ids = Array.from({ length: brokers }, (_, index) => index + 1);
  const controllerPorts = new Map(ids.map((id) => [id, take()]));
  const voters = ids.slice(0, brokers >= MAX_VOTERS ? MAX_VOTERS : 1);
  const quorum = voters.map((id) => `${id}@${HOST}:${controllerPorts.get(id)}`).join(",");
  return ids.map((id) => {
    const wanted = (firstPort ?? FIRST_PORT) + id - 1;
    const isUsable = firstPort === undefined ? !isFixture && isFree(network, wanted) : firstPort > 0;
    const client = { host: HOST, port: isUsable ? wanted : take() };
    const http = { host: HOST, port: take() };
    const peerPort = take();
    const controllerPort = controllerPorts.get(id)!;
    const configs = {
      ...clusterConfigs(cluster),
      "node.id": String(id),
      "listeners": `PLAINTEXT://${HOST}:${client.port},PEER://${HOST}:${peerPort}`,
      "controller.quorum.voters": quorum,
      ...(voters.includes(id) ? { "controller.listen": `${HOST}:${controllerPort}` } : {}),
      "broker.rack": `rack-${String.fromCharCode(96 + id)}`,
      "log.dirs": `${directory}/node-${id}`,
      "http.listen": `${HOST}:${http.port}`,
      ...cluster.configs,
    };
    const settings = {
      id,
      configs,
      peerPorts: [peerPort, controllerPort],
      isFixture,
      ...id === 1 && { apply },
    };
    return { settings, client, http, directory };
  });
}

/** The commands that the parent process sends to a demo node. */
export type SupervisorCommand = "isolate" | "heal";
