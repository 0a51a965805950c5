/**
 * The types that all coordinators share.
 *
 * A coordinator is divided into shards, one for each partition of its internal topic. A shard runs in steps. Each step
 * takes an event and the current time, and returns responses, records to append and the next deadline.
 */

import type { Long } from "../../common/core/bytes/long.ts";

/**
 * The two clocks that a step needs. Timeouts use the monotonic clock; record timestamps and expiry use the wall clock.
 */
export interface Moment {
  /** Milliseconds since an arbitrary moment; never moves back. */
  readonly monotonicMs: number;
  /** Milliseconds since the Unix epoch. */
  readonly wallMs: number;
}

/** An id that the shard's caller gives to a request. It comes back in exactly one {@link ShardReply}. */
export type Token = number;

/** The events that the shards of all coordinators receive in addition to client requests. */
export type ShardNotice =
  /** The records of this append, and of all earlier ones still in flight, are committed. */
  | { readonly type: "appended"; readonly appendId: number }
  /** The records of this append are not in the log and never will be. */
  | { readonly type: "appendFailed"; readonly appendId: number; readonly errorCode: number }
  /** All records of the partition have been replayed: the shard starts to serve. */
  | { readonly type: "loaded" }
  /** The partition has a new leader. All pending requests fail with NOT_COORDINATOR. */
  | { readonly type: "unload" }
  /** A timer event. The caller must send it no later than {@link ShardEffects.nextDeadlineMs}. */
  | { readonly type: "tick" };

/** The response to one request. `token` identifies the request, and the type of `response` depends on that request. */
export interface ShardReply<Response> {
  readonly token: Token;
  readonly response: Response;
}

/** A list of records to append. Appends must be written to the log in the order of their increasing `appendId`. */
export interface ShardAppend<Record> {
  readonly appendId: number;
  readonly records: readonly Record[];
  /** The client transaction that the records belong to. They take effect only at its commit marker. */
  readonly transaction?: ShardTransaction | undefined;
  /** A marker that ends a client's transaction. It is appended instead of `records`. */
  readonly marker?: ShardMarker | undefined;
}

/** Identifies the client transaction that appended records belong to. */
export interface ShardTransaction {
  readonly producerId: Long;
  readonly producerEpoch: number;
  /**
   * Proof that the transaction coordinator has verified this transaction (KIP-890). The log receives it with the
   * records. Null if no verification was needed, because the transaction was already open in that log.
   */
  readonly guard: object | null;
}

/** The outcome of a transaction, as decided by its coordinator (KIP-98). */
export interface ShardMarker {
  readonly producerId: Long;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly committed: boolean;
  readonly transactionVersion: number;
}

/** The output of one step of a shard: the actions that its caller must carry out. */
export interface ShardEffects<Record, Response> {
  readonly replies: readonly ShardReply<Response>[];
  readonly appends: readonly ShardAppend<Record>[];
  /**
   * The time at which the next "tick" is due, in milliseconds on the monotonic clock; Infinity if nothing is waiting.
   */
  readonly nextDeadlineMs: number;
}
