/**
 * Requests ISR changes from the controller (AlterPartition, KIP-497). Followers that caught up join the ISR, and
 * followers that fell behind leave it. After an unclean election, the leader also reports that it has finished its
 * recovery (KIP-704). The same request records the leader's log start offset (see recorded_start.ts).
 *
 * Only one request is in flight at a time, and it covers all partitions that need a change. Each partition has at most
 * one pending change.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import type { LeaderRecoveryState } from "../../../common/metadata/image.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { alterPartition } from "../../../common/protocol/messages/56_alter_partition.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import type { ControllerChannel } from "../controller_link/controller_channel.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { BrokerCounters } from "../../../common/metrics/traffic.ts";
import type { Partition } from "../replica/partition.ts";
import type { IsrProposal } from "../replica/partition_context.ts";

export interface IsrManagerParts extends Pick<Platform, "clock" | "timers" | "random"> {
  readonly channel: ControllerChannel;
  readonly logger: Logger;
  readonly broker: () => { readonly id: number; readonly epoch: number };
  readonly partitions: () => Iterable<Partition>;
  readonly counters: BrokerCounters;
  /** The value of `replica.lag.time.max.ms`. Followers are checked for lag twice within this time. */
  readonly maxLagMs: number;
}

type PartitionResponse = Decoded<typeof alterPartition["response"]>["topics"][number]["partitions"][number];

interface IsrChange {
  readonly partition: Partition;
  readonly proposal: IsrProposal;
}

const RETRY_MS = 500;
/** The maximum number of partitions that one log line names. */
const MAX_NAMED = 3;

export class IsrManager {
  readonly #parts: IsrManagerParts;
  readonly #warnings: WarningLimiter;
  #queued = new Set<Partition>();
  /** ISR changes with an unknown outcome. The controller may have applied them, so they are sent again unchanged. */
  #unsettled: IsrChange[] = [];
  /** The partitions whose ISR was changed by the last response. */
  #changed: string[] = [];
  #isSending = false;
  #mustPause = false;
  #stopped = false;
  #timer: Timer | undefined;

  constructor(parts: IsrManagerParts) {
    this.#parts = parts;
    this.#warnings = new WarningLimiter(parts, { afterMs: NODE_GRACE_MS });
  }

  /** Starts checking for followers that have fallen behind. */
  start(): void {
    this.#timer = every(this.#parts, Math.max(1, this.#parts.maxLagMs / 2), () => this.checkAll());
  }

  /** Stops sending AlterPartition requests. Pending ISR changes are requested again after a restart. */
  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** Queues a partition whose leader wants to change its ISR, and starts a request if none is in progress. */
  onAlterPartitionNeeded(partition: Partition): void {
    this.#queued.add(partition);
    if (!this.#isSending && !this.#stopped) void this.#sendQueued();
  }

  /** Checks the ISR of every partition. Called periodically, and when brokers start, stop or are fenced. */
  async checkAll(): Promise<void> {
    await runSteps(this.#checkEach(), { loop: this.#parts, what: "in-sync replicas" });
  }

  *#checkEach(): PlainSteps<void> {
    for (const partition of this.#parts.partitions()) {
      partition.checkIsr();
      yield;
    }
  }

  async #sendQueued(): Promise<void> {
    this.#isSending = true;
    const retries = new Retries(this.#parts, { backoffMs: RETRY_MS, maxBackoffMs: RETRY_MS });
    // Yields first, so that all changes caused by one image or one fetch go into one request.
    await this.#parts.timers.yield();
    while (!this.#stopped) {
      const wishes = this.#take();
      if (wishes.length === 0) break;
      if (!await this.#send(wishes) && !this.#stopped) await retries.next();
    }
    this.#warnings.clear();
    this.#isSending = false;
  }

  #take(): IsrChange[] {
    this.#mustPause = false;
    const wishes = this.#unsettled.filter(({ partition, proposal }) => partition.isCurrent(proposal));
    this.#unsettled = [];
    const { epoch } = this.#parts.broker();
    for (const partition of this.#queued) {
      const proposal = partition.proposeIsr(epoch);
      if (proposal !== null) wishes.push({ partition, proposal });
    }
    this.#queued.clear();
    return wishes;
  }

  /** Resolves with false when some of the ISR changes should be retried after a delay. */
  async #send(wishes: readonly IsrChange[]): Promise<boolean> {
    const reason = await this.#request(wishes);
    if (reason === null) return this.#unsettled.length === 0 && !this.#mustPause;
    if (!this.#stopped) {
      this.#warnings.warn("could not alter in-sync replicas", { partitions: wishes.length, reason });
    }
    this.#unsettled.push(...wishes);
    return false;
  }

  /**
   * Sends one AlterPartition request and applies the results. Resolves with null on success, or with the reason if the
   * whole request failed.
   */
  async #request(wishes: readonly IsrChange[]): Promise<string | null> {
    const { id: brokerId, epoch: brokerEpoch } = this.#parts.broker();
    if (brokerEpoch < 0) return "this broker is not registered yet";
    try {
      const request = { brokerId, brokerEpoch, topics: topicsOf(wishes) };
      const response = await this.#parts.channel.send(alterPartition, request);
      if (response.errorCode !== ErrorCode.NONE) return errorInfo(response.errorCode).name;
      this.#settle(wishes, response);
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }

  #settle(wishes: readonly IsrChange[], { topics }: Decoded<typeof alterPartition["response"]>): void {
    const responses = new Map<string, PartitionResponse>();
    for (const { topicId, partitions } of topics) {
      for (const response of partitions) responses.set(`${topicId}/${response.partitionIndex}`, response);
    }
    this.#changed = [];
    for (const wish of wishes) {
      const { partition, proposal } = wish;
      // Ignores the result if newer metadata has arrived in the meantime, because that metadata already shows the
      // outcome of the request. The partition's ISR is then checked again.
      if (!partition.isCurrent(proposal)) {
        this.#queued.add(partition);
        continue;
      }
      const response = responses.get(`${partition.topicId}/${partition.index}`);
      if (response === undefined || !this.#settleOne(wish, response)) this.#unsettled.push(wish);
    }
    this.#report();
  }

  /**
   * Logs all ISR changes of one response in a single line, because a restarted broker may join hundreds of ISRs at
   * once.
   */
  #report(): void {
    const changed = this.#changed;
    if (changed.length === 0) return;
    const named = changed.slice(0, MAX_NAMED).join(",");
    const partitions = changed.length > MAX_NAMED ? `${named},...` : named;
    this.#parts.logger.info("in-sync replicas changed", { count: changed.length, partitions });
  }

  /** Handles the controller's result for one partition. Returns false if the ISR change must be retried. */
  #settleOne(wish: IsrChange, response: PartitionResponse): boolean {
    const { partition } = wish;
    const { topic, index } = partition;
    const { errorCode } = response;
    if (errorCode !== ErrorCode.NONE) this.#parts.counters.failedIsrUpdates++;
    const fields = { topic, partition: index, reason: errorInfo(errorCode).name };
    switch (errorCode) {
      case ErrorCode.NONE:
        this.#apply(wish, response);
        return true;
      case ErrorCode.INELIGIBLE_REPLICA:
      case ErrorCode.OPERATION_NOT_ATTEMPTED:
      case ErrorCode.INVALID_REQUEST:
        // The controller knows something that has not reached this broker yet, such as a follower that was fenced or
        // has restarted. Each fetch of that follower would repeat the proposal, so the next request waits.
        this.#parts.logger.debug("the ISR change was rejected", fields);
        partition.withdrawIsr();
        this.#mustPause = true;
        // The controller must still learn that a leader has recovered.
        if (partition.state.leaderRecoveryState !== 0) this.#queued.add(partition);
        return true;
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.INVALID_UPDATE_VERSION:
      case ErrorCode.NEW_LEADER_ELECTED:
        // The controller has a newer partition state than this broker. The proposed ISR stays pending until that state
        // arrives in the metadata. Meanwhile, a replica counts as in sync if either the old ISR or the proposed ISR
        // contains it.
        this.#parts.logger.debug(
          "the ISR change is pending until this broker receives the controller's newer partition state",
          fields,
        );
        return true;
      default:
        this.#warnings.warn("could not alter in-sync replicas", fields);
        return false;
    }
  }

  #apply({ partition, proposal: { logStart } }: IsrChange, response: PartitionResponse): void {
    const { state } = partition;
    const isr = response.isr as NodeId[];
    if (response.leaderEpoch !== state.leaderEpoch || response.partitionEpoch < state.partitionEpoch) return;
    const isSmaller = !state.isr.every((id) => isr.includes(id));
    if (isSmaller || isr.length > state.isr.length || state.leaderRecoveryState !== 0) {
      this.#parts.logger.debug("in-sync replicas changed", {
        topic: partition.topic,
        partition: partition.index,
        isr: isr.join(","),
        before: state.isr.join(","),
      });
      this.#changed.push(`${partition.topic}-${partition.index}`);
    }
    // A smaller ISR is not applied from this response. It is applied later, when it arrives in the metadata log.
    //
    // The metadata log may contain an increase of min.insync.replicas before the ISR change. If this broker combined
    // the smaller ISR with the old minimum, it could commit records that an eligible leader replica (KIP-966) does not
    // have. Kafka has this bug.
    if (isSmaller) return;
    // A controller of Apache Kafka records no log start offset, so no new state would end the proposal.
    if (response.partitionEpoch === state.partitionEpoch) partition.withdrawIsr();
    partition.update({
      ...state,
      isr,
      partitionEpoch: response.partitionEpoch,
      leaderRecoveryState: response.leaderRecoveryState as LeaderRecoveryState,
      ...logStart && { logStart },
    });
    // Checks the partition again, because another follower may have caught up in the meantime.
    this.#queued.add(partition);
  }
}

function topicsOf(wishes: readonly IsrChange[]) {
  const byTopic = Map.groupBy(wishes, ({ partition }) => partition.topicId);
  return [...byTopic].map(([topicId, ofTopic]: [Uuid, IsrChange[]]) => ({
    topicId,
    partitions: ofTopic.map(({ partition: { index }, proposal }) => ({
      partitionIndex: index,
      leaderEpoch: proposal.leaderEpoch,
      newIsr: proposal.members.map(({ brokerId }) => brokerId),
      newIsrWithEpochs: proposal.members.map((member) => ({ ...member })),
      leaderRecoveryState: 0,
      partitionEpoch: proposal.partitionEpoch,
      logStart: proposal.logStart,
    })),
  }));
}
