/** Workloads in which Kafka's producer takes most of the processors, beside a server that costs next to nothing. */

import { WARM_UP, type Workload } from "../workload.ts";
import { fiftyProducers } from "./many.ts";
import { oneReplicatedPartition } from "./nats.ts";
import { runTools, usual } from "./tools.ts";

const besideSink = { on: "broker", against: "sink", warmUp: WARM_UP } as const;

export const sinkWorkloads: readonly Workload[] = [
  {
    ...besideSink,
    name: "sink-100-partitions",
    title: "100 partitions, beside the sink",
    runOn: (target, bench) => runTools(target, bench, { ...usual, partitions: 100, consume: false }),
  },
  { ...besideSink, name: "sink-50-producers", title: "50 producers, beside the sink", runOn: fiftyProducers },
  {
    ...besideSink,
    name: "sink-replicas",
    title: "3 replicas of one partition, beside the sink",
    on: "cluster",
    runOn: (target, bench) => runTools(target, bench, { ...oneReplicatedPartition, consume: false }),
  },
];
