/** The part of a topic's configuration that the log layer needs. Fields use Kafka's names, with the unit at the end. */

/** The configuration of one partition's log. The broker derives it from the topic configs and the broker configs. */
export interface LogConfig {
  /** `segment.bytes`: a segment is rolled before it would grow beyond this. */
  readonly segmentBytes: number;
  /** `segment.ms`: a segment that is not empty is rolled at this age. */
  readonly segmentMs: number;
  /**
   * `segment.jitter.ms`: up to this much is subtracted from {@link segmentMs}, so that segments do not all roll at the
   * same time.
   */
  readonly segmentJitterMs: number;
  /** `segment.index.bytes`: a segment is rolled when one of its indexes would grow beyond this. */
  readonly segmentIndexBytes: number;
  /** `index.interval.bytes`: how many bytes of batches lie between two index entries. */
  readonly indexIntervalBytes: number;
  /** `max.message.bytes`: the largest batch a producer may send, header included. */
  readonly maxMessageBytes: number;
  /** `max.decompressed.message.bytes`: the largest record of a compressed batch. */
  readonly maxDecompressedMessageBytes: number;
  /** `max.decompressed.batch.bytes`: the maximum size of a batch after decompression. */
  readonly maxDecompressedBatchBytes: number;
  /**
   * `flush.messages`: the log is synced after this many records. With the value 1, the broker commits each append
   * instead ({@link PartitionLog.commit}).
   */
  readonly flushMessages: number;
  /** `flush.ms`: sync records that are older than this. */
  readonly flushMs: number;
  /** `message.timestamp.type`. */
  readonly messageTimestampType: "CreateTime" | "LogAppendTime";
  /** `message.timestamp.before.max.ms`: how far a CreateTime may lie in the past. */
  readonly messageTimestampBeforeMaxMs: number;
  /** `message.timestamp.after.max.ms`: how far a CreateTime may lie in the future. */
  readonly messageTimestampAfterMaxMs: number;
  /** `cleanup.policy` contains delete. */
  readonly cleanupDelete: boolean;
  /** `cleanup.policy` contains compact: records must have keys. */
  readonly cleanupCompact: boolean;
  /** `min.cleanable.dirty.ratio`: the log is compacted when its dirty fraction exceeds this value, from 0 to 1. */
  readonly minCleanableDirtyRatio: number;
  /** `min.compaction.lag.ms`. */
  readonly minCompactionLagMs: number;
  /** `max.compaction.lag.ms`. */
  readonly maxCompactionLagMs: number;
  /** `delete.retention.ms`: how long tombstones and markers stay after compaction has first read them. */
  readonly deleteRetentionMs: number;
  /** `retention.ms`: -1 keeps records for ever. */
  readonly retentionMs: number;
  /** `retention.bytes`: -1 keeps any amount. */
  readonly retentionBytes: number;
  /**
   * A hold on retention, in Unix milliseconds; 0 for none. `retention.ms` counts from this time at the earliest, and
   * `retention.bytes` applies from an hour later. Infinity suspends both.
   */
  readonly retainedFromMs: number;
  /**
   * `retention.disk.percent`: the percentage of the disk that the topic's partitions on this node may use together;
   * null for no limit.
   */
  readonly retentionDiskPercent: number | null;
  /** Whether the log has dead-letter records with unlimited retention. The broker's disk limit leaves it alone. */
  readonly keepsDeadLetters: boolean;
  /**
   * The tiered storage settings; null unless `remote.storage.enable` is set. With tiered storage, closed segments are
   * copied to tiered storage, and the other retention fields apply only to the local disk.
   */
  readonly tier: TierConfig | null;
  /**
   * True if the segments in tiered storage are to be deleted: `remote.log.delete.on.disable` is set and
   * `remote.storage.enable` is off.
   */
  readonly deletesStored: boolean;
  /** `file.delete.delay.ms`: how long a removed segment or log stays under its `.deleted` or `-delete` name. */
  readonly fileDeleteDelayMs: number;
}

/** The settings that decide when segments are copied to tiered storage, and how long they stay there. */
export interface TierConfig {
  /** `retention.ms`: -1 keeps records for ever. */
  readonly retentionMs: number;
  /** `retention.bytes`: the size limit for local and remote data together; -1 for no limit. */
  readonly retentionBytes: number;
  /** `remote.copy.lag.ms`: a closed segment is copied when its newest record reaches this age. */
  readonly copyLagMs: number;
  /** `remote.copy.lag.bytes`: a closed segment is also copied when this many bytes were written after it. */
  readonly copyLagBytes: number;
  /** `remote.log.copy.disable`: no more segments are copied; those in the object store stay readable. */
  readonly isCopyDisabled?: boolean;
}

/** The value that means "no limit" for a duration, size or count in a log's configuration. */
export const UNLIMITED = Number.MAX_SAFE_INTEGER;

/** Kafka's defaults. */
export const defaultLogConfig: LogConfig = {
  segmentBytes: 1024 * 1024 * 1024,
  segmentMs: 7 * 24 * 3600 * 1000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * 1024 * 1024,
  indexIntervalBytes: 4096,
  maxMessageBytes: 1048588,
  maxDecompressedMessageBytes: 2147483639,
  maxDecompressedBatchBytes: 64 * 1024 * 1024,
  flushMessages: UNLIMITED,
  flushMs: UNLIMITED,
  messageTimestampType: "CreateTime",
  messageTimestampBeforeMaxMs: UNLIMITED,
  messageTimestampAfterMaxMs: 3600 * 1000,
  cleanupDelete: true,
  cleanupCompact: false,
  minCleanableDirtyRatio: 0.5,
  minCompactionLagMs: 0,
  maxCompactionLagMs: UNLIMITED,
  deleteRetentionMs: 24 * 3600 * 1000,
  retentionMs: 7 * 24 * 3600 * 1000,
  retentionBytes: -1,
  retainedFromMs: 0,
  retentionDiskPercent: null,
  keepsDeadLetters: false,
  tier: null,
  deletesStored: false,
  fileDeleteDelayMs: 60 * 1000,
};
