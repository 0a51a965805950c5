/** The options of a group consumer. Most names and defaults follow Kafka's Java client. */

import type { TopicMetadata } from "../../cluster.ts";
import { defaultFetcherOptions, type FetcherOptions } from "../../consumer/options.ts";
import type { Position } from "../../consumer/positions.ts";
import type { Assignor } from "../assignors/assignor.ts";
import type { AssignorName } from "../assignors/names.ts";
import type { TopicPartitions } from "../consumer_protocol.ts";

/** The subscribed topics as they were when a consumer first joined its group. */
export type FirstTopics = Map<string, TopicMetadata | undefined>;

/** The options with which a client joins a consumer group and stays in it. */
export interface MembershipOptions {
  readonly groupId: string;
  /** Makes the member a static one, which may restart without a rebalance (KIP-345); null for a dynamic member. */
  readonly groupInstanceId: string | null;
  /** The assignors in order of preference. The group uses an assignor that all its members support. */
  readonly assignors: readonly (AssignorName | Assignor)[];
  /** The member is removed from the group if it sends no heartbeat for this long, in milliseconds. */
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

/**
 * A listener for changes to a member's partitions. It is called between two polls. The next poll waits for the promise
 * that the listener returns.
 */
export interface RebalanceListener {
  /**
   * Called before the member rejoins the group, while it still owns its partitions.
   *
   * From this call until {@link onAssigned} or {@link onRevoked}, commits may be rejected, because the group can move
   * to its next generation at any moment.
   */
  onJoining?(): void | Promise<void>;
  /** Called with the partitions that were newly assigned to the member. */
  onAssigned?(partitions: TopicPartitions): void | Promise<void>;
  /** Called with the partitions that the member is about to give up. Their offsets can still be committed. */
  onRevoked?(partitions: TopicPartitions): void | Promise<void>;
  /**
   * Called with the partitions that the member has lost. Other members may already own them, so their offsets can no
   * longer be committed.
   */
  onLost?(partitions: TopicPartitions): void | Promise<void>;
}

/** The options of a consumer in a group. */
export interface GroupConsumerOptions extends MembershipOptions {
  readonly topics: readonly string[];
  /**
   * The group protocol. With "consumer" (KIP-848), the coordinator determines the assignor, the session timeout and the
   * heartbeat interval.
   */
  readonly protocol: "classic" | "consumer";
  /**
   * Where to start reading a partition that has no committed offset. A partition that is created after this consumer
   * first joined is always read from its beginning.
   */
  readonly startAt: Position;
  /** Filled at the first join. Consumers that replace each other share it, so that the first of all their joins counts. */
  readonly firstTopics?: FirstTopics;
  /**
   * Whether an assignment takes effect only when the positions of all its partitions are known. Otherwise a partition
   * without a leader gets its position later.
   */
  readonly requiresPositions: boolean;
  /** Whether the first join is retried while the coordinator is down or loading. Later joins always are. */
  readonly waitsForFirstJoin?: boolean;
  /** The interval of automatic commits, in milliseconds. With null, the caller must commit. */
  readonly autoCommitIntervalMs: number | null;
  /** Whether unchanged offsets are committed again now and then. Turn it off if other code commits for the member. */
  readonly renewsOffsets: boolean;
  /** How often the leader checks for new partitions, in milliseconds. */
  readonly metadataMaxAgeMs: number;
  readonly fetcher: Partial<FetcherOptions>;
  readonly listener: RebalanceListener;
}

export const defaultGroupConsumerOptions: Omit<GroupConsumerOptions, "groupId" | "topics"> = {
  ...defaultMembershipOptions,
  protocol: "classic",
  startAt: { at: "end" },
  requiresPositions: false,
  autoCommitIntervalMs: 5_000,
  renewsOffsets: true,
  metadataMaxAgeMs: 60_000,
  fetcher: {},
  listener: {},
};

/** How long a member waits for a cluster that does not respond, in milliseconds. */
export function outageTimeoutOf({ fetcher }: GroupConsumerOptions): number {
  return fetcher.outageTimeoutMs ?? defaultFetcherOptions.outageTimeoutMs;
}
