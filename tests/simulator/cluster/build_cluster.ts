/** Builds the machines and nodes of a cluster from a plan. */

import type { Prng } from "../prng.ts";
import { drawNodeConfig, drawSharedConfig, SHORT_IDLE_MS } from "./node_config.ts";
import type { FaultKind } from "../faults/fault_kinds.ts";
import { SimNode } from "./sim_node.ts";
import { Bucket } from "../store/bucket.ts";
import type { World } from "../world.ts";
import type { ClusterPlan } from "./cluster_plan.ts";
import { SimCluster } from "./sim_cluster.ts";

export function buildCluster(
  world: World,
  plan: ClusterPlan,
  prng: Prng,
  kinds: readonly FaultKind[],
  configs: Readonly<Record<string, boolean>> = {},
): SimCluster {
  const shared = { ...drawSharedConfig(prng, plan), ...configs };
  if (kinds.includes("idle-connections")) shared["connections.max.idle.ms"] = SHORT_IDLE_MS;
  const losesDisks = kinds.some((kind) => ["wipe", "restored-node", "restored-backup"].includes(kind));
  const bucket = plan.isTiered ? new Bucket(world.scheduler, prng.fork()) : null;
  const nodes = plan.nodes.map((each) => {
    const machine = world.addMachine(each.host);
    const newConfig = drawNodeConfig(prng.fork(), { plan, shared }, each);
    return new SimNode(world, machine, { plan: each, newConfig, bucket });
  });
  return new SimCluster(world, plan, nodes, { losesDisks, bucket });
}
