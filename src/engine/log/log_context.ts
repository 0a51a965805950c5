/** The services and settings that all logs of a node share, and the events that logs report to the operator. */

import type { Disk } from "../../common/platform/disk.ts";
import type { Clock, Platform, Random, Timers } from "../../common/platform/platform.ts";
import { DiskLatency } from "./files/disk_latency.ts";
import { baseName, join } from "./files/paths.ts";
import type { WriteBack } from "./files/write_back.ts";
import type { Journal } from "./journal/journal.ts";
import { TailCache } from "./read/tail_cache.ts";
import { SegmentPool } from "./segments/segment_pool.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { LimitedRuns } from "../../common/core/work/limited_runs.ts";

/** An event for the operator's log. `message` is one line. */
export type LogEvent =
  /** A log was recovered after an unclean stop. `cutBytes` is the number of bytes that recovery truncated. */
  | {
    readonly kind: "recovered";
    readonly log: string;
    readonly scannedBytes: number;
    readonly cutBytes: number;
    /** Whether those bytes were not known to be synced, and the power may have failed. */
    readonly wasUnsynced: boolean;
    readonly logEndOffset: number;
    readonly message: string;
  }
  /**
   * Reports how many logs still need a check after an unclean stop. The other logs are already in use. The number is 0
   * when all logs are checked.
   */
  | {
    readonly kind: "unchecked";
    readonly log: "";
    readonly logs: number;
    readonly bytes: number;
    readonly message: string;
  }
  /**
   * A file such as an index or the leader epoch checkpoint was missing or corrupt, and was rebuilt from the batches.
   */
  | { readonly kind: "rebuilt"; readonly log: string; readonly message: string }
  /** The shutdown timeout expired before all logs were flushed. The next start recovers the remaining logs. */
  | { readonly kind: "unflushed"; readonly log: string; readonly message: string }
  /** A pass of compaction over a log has ended. */
  | {
    readonly kind: "compacted";
    readonly log: string;
    readonly bytesBefore: number;
    readonly bytesAfter: number;
    readonly message: string;
  }
  /** A log is not compacted because it is corrupt or the disk has no space. */
  | { readonly kind: "uncleanable"; readonly log: string; readonly message: string }
  /** The old files of a log remain after its move to another data directory. */
  | { readonly kind: "moved"; readonly log: string; readonly message: string }
  /** A second directory of a log, or an unfinished copy without its log, is not used. */
  | { readonly kind: "unused"; readonly log: string; readonly message: string }
  /** Retention deleted the oldest records of a log. */
  | { readonly kind: "expired"; readonly log: string; readonly message: string }
  /** A log exceeded its share of the disk, and its oldest records were deleted. */
  | { readonly kind: "limited"; readonly log: string; readonly message: string }
  /** Lost records were put back, here or on another replica, and are being restored. */
  | { readonly kind: "restored"; readonly log: string; readonly message: string }
  /**
   * A new leader lacks records, because of its share of the disk or an unclean election. The others delete them too.
   */
  | { readonly kind: "shortened"; readonly log: string; readonly message: string }
  /** A checkpoint, a marker or a background task failed on the file or directory `log`. The logs stay online. */
  | { readonly kind: "failed"; readonly log: string; readonly message: string }
  /** The wall clock jumped ahead by `byMs`, or the node did not run for that long. */
  | { readonly kind: "clock"; readonly log: ""; readonly byMs: number; readonly message: string }
  /** The disk returned different bytes than were written, or files are missing. */
  | { readonly kind: "damaged"; readonly log: string; readonly message: string }
  /** A compacted log is being replaced with a copy of the leader's. */
  | { readonly kind: "stale"; readonly log: string; readonly message: string }
  /** A new leader with an intact log has caught up with the appends or deletions of another replica. */
  | { readonly kind: "extended"; readonly log: string; readonly message: string }
  /** Corrupt records were replaced with an intact copy of the same records. */
  | { readonly kind: "repaired"; readonly log: string; readonly message: string }
  /** Corrupt records are lost, because no intact copy of them exists. */
  | { readonly kind: "lost"; readonly log: string; readonly message: string }
  /** The log cannot be used any more because the disk failed. */
  | { readonly kind: "offline"; readonly log: string; readonly message: string };

/** Counters of log activity. Background tasks use them to decide when to run. */
export class LogActivity {
  /** The total bytes that were written to segments, by appends and by compaction. */
  writtenBytes = 0;
  /** The total bytes that were appended to compacted logs. */
  compactableBytes = 0;
  /** The total bytes of rolled segments that have been synced together with their indexes. */
  settledBytes = 0;
  /** Counts the changes of high watermarks, and the logs that were opened. */
  highWatermarkChanges = 0;
  /** Counts the changes of log configs, and the logs that were opened. */
  configChanges = 0;
  /** The names of the logs that may have to be flushed or rolled soon. The upkeep removes the others. */
  readonly busyLogs = new Set<string>();
}

/** A job from which retention and compaction must keep a log. */
export interface HeldJob {
  readonly offset: number;
  /** The share group that has not finished the job; null for a delayed job that no group holds. */
  readonly groupId: string | null;
  /** Whether any record from `offset` on may be such a job, as while the group's coordinator is unavailable. */
  readonly isUnknown?: boolean;
}

/** The segment splits of a node. They run one at a time, because its data directories may share a disk. */
export class Splits {
  readonly runs = new LimitedRuns(1);
  /** Returns the bytes that `log.reserved.disk.bytes` keeps free on a disk of this size. */
  reserveOf: (totalBytes: number) => number = () => 0;
  /** The log directory of the running split, and the space that it will give back before it ends. */
  borrowed = { directory: "", bytes: 0 };

  /** The space that the running split has borrowed in a data directory. */
  borrowedIn(dataDirectory: string): number {
    const { directory, bytes } = this.borrowed;
    return directory === join(dataDirectory, baseName(directory)) ? bytes : 0;
  }
}

/** The rules of expiry that are set after the logs are opened. Each log copies its context, but all share this object. */
interface Expiry {
  /** `producer.id.expiration.ms`. */
  producerIdMs: number;
  /**
   * Returns the first offset of a log that a share group has not finished, which may be the log's end. Returns null if
   * no group holds the log. `isKept` is set for the log of a deleted topic.
   */
  firstUnfinishedJob?: (
    log: { readonly name: string; readonly topicId: Uuid | null; readonly isKept?: boolean },
  ) => Promise<HeldJob | null>;
  readonly splits: Splits;
}

export interface LogContext {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly pool: SegmentPool;
  readonly tailCache: TailCache;
  readonly activity: LogActivity;
  /** Measures the sync latency of the log's disk. */
  readonly latency: DiskLatency;
  /** The write-back of the log's data directory. The metadata log needs none, because it syncs each append. */
  readonly writeBack?: WriteBack;
  /** The journal of the log's data directory. The metadata log has none. */
  readonly journal?: Journal;
  readonly expiry: Expiry;
  /** Receives events for the operator. */
  readonly report: (event: LogEvent) => void;
}

/** The options that all logs of a node share, such as their total limits on memory and open files. */
export interface LogContextOptions {
  readonly platform: Platform;
  /** Receives events for the operator. */
  readonly report?: (event: LogEvent) => void;
  /** The size of the cache for the last appends of all logs; 32 MiB by default. */
  readonly tailCacheBytes?: number;
  /** The limit of open segment files; by default a fraction of the process's limit. */
  readonly maxOpenFiles?: number;
  /** The memory for the indexes of sealed segments; 64 MiB by default. */
  readonly maxIndexBytes?: number;
  /** `producer.id.expiration.ms`; a day by default. */
  readonly producerIdExpirationMs?: number;
}

/** Creates the context that the logs of a node share, including the tail cache and the limit on open files. */
export function createLogContext(options: LogContextOptions): LogContext {
  const { clock, timers, random, disk } = options.platform;
  return {
    clock,
    timers,
    random,
    disk,
    pool: new SegmentPool({
      maxOpenFiles: options.maxOpenFiles ?? openFilesOf(disk),
      maxIndexBytes: options.maxIndexBytes ?? 64 * 1024 * 1024,
    }),
    tailCache: new TailCache(options.tailCacheBytes ?? 32 * 1024 * 1024),
    activity: new LogActivity(),
    latency: new DiskLatency(clock),
    expiry: { producerIdMs: options.producerIdExpirationMs ?? 24 * 3600 * 1000, splits: new Splits() },
    report: options.report ?? (() => {}),
  };
}

/**
 * The default limit of open segment files. It fits into the usual open-file limit of a process and leaves room for
 * connections.
 */
const DEFAULT_OPEN_FILES = 768;
/** Upper limit of cached file descriptors. A larger cache would only use more memory. */
const MAX_OPEN_FILES = 65_536;

/**
 * The number of files that logs may keep open: a quarter of the process limit, or half if the limit is low. Connections
 * need the rest.
 */
function openFilesOf({ openFilesLimit = 0 }: Disk): number {
  const few = openFilesLimit === 0
    ? DEFAULT_OPEN_FILES
    : Math.min(DEFAULT_OPEN_FILES, Math.floor(openFilesLimit / 2));
  return Math.min(MAX_OPEN_FILES, Math.max(few, Math.floor(openFilesLimit / 4)));
}
