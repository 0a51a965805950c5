/**
 * The shared types of all coordinators' step functions. A shard holds the state of one partition of its log. It takes
 * events and a time, and returns responses, records to append and the next deadline.
 */

import type { Long } from "../core/bytes/long.ts";

/**
 * The two clocks that a step needs. Timeouts use the monotonic clock; record timestamps and expiry use the wall clock.
 */
export interface Moment {
  /** Milliseconds since an arbitrary moment; never moves back. */
  readonly monotonicMs: number;
  /** Milliseconds since the Unix epoch. */
  readonly wallMs: number;
}

/** Identifies a request for the driver; it is returned in exactly one {@link ShardReply}. */
export type Token = number;

/** The events of any coordinator's shard, besides the requests of clients. */
export type ShardNotice =
  /** The records of this append, and of all earlier ones still in flight, are committed. */
  | { readonly type: "appended"; readonly appendId: number }
  /** The records of this append are not in the log and never will be. */
  | { readonly type: "appendFailed"; readonly appendId: number; readonly errorCode: number }
  /** All records of the partition have been replayed: the shard starts to serve. */
  | { readonly type: "loaded" }
  /** The partition has another leader: everything pending is answered NOT_COORDINATOR. */
  | { readonly type: "unload" }
  /** Time has passed; due no later than {@link ShardEffects.nextDeadlineMs}. */
  | { readonly type: "tick" };

/** A response. Its type depends on the request that its token identifies. */
export interface ShardReply<Response> {
  readonly token: Token;
  readonly response: Response;
}

/** Records to append, in the order given. `appendId` counts up; appends go to the log in that order. */
export interface ShardAppend<Record> {
  readonly appendId: number;
  readonly records: readonly Record[];
  /** The transaction of a client that the records belong to: they take effect when its marker comes. */
  readonly transaction?: ShardTransaction | undefined;
  /** Ends the transaction of a client, instead of records. */
  readonly marker?: ShardMarker | undefined;
}

/** A client's transaction, in which records are appended. */
export interface ShardTransaction {
  readonly producerId: Long;
  readonly producerEpoch: number;
  /** Passed to the log together with the records; null if the transaction was already open in that log. */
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

/** The effects of a step, which the driver carries out. */
export interface ShardEffects<Record, Response> {
  readonly replies: readonly ShardReply<Response>[];
  readonly appends: readonly ShardAppend<Record>[];
  /** When a "tick" is due on the monotonic clock, in milliseconds; Infinity when nothing is waiting. */
  readonly nextDeadlineMs: number;
}
