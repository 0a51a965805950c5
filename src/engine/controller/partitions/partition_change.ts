/**
 * The rules for changes to a partition's leader, ISR and eligible leaders. The code has no side effects. Every
 * election, ISR update and reassignment goes through {@link PartitionChange}, so that the rules always apply. See
 * KIP-497 (ISR by the controller), KIP-704 (leader recovery state), KIP-966 (eligible leader replicas) and KIP-455
 * (reassignment).
 */

import { assert } from "../../../common/core/assert.ts";
import { isSameList } from "../../../common/core/collections/lists.ts";
import { NO_NODE, type NodeId, type Uuid } from "../../../common/core/ids.ts";
import { LOST_DIRECTORY } from "../../../common/metadata/directories.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import type { LeaderRecoveryState, LogStart, PartitionImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";

export type Election =
  /** Keeps the current leader if possible, otherwise elects a replica with every acknowledged record. */
  | "online"
  /** Like "online", but prefers the first replica even over the current leader. */
  | "preferred"
  /** Like "online", but as a last resort elects a replica that may lack acknowledged records. */
  | "unclean";

/** The cluster and topic information needed to change a partition. */
export interface ChangeContext {
  readonly topicId: Uuid;
  readonly partitionId: number;
  /** Whether a broker may lead: alive and not stopping. */
  readonly isAcceptableLeader: (id: NodeId) => boolean;
  readonly metadataVersion: number;
  /** Whether eligible.leader.replicas.version is 1 or more. */
  readonly isElrEnabled: boolean;
  /** `min.insync.replicas` of the topic. */
  readonly minIsr: number;
  /** The log directory for a new replica on a broker. */
  readonly directoryFor: (id: NodeId) => Uuid;
}

/**
 * The requested changes to a partition. An omitted field keeps its value, unless the election or ISR rules have to
 * change it.
 */
export interface PartitionTarget {
  readonly isr?: readonly NodeId[];
  readonly replicas?: readonly NodeId[];
  readonly adding?: readonly NodeId[];
  readonly removing?: readonly NodeId[];
  /** The new log directory of each current replica, in the order of the replica list (KIP-858). */
  readonly directories?: readonly Uuid[];
  readonly election?: Election;
  readonly leaderRecoveryState?: LeaderRecoveryState;
  /** Replicas whose brokers stopped without flushing: they may lack acknowledged records (KIP-966). */
  readonly uncleanShutdown?: readonly NodeId[];
  /** A replica whose broker has come back with an older copy of its directory. Any other replica may have more. */
  readonly restoredReplica?: NodeId | undefined;
  /** The start of the leader's log, if the leader reports one. */
  readonly logStart?: LogStart | null;
  /** See `PartitionImage.resetOffset`; 0 keeps it. */
  readonly resetOffset?: number;
}

type ChangeDraft = Extract<MetadataRecordDraft, { type: "PartitionChangeRecord" }>;
type ChangeFields = { -readonly [K in keyof ChangeDraft["data"]]: ChangeDraft["data"][K] };

const RECOVERING = 1;

/** Builds the record that changes `partition` to `target`. Returns null if nothing changes. */
export function partitionChange(
  partition: PartitionImage,
  target: PartitionTarget,
  context: ChangeContext,
): ChangeDraft | null {
  const change = new PartitionChange(partition, target, context).build();
  if (change !== null) assertSafe(change.data, partition, target);
  return change;
}

/**
 * Asserts the invariants of a change before it is written. Kafka or an earlier release may have left `before` in any
 * state, so only what the change introduces is checked.
 */
function assertSafe(record: ChangeDraft["data"], before: PartitionImage, target: PartitionTarget): void {
  const check = (holds: boolean, invariant: string) =>
    assert(holds, () => `${invariant}: ${JSON.stringify({ record, before })}`);
  const replicas: readonly number[] = record.replicas ?? before.replicas;
  const isr: readonly number[] = record.isr ?? before.isr;
  const inSync = target.isr ?? before.isr;
  const inherited: readonly number[] = without(before.isr, before.replicas);
  check(
    (record.isr ?? []).every((id) => replicas.includes(id) || inherited.includes(id)),
    "the ISR is a subset of the replicas",
  );
  check(
    (record.eligibleLeaderReplicas ?? []).every((id) => replicas.includes(id) && !isr.includes(id)),
    "an eligible leader is a replica outside the ISR",
  );
  const hasDuplicates = (ids: readonly number[]) => new Set(ids).size < ids.length;
  check(
    !hasDuplicates(replicas) || hasDuplicates(before.replicas),
    "a broker has one replica of a partition",
  );
  const leader = (record.leader ?? before.leader) as NodeId;
  if (leader !== before.leader && leader !== NO_NODE) {
    check(replicas.includes(leader) && isr.includes(leader), "a new leader is a replica in the ISR");
    const isEligible = [inSync, before.isr, before.elr, before.lastKnownElr].some((ids) =>
      ids.includes(leader)
    );
    check(isEligible || target.election === "unclean", "a clean election chooses an eligible replica");
  }
  if (replicas.length < (target.replicas ?? before.replicas).length) {
    const added = (target.adding ?? before.addingReplicas).filter((id) => replicas.includes(id));
    check(added.every((id) => inSync.includes(id)), "a reassignment ends with its new replicas in sync");
  }
}

class PartitionChange {
  readonly #before: PartitionImage;
  readonly #target: PartitionTarget;
  readonly #context: ChangeContext;
  #isr: readonly NodeId[];
  #replicas: readonly NodeId[];
  #adding: readonly NodeId[];
  #removing: readonly NodeId[];
  #elr: readonly NodeId[];

  constructor(before: PartitionImage, target: PartitionTarget, context: ChangeContext) {
    this.#before = before;
    this.#target = target;
    this.#context = context;
    this.#isr = target.isr ?? before.isr;
    this.#replicas = target.replicas ?? before.replicas;
    this.#adding = target.adding ?? before.addingReplicas;
    this.#removing = target.removing ?? before.removingReplicas;
    this.#elr = context.isElrEnabled ? before.elr : [];
  }

  build(): ChangeDraft | null {
    const { topicId, partitionId } = this.#context;
    const record: ChangeFields = { topicId, partitionId };
    this.#completeReassignment();
    this.#trackElr();
    this.#elect(record);
    this.#setIsr(record);
    this.#bumpEpochOfChangedReplicas(record);
    this.#setElr(record);
    this.#setAssignment(record);
    if (this.#target.logStart) record.logStart = this.#target.logStart;
    if (this.#target.resetOffset) record.resetOffset = this.#target.resetOffset;
    const state = this.#target.leaderRecoveryState;
    if (state !== undefined && state !== this.#before.leaderRecoveryState) record.leaderRecoveryState = state;
    // The record always contains the topic id and the partition id, so it changes something only if it has more than
    // two fields.
    return Object.keys(record).length > 2 ? { type: "PartitionChangeRecord", data: record } : null;
  }

  /**
   * Completes a reassignment by removing the old replicas (KIP-455). Normally this waits until the added replicas are
   * in sync. If the reassignment lowers the replication factor, it waits until all remaining replicas are in sync.
   */
  #completeReassignment(): void {
    if (this.#adding.length === 0 && this.#removing.length === 0) return;
    const replicas = without(this.#replicas, this.#removing);
    const isr = without(this.#isr, this.#removing);
    const awaited = this.#adding.length < this.#removing.length ? replicas : this.#adding;
    if (replicas.length === 0 || isr.length === 0 || !awaited.every((id) => isr.includes(id))) return;
    this.#replicas = replicas;
    this.#isr = isr;
    this.#adding = [];
    this.#removing = [];
  }

  /**
   * Updates the eligible leader replicas (KIP-966). While the ISR is smaller than min.insync.replicas, no new records
   * are committed. So a replica that leaves the ISR during that time still has every acknowledged record, and may still
   * become the leader.
   */
  #trackElr(): void {
    if (!this.#context.isElrEnabled) return;
    if (this.#hasEnoughInSync) {
      this.#elr = [];
      return;
    }
    const unclean = this.#target.uncleanShutdown ?? [];
    const candidates = [...new Set([...this.#elr, ...this.#before.isr])].sort((a, b) => a - b);
    this.#elr = candidates.filter((id) =>
      this.#replicas.includes(id) && !this.#isr.includes(id) && !unclean.includes(id)
    );
  }

  #elect(record: ChangeFields): void {
    const { leader, isUnclean } = this.#chooseLeader();
    if (leader !== this.#before.leader || isUnclean) record.leader = leader;
    if (isUnclean) {
      // After an unclean election only the new leader is in sync. The other replicas may have records that it lacks,
      // and must truncate first.
      this.#isr = [leader];
      this.#elr = [];
      record.isr = this.#isr;
      if (this.#before.leaderRecoveryState !== RECOVERING) record.leaderRecoveryState = RECOVERING;
    } else if (leader !== NO_NODE && !this.#isr.includes(leader)) {
      this.#isr = [leader];
      // If an ISR with only the new leader satisfies min.insync.replicas, the leader can commit records that no other
      // replica has. In that case the list of eligible leader replicas is cleared.
      this.#elr = this.#hasEnoughInSync ? [] : without(this.#elr, [leader]);
    }
  }

  get #hasEnoughInSync(): boolean {
    return this.#isr.length >= Math.min(this.#context.minIsr, this.#replicas.length);
  }

  /**
   * Chooses a leader, preferring the current leader. The candidates are, in this order:
   * - The ISR.
   * - The eligible leader replicas (ELR), if the ISR is empty. They are not used while the ISR has a member, even one
   *   that cannot lead now, because that member has every record.
   * - The last known leader.
   * - Any replica that can lead, if the election is unclean.
   */
  #chooseLeader(): { readonly leader: NodeId; readonly isUnclean: boolean } {
    const { isAcceptableLeader } = this.#context;
    const election = this.#target.election ?? "online";
    // Cancelling a reassignment may remove the current leader's replica.
    const candidates = [this.#before.leader, ...this.#replicas].filter((id) =>
      this.#replicas.includes(id) && isAcceptableLeader(id)
    );
    const preferred = this.#replicas[0]!;
    if (election === "preferred" && this.#isr.includes(preferred) && isAcceptableLeader(preferred)) {
      return { leader: preferred, isUnclean: false };
    }
    const clean = candidates.find((id) => (this.#isr.length > 0 ? this.#isr : this.#elr).includes(id));
    if (clean !== undefined) return { leader: clean, isUnclean: false };
    const lastKnown = this.#lastKnownLeader();
    if (lastKnown !== undefined) return { leader: lastKnown, isUnclean: true };
    const any = election === "unclean" ? candidates[0] : undefined;
    return any === undefined ? { leader: NO_NODE, isUnclean: false } : { leader: any, isUnclean: true };
  }

  /**
   * Returns the last known leader as a candidate for the election. Returns undefined unless the ISR and the ELR are
   * both empty and that broker may lead. With both sets empty, no replica is certain to have all records, and the last
   * leader is the best choice (KIP-966).
   *
   * If the last leader restarted with an older copy of its directory, such as a backup, `lastKnownElr` names all
   * replicas, and the election waits for all of them. The new leader then copies what the others have beyond its log.
   */
  #lastKnownLeader(): NodeId | undefined {
    const awaited = this.#before.lastKnownElr.filter((id) => this.#replicas.includes(id));
    if (!this.#context.isElrEnabled) return undefined;
    const nobodyElse = this.#isr.length === 0 && this.#elr.length === 0;
    return nobodyElse && awaited.every(this.#context.isAcceptableLeader) ? awaited[0] : undefined;
  }

  #setIsr(record: ChangeFields): void {
    // If eligible leader replicas (ELR) are disabled, the ISR never becomes empty. The last in-sync replica stays in
    // the ISR, so that it can become the leader again.
    if (this.#isr.length === 0 && !this.#context.isElrEnabled) return;
    if (!isSameList(this.#isr, this.#before.isr)) record.isr = this.#isr;
  }

  /**
   * Bumps the leader epoch in these cases:
   * - A replica was removed. The new epoch makes the leader and the clients notice the removal (KIP-455).
   * - The ISR shrank, and the metadata version is below 3.6.
   * - A replica's log was lost. The new epoch makes the leader forget how far that replica had fetched.
   */
  #bumpEpochOfChangedReplicas(record: ChangeFields): void {
    if (record.leader !== undefined) return;
    const { directories } = this.#target;
    const lostLog = directories?.some((id, at) =>
      id === LOST_DIRECTORY && this.#before.directories[at] !== LOST_DIRECTORY
    );
    const lostReplica = !this.#before.replicas.every((id) => this.#replicas.includes(id));
    const lostIsr = this.#context.metadataVersion < MetadataVersion.V3_6_IV0 &&
      record.isr !== undefined && !this.#before.isr.every((id) => this.#isr.includes(id));
    if (lostReplica || lostIsr || lostLog === true) record.leader = this.#before.leader;
  }

  #setElr(record: ChangeFields): void {
    const before = this.#before;
    if (!isSameList(this.#elr, before.elr)) record.eligibleLeaderReplicas = this.#elr;
    const lastKnown = this.#lastKnownElr(record);
    if (!isSameList(lastKnown, before.lastKnownElr)) record.lastKnownElr = lastKnown;
  }

  /**
   * Returns the new value of `lastKnownElr`, which names the replica to elect when the ISR and the ELR are both empty.
   *
   * The list is empty while the partition has a leader. When the ISR becomes empty, the list gets one entry:
   * - the previous leader, if the partition had a leader,
   * - otherwise the last in-sync replica.
   *
   * If that replica restarts with an older copy of its directory (`restoredReplica`), all other replicas are appended.
   *
   * In the second case Kafka leaves the list empty. So after a power loss on all machines, Kafka needs an administrator
   * to bring the partition back.
   */
  #lastKnownElr(record: ChangeFields): readonly NodeId[] {
    const before = this.#before;
    if (!this.#context.isElrEnabled || (record.leader ?? before.leader) !== NO_NODE) return [];
    const last = before.leader === NO_NODE ? before.isr[0] : before.leader;
    const known = record.isr?.length === 0 && last !== undefined ? [last] : before.lastKnownElr;
    const { restoredReplica } = this.#target;
    return restoredReplica !== undefined && known[0] === restoredReplica
      ? [restoredReplica, ...without(this.#replicas, [restoredReplica])]
      : known;
  }

  #setAssignment(record: ChangeFields): void {
    const before = this.#before;
    if (!isSameList(this.#adding, before.addingReplicas)) record.addingReplicas = this.#adding;
    if (!isSameList(this.#removing, before.removingReplicas)) record.removingReplicas = this.#removing;
    const isMoved = !isSameList(this.#replicas, before.replicas);
    if (isMoved) record.replicas = this.#replicas;
    if (this.#context.metadataVersion < MetadataVersion.V3_7_IV2) return;
    const now = this.#target.directories ?? before.directories;
    if (!isMoved && now.every((id, index) => id === before.directories[index])) return;
    const known = new Map(before.replicas.map((id, index) => [id, now[index]]));
    record.directories = this.#replicas.map((id) => known.get(id) ?? this.#context.directoryFor(id));
  }
}

function without(list: readonly NodeId[], gone: readonly NodeId[]): readonly NodeId[] {
  return gone.length === 0 ? list : list.filter((id) => !gone.includes(id));
}

// Reassigns the replicas of a partition (KIP-455). The partition first has both the old and the new replicas, and then
// only the new ones. The code has no side effects.

export function isReassigning(partition: PartitionImage): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/**
 * Builds the change that starts a reassignment to `replicas`, and cancels any running reassignment.
 *
 * Cancelling drops the replicas that the old reassignment added, except those in the ISR, the ELR or the last known
 * ELR. Such a replica may be the only one with all records, so it stays until the new replicas are in sync.
 */
export function startReassignment(partition: PartitionImage, replicas: readonly NodeId[]): PartitionTarget {
  const { addingReplicas, isr, elr, lastKnownElr } = partition;
  const holders = [...isr, ...elr, ...lastKnownElr];
  const original = partition.replicas.filter((id) => !addingReplicas.includes(id) || holders.includes(id));
  const removing = original.filter((id) => !replicas.includes(id));
  const adding = replicas.filter((id) => !original.includes(id));
  const merged = [...replicas, ...removing];
  return { replicas: merged, adding, removing, isr: isr.filter((id) => merged.includes(id)) };
}

/** The change that cancels a reassignment: the added replicas are removed. */
export function cancelReassignment(partition: PartitionImage): PartitionTarget {
  const replicas = partition.replicas.filter((id) => !partition.addingReplicas.includes(id));
  return { replicas, adding: [], removing: [], isr: partition.isr.filter((id) => replicas.includes(id)) };
}
