/**
 * The definitions of a node's general metrics, and the helpers that define metrics. Most metrics of partitions, groups
 * and the broker are defined in broker/metrics/. Each row has the Prometheus name, a description, Kafka's JMX name, and
 * the function that reads the value from a sample. This table is the source for the metrics page and the documentation.
 * It is also used to check dashboards and alerts.
 */

import type {
  ApiSample,
  CertificateSample,
  ClientSeries,
  ConnectionSample,
  ControllerSample,
  DiskSample,
  GossipSample,
  GroupPartitionSample,
  GroupSample,
  HistogramSample,
  HttpSample,
  NodeSample,
  PartitionSample,
  ProcessSample,
  QuorumSample,
  RequestPhase,
  SchemaHelperSample,
  ThrottleSample,
  UserSample,
} from "./samples.ts";
import type { Traffic } from "./traffic.ts";

export interface Metric {
  /** The Prometheus name. It ends with the unit, followed by `_total` for counters. */
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  /** The description of the metric, in one sentence. */
  readonly help: string;
  readonly labels: readonly string[];
  /** Kafka's MBean with the same or nearly the same information; null when Kafka has none. */
  readonly jmx: string | null;
}

/** The value of one label, or the values of several labels. */
export type LabelValues = string | readonly (string | number)[];

/**
 * The result of reading a metric from a sample. It is a single value, or several values with their own labels. Null
 * means that there is nothing to report.
 */
export type Reading =
  | number
  | boolean
  | HistogramSample
  | Iterable<readonly [LabelValues, number | HistogramSample]>
  | null;

/** A list of metrics. Each metric computes its value from an object of type `Sample`. */
export type Metrics<Sample> = readonly (Metric & { read(sample: Sample): Reading })[];

interface Row<Sample> {
  readonly help: string;
  readonly read: (sample: Sample) => Reading;
  readonly labels?: readonly string[];
  readonly jmx?: string | null;
}

function maker(type: Metric["type"]) {
  return <Sample>(
    name: string,
    { labels = [], jmx = null, ...row }: Row<Sample>,
  ): Metrics<Sample>[number] => ({ name, type, labels, jmx, ...row });
}
export const counter = maker("counter");
export const gauge = maker("gauge");
export const histogram = maker("histogram");

/** Sets `labels` on every metric in `metrics` that has no labels of its own. */
export function labelled<Sample>(labels: readonly string[], metrics: Metrics<Sample>): Metrics<Sample> {
  return metrics.map((metric) => metric.labels.length > 0 ? metric : { ...metric, labels });
}

const PHASES: readonly RequestPhase[] = ["queue", "local", "remote", "response_queue", "send"];
const QUORUM_STATES = [
  ...["leader", "candidate", "prospective", "follower"],
  ...["observer", "voted", "unattached", "resigned"],
];

/** Returns null for an unknown lag or offset (-1), so that the metric is omitted. */
const ifKnown = (lag: number) => lag >= 0 ? lag : null;

/**
 * The largest known lag of a group in seconds. It is reported beside unknown partitions too, so that an alert can fire,
 * unless it would claim that the group has caught up.
 */
export function maxLagSeconds({ partitions, lacksOffsets }: GroupSample): number | null {
  const most = partitions.reduce((most, { lagSeconds }) => Math.max(most, lagSeconds), -1);
  return most === 0 && (lacksOffsets || partitions.some(({ lagSeconds }) => lagSeconds < 0))
    ? null
    : ifKnown(most);
}

/** The kinds of traffic, each with a metric for the broker, for each topic, and for each partition. */
const traffic = [
  ["bytesIn", "bytes_in", "Bytes of record batches that producers appended", "BytesInPerSec"],
  ["recordsIn", "records_in", "Records that producers appended", "MessagesInPerSec"],
  [
    "produceRequests",
    "produce_requests",
    "Appends by producers, one for each partition of a request",
    "TotalProduceRequestsPerSec",
  ],
  [
    "failedProduceRequests",
    "failed_produce_requests",
    "Appends that were rejected",
    "FailedProduceRequestsPerSec",
  ],
  ["bytesOut", "bytes_out", "Bytes of record batches sent to consumers", "BytesOutPerSec"],
  ["recordsOut", "records_out", "Offsets sent to consumers", null],
  [
    "fetchRequests",
    "fetch_requests",
    "Reads by consumers, one for each partition of a response",
    "TotalFetchRequestsPerSec",
  ],
  [
    "failedFetchRequests",
    "failed_fetch_requests",
    "Reads that were rejected",
    "FailedFetchRequestsPerSec",
  ],
  [
    "replicationBytesIn",
    "replication_bytes_in",
    "Bytes of record batches copied from leaders",
    "ReplicationBytesInPerSec",
  ],
  [
    "replicationBytesOut",
    "replication_bytes_out",
    "Bytes of record batches sent to followers",
    "ReplicationBytesOutPerSec",
  ],
] as const;

export const trafficKinds = traffic.map(([kind]) => kind);

/** Creates one counter per kind of traffic for `scope`, which is the broker, a topic or a partition. */
function trafficMetrics<Sample>(
  scope: string,
  { of, labels, read }: {
    readonly of: string;
    readonly labels: readonly string[];
    readonly read: (sample: Sample) => Readonly<Traffic>;
  },
): Metrics<Sample> {
  const topic = labels.includes("topic") ? ",topic=*" : "";
  return traffic.map(([kind, name, help, mbean]) => {
    const hasMbean = mbean !== null && !labels.includes("partition");
    const jmx = hasMbean ? `kafka.server:type=BrokerTopicMetrics,name=${mbean}${topic}` : null;
    return counter(`sluice_${scope}_${name}_total`, {
      help: `${help}, ${of}.`,
      read: (one) => read(one)[kind],
      labels,
      jmx,
    });
  });
}

export const brokerTraffic = trafficMetrics<Readonly<Traffic>>("broker", {
  of: "of this broker",
  labels: [],
  read: (one) => one,
});
export const topicTraffic = trafficMetrics<Readonly<Traffic>>("topic", {
  of: "by topic",
  labels: ["topic"],
  read: (one) => one,
});
/** The label value for the sum of the topics or users without a series. No topic can have this name. */
export const OTHERS = "(others)";
export const topicSizeMetrics = labelled<number>(
  ["topic"],
  [
    gauge("sluice_topic_size_bytes", {
      help:
        `The size of a topic's replicas on this broker's disks. The smallest topics beyond metrics.max.partitions are summed as "${OTHERS}".`,
      read: (sizeBytes) => sizeBytes,
    }),
  ],
);
export const partitionTraffic = trafficMetrics<PartitionSample>("partition", {
  of: "by partition",
  labels: ["topic", "partition"],
  read: (one) => one.traffic,
});

export const nodeMetrics: Metrics<NodeSample> = [
  gauge("sluice_node_info", {
    help: "Information about this node in labels; the value is always 1.",
    read: ({ id, clusterId, version, roles }) => [[[id, clusterId, version, roles.join(",")], 1]],
    labels: ["node_id", "cluster_id", "version", "roles"],
    jmx: "kafka.server:type=app-info",
  }),
  gauge("sluice_node_check_up", {
    help: "Whether a check of /health passes.",
    read: ({ checks }) => checks.map(({ name, status }) => [name, status === "up" ? 1 : 0]),
    labels: ["check"],
  }),
  gauge("sluice_metrics_left_out", {
    help:
      "Partitions, topics, groups and series of clients whose own metrics are omitted because of the limits.",
    read: (one) => [
      ["partition", one.leftOutPartitions],
      ["group_partition", one.leftOutGroupPartitions],
      ["client_series", one.leftOutClientSeries],
      ["topic", one.leftOutTopics],
      ["group", one.leftOutGroups],
    ],
    labels: ["kind"],
  }),
];

export const machineMetrics = labelled<{ readonly isUp: boolean }>(
  ["node_id", "core"],
  [
    gauge("sluice_machine_broker_up", {
      help: "Whether a broker of this machine has delivered its metrics for this scrape. Only with --cores.",
      read: (one) => one.isUp,
    }),
  ],
);

export const requestMetrics = labelled<ApiSample>(
  ["api"],
  [
    counter("sluice_requests_total", {
      help: "Requests received.",
      read: (one) => one.requests,
      jmx: "kafka.network:type=RequestMetrics,name=RequestsPerSec,request=*",
    }),
    counter("sluice_request_errors_total", {
      help: "Errors in responses, by error code.",
      read: ({ name, errors }) => Array.from(errors, ([error, count]) => [[name, error], count]),
      labels: ["api", "error"],
      jmx: "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=*,error=*",
    }),
    counter("sluice_request_bytes_total", {
      help: "Bytes of requests.",
      read: (one) => one.requestBytes,
      jmx: "kafka.network:type=RequestMetrics,name=RequestBytes,request=*",
    }),
    counter("sluice_response_bytes_total", {
      help: "Bytes of responses.",
      read: (one) => one.responseBytes,
    }),
    histogram("sluice_request_duration_seconds", {
      help: "Time from the last byte of a request to the last byte of its response.",
      read: (one) => one.total,
      jmx: "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=*",
    }),
    histogram("sluice_request_phase_duration_seconds", {
      help: "Request time by phase: queue, local, remote, response_queue, send.",
      read: ({ name, phases }) => PHASES.map((phase) => [[name, phase], phases[phase]]),
      labels: ["api", "phase"],
      jmx:
        "kafka.network:type=RequestMetrics,name={RequestQueue,Local,Remote,ResponseQueue,ResponseSend}TimeMs,request=*",
    }),
  ],
);

export const throttleMetrics = labelled<ThrottleSample>(
  ["quota"],
  [
    counter("sluice_throttled_transfers_total", {
      help: "Transfers that were throttled by a quota.",
      read: (one) => one.heldBack,
      jmx: "kafka.network:type=RequestMetrics,name=ThrottleTimeMs,request=*",
    }),
    counter("sluice_throttled_bytes_total", {
      help: "Bytes that counted against a quota. Unlike in Kafka, replicas that are in sync do not count.",
      read: (one) => one.bytes,
      jmx: "kafka.server:type={Leader,Follower}Replication byte-rate",
    }),
  ],
);

export const userMetrics = labelled<UserSample>(
  ["user"],
  [
    counter("sluice_user_requests_total", {
      help:
        `Kafka requests of a user, including those for REST. The users beyond metrics.max.users are summed as "${OTHERS}".`,
      read: (one) => one.requests,
    }),
    counter("sluice_user_bytes_in_total", {
      help: "Bytes of a user's requests.",
      read: (one) => one.receivedBytes,
      jmx: "kafka.server:type=Produce,user=* byte-rate",
    }),
    counter("sluice_user_bytes_out_total", {
      help: "Bytes of the responses to a user.",
      read: (one) => one.sentBytes,
      jmx: "kafka.server:type=Fetch,user=* byte-rate",
    }),
    gauge("sluice_user_connections", {
      help: "Open connections of a user.",
      read: (one) => one.connections,
    }),
    counter("sluice_user_throttle_seconds_total", {
      help:
        "Delays that quotas have imposed on a user's connections and HTTP requests. Each counts in full when it begins.",
      read: (one) => one.throttleMs / 1000,
      jmx: "kafka.server:type={Produce,Fetch,Request},user=* throttle-time",
    }),
  ],
);

export const connectionMetrics: Metrics<ConnectionSample> = [
  gauge("sluice_connections", {
    help: "Open connections from clients and other nodes.",
    read: (one) => one.open,
    jmx: "kafka.server:type=socket-server-metrics connection-count",
  }),
  counter("sluice_connections_opened_total", {
    help: "Connections that were opened.",
    read: (one) => one.opened,
    jmx: "kafka.server:type=socket-server-metrics connection-creation-total",
  }),
  counter("sluice_connections_refused_total", {
    help: "Connections that were rejected because of a limit.",
    read: (one) => one.refused,
  }),
  counter("sluice_protocol_errors_total", {
    help: "Connections that were closed because of an invalid request.",
    read: (one) => one.protocolErrors,
  }),
  counter("sluice_logins_total", {
    help: "Successful authentications, with SASL or a TLS client certificate.",
    read: (one) => one.logins,
    jmx: "kafka.server:type=socket-server-metrics successful-authentication-total",
  }),
  counter("sluice_failed_logins_total", {
    help: "Failed authentications and failed TLS handshakes.",
    read: (one) => one.failedLogins,
    jmx: "kafka.server:type=socket-server-metrics failed-authentication-total",
  }),
];

export const storageMetrics = labelled<DiskSample>(
  ["directory"],
  [
    gauge("sluice_log_directory_size_bytes", {
      help: "The size of the logs in a directory.",
      read: (one) => one.logBytes,
    }),
    gauge("sluice_disk_size_bytes", {
      help: "The size of the disk of a log directory.",
      read: (one) => one.totalBytes > 0 ? one.totalBytes : null,
    }),
    gauge("sluice_disk_free_bytes", {
      help: "The free space on the disk of a log directory.",
      read: (one) => one.totalBytes > 0 ? one.freeBytes : null,
    }),
    gauge("sluice_disk_used_bytes", {
      help: "The used space on the disk of a log directory.",
      read: (one) => one.totalBytes > 0 ? one.totalBytes - one.freeBytes : null,
    }),
    gauge("sluice_disk_backlog_bytes", {
      help: "The records that wait to be written to the disk of a log directory.",
      read: (one) => one.backlogBytes,
    }),
    gauge("sluice_disk_saturated", {
      help: "Whether producers or followers had to wait for the disk in the last 30 seconds.",
      read: (one) => one.isSaturated,
    }),
    gauge("sluice_log_directory_full", {
      help: "Whether producers are rejected because the disk is nearly full.",
      read: (one) => one.isFull,
    }),
    gauge("sluice_log_directory_offline", {
      help: "Whether a log directory failed.",
      read: (one) => !one.isOnline,
      jmx: "kafka.log:type=LogManager,name=LogDirectoryOffline,logDirectory=*",
    }),
    gauge("sluice_log_directory_unchecked_logs", {
      help: "Logs that are unavailable because they are not yet checked after an unclean shutdown.",
      read: (one) => one.uncheckedLogs,
      jmx: "kafka.log:type=LogManager,name=remainingLogsToRecover,dir=*",
    }),
  ],
);

export const clientLabels = ["client_id", "client_instance_id", "group", "name", "attributes"];

export const clientMetrics = labelled<ClientSeries>(clientLabels, [
  gauge("sluice_client_reported", {
    help: "A value that a client reports about itself, such as a latency. The label `name` says which.",
    read: (one) => one.isCounter ? null : one.value,
  }),
  counter("sluice_client_reported_events_total", {
    help:
      "A count that a client reports about itself, such as its errors, since it began to report to this broker.",
    read: (one) => one.isCounter ? one.value : null,
  }),
]);

export const groupPartitionMetrics = labelled<GroupPartitionSample>(
  ["group", "topic", "partition"],
  [
    gauge("sluice_group_committed_offset", {
      help: "The committed offset of a group.",
      read: (one) => ifKnown(one.committedOffset),
    }),
    gauge("sluice_group_partition_lag_records", {
      help: "The lag of a group in a partition, in records.",
      read: (one) => ifKnown(one.lag),
      jmx: "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-lag (of the consumer)",
    }),
    gauge("sluice_group_partition_lag_seconds", {
      help: "Age of the oldest record in a partition that a group has not consumed.",
      read: (one) => ifKnown(one.lagSeconds),
    }),
  ],
);

export const quorumMetrics: Metrics<QuorumSample> = [
  gauge("sluice_quorum_state", {
    help: "The role of this node in the metadata quorum.",
    read: ({ state }) => QUORUM_STATES.map((one) => [one, one === state ? 1 : 0]),
    labels: ["state"],
    jmx: "kafka.server:type=raft-metrics current-state",
  }),
  gauge("sluice_quorum_leader_id", {
    help: "The node that leads the metadata quorum; -1 for none.",
    read: (one) => one.leaderId,
    jmx: "kafka.server:type=raft-metrics current-leader",
  }),
  gauge("sluice_quorum_epoch", {
    help: "The epoch of the metadata quorum.",
    read: (one) => one.epoch,
    jmx: "kafka.server:type=raft-metrics current-epoch",
  }),
  gauge("sluice_quorum_high_watermark", {
    help: "The offset up to which the metadata log is committed.",
    read: (one) => one.highWatermark,
    jmx: "kafka.server:type=raft-metrics high-watermark",
  }),
  gauge("sluice_quorum_log_end_offset", {
    help: "The end offset of the metadata log.",
    read: (one) => one.logEndOffset,
    jmx: "kafka.server:type=raft-metrics log-end-offset",
  }),
  gauge("sluice_quorum_applied_offset", {
    help: "The last metadata offset that this node has applied.",
    read: (one) => one.appliedOffset,
    jmx: "kafka.server:type=broker-metadata-metrics last-applied-record-offset",
  }),
  gauge("sluice_quorum_apply_lag_records", {
    help: "Committed metadata records that this node has not applied yet.",
    read: (one) => Math.max(0, one.highWatermark - 1 - one.appliedOffset),
  }),
  gauge("sluice_quorum_apply_lag_seconds", {
    help: "How long committed metadata has been waiting to be applied on this node.",
    read: (one) => one.applyLagMs / 1000,
    jmx: "kafka.server:type=broker-metadata-metrics last-applied-record-lag-ms",
  }),
  counter("sluice_quorum_elections_total", {
    help: "Changes of the quorum's leader that this node saw.",
    read: (one) => one.elections,
    jmx: "kafka.server:type=raft-metrics (counted from current-epoch)",
  }),
  histogram("sluice_quorum_commit_duration_seconds", {
    help: "Time from an append to its commit, on the leader.",
    read: (one) => one.commitLatency,
    jmx: "kafka.server:type=raft-metrics commit-latency-{avg,max}",
  }),
  gauge("sluice_quorum_replica_lag_records", {
    help: "The lag of a node behind the quorum leader.",
    read: ({ replicas }) =>
      replicas.flatMap(({ id, isVoter, lag }) =>
        lag === null ? [] : [[[id, isVoter ? "voter" : "observer"], lag]]
      ),
    labels: ["replica", "role"],
  }),
];

export const certificateMetrics: Metrics<readonly CertificateSample[]> = [
  gauge("sluice_certificate_expiry_timestamp_seconds", {
    help: "The Unix time at which the first certificate in a listener's chain expires, including its CA.",
    read: (all) => all.map(({ listener, atMs }) => [listener, atMs / 1000] as const),
    labels: ["listener"],
  }),
];

export const gossipMetrics: Metrics<GossipSample> = [
  gauge("sluice_gossip_nodes", {
    help:
      "Other nodes, by their gossip state; unheard means that no datagram has ever arrived from the node. " +
      "Only the voters of the quorum declare a node suspect or dead; the other nodes show what they last heard. " +
      "While no voter is running, failed nodes still count as alive, including a cluster's only controller.",
    read: (one) => Object.entries(one.members),
    labels: ["state"],
  }),
  counter("sluice_gossip_datagrams_total", {
    help: "Datagrams of gossip between nodes.",
    read: (one) => [["in", one.received], ["out", one.sent]],
    labels: ["direction"],
  }),
  counter("sluice_gossip_bytes_total", {
    help: "Bytes of gossip, without UDP and IP headers.",
    read: (one) => [["in", one.receivedBytes], ["out", one.sentBytes]],
    labels: ["direction"],
  }),
  counter("sluice_gossip_dropped_datagrams_total", {
    help: "Datagrams that were not from this cluster or were invalid.",
    read: (one) => one.dropped,
  }),
];

/**
 * The controller metrics that every node reports. A counter of rare events must exist before its first event, or
 * Prometheus sees no increase.
 */
export const activeControllerMetrics: Metrics<
  { readonly isActive: boolean; readonly uncleanElections: number }
> = [
  gauge("sluice_controller_active", {
    help: "Whether this node is the active controller.",
    read: (one) => one.isActive,
    jmx: "kafka.controller:type=KafkaController,name=ActiveControllerCount",
  }),
  counter("sluice_controller_unclean_elections_total", {
    help: "Leaders that this node has elected from outside the ISR, as the active controller.",
    read: (one) => one.uncleanElections,
    jmx: "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec",
  }),
];

export const controllerMetrics: Metrics<ControllerSample> = [
  gauge("sluice_controller_active_brokers", {
    help: "Brokers that are registered and not fenced.",
    read: (one) => one.activeBrokers,
    jmx: "kafka.controller:type=KafkaController,name=ActiveBrokerCount",
  }),
  gauge("sluice_controller_fenced_brokers", {
    help: "Brokers that are registered and fenced.",
    read: (one) => one.fencedBrokers,
    jmx: "kafka.controller:type=KafkaController,name=FencedBrokerCount",
  }),
  gauge("sluice_controller_topics", {
    help: "Topics of the cluster.",
    read: (one) => one.topics,
    jmx: "kafka.controller:type=KafkaController,name=GlobalTopicCount",
  }),
  gauge("sluice_controller_partitions", {
    help: "Partitions of the cluster.",
    read: (one) => one.partitions,
    jmx: "kafka.controller:type=KafkaController,name=GlobalPartitionCount",
  }),
  gauge("sluice_controller_offline_partitions", {
    help: "Partitions without a leader.",
    read: (one) => one.offlinePartitions,
    jmx: "kafka.controller:type=KafkaController,name=OfflinePartitionsCount",
  }),
  gauge("sluice_controller_not_preferred_leaders", {
    help: "Partitions that are not led by their preferred replica.",
    read: (one) => one.notPreferredLeaders,
    jmx: "kafka.controller:type=KafkaController,name=PreferredReplicaImbalanceCount",
  }),
];

export const httpMetrics: Metrics<HttpSample> = [
  counter("sluice_http_requests_total", {
    help: "Completed HTTP requests, by status class.",
    read: ({ responses }) => [2, 3, 4, 5].map((digit) => [`${digit}xx`, responses[digit]!]),
    labels: ["status"],
  }),
  gauge("sluice_http_requests_in_flight", {
    help: "HTTP requests in progress.",
    read: (one) => one.active,
  }),
];

export const schemaMetrics: Metrics<SchemaHelperSample> = [
  gauge("sluice_schema_helpers", {
    help: "Helper processes for schemas that run.",
    read: (one) => one.helpers,
  }),
  gauge("sluice_schema_helper_jobs_waiting", {
    help: "Jobs that wait for a helper.",
    read: (one) => one.waiting,
  }),
  counter("sluice_schema_helper_jobs_total", { help: "Jobs given to helpers.", read: (one) => one.jobs }),
  counter("sluice_schema_helper_stops_total", {
    help: "Helpers lost during a job, by reason: limit (of time or memory), deadline (no response), exit.",
    read: (one) => [["limit", one.atLimit], ["deadline", one.atDeadline], ["exit", one.failed]],
    labels: ["reason"],
  }),
];

export const processMetrics: Metrics<ProcessSample & { readonly startedMs: number }> = [
  counter("process_cpu_seconds_total", {
    help: "User and system CPU time.",
    read: (one) => one.cpuUserSeconds + one.cpuSystemSeconds,
  }),
  gauge("process_resident_memory_bytes", {
    help: "Physical memory.",
    read: (one) => one.residentBytes,
  }),
  gauge("process_start_time_seconds", {
    help: "The start time of the node, in seconds since 1970.",
    read: (one) => one.startedMs / 1000,
  }),
  gauge("sluice_process_heap_used_bytes", {
    help: "The used part of the heap.",
    read: (one) => one.heapUsedBytes,
  }),
  gauge("sluice_process_heap_size_bytes", {
    help: "The size of the heap.",
    read: (one) => one.heapTotalBytes,
  }),
  gauge("sluice_process_external_memory_bytes", {
    help: "Buffers outside the heap.",
    read: (one) => one.externalBytes,
  }),
  histogram("sluice_event_loop_delay_seconds", {
    help: "The event loop delay: how late timers fire.",
    read: (one) => one.loopDelay,
  }),
  gauge("sluice_longest_turn_seconds", {
    help: "The longest time in the last five minutes that an API, a path or a task blocked the event loop. " +
      '"unknown" means an unmeasured task or another process on the machine.',
    read: ({ longestTurns }) => Array.from(longestTurns, ([of, ms]) => [of, ms / 1000]),
    labels: ["of"],
  }),
];
