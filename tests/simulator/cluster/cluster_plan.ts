/** The structure of a simulated cluster, and its guarantees for clients; both follow from the seed. */

import type { Prng } from "../prng.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";

/** The roles of a node, as `process.roles` has them. */
export type NodeRole = "broker" | "controller";

export interface NodePlan {
  readonly id: number;
  readonly host: string;
  readonly roles: readonly NodeRole[];
  /** The node is absent at the start, and joins during the faults. */
  readonly joinsLate: boolean;
}

/** How nodes find the controllers: all named in the configs (kraft.version 0), or found by joining (KIP-853). */
export type QuorumPlan = "alone" | "named" | "joined";

export interface ClusterPlan {
  readonly nodes: readonly NodePlan[];
  readonly quorum: QuorumPlan;
  /** Every broker flushes before it acknowledges records and before it reports its position to the leader. */
  readonly flushes: boolean;
  /** True for `log.flush.before.ack=false`: not even a broker that has the only in-sync replica flushes. */
  readonly actsAsKafka?: boolean;
  /**
   * Whether any number of nodes may lose unflushed data at the same time. If not, one node does at a time, and the next
   * only after the first is in sync again: then two in-sync replicas are as safe as a disk.
   */
  readonly losesTogether: boolean;
  /** Nodes are in racks, and consumers read from the replica in theirs (KIP-392). */
  readonly hasRacks: boolean;
  /** Nodes and clients log in, and an authorizer decides what they may do. */
  readonly hasLogins: boolean;
  /** Nodes share an object store, and some topics move their closed segments there (KIP-405). */
  readonly isTiered: boolean;
  /** The replication factor of topics that guarantee to keep acknowledged records. */
  readonly replicationFactor: number;
  readonly minInSync: number;
}

export const BROKER_PORT = 9092;
export const CONTROLLER_PORT = 9093;

/** The fraction of clusters that have an object store. */
const TIERED_SHARE = 0.3;

/** Draws a cluster of `count` nodes; `tiered` gives it an object store in any case. */
export function drawCluster(prng: Prng, count: number, tiered = false): ClusterPlan {
  const roles = drawRoles(prng, count);
  const brokers = roles.filter((each) => each.includes("broker")).length;
  const isJoined = brokers === count && prng.chance(0.5);
  const late = prng.chance(0.3) ? prng.below(brokers - Math.min(3, brokers) + 1) : 0;
  const nodes = roles.map((each, index) => ({
    id: index + 1,
    host: `10.0.0.${index + 1}`,
    roles: each,
    // Named controllers must be there, or there may be no majority.
    joinsLate: index >= count - late && (isJoined || !each.includes("controller")),
  }));
  const flushes = prng.chance(0.5);
  return {
    nodes,
    quorum: count === 1 ? "alone" : isJoined ? "joined" : "named",
    flushes,
    losesTogether: count === 1 || (flushes && prng.chance(0.5)),
    hasRacks: count > 1 && prng.chance(0.5),
    replicationFactor: Math.min(3, brokers),
    minInSync: brokers >= 3 ? 2 : 1,
    hasLogins: prng.chance(0.3),
    isTiered: prng.chance(TIERED_SHARE) || tiered,
    actsAsKafka: !flushes && prng.chance(0.25),
  };
}

const BOTH: readonly NodeRole[] = ["broker", "controller"];
const BROKER: readonly NodeRole[] = ["broker"];
const CONTROLLER: readonly NodeRole[] = ["controller"];

/** Controllers come first; there are one, three or five of them. */
function drawRoles(prng: Prng, count: number): (readonly NodeRole[])[] {
  const combined = count >= 5 && prng.chance(0.4) ? 5 : Math.min(count, 3);
  if (count >= 6 && prng.chance(0.4)) {
    return Array.from({ length: count }, (_, index) => index < 3 ? CONTROLLER : BROKER);
  }
  return Array.from({ length: count }, (_, index) => index < combined ? BOTH : BROKER);
}

const RACKS = 3;

/** The rack of a node, or one of the nodes' racks for a client. */
export function rackOf(number: number): string {
  return `rack-${number % RACKS}`;
}

/** Where the clients of a node find it. */
export function brokerAddress({ host }: NodePlan): Address {
  return { host, port: BROKER_PORT };
}

/** The settings by which a node finds the others. */
export function clusterSettings(
  plan: ClusterPlan,
  node: NodePlan,
): Record<string, string | number | boolean> {
  const { quorum, nodes } = plan;
  if (quorum === "alone") return { listeners: `PLAINTEXT://${node.host}:${BROKER_PORT}` };
  const listeners = [
    ...(node.roles.includes("broker") ? [`PLAINTEXT://${node.host}:${BROKER_PORT}`] : []),
    ...(node.roles.includes("controller") ? [`CONTROLLER://${node.host}:${CONTROLLER_PORT}`] : []),
  ];
  const settings = {
    ...(plan.hasRacks ? { "broker.rack": rackOf(node.id) } : {}),
    "process.roles": node.roles.join(","),
    "listeners": listeners.join(","),
    "controller.listener.names": "CONTROLLER",
  };
  if (quorum === "named") {
    const voters = nodes.filter(({ roles }) => roles.includes("controller"))
      .map(({ id, host }) => `${id}@${host}:${CONTROLLER_PORT}`);
    return { ...settings, "controller.quorum.voters": voters.join(",") };
  }
  if (node === nodes[0]) return settings;
  const others = nodes.filter((each) => each !== node).map(({ host }) => `${host}:${BROKER_PORT}`);
  return { ...settings, "cluster.join": others.join(",") };
}

/** A plan in a few words. */
export function describePlan(plan: ClusterPlan): string {
  const { nodes, quorum, flushes, actsAsKafka, losesTogether, hasLogins, isTiered } = plan;
  const flushing = flushes ? "flushes" : actsAsKafka ? "flushes late" : "flushes when alone";
  const roles = nodes.map(({ roles, joinsLate }) => `${roles.join("+")}${joinsLate ? " (late)" : ""}`);
  const loses = losesTogether ? "all lose data at once" : "one at a time loses data";
  return `${roles.join(", ")}; quorum ${quorum}; ${flushing}; ${loses}${hasLogins ? "; logins" : ""}${
    isTiered ? "; tiered" : ""
  }`;
}
