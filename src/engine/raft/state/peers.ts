/**
 * Tracks the requests in flight and their timeouts. Each peer has at most one request at a time, and a back-off after a
 * failure.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { RaftRequest } from "../messages.ts";
import type { RaftConfig } from "../types.ts";

/** A request without a response yet. */
export interface Outstanding {
  readonly requestId: number;
  readonly to: NodeId;
  readonly request: RaftRequest;
  readonly sentMs: number;
  deadlineMs: number;
}

interface Peer {
  failures: number;
  retryAtMs: number;
  outstanding: Outstanding | null;
}

export class Peers {
  /** The peers on which this replica has given up, and that have not responded in the usual time since. */
  readonly slow = new Set<NodeId>();
  readonly #config: RaftConfig;
  readonly #peers = new Map<NodeId, Peer>();
  #nextRequestId = 1;

  constructor(config: RaftConfig) {
    this.#config = config;
  }

  /** Whether `id` has no request in flight and no back-off. */
  isReady(id: NodeId, nowMs: number): boolean {
    const peer = this.#peers.get(id);
    return peer === undefined || (peer.outstanding === null && peer.retryAtMs <= nowMs);
  }

  /** Returns the time at which the next request may be sent to `id`, assuming that no response arrives before then. */
  readyAtMs(id: NodeId): number {
    const peer = this.#peers.get(id);
    if (peer === undefined) return 0;
    return peer.outstanding === null ? peer.retryAtMs : peer.outstanding.deadlineMs;
  }

  /**
   * Whether this replica should give up on node `id` and ask another node who the leader is. True if the last request
   * to `id` has failed or has been pending for too long.
   */
  hasFailed(id: NodeId, nowMs: number): boolean {
    const peer = this.#peers.get(id);
    if (peer === undefined) return false;
    return peer.failures > 0 || (peer.outstanding !== null && this.heldUntilMs(id) <= nowMs);
  }

  /**
   * While this replica searches for the leader, returns the time at which it stops waiting for node `id` and asks
   * another node. The wait is short, so that a hanging node does not delay the search for long.
   */
  heldUntilMs(id: NodeId): number {
    const outstanding = this.#peers.get(id)?.outstanding ?? null;
    if (outstanding === null) return this.readyAtMs(id);
    const { requestTimeoutMs, fetchTimeoutMs } = this.#config;
    return outstanding.sentMs + Math.min(requestTimeoutMs, fetchTimeoutMs / 8);
  }

  /** Also used directly for a follower's requests about its own voter entry, which are not tracked here. */
  newRequestId(): number {
    return this.#nextRequestId++;
  }

  /** Registers an outgoing request and returns its request id. */
  sent(to: NodeId, request: RaftRequest, nowMs: number, timeoutMs: number): number {
    const requestId = this.newRequestId();
    this.#peer(to).outstanding = { requestId, to, request, sentMs: nowMs, deadlineMs: nowMs + timeoutMs };
    return requestId;
  }

  /**
   * Removes and returns the request that got a response. Returns null if the request has expired or was dropped at a
   * role change.
   */
  onResponse(requestId: number, nowMs: number): Outstanding | null {
    const peer = this.#peerAwaiting(requestId);
    if (peer === null) return null;
    const outstanding = peer.outstanding!;
    if (nowMs < outstanding.sentMs + this.#config.requestTimeoutMs) this.slow.delete(outstanding.to);
    peer.outstanding = null;
    peer.failures = 0;
    peer.retryAtMs = 0;
    return outstanding;
  }

  /** Removes and returns a failed request, and starts the back-off of its peer. */
  failed(requestId: number, nowMs: number): Outstanding | null {
    const peer = this.#peerAwaiting(requestId);
    if (peer === null) return null;
    const outstanding = peer.outstanding;
    peer.outstanding = null;
    this.#backOff(peer, nowMs);
    return outstanding;
  }

  /**
   * Starts a back-off for the peer `id`, after an error response or a response that could not be used. Every response
   * resets the failure count, so repeated error responses do not lengthen the back-off.
   */
  backOff(id: NodeId, nowMs: number): void {
    this.#backOff(this.#peer(id), nowMs);
  }

  /** Gives the requests in flight more time. */
  postpone(delayMs: number): void {
    for (const { outstanding } of this.#peers.values()) {
      if (outstanding !== null) outstanding.deadlineMs += delayMs;
    }
  }

  /** Drops requests that have timed out. A timeout does not count as a failure, and starts no back-off. */
  expire(nowMs: number): void {
    for (const [id, peer] of this.#peers) {
      if (peer.outstanding === null || peer.outstanding.deadlineMs > nowMs) continue;
      peer.outstanding = null;
      this.slow.add(id);
    }
  }

  /** Forgets the requests and back-offs, because the role or the epoch has changed. */
  forgetExcept(isKept: (outstanding: Outstanding) => boolean): void {
    for (const [id, { outstanding }] of this.#peers) {
      if (outstanding === null || !isKept(outstanding)) this.#peers.delete(id);
    }
  }

  #peer(id: NodeId): Peer {
    let peer = this.#peers.get(id);
    if (peer === undefined) this.#peers.set(id, peer = { failures: 0, retryAtMs: 0, outstanding: null });
    return peer;
  }

  #peerAwaiting(requestId: number): Peer | null {
    for (const peer of this.#peers.values()) {
      if (peer.outstanding?.requestId === requestId) return peer;
    }
    return null;
  }

  /**
   * Starts a peer's back-off. It doubles with each consecutive failure, up to a quarter of the fetch timeout. Jitter
   * shortens it by up to half.
   */
  #backOff(peer: Peer, nowMs: number): void {
    const { retryBackoffMs, fetchTimeoutMs, random } = this.#config;
    const maxWaitMs = Math.max(retryBackoffMs, fetchTimeoutMs / 4);
    const waitMs = Math.min(maxWaitMs, retryBackoffMs * 2 ** Math.min(peer.failures, 16));
    peer.failures++;
    peer.retryAtMs = nowMs + waitMs - random(Math.floor(waitMs / 2) + 1);
  }
}
