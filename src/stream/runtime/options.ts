/** The options of an instance of a stream application. Comments name the matching config, where there is one. */

import type { FetcherOptions } from "../../client/consumer/options.ts";
import type { ProducerOptions } from "../../client/producer/options.ts";
import { DEFAULT_CACHE_BYTES, DEFAULT_LIMIT_BYTES } from "../stores/rows/memory.ts";
import type { Topology } from "../graph/topology.ts";
import type { StateDirectory } from "./state/state_directory.ts";
import type { Guarantee } from "./output/writer.ts";
import type { StatedPartitioner } from "./topics/key_routing.ts";
import type { ApplicationFile } from "./state/owner_file.ts";

export interface StreamOptions {
  /** The topology to run. Its `applicationId` is also the id of the consumer group that all instances join. */
  readonly topology: Topology;
  readonly guarantee: Guarantee;
  /** `commit.interval.ms`: the time between commits. With exactly-once, results become visible only at a commit. */
  readonly commitIntervalMs: number;
  /**
   * `errors.dead.letter.queue.topic.name`: the topic for records that fail. If it is null, a failed record ends the
   * application.
   */
  readonly deadLetterTopic: string | null;
  /**
   * The topic for records that arrive too late for a window, a join or a versioned table. If it is null, they are
   * dropped.
   */
  readonly lateTopic: string | null;
  /** After this many milliseconds without a record, stream time advances with the wall clock. Null disables this. */
  readonly idleTimeoutMs: number | null;
  /**
   * Whether a changed application may start even if the change breaks its saved state. For example, a store may lose
   * its data, or get the data of another store.
   */
  readonly acceptsStateChanges: boolean;
  /** Identifies the deployment of an application that a broker runs; null for any other application. */
  readonly deployment: string | null;
  /** The file that the command line runs; null for an embedded or deployed application. */
  readonly file: ApplicationFile | null;
  /** `auto.offset.reset`: where a new application begins to read. */
  readonly startAt: "start" | "end";
  /** `transaction.timeout.ms`; lowered to the maximum that the brokers allow. */
  readonly transactionTimeoutMs: number;
  /** `max.poll.interval.ms`: how long the group waits for an instance in a rebalance. */
  readonly rebalanceTimeoutMs: number;
  readonly producer: Partial<ProducerOptions>;
  readonly fetcher: Partial<FetcherOptions>;
  /** `session.timeout.ms`: after this time without a heartbeat, other instances take over the tasks. */
  readonly sessionTimeoutMs: number;
  /** `heartbeat.interval.ms`: an instance learns of a rebalance with its next heartbeat. */
  readonly heartbeatIntervalMs: number;
  /** `metadata.max.age.ms`: how often to look for partitions that were added, in milliseconds. */
  readonly metadataMaxAgeMs: number;
  /** The directory of the state stores; null keeps them in memory. The caller closes it. */
  readonly directory: StateDirectory | null;
  /** `state.cleanup.delay.ms`: how long the files of a task stay after it has moved. */
  readonly cleanupDelayMs: number;
  /** `statestore.cache.max.bytes`: the memory for the caches of all stores on disk. */
  readonly cacheBytes: number;
  /** `key.partitioner`: the partitioner of repartition topics; null follows the topics that they are joined with. */
  readonly partitioner: StatedPartitioner;
  /** `repartition.sort.max.bytes`: the memory for the records that wait to be sorted by time. */
  readonly sortBytes: number;
  /** The memory limit for in-memory stores, including those of standby replicas, in bytes. */
  readonly stateBytes: number;
  /** The name under which the instance serves queries of its stores; null when it serves none. */
  readonly instanceName: string | null;
  /** `num.standby.replicas`: the number of standby replicas of the state stores of each task. */
  readonly standbyReplicas: number;
  /** Called when the instance starts or finishes restoring stores, or recovering from an error. */
  readonly onState?: (state: "restoring" | "running" | "recovering") => void;
  /** Called when tasks are assigned or revoked. Receives the names of all running tasks, such as `0_3`. */
  readonly onTasks?: (tasks: readonly string[]) => void;
}

export const defaultStreamOptions: Omit<StreamOptions, "topology"> = {
  guarantee: "exactly-once",
  commitIntervalMs: 100,
  deadLetterTopic: null,
  sessionTimeoutMs: 10_000,
  heartbeatIntervalMs: 1_000,
  metadataMaxAgeMs: 60_000,
  lateTopic: null,
  idleTimeoutMs: null,
  acceptsStateChanges: false,
  deployment: null,
  file: null,
  startAt: "start",
  // Must be longer than a rebalance, because a transaction cannot commit during a rebalance. After a crash, a rebalance
  // can take a whole session timeout.
  //
  // This long timeout does not delay failover: the other instances abort the transaction of a crashed instance.
  transactionTimeoutMs: 60_000,
  rebalanceTimeoutMs: 300_000,
  producer: {},
  fetcher: {},
  directory: null,
  cleanupDelayMs: 600_000,
  cacheBytes: DEFAULT_CACHE_BYTES,
  partitioner: null,
  sortBytes: 134_217_728,
  stateBytes: DEFAULT_LIMIT_BYTES,
  instanceName: null,
  standbyReplicas: 0,
};
