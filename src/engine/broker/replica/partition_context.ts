/** The dependencies of a partition: its name, the settings of its topic, and the callbacks for its events. */

import type { Uuid } from "../../../common/core/ids.ts";
import type { LogStart } from "../../../common/metadata/image.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import type { BrokerCounters } from "../../../common/metrics/traffic.ts";
import type { Flushing, LocalMachine } from "../../../common/metadata/durability.ts";
import type { Partition } from "./partition.ts";
import type { Admission } from "../produce/admission.ts";
import type { IsrMember, LeaderContext } from "../replication/leader_state.ts";
import type { ThrottledSides } from "../replication/replication_quota.ts";
import type { WriteMode } from "./write_mode.ts";

/** The identity of the partition, which never changes. */
export interface PartitionIdentity {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
}

/** The settings of a partition that come from its topic's configs. */
export interface PartitionSettings {
  readonly minInSyncReplicas: number;
  readonly flushing: Flushing;
  /** The steps, such as validation, that each produced batch must pass before it is appended. */
  readonly admission: Admission;
  /**
   * Whether the replication of an out-of-sync replica is throttled (KIP-73). The leader side and the follower side have
   * separate flags.
   */
  readonly throttled: ThrottledSides;
  readonly writeMode: WriteMode;
  /** The leader epoch with which an undelete has last brought the partition back, if any. */
  readonly undeletedEpoch?: number | undefined;
}

/** The services that all partitions of a broker share. */
export interface PartitionContext extends LeaderContext, LocalMachine {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly counters: BrokerCounters;
  /**
   * Called when the leader needs an AlterPartition request: to change the ISR, to report its recovery, or to record its
   * log start offset. {@link Partition.proposeIsr} returns the new ISR.
   */
  readonly onAlterPartitionNeeded: (partition: Partition) => void;
  /**
   * Called when this replica starts or stops acting as leader or follower without any change in the metadata. For
   * example, a log repair suspends the replica's role and later resumes it.
   */
  readonly onLateRole: (partition: Partition) => void;
  /** Called when the partition's log is corrupt or has gone offline. */
  readonly onCorruptionFound: (partition: Partition) => void;
  /** Resolves with the offset up to which all other replicas are compacted; -1 if one does not respond. */
  readonly compactedElsewhere: (partition: Partition) => Promise<number>;
  /** Called when retention has removed records of the partition. */
  readonly onExpired: (partition: Partition) => void;
}

/** A requested ISR, and the partition state that it is based on. */
export interface IsrProposal {
  readonly members: readonly IsrMember[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  /** The start of the log, if the controller must record it. */
  readonly logStart: LogStart | null;
}
