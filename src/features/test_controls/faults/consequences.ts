/**
 * Makes injected errors true. Some errors tell a client that the broker's state has changed, for example that its
 * transaction was aborted. The client relies on that, so the state must change before it gets the error.
 */

import type { Producer } from "../../../engine/coordinator/transaction/types.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { outcomeOf, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { ErrorCode, errorInfo, type ErrorName } from "../../../common/protocol/error_codes.ts";
import type { Subject } from "../../../common/protocol/message_subjects.ts";
import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { shareGroupHeartbeat } from "../../../common/protocol/messages/76_share_group_heartbeat.ts";
import { streamsGroupHeartbeat } from "../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import type { Handler } from "../../../engine/server/handlers.ts";
import type { Peers } from "../../../engine/broker/peers.ts";
import type { FaultedRequest } from "./matching.ts";
import { membersOf, producerOf, type RequestFields } from "./request_fields.ts";
import type { ResponsibilityParts } from "./responsibility.ts";

export interface ConsequenceParts extends ResponsibilityParts {
  readonly config: BrokerConfig;
  readonly platform: Platform;
}

/** An injected error, and the request that gets it. */
interface Fault extends FaultedRequest {
  readonly request: RequestFields;
  readonly error: ErrorName;
  readonly subjects: readonly Subject[];
}

const LEAVE_EPOCH = -1;
/** The default of clients. It applies only if another broker coordinates the transaction. */
const TRANSACTION_TIMEOUT_MS = 60_000;
const COORDINATOR_RETRIES = { timeoutMs: 10_000, maxBackoffMs: 100 };

export class Consequences {
  readonly #broker: ConsequenceParts;
  readonly #handlers: ReadonlyMap<Api, Handler>;
  readonly #peers: Pick<Peers, "send">;

  constructor(broker: ConsequenceParts, handlers: readonly Handler[], peers: Pick<Peers, "send">) {
    this.#broker = broker;
    this.#handlers = new Map(handlers.map((handler) => [handler.api, handler]));
    this.#peers = peers;
  }

  *apply(fault: Fault): Steps<void> {
    const { api, request, error } = fault;
    switch (error) {
      case "PRODUCER_FENCED":
        return yield* waitFor(this.#bumpEpoch(fault, null));
      case "INVALID_PRODUCER_EPOCH":
        // A leader also returns this error after a transaction timeout, from which a producer can recover (KIP-588).
        return yield* waitFor(this.#bumpEpoch(fault, api === produce ? producerOf(request) : null));
      case "INVALID_PRODUCER_ID_MAPPING":
        yield* waitFor(this.#bumpEpoch(fault, producerOf(request)));
        return yield* waitFor(this.#expireId(fault));
      case "INVALID_TXN_STATE":
        // For other requests it means that a partition is not part of the transaction, which stays open.
        if (api === endTxn) yield this.#bumpEpoch(fault, producerOf(request));
        return;
      case "UNKNOWN_MEMBER_ID":
      case "FENCED_INSTANCE_ID":
      case "GROUP_ID_NOT_FOUND":
      case "GROUP_MAX_SIZE_REACHED":
        return yield* this.#removeMembers(fault);
      case "REBALANCE_IN_PROGRESS":
      case "ILLEGAL_GENERATION":
        return yield* this.#startRebalance(fault);
      case "FETCH_SESSION_ID_NOT_FOUND":
        return this.#broker.fetchSessions.remove(request.sessionId!);
      case "SHARE_SESSION_NOT_FOUND":
      case "INVALID_RECORD_STATE":
        return this.#releaseRecords(fault);
    }
  }

  /**
   * Aborts the open transaction, as an InitProducerId request does. With `recovering`, that producer can continue in a
   * new epoch; otherwise it is fenced.
   */
  async #bumpEpoch({ subjects, error }: Fault, recovering: Producer | null): Promise<void> {
    const { transactionalId } = subjects[0]!;
    if (transactionalId === undefined) return;
    const retries = new Retries(this.#broker.platform, COORDINATOR_RETRIES);
    while (true) {
      const errorCode = await this.#initProducer(transactionalId, recovering);
      // PRODUCER_FENCED means that the producer's epoch has ended already.
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.PRODUCER_FENCED) return;
      const { retriable, name } = errorInfo(errorCode);
      if (retriable && await retries.next()) continue;
      throw new Error(
        `cannot inject ${error}: the abort of transaction "${transactionalId}" failed with ${name}`,
      );
    }
  }

  /** Only the coordinator can do this. A Produce request that another broker handles leaves the id in its new epoch. */
  async #expireId({ subjects, error }: Fault): Promise<void> {
    const { transactionalId = "" } = subjects[0]!;
    const { transactions, platform } = this.#broker;
    const retries = new Retries(platform, COORDINATOR_RETRIES);
    while (typeof transactions.find(transactionalId) !== "number") {
      transactions.shards.shardOf(transactionalId)!.expire(transactionalId, reasonFor(error));
      if (!await retries.next()) {
        throw new Error(`cannot inject ${error}: "${transactionalId}" is still in use`);
      }
    }
  }

  async #initProducer(transactionalId: string, expected: Producer | null): Promise<number> {
    const { transactions, config, nodeId } = this.#broker;
    const known = transactions.find(transactionalId);
    const timeoutMs = typeof known === "number"
      ? Math.min(TRANSACTION_TIMEOUT_MS, config.get("transaction.max.timeout.ms"))
      : known.state.timeoutMs;
    const coordinator = transactions.shards.leaderFor(transactionalId);
    if (coordinator === null) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    try {
      const { errorCode } = coordinator === nodeId
        ? await transactions.ask({
          type: "initProducerId",
          transactionalId,
          timeoutMs,
          expected,
          client: "a fault rule",
        })
        : await this.#peers.send(coordinator, initProducerId, {
          transactionalId,
          transactionTimeoutMs: timeoutMs,
          ...expected,
        });
      return errorCode;
    } catch (error) {
      if (error instanceof NetworkError) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
      throw error;
    }
  }

  /** The client gives up its membership, which would otherwise keep its partitions until its session expired. */
  *#removeMembers({ api, request, context, error }: Fault): Steps<void> {
    if (api === shareGroupHeartbeat || api === streamsGroupHeartbeat) {
      const leave = { ...request, memberEpoch: LEAVE_EPOCH, topology: null };
      yield* outcomeOf(this.#handlers.get(api)!.handle(leave, context));
      return;
    }
    const members = membersOf(request).map((member) => ({ ...member, reason: reasonFor(error) }));
    if (members.length === 0) return;
    const { handle, versions } = this.#handlers.get(leaveGroup)!;
    const leave = { groupId: request.groupId, memberId: "", members };
    yield* outcomeOf(handle(leave, { ...context, apiVersion: versions.max }));
  }

  *#startRebalance({ request: { groupId = "" }, error }: Fault): Steps<void> {
    const request = { type: "startRebalance", groupId, reason: reasonFor(error) } as const;
    yield* outcomeOf(this.#broker.groups.ask(groupId, request, (errorCode) => ({ errorCode })));
  }

  /** The member has lost its session, or the locks of some partitions. Its records are delivered again. */
  #releaseRecords({ request: { groupId = "", memberId }, subjects, error }: Fault): void {
    const { sessions } = this.#broker.shares;
    const session = sessions.groups.get(groupId)?.sessions.get(memberId ?? "");
    if (session === undefined) return;
    if (error === "SHARE_SESSION_NOT_FOUND") return sessions.close(session);
    for (const [{ topic, index }, share] of session.group.shares) {
      if (subjects.some((one) => one.topic === topic && one.partition === index)) {
        share.release(session.memberId);
      }
    }
  }
}

function reasonFor(error: ErrorName): string {
  return `a fault rule returned ${error}`;
}
