/** What the tasks of a session share, with stores in memory. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import type { StateParts } from "../../../../src/stream/runtime/local_state.ts";
import { TopicLimits } from "../../../../src/stream/runtime/topic_limits.ts";
import { StateMemory } from "../../../../src/stream/stores/memory.ts";
import type { Topology } from "../../../../src/stream/topology.ts";

export function stateParts(cluster: Cluster, topology: Topology, memory = new StateMemory()): StateParts {
  return { cluster, topology, memory, directory: null, limits: new TopicLimits() };
}
