/** Partitions as the replication tests use them: real logs on a disk in memory, and time that stands still. */

import { admissionOf } from "../../src/engine/broker/produce/admission.ts";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import type { Flushing } from "../../src/common/metadata/durability.ts";
import { Partition } from "../../src/engine/broker/replica/partition.ts";
import type { PartitionContext } from "../../src/engine/broker/replica/partition_context.ts";
import { BrokerCounters } from "../../src/common/metrics/traffic.ts";
import { type LeaderEpoch, type NodeId, nodeId, type Uuid } from "../../src/common/core/ids.ts";
import { FOR_PRODUCERS } from "../../src/engine/broker/replica/write_mode.ts";
import type { LogConfig } from "../../src/engine/log/log_config.ts";
import type { PartitionLog } from "../../src/engine/log/partition_log.ts";
import type { PartitionImage } from "../../src/common/metadata/image.ts";
import { CrashDisk } from "./crash_disk.ts";
import { batchOf, ManualTime, openTinyLog } from "./log_world.ts";

/** A partition's state with node 1 as the leader of 1, 2 and 3, all in sync, unless told otherwise. */
export function stateOf(
  what: {
    readonly leader?: number;
    readonly leaderEpoch?: number;
    readonly partitionEpoch?: number;
    readonly isr?: readonly number[];
    readonly replicas?: readonly number[];
    readonly leaderRecoveryState?: 0 | 1;
  } = {},
): PartitionImage {
  const replicas = (what.replicas ?? [1, 2, 3]).map(nodeId);
  return {
    replicas,
    directories: [],
    isr: (what.isr ?? replicas).map(nodeId),
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: nodeId(what.leader ?? 1),
    leaderRecoveryState: what.leaderRecoveryState ?? 0,
    leaderEpoch: (what.leaderEpoch ?? 1) as LeaderEpoch,
    partitionEpoch: what.partitionEpoch ?? 0,
  };
}

/** One replica, and what it asked for. */
export interface TestReplica {
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly time: ManualTime;
  /** How often the leader wished for another ISR. */
  wishes: number;
  /** How often it took a role late. */
  lateRoles: number;
  /** Brokers that may not be in an ISR. */
  readonly ineligible: Set<number>;
  readonly fenced: Set<number>;
  /** The epochs of brokers that the leader knows from the metadata. */
  readonly brokerEpochs: Map<number, number>;
  /** When followers last fetched, in monotonic milliseconds. */
  readonly heard: Map<number, number>;
}

/** The replica of a partition on node `id`. `replica.lag.time.max.ms` is 1000. */
export async function replicaOn(
  id: number,
  state: PartitionImage,
  options: {
    readonly minInSyncReplicas?: number;
    readonly config?: Partial<LogConfig>;
    readonly time?: ManualTime;
  } = {},
): Promise<TestReplica> {
  const time = options.time ?? new ManualTime();
  const { log } = await openTinyLog(new CrashDisk(), { config: options.config ?? {} }, { time });
  const ineligible = new Set<number>();
  const fenced = new Set<number>();
  const brokerEpochs = new Map<number, number>();
  const heard = new Map<number, number>();
  const replica = { wishes: 0, lateRoles: 0 };
  const shared: PartitionContext = {
    nodeId: nodeId(id),
    maxLagMs: 1000,
    isEligible: (one: NodeId) => !ineligible.has(one),
    isAlive: (one: NodeId) => !fenced.has(one),
    heardMs: (one: NodeId) => heard.get(one) ?? -Infinity,
    isOnThisMachine: () => false,
    brokerEpochOf: (one: NodeId) => brokerEpochs.get(one) ?? -1,
    clock: time.clock,
    timers: time,
    counters: new BrokerCounters(),
    compactedElsewhere: () => Promise.resolve(Infinity),
    onAlterPartitionNeeded: () => void replica.wishes++,
    onCorruptionFound() {},
    onLateRole: () => void replica.lateRoles++,
    onExpired() {},
  };
  const identity = { topic: "t", topicId: "topic" as Uuid, index: 0 };
  const throttled = { leader: false, follower: false };
  const { minInSyncReplicas = 1 } = options;
  const flushing: Flushing = log.config.flushMessages === 1 ? "always" : "never";
  const start = {
    state,
    settings: { minInSyncReplicas, flushing, admission: plainAdmission, throttled, writeMode: FOR_PRODUCERS },
  };
  return Object.assign(replica, {
    partition: new Partition(identity, log, shared, start),
    log,
    time,
    ineligible,
    fenced,
    brokerEpochs,
    heard,
  });
}

/** Appends so many records to a leader, each in a batch of its own. */
export function appendTo({ partition }: TestReplica, count: number): void {
  for (let index = 0; index < count; index++) partition.append(batchOf(["v"]));
}

/** A follower fetches from `offset` on. Answers the error code. */
export function fetchFrom(
  { partition }: TestReplica,
  follower: number,
  offset: number,
  brokerEpoch = -1,
): number {
  return partition.onFollowerFetch({
    replicaId: nodeId(follower),
    brokerEpoch,
    fetchOffset: offset,
    logStartOffset: 0,
  });
}

/** The steps of a topic with the default configs. */
export const plainAdmission = admissionOf("t", BrokerConfig.of({}).topic(new Map()));
