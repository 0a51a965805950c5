/**
 * Holds fetch requests at the leader until they time out or there is something to return: records, a truncation, a
 * snapshot or a newer high watermark (KIP-1166).
 *
 * Checking every held fetch is costly, because a hundred brokers may be waiting. The leader checks them all only when
 * the earliest timeout expires, or when the log start, log end or high watermark has changed.
 */

import { type FetchReply, type FetchRequest, NONE, NOT_LEADER_OR_FOLLOWER } from "../messages.ts";
import type { Replica } from "../state/replica.ts";
import { keyText } from "../state/voters.ts";

interface HeldFetch {
  readonly token: number;
  readonly request: FetchRequest;
  readonly deadlineMs: number;
}

export class HeldFetches {
  /** The waiting fetches by replica key, at most one for each replica. */
  readonly #held = new Map<string, HeldFetch>();
  /** The replica keys of the fetches that arrived since the last check. */
  #uncheckedKeys: string[] = [];
  #earliestMs = Infinity;
  #logEnd = -1;
  #logStart = -1;
  #highWatermark = -1;

  /** The earliest timeout of the waiting fetches. It may be slightly too early, which causes only an extra check. */
  get deadlineMs(): number {
    return this.#earliestMs;
  }

  /**
   * Holds a fetch until {@link respondToDue} responds to it. If an older fetch of the same replica is still held, that
   * fetch gets an empty response.
   */
  hold(replica: Replica, token: number, request: FetchRequest): void {
    const text = keyText(request.replicaKey);
    const older = this.#held.get(text);
    if (older !== undefined) replica.reply(older.token, fetchReply(replica, { errorCode: NONE }));
    const waitMs = Math.min(request.maxWaitMs, replica.config.fetchMaxWaitMs);
    const deadlineMs = replica.nowMs + Math.max(0, waitMs);
    this.#held.set(text, { token, request, deadlineMs });
    this.#uncheckedKeys.push(text);
    this.#earliestMs = Math.min(this.#earliestMs, deadlineMs);
  }

  /** Responds to every fetch that has data or has timed out. */
  respondToDue(replica: Replica): void {
    const { log, nowMs } = replica;
    const hasLogChanged = log.logEndOffset !== this.#logEnd || log.logStartOffset !== this.#logStart ||
      replica.highWatermark !== this.#highWatermark;
    if (hasLogChanged || nowMs >= this.#earliestMs) {
      this.#logEnd = log.logEndOffset;
      this.#logStart = log.logStartOffset;
      this.#highWatermark = replica.highWatermark;
      this.#earliestMs = Infinity;
      for (const [text, held] of this.#held) {
        if (!this.#respondIfDue(replica, text, held)) {
          this.#earliestMs = Math.min(this.#earliestMs, held.deadlineMs);
        }
      }
    } else {
      for (const text of this.#uncheckedKeys) {
        const held = this.#held.get(text);
        if (held !== undefined) this.#respondIfDue(replica, text, held);
      }
    }
    this.#uncheckedKeys = [];
  }

  /** Responds to all waiting fetches with NOT_LEADER_OR_FOLLOWER. */
  dismiss(replica: Replica): void {
    const reply = fetchReply(replica, { errorCode: NOT_LEADER_OR_FOLLOWER });
    for (const { token } of this.#held.values()) replica.reply(token, reply);
    this.#held.clear();
  }

  /** Returns true if it responded. A high watermark of -2 means that the request's version has no such field. */
  #respondIfDue(replica: Replica, text: string, held: HeldFetch): boolean {
    const { request } = held;
    const position = replica.log.positionOf(request.fetchOffset, request.lastFetchedEpoch);
    const hasStaleHighWatermark = request.highWatermark !== -2 &&
      request.highWatermark < replica.highWatermark;
    const isDue = replica.nowMs >= held.deadlineMs || hasStaleHighWatermark || position.kind !== "valid" ||
      request.fetchOffset !== replica.log.logEndOffset;
    if (!isDue) return false;
    this.#held.delete(text);
    replica.reply(held.token, replyToFetch(replica, request));
    return true;
  }
}

/** Builds the leader's reply to a fetch from the current state of the log. */
export function replyToFetch(replica: Replica, request: FetchRequest): FetchReply {
  const position = replica.log.positionOf(request.fetchOffset, request.lastFetchedEpoch);
  return fetchReply(replica, {
    errorCode: NONE,
    divergingEpoch: position.kind === "diverging" ? position.divergingEpoch : null,
    snapshotId: position.kind === "snapshot" ? position.snapshotId : null,
    readFrom: position.kind === "valid" ? request.fetchOffset : null,
  });
}

type FetchOutcome = Pick<FetchReply, "errorCode"> & Partial<FetchReply>;

/** A reply to a fetch; empty except for the fields in `outcome`. */
export function fetchReply(replica: Replica, outcome: FetchOutcome): FetchReply {
  return {
    ...replica.leaderInfo(outcome.errorCode),
    type: "fetch",
    highWatermark: replica.highWatermark,
    logStartOffset: replica.log.logStartOffset,
    divergingEpoch: outcome.divergingEpoch ?? null,
    snapshotId: outcome.snapshotId ?? null,
    readFrom: outcome.readFrom ?? null,
    readTo: replica.log.logEndOffset,
  };
}
