/**
 * Sends requests about the state of share partitions to their share coordinators. A request is retried while its
 * coordinator is moving or loading. Requests from one event loop iteration are batched if they have the same broker,
 * API and group.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import {
  nameOf,
  type ShareKey,
  stateError,
  type StateOperation,
  type StateResponse,
} from "../../coordinator/share/state_requests.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { initializeShareGroupState } from "../../../common/protocol/messages/83_initialize_share_group_state.ts";
import { readShareGroupState } from "../../../common/protocol/messages/84_read_share_group_state.ts";
import { writeShareGroupState } from "../../../common/protocol/messages/85_write_share_group_state.ts";
import { deleteShareGroupState } from "../../../common/protocol/messages/86_delete_share_group_state.ts";
import { readShareGroupStateSummary } from "../../../common/protocol/messages/87_read_share_group_state_summary.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { Outbox } from "../outbox.ts";
import type { Peers } from "../peers.ts";
import type { StateCoordinator } from "./state_coordinator.ts";

interface StateClientParts {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
}

/** The API of each operation. */
export const stateApis = {
  initialize: initializeShareGroupState,
  read: readShareGroupState,
  write: writeShareGroupState,
  delete: deleteShareGroupState,
  summary: readShareGroupStateSummary,
} as const;

/** How long a request to the share coordinator is retried. It stays below the 30 s after which clients time out. */
const RETRY_TIMEOUT_MS = 15_000;
const RETRY = { firstMs: 10, maxMs: 500 };
/** The extra time that a response may take beyond the coordinator's own timeout. */
const NETWORK_MS = 1_000;
const CALLS_AT_ONCE = 250;

/**
 * Returns whether an error code means that the share coordinator is temporarily unavailable, so that a retry may
 * succeed.
 */
export function isUnavailable(errorCode: number): boolean {
  return errorCode === ErrorCode.NOT_COORDINATOR || errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE ||
    errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
}

interface Call {
  readonly key: ShareKey;
  readonly operation: StateOperation;
  readonly resolve: (response: StateResponse) => void;
}

export class StateClient {
  readonly #broker: StateClientParts;
  readonly #local: StateCoordinator;
  readonly #peers: Peers;
  readonly #outbox: Outbox<Call>;
  #isClosed = false;

  constructor(broker: StateClientParts, local: StateCoordinator, peers: Peers) {
    this.#broker = broker;
    this.#local = local;
    this.#peers = peers;
    this.#outbox = new Outbox(broker.platform.timers, {
      split: (_, calls) =>
        Map.groupBy(calls, ({ key, operation }) => `${operation.type} ${key.groupId}`).values(),
      send: (leader, calls) => this.#send(leader, calls),
    });
  }

  /**
   * Sends an operation to the share coordinator, and retries on temporary errors while `isWanted` returns true. Never
   * rejects; errors are in the response.
   */
  async ask(key: ShareKey, operation: StateOperation, isWanted = () => true): Promise<StateResponse> {
    const { platform: { clock, timers, random }, metadata } = this.#broker;
    const { shards } = this.#local;
    const name = nameOf(key);
    const endMs = clock.monotonicMs() + RETRY_TIMEOUT_MS;
    for (let attempt = 1;; attempt++) {
      const leader = shards.leaderFor(name) ?? await shards.locate(name);
      const response = typeof leader === "number"
        ? await this.#askOnce(leader, key, operation)
        : stateError(leader.errorCode);
      // UNKNOWN_TOPIC_OR_PARTITION is retried if this broker knows the partition, because the coordinator's metadata
      // may lag behind.
      const isBehind = response.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION &&
        metadata.topicById(key.topicId)?.partitions[key.partition] !== undefined;
      if (!(isBehind || isUnavailable(response.errorCode)) || clock.monotonicMs() > endMs) return response;
      if (!this.#isClosed) await timers.sleep(backoffMs(attempt, RETRY, random));
      if (this.#isClosed || !isWanted()) return response;
    }
  }

  /**
   * Like {@link ask} for many partitions, a part at a time, so that other requests run in between. All parts share one
   * time for retries.
   */
  async askAll(calls: readonly Omit<Call, "resolve">[]): Promise<StateResponse[]> {
    const { clock, timers } = this.#broker.platform;
    const endMs = clock.monotonicMs() + RETRY_TIMEOUT_MS;
    const mayRetry = () => clock.monotonicMs() <= endMs;
    const responses: Promise<StateResponse>[] = [];
    for (let at = 0; at < calls.length; at += CALLS_AT_ONCE) {
      if (at > 0) {
        if (mayRetry()) await Promise.all(responses.slice(-CALLS_AT_ONCE));
        await timers.yield();
      }
      for (const { key, operation } of calls.slice(at, at + CALLS_AT_ONCE)) {
        responses.push(this.ask(key, operation, mayRetry));
      }
    }
    return await Promise.all(responses);
  }

  close(): void {
    this.#isClosed = true;
  }

  #askOnce(leader: NodeId, key: ShareKey, operation: StateOperation): PromiseLike<StateResponse> {
    if (leader === this.#broker.nodeId) return this.#local.ask(key, operation);
    return new Promise((resolve) => this.#outbox.add(leader, { key, operation, resolve }));
  }

  /** Each call gets its own topic entry in the request, so results can be matched by position. */
  async #send(leader: NodeId, calls: readonly Call[]): Promise<void> {
    const { config, platform: { timers } } = this.#broker;
    const { key: { groupId }, operation: { type } } = calls[0]!;
    const topics = calls.map(({ key: { topicId, partition }, operation }) => ({
      topicId,
      partitions: [{ partition, leaderEpoch: 0, ...operation }],
    }));
    const failAll = (message?: string) => {
      for (const { resolve } of calls) resolve(stateError(ErrorCode.COORDINATOR_NOT_AVAILABLE, message));
    };
    const timeout = timers.after(
      config.get("share.coordinator.write.timeout.ms") + NETWORK_MS,
      () => failAll(),
    );
    try {
      // The cast is safe, because each operation has exactly the fields that its API needs.
      const { results } = await this.#peers.send(leader, stateApis[type], { groupId, topics } as never);
      const missing = stateError(ErrorCode.UNKNOWN_SERVER_ERROR);
      for (const [index, { resolve }] of calls.entries()) {
        resolve({ ...missing, ...results[index]?.partitions[0] });
      }
    } catch (error) {
      failAll(messageOf(error));
    }
    timeout.cancel();
  }
}
