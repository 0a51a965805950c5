/** What the tasks of a session share, with stores in memory. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import type { StateParts } from "../../../../src/stream/runtime/state/local_state.ts";
import { TopicLimits } from "../../../../src/stream/runtime/topics/topic_limits.ts";
import { StateMemory } from "../../../../src/stream/stores/rows/memory.ts";
import type { Topology } from "../../../../src/stream/graph/topology.ts";

export function stateParts(cluster: Cluster, topology: Topology, memory = new StateMemory()): StateParts {
  return { cluster, topology, memory, directory: null, limits: new TopicLimits() };
}
