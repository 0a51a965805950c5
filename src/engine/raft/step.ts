/** The input and output of one step of a raft replica. */

import type { LeaderEpoch, NodeId, Offset } from "../../common/core/ids.ts";
import type { RaftReply, RaftRequest, RaftResponse, UpgradeKRaftVersionRequest } from "./messages.ts";
import type {
  Endpoint,
  KRaftVersionAt,
  OffsetAndEpoch,
  QuorumState,
  ReplicaKey,
  Voter,
  VotersAt,
} from "./types.ts";

// The input events of a raft replica. The driver passes each to `Raft.step`, together with the monotonic time in
// milliseconds.

export type RaftEvent =
  /** The first event: the log and `quorum-state` are open and peers can be reached. */
  | { readonly type: "start" }
  /** The deadline from the last batch of effects has been reached. An early tick is harmless. */
  | { readonly type: "tick" }
  /**
   * A request has arrived. The driver chooses `token`, and the reply carries the same token. The reply may come in this
   * batch of effects or in a later one.
   */
  | {
    readonly type: "request";
    readonly token: number;
    readonly request: RaftRequest | UpgradeKRaftVersionRequest;
  }
  /** A response has arrived for the `send` effect with the same `requestId`. */
  | { readonly type: "response"; readonly requestId: number; readonly response: RaftResponse }
  /** The request failed: no connection, connection lost, timeout, or unreadable response. */
  | {
    readonly type: "requestFailed";
    readonly requestId: number;
    /** The connection was refused or reset, so the peer's process is probably gone. */
    readonly refused?: boolean;
  }
  /** The records of the last append effect are in the log, not yet durable. The log now ends at `endOffset`. */
  | { readonly type: "appended"; readonly endOffset: Offset }
  /** The last append effect failed and left nothing in the log: full disk, invalid records. */
  | { readonly type: "appendFailed" }
  /**
   * A flush has finished. `logEnd` is the value that `Raft.logEnd` had when the flush began. Raft ignores the event if
   * the flushed records were truncated in the meantime.
   */
  | { readonly type: "flushed"; readonly logEnd: OffsetAndEpoch }
  /** The controller wants to append `recordCount` records as one batch. */
  | {
    readonly type: "propose";
    readonly token: number;
    readonly recordCount: number;
    /** The epoch that the records were made for. In any other epoch the proposal is refused. */
    readonly leaderEpoch: LeaderEpoch;
  }
  /**
   * This node has durably written a snapshot of all records below `snapshotId.offset` (KIP-630). That offset must not
   * exceed the high watermark.
   */
  | { readonly type: "snapshotCreated"; readonly snapshotId: OffsetAndEpoch }
  /** The log start offset has advanced to `logStartOffset`. It must not exceed the end of the newest snapshot. */
  | { readonly type: "logStartAdvanced"; readonly logStartOffset: Offset }
  /** The downloaded snapshot is verified, durable and loaded. The log is empty and starts at the snapshot's end. */
  | {
    readonly type: "snapshotInstalled";
    readonly snapshotId: OffsetAndEpoch;
    /** The voter set in the snapshot, or null if the snapshot has none. The set's `offset` field is -1. */
    readonly voters: VotersAt | null;
    readonly kraftVersion: KRaftVersionAt | null;
  }
  /** The downloaded snapshot was invalid and is deleted. */
  | { readonly type: "snapshotRefused"; readonly snapshotId: OffsetAndEpoch }
  /**
   * The controller wants proof that this replica still leads now. `round` must increase with each such event. A
   * replica that does not lead ignores it.
   */
  | { readonly type: "confirm"; readonly round: number }
  /** Hand over leadership, then emit `shutdownComplete`, at the latest after `timeoutMs`. */
  | { readonly type: "shutdown"; readonly timeoutMs: number }
  /** The state machine of this leader has failed: another node should lead. */
  | { readonly type: "resign"; readonly leaderEpoch: LeaderEpoch }
  /** The nodes that gossip has declared dead. This replica uses shorter timeouts for them. */
  | { readonly type: "unreachable"; readonly ids: ReadonlySet<NodeId> }
  /** Replaces the bootstrap servers with other nodes that may know the leader. */
  | { readonly type: "servers"; readonly ids: readonly NodeId[] };

export type EventOf<Type extends RaftEvent["type"]> = Extract<RaftEvent, { readonly type: Type }>;

// The effects that the driver must carry out after a step, in order. The contract is at the head of raft.ts.

/** A control record of the metadata log (KIP-595, KIP-853). */
export type ControlRecord =
  | {
    readonly type: "leaderChange";
    readonly leaderId: NodeId;
    readonly voters: readonly ReplicaKey[];
    readonly grantingVoters: readonly ReplicaKey[];
  }
  | { readonly type: "kraftVersion"; readonly kraftVersion: number }
  | { readonly type: "voters"; readonly voters: readonly Voter[] };

export type Effect =
  /** Write `quorum-state` and sync it to disk before carrying out any later effect. */
  | { readonly type: "persist"; readonly state: QuorumState }
  /** Truncate the log to `endOffset`, which is never below the high watermark. */
  | { readonly type: "truncate"; readonly endOffset: Offset }
  /** The leader lacks the committed offsets [`from`, `to`), because a majority of the voters was restored. Stop. */
  | { readonly type: "leaderLacksCommitted"; readonly from: Offset; readonly to: Offset }
  /** Append one control batch of `leaderEpoch` at `baseOffset`, with one record for each entry of `records`. */
  | {
    readonly type: "appendControl";
    readonly baseOffset: Offset;
    readonly leaderEpoch: LeaderEpoch;
    readonly records: readonly ControlRecord[];
  }
  /** Append the proposal's batch at `baseOffset` in `leaderEpoch`. */
  | {
    readonly type: "appendProposal";
    readonly token: number;
    readonly baseOffset: Offset;
    readonly leaderEpoch: LeaderEpoch;
  }
  /** The proposal was not appended and never will be. */
  | {
    readonly type: "refuseProposal";
    readonly token: number;
    readonly errorCode: number;
    readonly leaderId: NodeId;
    readonly leaderEpoch: LeaderEpoch;
  }
  /**
   * Append the records of the fetch response for `requestId`, unmodified. The driver appends fetched records only when
   * it gets this effect, and drops them otherwise.
   */
  | {
    readonly type: "appendFetched";
    readonly requestId: number;
    readonly baseOffset: Offset;
    readonly endOffset: Offset;
  }
  /** Send a request to a peer. Report the result as a `response` or `requestFailed` event with the same `requestId`. */
  | {
    readonly type: "send";
    readonly requestId: number;
    readonly to: NodeId;
    /** The endpoints of the node `to`. Empty for a bootstrap server, whose address only the driver knows. */
    readonly endpoints: readonly Endpoint[];
    readonly request: RaftRequest;
    readonly timeoutMs: number;
  }
  /** Respond to the request that came with `token`. Each request event gets exactly one reply. */
  | { readonly type: "reply"; readonly token: number; readonly reply: RaftReply }
  /** The high watermark has advanced: all records below `offset` are committed. It never decreases. */
  | { readonly type: "highWatermark"; readonly offset: Offset }
  /**
   * The leader or the epoch has changed. If this replica was elected, it must wait for `leaderReady` before it acts as
   * the leader.
   */
  | {
    readonly type: "leaderChanged";
    /** The id of the leader; -1 if no leader is known. */
    readonly leaderId: NodeId;
    readonly leaderEpoch: LeaderEpoch;
    readonly isLocal: boolean;
  }
  /**
   * This leader has committed a record of its own epoch. So all records that earlier leaders committed are now below
   * the high watermark too (Raft section 5.4.2). The node may act as the active controller once it has applied the log
   * up to the high watermark.
   */
  | { readonly type: "leaderReady"; readonly leaderEpoch: LeaderEpoch }
  /** No other leader had been elected when the `confirm` events up to `round` arrived. */
  | { readonly type: "confirmed"; readonly round: number }
  /** The voter set has changed. It is in force from now on, although it may not be committed yet (KIP-853). */
  | { readonly type: "votersChanged"; readonly voters: readonly Voter[] }
  /** The snapshot is downloaded: verify and load it, and restart the log at its end. */
  | { readonly type: "installSnapshot"; readonly snapshotId: OffsetAndEpoch }
  /** The process may exit: the replica was not the leader, or its handover of leadership has ended or timed out. */
  | { readonly type: "shutdownComplete" };

export type EffectOf<Type extends Effect["type"]> = Extract<Effect, { readonly type: Type }>;

export interface Effects {
  readonly effects: readonly Effect[];
  /**
   * The time at which the driver must send a tick if no other event comes first, on the clock of `nowMs`. Infinity
   * means never.
   */
  readonly nextDeadlineMs: number;
}
