/** The configs of a topic. */

import { boolean, choice, int, list, long, LONG_MAX } from "../definition.ts";
import { throttledReplicas } from "../changes/rules.ts";
import { follows } from "./broker.ts";

export const topicConfigs = {
  "cleanup.policy": follows("log.cleanup.policy"),
  "compression.gzip.level": follows("compression.gzip.level"),
  "compression.lz4.level": follows("compression.lz4.level"),
  "compression.type": follows("compression.type"),
  "compression.zstd.level": follows("compression.zstd.level"),
  "delete.retention.ms": follows("log.cleaner.delete.retention.ms"),
  "errors.deadletterqueue.group.enable": boolean(
    "Whether share groups may use this topic as a dead letter topic.",
    false,
    { acts: true },
  ),
  "file.delete.delay.ms": follows("log.segment.delete.delay.ms"),
  "deletion.protection": boolean("Whether the controller refuses to delete the topic.", false, {
    acts: true,
    own: true,
  }),
  "flush.before.ack": follows("log.flush.before.ack"),
  "flush.messages": follows("log.flush.interval.messages"),
  "flush.ms": long("How long a record may wait before it is synced to the disk.", LONG_MAX, {
    min: 0,
    broker: "log.flush.interval.ms",
    acts: true,
  }),
  "follower.replication.throttled.replicas": list(
    "The replicas whose fetching is throttled, as partition:broker pairs; * means all.",
    [],
    { rule: throttledReplicas, acts: true, copiedBy: "none" },
  ),
  "index.interval.bytes": follows("log.index.interval.bytes"),
  "internal.segment.bytes": int("A segment size below the usual minimum, for tests.", null, {
    internal: true,
  }),
  "key.partitioner": choice(
    "The partitioner that the topic's producers use. Sluice's commands, REST and stream applications follow it. " +
      "With auto, they sample the newest keys.",
    "auto",
    { choices: ["auto", "java", "librdkafka", "sarama", "custom"], acts: true, own: true },
  ),
  "leader.replication.throttled.replicas": list(
    "The replicas that are throttled on the leader side, as partition:broker pairs; * means all.",
    [],
    { rule: throttledReplicas, acts: true, copiedBy: "none" },
  ),
  "local.retention.bytes": follows("log.local.retention.bytes", { copiedBy: "clone" }),
  "local.retention.ms": follows("log.local.retention.ms", { copiedBy: "clone" }),
  "max.compaction.lag.ms": follows("log.cleaner.max.compaction.lag.ms"),
  "max.decompressed.message.bytes": follows("max.decompressed.message.bytes"),
  "max.message.bytes": follows("message.max.bytes"),
  "message.timestamp.after.max.ms": follows("log.message.timestamp.after.max.ms"),
  "message.timestamp.before.max.ms": follows("log.message.timestamp.before.max.ms"),
  "message.timestamp.type": follows("log.message.timestamp.type"),
  "min.cleanable.dirty.ratio": follows("log.cleaner.min.cleanable.ratio"),
  "min.compaction.lag.ms": follows("log.cleaner.min.compaction.lag.ms"),
  "min.insync.replicas": follows("min.insync.replicas", { copiedBy: "backup" }),
  "preallocate": follows("log.preallocate"),
  "remote.copy.lag.bytes": follows("log.remote.copy.lag.bytes", { copiedBy: "clone" }),
  "remote.copy.lag.ms": follows("log.remote.copy.lag.ms", { copiedBy: "clone" }),
  "remote.log.copy.disable": boolean(
    "Whether copying to tiered storage is disabled. Existing remote segments stay readable.",
    false,
    { acts: true, copiedBy: "clone" },
  ),
  "remote.log.delete.on.disable": boolean(
    "Whether disabling tiered storage deletes the remote segments. It must be true to disable tiered " +
      "storage.",
    false,
    { acts: true, copiedBy: "clone" },
  ),
  "remote.storage.enable": boolean(
    "Whether closed segments of the topic are copied to tiered storage, so that the disk need not keep them.",
    false,
    { acts: true, copiedBy: "clone" },
  ),
  "restore.running": boolean(
    "Whether a backup is being restored into the topic, which then refuses producers. sluice backup restore sets it.",
    false,
    { acts: true, own: true, copiedBy: "none" },
  ),
  "restore.time.ms": long(
    "When the topic was restored, in Unix milliseconds. retention.ms counts from then, and retention.bytes applies " +
      "from an hour later. sluice backup restore sets it.",
    0,
    { min: 0, acts: true, own: true, copiedBy: "undelete" },
  ),
  "retention.bytes": follows("log.retention.bytes"),
  "max.decompressed.batch.bytes": follows("log.max.decompressed.batch.bytes"),
  "retention.disk.percent": follows("log.retention.disk.percent", {
    doc: "The percentage of a broker's disk that the partitions of this topic may use together; -1 sets no " +
      "limit.",
    copiedBy: "backup",
  }),
  "retention.ms": long("How long records are kept; -1 keeps them forever.", 604_800_000, {
    min: -1,
    broker: "log.retention.ms",
    acts: true,
  }),
  "segment.bytes": follows("log.segment.bytes"),
  "segment.index.bytes": follows("log.index.size.max.bytes"),
  "segment.jitter.ms": long(
    "The maximum random jitter subtracted from segment.ms, so that partitions do not all roll at once.",
    0,
    { min: 0, broker: "log.roll.jitter.ms", acts: true },
  ),
  "segment.ms": long(
    "The age at which a new segment is rolled, even if the current one is not full.",
    604_800_000,
    {
      min: 1,
      broker: "log.roll.ms",
      acts: true,
    },
  ),
  "unclean.leader.election.enable": follows("unclean.leader.election.enable", { copiedBy: "backup" }),
} as const;
