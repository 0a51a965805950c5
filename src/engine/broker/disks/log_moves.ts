/** Moves replicas between the log directories of this broker (KIP-113). */

import { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { partitionDirectoryName } from "../../log/files/file_names.ts";
import type { LogManager } from "../../log/log_manager.ts";
import { futureName } from "../../log/moves/future_logs.ts";
import { LogMover } from "../../log/moves/log_mover.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { absolutePathOn, type Disk, DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { DiskGuard } from "./disk_guard.ts";
import { isCordoned } from "../replica/log_configs.ts";

export interface LogMovesParts {
  readonly disk: Disk;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly replicas: ReplicaManager;
  readonly diskGuard: DiskGuard;
  readonly clock: Clock;
  readonly logs: LogManager;
}

/** The unfinished copy of a replica that is moving to another log directory (a future replica, KIP-113). */
export interface FutureReplica {
  readonly log: PartitionLog;
  readonly directory: string;
  /** How many offsets the future replica is behind the current log. */
  readonly offsetLag: number;
}

/**
 * A dummy id that is as long as a real id. It is used to check in advance that a future replica's directory name, which
 * contains an id, will not be too long.
 */
const ANY_ID = "0".repeat(32);

export class LogMoves {
  readonly #parts: LogMovesParts;
  readonly #mover: LogMover;

  constructor(parts: LogMovesParts) {
    this.#parts = parts;
    const { config, logger, clock, logs, replicas, diskGuard } = parts;
    this.#mover = new LogMover(logs, {
      ...moveLimits(config, clock, logs.directories.length),
      roomBytes: (directory) => diskGuard.roomBytes(directory),
      isReady: (log) => replicas.using(log)?.role.isCutting === false && !log.isBusy,
      onMoved: (log, next) => {
        const partition = replicas.using(log)!;
        partition.useLog(next);
        replicas.events.onMoved(partition);
        logger.info("moved a replica", { log: log.name, to: logs.directoryOf(next) });
      },
      onGivenUp: (log, reason) => logger.error("could not move a replica", { log: log.name, reason }),
    });
  }

  /** Resumes the moves that were unfinished when the broker last stopped. */
  start(): void {
    this.#mover.start();
  }

  stop(): void {
    this.#mover.stop();
  }

  /** Returns all future replicas on this broker: the unfinished copies of replicas that are moving. */
  futures(): FutureReplica[] {
    const { logs } = this.#parts;
    return logs.futures.all().map((log) => ({
      log,
      directory: logs.directoryOf(log),
      offsetLag: Math.max(0, (logs.named(log.name)?.logEndOffset ?? 0) - log.logEndOffset),
    }));
  }

  /**
   * Starts to move a replica to a log directory; resolves with the error code of the response. A replica that is not on
   * this broker yet gets REPLICA_NOT_AVAILABLE, but is later created in that directory.
   */
  async move(topic: string, index: number, target: string): Promise<number> {
    const { logs, replicas, logger, config, disk } = this.#parts;
    const directory = logs.directories.find(({ path }) =>
      absolutePathOn(disk, path) === absolutePathOn(disk, target)
    );
    const name = partitionDirectoryName(topic, index);
    if (futureName(name, ANY_ID) === null) return ErrorCode.INVALID_TOPIC_EXCEPTION;
    if (directory === undefined) return ErrorCode.LOG_DIR_NOT_FOUND;
    const { path } = directory;
    if (logs.failedDirectories.includes(path)) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (isCordoned(config, path, disk)) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
    const partition = replicas.find(topic, index);
    if (partition === undefined) {
      if (!logs.unchecked.has(name)) logs.prefer(topic, index, directory);
      return ErrorCode.REPLICA_NOT_AVAILABLE;
    }
    if (partition.log.offline !== null) return ErrorCode.KAFKA_STORAGE_ERROR;
    try {
      await this.#mover.move(partition.log, directory);
      return ErrorCode.NONE;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.error("failed to start moving a replica", { log: name, to: path, reason: error.message });
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }
}

/**
 * Returns the limits for moves between log directories: the byte rate, and the number of parallel moves (default: one
 * per directory). Both follow config changes.
 */
export function moveLimits(config: BrokerConfig, clock: Clock, directories: number) {
  return {
    atOnce: () => config.get("num.replica.alter.log.dirs.threads") ?? directories,
    quota: new ByteQuota(
      clock,
      () => config.get("replica.alter.log.dirs.io.max.bytes.per.second") ?? Infinity,
    ),
  };
}
