/**
 * Compares what `/health` says with what the replicas do. A partition that refuses writes for longer than a failover must
 * be reported, and a cluster in which everything works must not report a problem.
 */

import { NodeHealth } from "../../../src/node/http/health.ts";
import type { NodeId } from "../../../src/common/core/ids.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";

const INTERVAL_US = 500_000;
/** How long health and the truth may differ. */
const FAILOVER_US = 7e6;

export class HealthCheck {
  readonly #world: World;
  readonly #cluster: SimCluster;
  /** Since when each current difference has been seen. */
  #sinceUs = new Map<string, number>();

  constructor(world: World, cluster: SimCluster) {
    this.#world = world;
    this.#cluster = cluster;
  }

  begin(): void {
    this.#world.scheduler.after(INTERVAL_US, "watch", null, () => {
      this.#compare();
      this.begin();
    });
  }

  /** The failed checks of all nodes. Once all faults and operations are over, there must be none. */
  get problems(): string[] {
    return this.#cluster.staying.flatMap((node) =>
      failedChecks(node).map(({ name, detail }) => `${node.machine.host} ${name}: ${detail}`)
    );
  }

  #compare(): void {
    const { findings, scheduler: { nowUs } } = this.#world;
    const before = this.#sinceUs;
    this.#sinceUs = new Map();
    for (const [rule, subject] of this.#differences()) {
      const sinceUs = before.get(subject) ?? nowUs;
      this.#sinceUs.set(subject, sinceUs);
      findings.require(nowUs - sinceUs <= FAILOVER_US, rule, () => subject);
    }
  }

  *#differences(): Generator<readonly [rule: string, subject: string]> {
    const { nodes, newestImage: image } = this.#cluster;
    // A node that does not respond to its probe counts as reported.
    const responding = nodes.filter(({ state, machine }) =>
      state === "up" && machine.life!.pausedUntilUs <= this.#world.scheduler.nowUs
    );
    const failed = new Map(responding.map((node) => [node.plan.id, failedChecks(node)]));
    const writable = new Set(
      nodes.flatMap(({ partitions }) => partitions)
        .filter(({ isLeader, hasEnoughInSync, log, tier }) =>
          isLeader && hasEnoughInSync && log.offline === null && !tier?.isEndUnknown
        )
        .map(({ topicId, index, localId }) => `${topicId}-${index} ${localId}`),
    );
    // A node with old metadata cannot know the state of a partition.
    const informed = new Set(
      responding.filter((node) => node.parts!.quorum.hasQuorumContact).map(({ plan }) => plan.id),
    );
    for (const { id, name, partitions } of image?.topics.byId.values() ?? []) {
      for (const [index, { replicas, leader }] of partitions.entries()) {
        // A former leader that is cut off may still believe that it leads, but it can commit nothing.
        if (!writable.has(`${id}-${index} ${leader}`)) {
          if (replicas.some((one) => failed.get(one)?.length !== 0)) continue;
          yield ["health reports a partition that refuses writes", `${name}-${index}`];
          continue;
        }
        const isBlamed = (one: number) =>
          informed.has(one) &&
          failed.get(one)!.some((check) =>
            check.name === "partitions" && ` ${check.detail}`.includes(` ${name}-${index} `)
          );
        if (informed.has(leader) && replicas.some(isBlamed)) {
          yield ["health reports only problems that exist", `${name}-${index} accepts writes`];
        }
      }
    }
  }
}

/** The health of each running node. It remembers earlier checks. */
const healths = new WeakMap<object, NodeHealth>();

/** The checks of `/health` that are down; none for a node that does not run. */
export function failedChecks({ parts, plan, machine }: SimNode) {
  if (parts === null) return [];
  const serving = parts.broker && { broker: parts.broker };
  const key = parts.broker ?? parts.quorum;
  const health = healths.get(key) ??
    new NodeHealth({ ...parts, id: plan.id as NodeId, serving }, machine.clock);
  healths.set(key, health);
  return health.checks().filter(({ status }) => status === "down");
}
