/**
 * The input events of a raft replica. The driver passes each to `Raft.step`, together with the monotonic time in
 * milliseconds.
 */

import type { LeaderEpoch, NodeId, Offset } from "../../common/core/ids.ts";
import type { RaftRequest, RaftResponse, UpgradeKRaftVersionRequest } from "./messages.ts";
import type { KRaftVersionAt, OffsetAndEpoch, VotersAt } from "./types.ts";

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
