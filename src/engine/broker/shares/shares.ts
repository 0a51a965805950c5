/**
 * The components of a broker that serve share groups (KIP-932). While no share group exists, they hold no state and run
 * no timers.
 */

import type { StateChange, StateChangeResponse, StateWork } from "../../coordinator/group/share/types.ts";
import { stateChangeError } from "../../coordinator/group/share/state_changes.ts";
import type { StateResponse } from "../../coordinator/share/state_requests.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { GroupCoordinator } from "../groups/group_coordinator.ts";
import type { ShareServices } from "./led_share.ts";
import type { Peers } from "../peers.ts";
import { LeaderCalls, type LocalHandlers } from "./leader_calls.ts";
import { LockHandover } from "./lock_handover.ts";
import { ShareSessions } from "./sessions.ts";
import { shareVersion } from "./share_config.ts";
import { StateClient } from "./state_client.ts";
import { StateCoordinator } from "./state_coordinator.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { ShareBatch } from "./share_batch.ts";

interface SharesParts extends ShareServices {
  readonly nodeId: NodeId;
  readonly groups: GroupCoordinator;
}

/**
 * The connections for requests about share state, for those that carry records, and for those that take over locks. On
 * a shared connection, a request that waits would block the others.
 */
export type SharePeers = Readonly<Record<"states" | "records" | "locks", Peers>>;

/**
 * The counters for all share partitions of a broker. `deadLetterFailures` counts failed attempts. The other fields
 * count records.
 */
class ShareCounters {
  acquired = 0;
  /** The number of acknowledged records, indexed by acknowledgement type. */
  readonly acknowledged = [0, 0, 0, 0, 0];
  expiredLocks = 0;
  /**
   * The number of records that retention, compaction or DeleteRecords deleted before the share group had finished
   * processing them.
   */
  deleted = 0;
  /** The number of records that were rejected or have reached the delivery limit. */
  givenUp = 0;
  deadLetters = 0;
  deadLetterFailures = 0;
}

export class Shares {
  readonly counters = new ShareCounters();
  readonly openBatches = new OpenBatches();
  readonly coordinator: StateCoordinator;
  readonly states: StateClient;
  readonly leaders: LeaderCalls;
  readonly sessions: ShareSessions;
  readonly handover: LockHandover;
  /** Whether the broker has begun to shut down. */
  isStopping = false;
  readonly #broker: SharesParts;
  readonly #warnings: WarningLimiter;

  constructor(broker: SharesParts, peers: SharePeers, local: LocalHandlers) {
    const { config, logger, metadata, replicas, autoTopics, platform: { clock, timers } } = broker;
    this.#broker = broker;
    this.#warnings = new WarningLimiter({ clock, logger }, { repeatMs: 10_000 });
    this.coordinator = new StateCoordinator({
      config,
      logger,
      metadata,
      replicas,
      autoTopics,
      clock,
      timers,
    });
    this.states = new StateClient(broker, this.coordinator, peers.states);
    this.leaders = new LeaderCalls(broker, peers.records, local);
    this.sessions = new ShareSessions(broker);
    this.handover = new LockHandover(broker, peers.locks);
  }

  get isEnabled(): boolean {
    return shareVersion(this.#broker.metadata.image) > 0;
  }

  /** Follows changes of leader, and closes all share sessions if share groups were disabled. */
  onMetadata(change: MetadataChange): void {
    this.handover.onMetadata(change);
    if (change.features && !this.isEnabled) this.sessions.closeAll(ErrorCode.UNSUPPORTED_VERSION);
  }

  /** Logs a warning, unless the same warning was just logged for the group. */
  warn(
    message: string,
    fields: { readonly group: string } & Readonly<Record<string, string | number>>,
  ): void {
    this.#warnings.warn(message, fields, { key: `${message} ${fields.group}` });
  }

  /** Sends a request to the coordinator of a group, which must be on this broker. */
  async askGroup(groupId: string, change: StateChange): Promise<StateChangeResponse> {
    return await this.#broker.groups.ask(groupId, { type: "shareState", groupId, change }, stateChangeError);
  }

  /**
   * Initializes or deletes the state of share partitions in the share coordinator, then reports the outcome to the
   * group coordinator. Returns the response for each partition.
   *
   * A group that lost the end of its log, as in a power cut, asks for a state that exists already with a later epoch.
   * `takesOver` lets the group have that state, and so its progress.
   */
  async changeStates(
    groupId: string,
    type: "initialize" | "delete",
    { stateEpoch, partitions, takesOver = false }: StateWork & { readonly takesOver?: boolean },
  ): Promise<StateResponse[]> {
    if (partitions.length === 0) return [];
    const changed = await this.states.askAll(partitions.map(({ topicId, partition, startOffset }) => ({
      key: { groupId, topicId, partition },
      operation: type === "delete" ? { type } : { type, stateEpoch, startOffset },
    })));
    // No member gets a partition before the group has learned of this result, so none sees it without its jobs' states.
    const responses = await Promise.all(
      partitions.map(({ topicId, partition, restored }, index) =>
        restored === undefined || changed[index]!.errorCode !== ErrorCode.NONE
          ? changed[index]!
          : this.states.ask({ groupId, topicId, partition }, { type: "write", stateEpoch, ...restored })
      ),
    );
    const isDone = (index: number) =>
      responses[index]!.errorCode === ErrorCode.NONE ||
      (takesOver && responses[index]!.errorCode === ErrorCode.FENCED_STATE_EPOCH);
    const failure = responses.find((_, index) => !isDone(index));
    if (failure !== undefined) {
      const reason = failure.errorMessage ?? errorInfo(failure.errorCode).name;
      this.warn(`failed to ${type} the state of a share group`, { group: groupId, reason });
    }
    const { errorCode } = await this.askGroup(groupId, {
      type: type === "delete" ? "deleted" : "initialized",
      done: partitions.filter((_, index) => isDone(index)),
      failed: partitions.filter((_, index) => !isDone(index)),
    });
    return responses.map((one) => one.errorCode === ErrorCode.NONE ? { ...one, errorCode } : one);
  }

  /** Stops handing out the jobs that no other broker can take over, and waits for those that are running. */
  async drain(): Promise<void> {
    this.isStopping = true;
    // An ephemeral broker never starts again with its jobs.
    if (!this.#broker.config.get("ephemeral")) await drainJobs(this.sessions, this.#broker);
  }

  stop(): void {
    this.states.close();
    this.sessions.closeAll(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
}

// Delays a broker's shutdown until the running jobs end. A job is a record that a share consumer has acquired. Locks
// are kept only in memory, and a partition without another in-sync replica has no next leader to take them over
// (lock_handover.ts). Its jobs would run again after the restart.

/** The rest of the shutdown must fit into the 10 s after which Docker kills a container. */
const TIMEOUT_MS = 5_000;
const POLL_MS = 10;

/** Resolves when the draining share partitions have stored the outcomes of all running jobs, or the time is up. */
async function drainJobs(
  sessions: ShareSessions,
  { platform: { clock, timers }, logger }: { readonly platform: Platform; readonly logger: Logger },
): Promise<void> {
  const busyShares = () =>
    [...sessions.groups.values()]
      .flatMap(({ shares }) => [...shares.values()])
      .filter((share) => share.isDraining && share.closeIfDeposed() === null && share.isBusy);
  if (busyShares().length === 0) return;
  logger.info("waiting for running jobs before the shutdown", { timeoutMs: TIMEOUT_MS });
  const endMs = clock.monotonicMs() + TIMEOUT_MS;
  while (busyShares().length > 0 && clock.monotonicMs() < endMs) await timers.sleep(POLL_MS);
  const groups = new Set(busyShares().map(({ key }) => key.groupId));
  if (groups.size === 0) return;
  logger.info("jobs that are still running will be delivered again", { groups: [...groups].join(",") });
}

const MAX_BYTES = 64 * 1024 * 1024;
const MAX_BATCHES = 256;
/** A batch with fewer records is cheap to read again. */
const MIN_RECORDS = 16;

/**
 * An LRU cache of the large decoded ("open") batches that a broker's share partitions are reading. A share consumer
 * takes a few records at a time, and each of its fetches would otherwise read and decode the whole batch again.
 */
class OpenBatches {
  /** The reader of each batch. The batch that was used last comes last. */
  readonly #readers = new Map<ShareBatch, object>();
  #bytes = 0;

  /** The batch of `reader` that has `offset`, if it is kept. */
  find(reader: object, offset: number): ShareBatch | undefined {
    for (const [batch, owner] of this.#readers) {
      if (owner === reader && batch.firstOffset <= offset && offset <= batch.lastOffset) return batch;
    }
    return undefined;
  }

  keep(reader: object, batch: ShareBatch): void {
    if (!batch.isOpen || batch.records().length < MIN_RECORDS) return;
    this.#drop(batch);
    this.#readers.set(batch, reader);
    this.#bytes += batch.memoryBytes;
    for (const oldest of this.#readers.keys()) {
      if (this.#bytes <= MAX_BYTES && this.#readers.size <= MAX_BATCHES) break;
      this.#drop(oldest);
    }
  }

  /** Drops the batches of `reader` that end before `offset`. */
  forget(reader: object, offset = Infinity): void {
    for (const [batch, owner] of this.#readers) {
      if (owner === reader && batch.lastOffset < offset) this.#drop(batch);
    }
  }

  #drop(batch: ShareBatch): void {
    if (this.#readers.delete(batch)) this.#bytes -= batch.memoryBytes;
  }
}
