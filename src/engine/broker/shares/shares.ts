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
import { drainJobs } from "./drain.ts";
import { LeaderCalls, type LocalHandlers } from "./leader_calls.ts";
import { LockHandover } from "./lock_handover.ts";
import { OpenBatches } from "./open_batches.ts";
import { ShareSessions } from "./sessions.ts";
import { shareVersion } from "./share_config.ts";
import { StateClient } from "./state_client.ts";
import { StateCoordinator } from "./state_coordinator.ts";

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
    const responses = await this.states.askAll(partitions.map(({ topicId, partition, startOffset }) => ({
      key: { groupId, topicId, partition },
      operation: type === "delete" ? { type } : { type, stateEpoch, startOffset },
    })));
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
