/** The input and output of the share coordinator, and the validation of its requests. The errors have Kafka's messages. */

import type { Uuid } from "../../../common/core/ids.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type {
  ShareSnapshotKey,
  ShareSnapshotValue,
  ShareUpdateValue,
} from "../../../common/protocol/records/groups/share_state.ts";
import type { ShardNotice, Token } from "../shard.ts";
import type { StateWrite } from "./types.ts";

/** Identifies the state of one share group in one partition. */
export type ShareKey = ShareSnapshotKey;

/** Returns the FindCoordinator key of a share partition. Its hash selects the partition of `__share_group_state`. */
export function nameOf({ groupId, topicId, partition }: ShareKey): string {
  return `${groupId}:${topicId}:${partition}`;
}

/** A leader epoch, and the offset of its first record. */
export interface EpochStart {
  readonly epoch: number;
  readonly startOffset: number;
}

/** A partition leader's description of its log, sent with a read so that the coordinator can detect lost records. */
export interface LeaderLog {
  readonly endOffset: number;
  /** The latest leader epochs, in ascending order. */
  readonly epochs: readonly EpochStart[];
}

/** One partition in a share state request (API keys 83 to 87). */
export type StateOperation =
  | { readonly type: "initialize"; readonly stateEpoch: number; readonly startOffset: number }
  | { readonly type: "read"; readonly leaderEpoch: number; readonly log?: LeaderLog | null }
  | { readonly type: "write"; readonly stateEpoch: number; readonly leaderEpoch: number } & StateWrite
  | { readonly type: "delete" }
  | { readonly type: "summary" };

export type StateRequest = StateOperation & { readonly token: Token; readonly key: ShareKey };

export type StateEvent =
  | StateRequest
  | ShardNotice
  | { readonly type: "topicsDeleted"; readonly topicIds: ReadonlySet<Uuid> };

/** The response for one partition. The state fields are filled only for "read" and "summary" requests. */
export interface StateResponse extends StateWrite {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
}

/** A record of `__share_group_state`. A snapshot without a value is a tombstone. */
export type StateRecord =
  | { readonly type: "snapshot"; readonly key: ShareKey; readonly value: ShareSnapshotValue | null }
  | { readonly type: "update"; readonly key: ShareKey; readonly value: ShareUpdateValue };

/** Builds a response that has only an error code and no share state. */
export function stateError(errorCode: number, errorMessage: string | null = null): StateResponse {
  return {
    errorCode,
    errorMessage,
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: -1,
    deliveryCompleteCount: -1,
    stateBatches: [],
    checkpoint: null,
  };
}

/** Validates a request. Returns the error response, or null. `state` is undefined for an uninitialized partition. */
export function checkStateRequest(
  request: StateRequest,
  state: Pick<StateResponse, "stateEpoch" | "leaderEpoch"> | undefined,
  topics: TopicsImage,
): StateResponse | null {
  const { type, key: { topicId, partition } } = request;
  const invalid = (message: string) => stateError(ErrorCode.INVALID_REQUEST, message);
  const leaderEpoch = "leaderEpoch" in request ? request.leaderEpoch : Infinity;
  const stateEpoch = "stateEpoch" in request ? request.stateEpoch : Infinity;
  if (partition < 0) return invalid("The partition id cannot be a negative number.");
  if (leaderEpoch < 0) return invalid("The leader epoch cannot be a negative number.");
  if (stateEpoch < 0) return invalid("The state epoch cannot be a negative number.");
  const isKnown = topics.byId.get(topicId)?.partitions[partition] !== undefined;
  // A deleted topic gets UNKNOWN_TOPIC_OR_PARTITION below. Kafka reports it as uninitialized, which consumers cannot
  // retry.
  if (isKnown && state === undefined && (type === "read" || type === "write")) {
    return invalid(
      `${type === "read" ? "Read" : "Write"} operation on uninitialized share partition not allowed.`,
    );
  }
  if (leaderEpoch < (state?.leaderEpoch ?? 0)) return stateError(ErrorCode.FENCED_LEADER_EPOCH);
  if (stateEpoch < (state?.stateEpoch ?? 0)) return stateError(ErrorCode.FENCED_STATE_EPOCH);
  return isKnown ? null : stateError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
}
