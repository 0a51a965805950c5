/** How partitions are stored: segments, retention, compaction, flushing, timestamps, compression. */

import { boolean, choice, double, DOUBLE_MAX, int, list, long, LONG_MAX } from "../../definition.ts";
import { noneEmpty, someTime } from "../../changes/rules.ts";

export const logConfigs = {
  "log.dir": list("The directory that holds the partitions when log.dirs is not set.", ["sluice-data"], {
    rule: noneEmpty,
    acts: true,
    kafkaDefault: "/tmp/kafka-logs",
    differs: "Kafka's default is a temporary directory, which is emptied when the machine restarts.",
  }),
  "log.dirs": list("The directories that hold the partitions. Default: log.dir.", null, {
    rule: noneEmpty,
    acts: true,
  }),
  "log.dir.failure.timeout.ms": long(
    "How long a broker keeps trying to report a failed directory to the controller before it stops.",
    30_000,
    { min: 1 },
  ),
  "cordoned.log.dirs": list("Directories that get no new partitions; * means all.", [], {
    update: "per-broker",
    acts: true,
  }),
  "log.segment.bytes": int("The size at which a new segment is rolled.", 1_073_741_824, {
    min: 1_048_576,
    update: "cluster-wide",
    acts: true,
  }),
  "log.segment.delete.delay.ms": long(
    "How long a deleted segment's files stay on the disk, so that running reads can finish.",
    60_000,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.roll.hours": int(
    "The age at which a new segment is rolled, in hours; used when log.roll.ms is not set.",
    168,
    {
      min: 1,
      acts: true,
    },
  ),
  "log.roll.ms": long(
    "The age at which a new segment is rolled, even if the current one is not full.",
    null,
    {
      min: 1,
      update: "cluster-wide",
      acts: true,
    },
  ),
  "log.roll.jitter.hours": int(
    "The maximum random jitter, in hours, subtracted from log.roll.hours, so that partitions do not all " +
      "roll at once; used when log.roll.jitter.ms is not set.",
    0,
    { min: 0, acts: true },
  ),
  "log.roll.jitter.ms": long(
    "The maximum random jitter subtracted from log.roll.ms, so that partitions do not all roll at once.",
    null,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.retention.hours": int(
    "How many hours records are kept; used when neither log.retention.ms nor log.retention.minutes is set.",
    168,
    { rule: someTime, acts: true },
  ),
  "log.retention.minutes": int(
    "How many minutes records are kept; used when log.retention.ms is not set.",
    null,
    { rule: someTime, acts: true },
  ),
  "log.retention.ms": long("How long records are kept; -1 keeps them forever.", null, {
    rule: someTime,
    update: "cluster-wide",
    acts: true,
  }),
  "log.retention.bytes": long("How many bytes of each partition are kept; -1 sets no limit.", -1, {
    update: "cluster-wide",
    acts: true,
  }),
  "log.retention.check.interval.ms": long(
    "How often segments are checked against the retention limits.",
    300_000,
    { min: 1, acts: true },
  ),
  "log.cleanup.policy": list(
    "The cleanup policy for old segments: delete removes them, compact keeps the last record of each key, " +
      "and an empty list keeps everything.",
    ["delete"],
    { choices: ["compact", "delete"], update: "cluster-wide", acts: true },
  ),
  "log.cleaner.enable": boolean("Whether compaction is enabled.", true, { acts: true }),
  "log.cleaner.threads": int("How many compactions may run at the same time.", 1, {
    min: 0,
    update: "cluster-wide",
  }),
  "log.cleaner.backoff.ms": long("How long the cleaner sleeps when there is nothing to clean.", 15_000, {
    min: 0,
    update: "cluster-wide",
    acts: true,
  }),
  "log.cleaner.dedupe.buffer.size": long(
    "The memory for the map of keys that compaction builds.",
    134_217_728,
    { unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "log.cleaner.io.buffer.size": int("The memory for reading and writing during compaction.", 524_288, {
    min: 0,
    unit: "bytes",
    update: "cluster-wide",
    acts: true,
  }),
  "log.cleaner.io.buffer.load.factor": double(
    "The maximum load factor of the key map. A higher value cleans more at once, but causes more hash " +
      "collisions.",
    0.9,
    { update: "cluster-wide", acts: true },
  ),
  "log.cleaner.io.max.bytes.per.second": double(
    "The maximum bytes per second that compaction reads and writes.",
    DOUBLE_MAX,
    { unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "log.cleaner.delete.retention.ms": long(
    "How long a tombstone is kept in a compacted topic, so that slow consumers see the deletion.",
    86_400_000,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.cleaner.min.cleanable.ratio": double(
    "The fraction of a log that must be uncompacted before compaction starts on it.",
    0.5,
    { min: 0, max: 1, update: "cluster-wide", acts: true },
  ),
  "log.cleaner.min.compaction.lag.ms": long(
    "How long a record is exempt from compaction after it was written.",
    0,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.cleaner.max.compaction.lag.ms": long("The longest time until a record is compacted.", LONG_MAX, {
    min: 1,
    update: "cluster-wide",
    acts: true,
  }),
  "log.flush.interval.messages": long(
    "The number of records appended to a partition between two fsyncs; 1 syncs before every acknowledgement.",
    LONG_MAX,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "log.flush.interval.ms": long(
    "How long a record may wait before it is synced to the disk. Default: log.flush.scheduler.interval.ms.",
    null,
    { update: "cluster-wide", acts: true },
  ),
  "log.flush.scheduler.interval.ms": long(
    "How often the broker checks for partitions whose records must be synced to the disk.",
    LONG_MAX,
    { acts: true },
  ),
  "log.flush.offset.checkpoint.interval.ms": int(
    "How often the recovery points (the offsets up to which logs are synced) are checkpointed; sooner " +
      "under heavy traffic.",
    60_000,
    { min: 0, acts: true },
  ),
  "log.flush.start.offset.checkpoint.interval.ms": int(
    "How often the log start offset of each partition is checkpointed.",
    60_000,
    { min: 0 },
  ),
  "log.index.interval.bytes": int(
    "The bytes of records between two entries of an offset index.",
    4096,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.index.size.max.bytes": int(
    "The maximum size of an index; a new segment is rolled when it is full.",
    10_485_760,
    {
      min: 4,
      update: "cluster-wide",
      acts: true,
    },
  ),
  "log.initial.task.delay.ms": long(
    "The delay of the first retention check after startup.",
    30_000,
    { min: 0, internal: true, acts: true },
  ),
  "log.local.retention.bytes": long(
    "How many bytes of a partition with tiered storage stay on the local disk; -2 uses the partition's " +
      "total retention.",
    -2,
    { min: -2, update: "cluster-wide", acts: true },
  ),
  "log.local.retention.ms": long(
    "How long the records of a partition with tiered storage stay on the local disk; -2 uses the " +
      "partition's total retention.",
    -2,
    { min: -2, update: "cluster-wide", acts: true },
  ),
  "log.message.timestamp.type": choice(
    "Whether a record's timestamp is the producer's create time or the broker's append time.",
    "CreateTime",
    { choices: ["CreateTime", "LogAppendTime"], update: "cluster-wide", acts: true },
  ),
  "log.message.timestamp.before.max.ms": long(
    "How far a record's timestamp may be behind the broker's clock.",
    LONG_MAX,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.message.timestamp.after.max.ms": long(
    "How far a record's timestamp may be ahead of the broker's clock.",
    3_600_000,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "log.preallocate": boolean("Whether the file of a new segment is preallocated.", false, {
    update: "cluster-wide",
  }),
  "max.decompressed.message.bytes": int(
    "The maximum uncompressed size of a record in a compressed batch.",
    2_147_483_639,
    { min: 1, max: 2_147_483_639, update: "cluster-wide", acts: true },
  ),
  "message.max.bytes": int(
    "The maximum size of a produced record batch, after compression.",
    1_048_588,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "compression.type": choice(
    "The codec that batches are stored in; producer keeps whatever the producer chose.",
    "producer",
    {
      choices: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
      update: "cluster-wide",
      acts: true,
    },
  ),
  "compression.gzip.level": int(
    "The gzip level when the broker compresses; -1 uses the codec's default.",
    -1,
    {
      min: 1,
      max: 9,
      orElse: -1,
      update: "cluster-wide",
      acts: true,
    },
  ),
  "compression.lz4.level": int("The lz4 level when the broker compresses.", 9, {
    min: 1,
    max: 17,
    update: "cluster-wide",
  }),
  "compression.zstd.level": int("The zstd level when the broker compresses.", 3, {
    min: -131_072,
    max: 22,
    update: "cluster-wide",
    acts: true,
  }),
  "num.recovery.threads.per.data.dir": int(
    "How many partitions of a directory are recovered or flushed at the same time at start and shutdown.",
    2,
    { min: 1, update: "cluster-wide" },
  ),
  "num.replica.alter.log.dirs.threads": int(
    "How many replicas of one broker move between its directories at the same time. Default: the number " +
      "of directories.",
    null,
    { min: 1, acts: true },
  ),
} as const;
