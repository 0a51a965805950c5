/** Checks that no broker copies its new replicas faster than `rebalance.throttle.bytes.per.second` allows. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { sum } from "../../../src/common/core/collections/lists.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";

const INTERVAL_S = 0.1;

/** Watches a node from now on. It may be ahead of its rate by 1.5 seconds, and by one fetch of each partition. */
export function checkThrottle({ scheduler, findings }: World, node: SimNode): void {
  const received = new WeakMap<Partition, number>();
  /** What each partition has copied since the broker was last within its rate. */
  const copied = new Map<Partition, number>();
  /** The replicas that were copying at the last check. */
  let copying = new Set<Partition>();
  let excessBytes = 0;
  const check = () => {
    scheduler.after(INTERVAL_S * 1e6, "watch", null, check);
    if (node.parts === null) {
      excessBytes = 0;
      return;
    }
    const { config } = node.parts;
    const rate = config.get("rebalance.throttle.bytes.per.second");
    excessBytes = Math.max(0, excessBytes - rate * INTERVAL_S);
    if (excessBytes === 0) copied.clear();
    const wereCopying = copying;
    copying = new Set();
    for (const partition of node.partitions) {
      const { traffic, state, localId } = partition;
      if (state.addingReplicas.includes(localId) && !state.isr.includes(localId)) copying.add(partition);
      if (traffic.replicationBytesIn === 0) continue;
      const bytes = traffic.replicationBytesIn - (received.get(partition) ?? 0);
      if (bytes === 0) continue;
      received.set(partition, traffic.replicationBytesIn);
      if (!wereCopying.has(partition) && !copying.has(partition)) continue;
      excessBytes += bytes;
      copied.set(partition, (copied.get(partition) ?? 0) + bytes);
    }
    const fetchBytes = sum(
      [...copied.values()].map((bytes) => Math.min(bytes, config.get("replica.fetch.max.bytes"))),
    );
    findings.require(
      excessBytes <= 1.5 * rate + fetchBytes,
      "a broker keeps to its throttle",
      () => `${node.machine.host} is ${excessBytes} bytes ahead of ${rate} bytes a second`,
    );
  };
  check();
}
