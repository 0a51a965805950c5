/** General broker configs that Apache Kafka does not have. Other tables have more of them, also marked `own`. */

import { boolean, choice, double, int, list, long, text } from "../definition.ts";
import { coreCount } from "../changes/rules.ts";

export const sluiceConfigs = {
  "http.listen": text(
    "The host:port of the HTTP server with health, metrics, REST and dashboard, or off.",
    "127.0.0.1:8080",
    { acts: true, own: true },
  ),
  "cluster.join": list(
    "The addresses of live nodes of the cluster that this node joins if its data directory is empty, as host:port.",
    [],
    { acts: true, own: true },
  ),
  "cluster.id": text(
    "The id of a new cluster that this node creates. Default: derived from controller.quorum.voters, or " +
      "random.",
    null,
    { acts: true, own: true },
  ),
  "controller.listen": text(
    "The host:port of this node's controller, if listeners has no controller listener. Default: the host " +
      "of the first listener and a free port, which is reused on restart. A single node uses loopback if its " +
      "clients need authentication or ACLs and the controller listener has no authentication.",
    null,
    { acts: true, own: true },
  ),
  "rebalance.mode": choice(
    "When the cluster rebalances replicas automatically: never (off), after a broker has joined or left " +
      "permanently (join), or always.",
    "join",
    { choices: ["off", "join", "always"], update: "cluster-only", acts: true, own: true },
  ),
  "rebalance.delay.ms": long(
    "How long the set of brokers must be unchanged before replicas are rebalanced automatically.",
    10_000,
    { min: 0, acts: true, own: true },
  ),
  "backup.last.time.ms": long(
    "The time of the last complete backup, in Unix milliseconds. sluice backup create sets it.",
    0,
    { min: 0, update: "cluster-only", acts: true, own: true, copiedBy: "none" },
  ),
  "backup.due.time.ms": long(
    "The time from which backups count as stopped, in Unix milliseconds; 0 for never. sluice backup create sets it.",
    0,
    { min: 0, update: "cluster-only", acts: true, own: true, copiedBy: "none" },
  ),
  "delete.topic.keep.ms": long(
    "How long a broker keeps the records of a deleted topic for sluice topic undelete. A test broker keeps nothing.",
    86_400_000,
    { min: 0, update: "cluster-only", acts: true, own: true },
  ),
  "rebalance.replace.after.ms": long(
    "How long a broker must be down before its replicas are rebuilt on the other brokers. Nothing is rebuilt " +
      "while several machines are down, or with rebalance.mode=off.",
    1_800_000,
    { min: 0, update: "cluster-only", acts: true, own: true },
  ),
  "rebalance.max.concurrent.moves": int(
    "How many partitions automatic rebalancing moves at the same time.",
    20,
    { min: 1, acts: true, own: true },
  ),
  "rebalance.throttle.bytes.per.second": long(
    "The bytes per second that a broker fetches for new replicas; -1 sets no limit.",
    52_428_800,
    { min: 1, orElse: -1, unit: "bytes", update: "cluster-wide", acts: true, own: true },
  ),
  "controller.seat.timeout.ms": long(
    "How long a controller may be unreachable before another node replaces it as a voter, if controllers " +
      "become voters automatically; 0 disables this.",
    600_000,
    { min: 0, acts: true, own: true },
  ),
  "log.dir.slow.ms": long(
    "How long an fsync in a log directory may take before leadership moves to other brokers; 0 disables " +
      "this.",
    5_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "log.write.back.enable": boolean(
    "Whether new records go to the disk early and evenly, and their writers wait when the disk falls behind.",
    true,
    { update: "cluster-wide", acts: true, own: true },
  ),
  "log.scrub.interval.ms": long(
    "The period in which all closed segments are verified once, in the background; 0 disables this.",
    14 * 24 * 3_600_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "log.cleaner.replica.wait.ms": long(
    "How much longer than delete.retention.ms compaction keeps tombstones and transaction markers that another " +
      "replica still needs. A replica that is offline for longer copies the log again.",
    7 * 24 * 3_600_000,
    { min: 0, acts: true, own: true },
  ),
  "leader.rebalance.delay.ms": long(
    "The delay before preferred replicas that are back in sync become leaders again, if " +
      "auto.leader.rebalance.enable is set.",
    10_000,
    { min: 0, acts: true, own: true },
  ),
  "gossip.enable": boolean(
    "Whether nodes monitor each other over UDP, on the port numbers of the inter-broker listeners. A node " +
      "that freezes or loses its network is then replaced in about a second.",
    true,
    { acts: true, own: true },
  ),
  "broker.cores": text(
    "How many brokers `sluice broker` runs on this machine, each in its own process; all means one per " +
      "core. Internal topics then have one replica per machine.",
    "1",
    { rule: coreCount, acts: true, own: true },
  ),
  "ephemeral": boolean("Whether the data is in a temporary directory that is removed at exit.", false, {
    acts: true,
    own: true,
  }),
  "test.controls.enable": boolean(
    "Whether this is a test broker, on which clients may inject faults and reset the cluster. It is true by " +
      "default on an ephemeral node, unless that reads another cluster's tiered storage.",
    false,
    { acts: true, own: true },
  ),
  "logging.level": choice("The minimum level of log messages.", "info", {
    choices: ["trace", "debug", "info", "warning", "error"],
    acts: true,
    own: true,
  }),
  "logging.format": choice(
    "Whether log messages are written as text or as JSON, one object per line.",
    "text",
    {
      choices: ["text", "json"],
      acts: true,
      own: true,
    },
  ),
  "log.reserved.disk.bytes": long(
    "The free space reserved on the disk of each log directory, capped at 5% of the disk. Below it, " +
      "produce requests are rejected; 0 disables this.",
    67_108_864,
    { min: 0, update: "cluster-wide", own: true, acts: true },
  ),
  "queued.max.response.bytes": long(
    "The memory for responses that slow clients have not read yet. Above it, fetches of large batches wait, " +
      "and connections that have read nothing for 10 s are closed; -1 sets no limit.",
    134_217_728,
    { min: 0, orElse: -1, own: true, acts: true },
  ),
  "log.close.timeout.ms": long(
    "How long a stopping broker flushes its logs. Logs that are not flushed in time are recovered at the " +
      "next start.",
    25_000,
    { min: 0, own: true, acts: true },
  ),
  "log.max.decompressed.batch.bytes": int(
    "The maximum uncompressed size of a record batch. Producers of larger batches get an error that tells " +
      "them to split the batch.",
    67_108_864,
    { min: 1, max: 268_435_456, update: "cluster-wide", own: true, acts: true },
  ),
  "log.flush.before.ack": boolean(
    "Whether records are synced to the disk before acks=all is answered and consumers see them, if all in-sync " +
      "replicas are on one machine. With false, a power failure can lose them, as in Kafka. It is false by " +
      "default on a test broker and on an ephemeral node.",
    true,
    { testBroker: false, update: "cluster-wide", own: true, acts: true },
  ),
  "log.retention.disk.percent": double(
    "The percentage of the disk that all partitions of this broker may use together; -1 sets no limit.",
    -1,
    { min: 0, max: 100, orElse: -1, update: "cluster-wide", own: true, acts: true },
  ),
  "mirror.credential.sources": list(
    "What the client configs of a mirror may use on this broker: files (key stores and token files), " +
      "commands (a token command) and aws (the broker's AWS credentials, for MSK IAM).",
    [],
    { choices: ["files", "commands", "aws"], acts: true, own: true },
  ),
  "mirror.sync.interval.ms": int(
    "How often a mirror copies new topics, configs, committed offsets and schemas from its source.",
    5_000,
    { min: 100, acts: true, own: true },
  ),
  "topic.policy.PREFIX": list(
    "The rules for the topics whose names begin with PREFIX, such as max.topics=20,retention.ms=1h..7d. It can be " +
      "set only at run time, for all brokers.",
    [],
    { update: "cluster-wide", acts: true, own: true },
  ),
  "stream.deploy.enable": boolean(
    "Whether this broker runs the stream applications deployed to its cluster. They execute user code on this " +
      "machine.",
    false,
    { acts: true, own: true },
  ),
  "stream.deploy.environment": list(
    "The names of this broker's environment variables that deployed stream applications get, besides those of the " +
      "system, such as PATH and TZ.",
    [],
    { acts: true, own: true },
  ),
  "stream.deploy.max.memory.bytes": long(
    "The memory limit of a deployed application; its process is killed above it.",
    1_073_741_824,
    { min: 134_217_728, acts: true, own: true },
  ),
  "stream.deploy.max.busy.ms": long(
    "How much CPU time a deployed application may use without yielding to its event loop before it is killed.",
    10_000,
    { min: 1_000, acts: true, own: true },
  ),
} as const;
