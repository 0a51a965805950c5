/** The options of a group consumer. Names and defaults follow Kafka's Java client. */

import type { FetcherOptions } from "../../consumer/options.ts";
import type { Position } from "../../consumer/positions.ts";
import type { Assignor } from "../assignors/assignor.ts";
import type { AssignorName } from "../assignors/names.ts";
import type { TopicPartitions } from "../consumer_protocol.ts";

/** The options of a membership. */
export interface MembershipOptions {
  readonly groupId: string;
  /** Makes the member a static one, which may restart without a rebalance (KIP-345); null for a dynamic member. */
  readonly groupInstanceId: string | null;
  /** The assignors in order of preference. The group uses an assignor that all its members support. */
  readonly assignors: readonly (AssignorName | Assignor)[];
  /** The session timeout: without a heartbeat for so long the member is removed, in milliseconds. */
  readonly sessionTimeoutMs: number;
  /** How long members may take to join again, in milliseconds; also the longest time between two polls. */
  readonly rebalanceTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}

export const defaultMembershipOptions: Omit<MembershipOptions, "groupId"> = {
  groupInstanceId: null,
  assignors: ["range"],
  sessionTimeoutMs: 45_000,
  rebalanceTimeoutMs: 300_000,
  heartbeatIntervalMs: 3_000,
};

/** Notified of changes to a member's partitions, between two polls. The next poll waits for the returned promise. */
export interface RebalanceListener {
  /**
   * The member is about to join again, and keeps its partitions until {@link onAssigned} or {@link onRevoked}. Commits
   * in between may be rejected, because the generation can end at any time.
   */
  onJoining?(): void | Promise<void>;
  /** The member's new partitions. */
  onAssigned?(partitions: TopicPartitions): void | Promise<void>;
  /** Partitions that other members will get; offsets can still be committed. */
  onRevoked?(partitions: TopicPartitions): void | Promise<void>;
  /** Partitions that other members may already have; offsets can no longer be committed. */
  onLost?(partitions: TopicPartitions): void | Promise<void>;
}

/** The options of a consumer in a group. */
export interface GroupConsumerOptions extends MembershipOptions {
  readonly topics: readonly string[];
  /**
   * With "consumer" (KIP-848) the coordinator determines the assignor, the session timeout and the heartbeat interval.
   */
  readonly protocol: "classic" | "consumer";
  /** The start position for partitions without a committed offset; new partitions are read from their start. */
  readonly startAt: Position;
  /** The interval of automatic commits, in milliseconds. With null, the caller must commit. */
  readonly autoCommitIntervalMs: number | null;
  /** How often the leader checks for new partitions, in milliseconds. */
  readonly metadataMaxAgeMs: number;
  readonly fetcher: Partial<FetcherOptions>;
  readonly listener: RebalanceListener;
}

export const defaultGroupConsumerOptions: Omit<GroupConsumerOptions, "groupId" | "topics"> = {
  ...defaultMembershipOptions,
  protocol: "classic",
  startAt: { at: "end" },
  autoCommitIntervalMs: 5_000,
  metadataMaxAgeMs: 60_000,
  fetcher: {},
  listener: {},
};
