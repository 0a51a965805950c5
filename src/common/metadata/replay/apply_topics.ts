/**
 * Applies records about topics and partitions, for `MetadataDelta`. Changes are collected in copies of the affected
 * topics, so the base image stays unchanged. A record that contradicts the image throws.
 */

import { assert } from "../../core/assert.ts";
import type { LeaderEpoch, NodeId, Uuid } from "../../core/ids.ts";
import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import type { TopicChange } from "../change.ts";
import type { LeaderRecoveryState, PartitionImage, TopicImage, TopicsImage } from "../image.ts";
import type { PartitionChangeRecord, PartitionRecord, TopicRecord } from "../records.ts";

/** The value of `leader` in a PartitionChangeRecord that means "the leader is unchanged". */
const NO_LEADER_CHANGE = -2;

/** A topic whose partitions may be changed in place. */
interface TopicDraft {
  readonly id: Uuid;
  readonly name: string;
  readonly before: TopicImage | null;
  readonly partitions: PartitionImage[];
  readonly changed: Set<number>;
  removed: boolean;
}

export class TopicsDelta {
  readonly #base: TopicsImage;
  readonly #drafts = new Map<Uuid, TopicDraft>();
  /** The ids of the topics that this delta has created, by name. They are not in the base image yet. */
  readonly #created = new Map<string, Uuid>();

  constructor(base: TopicsImage) {
    this.#base = base;
  }

  createTopic(record: TopicRecord): void {
    const { topicId: id, name } = record;
    const other = this.#base.byName.get(name);
    assert(!this.#created.has(name), `topic ${name} is created twice`);
    assert(other === undefined || this.#drafts.get(other.id)?.removed, `topic ${name} is created but exists`);
    this.#created.set(name, id);
    this.#drafts.set(id, { id, name, before: null, partitions: [], changed: new Set(), removed: false });
  }

  setPartition(record: PartitionRecord): void {
    const topic = this.#draft(record.topicId);
    const index = record.partitionId;
    assert(
      index >= 0 && index <= topic.partitions.length,
      `partition ${index} of topic ${topic.name} leaves a gap: it has ${topic.partitions.length}`,
    );
    topic.partitions[index] = partitionFromRecord(record);
    topic.changed.add(index);
  }

  changePartition(record: PartitionChangeRecord): void {
    const topic = this.#draft(record.topicId);
    const partition = topic.partitions[record.partitionId];
    assert(
      partition !== undefined,
      `partition ${record.partitionId} of topic ${topic.name} changes but is not there`,
    );
    const changed = changePartition(partition, record);
    assert(changed.partitionEpoch > partition.partitionEpoch, "a change raises the partition epoch");
    assert(
      changed.leader === partition.leader || changed.leaderEpoch > partition.leaderEpoch,
      "a new leader has a higher leader epoch",
    );
    topic.partitions[record.partitionId] = changed;
    topic.changed.add(record.partitionId);
  }

  /** Removes a topic and returns its name. */
  removeTopic(id: Uuid): string {
    const topic = this.#draft(id);
    topic.removed = true;
    this.#created.delete(topic.name);
    return topic.name;
  }

  /**
   * Clears the eligible leader replicas of the topic `name`, or of all topics if `name` is "". This is needed when
   * `min.insync.replicas` changes (KIP-966).
   */
  clearElr(name: string): void {
    if (name === "") {
      const ids = new Set([...this.#base.byId.keys(), ...this.#created.values()]);
      for (const id of ids) if (this.#drafts.get(id)?.removed !== true) clearElrOf(this.#draft(id));
      return;
    }
    const id = this.#created.get(name) ?? this.#base.byName.get(name)?.id;
    assert(id !== undefined, `ClearElrRecord names topic ${name}, which does not exist`);
    clearElrOf(this.#draft(id));
  }

  apply(): { readonly image: TopicsImage; readonly changes: ReadonlyMap<Uuid, TopicChange> } {
    const changes = new Map<Uuid, TopicChange>();
    // Returns the base object itself if no topic changed, which is the usual case. Images can then be compared by
    // identity.
    if (this.#drafts.size === 0) return { image: this.#base, changes };
    const byName = this.#base.byName.edit();
    const byId = this.#base.byId.edit();
    // Applies removals first, because a new topic may have the name of a removed one.
    for (const { id, name, before, removed } of this.#drafts.values()) {
      if (!removed || before === null) continue;
      byName.delete(name);
      byId.delete(id);
      changes.set(id, { id, name, before, after: null, partitions: [...before.partitions.keys()] });
    }
    for (const { id, name, before, partitions, changed, removed } of this.#drafts.values()) {
      if (removed || (before !== null && changed.size === 0)) continue;
      const after: TopicImage = { id, name, partitions };
      byName.set(name, after);
      byId.set(id, after);
      changes.set(id, { id, name, before, after, partitions: [...changed].sort((a, b) => a - b) });
    }
    return { image: { byName: byName.build(), byId: byId.build() }, changes };
  }

  #draft(id: Uuid): TopicDraft {
    let draft = this.#drafts.get(id);
    if (draft === undefined) {
      const before = this.#base.byId.get(id);
      assert(before !== undefined, `a record names topic ${id}, which does not exist`);
      const partitions = before.partitions.slice();
      draft = { id, name: before.name, before, partitions, changed: new Set(), removed: false };
      this.#drafts.set(id, draft);
    }
    assert(!draft.removed, `a record names topic ${id}, which was removed`);
    return draft;
  }
}

function partitionFromRecord(record: PartitionRecord): PartitionImage {
  const replicas = record.replicas as NodeId[];
  return {
    replicas,
    directories: directoriesOf(record.directories, replicas.length),
    isr: record.isr as NodeId[],
    removingReplicas: record.removingReplicas as NodeId[],
    addingReplicas: record.addingReplicas as NodeId[],
    elr: (record.eligibleLeaderReplicas ?? []) as NodeId[],
    lastKnownElr: (record.lastKnownElr ?? []) as NodeId[],
    leader: record.leader as NodeId,
    leaderRecoveryState: record.leaderRecoveryState as LeaderRecoveryState,
    leaderEpoch: record.leaderEpoch as LeaderEpoch,
    partitionEpoch: record.partitionEpoch,
    ...record.logStart !== null && { logStart: record.logStart },
    ...record.resetOffset > 0 && { resetOffset: record.resetOffset },
  };
}

/**
 * Applies a change record to a partition. A null field keeps its old value. If the record sets a leader, a new leader
 * epoch starts, even if the leader is the same.
 */
export function changePartition(before: PartitionImage, record: PartitionChangeRecord): PartitionImage {
  const replicas = (record.replicas ?? before.replicas) as readonly NodeId[];
  const keepsLeader = record.leader === NO_LEADER_CHANGE;
  const logStart = record.logStart ?? before.logStart;
  const resetOffset = record.resetOffset || before.resetOffset;
  return {
    replicas,
    directories: record.directories !== null && record.directories.length > 0
      ? directoriesOf(record.directories, replicas.length)
      : directoriesOf(before.directories, replicas.length),
    isr: (record.isr ?? before.isr) as readonly NodeId[],
    removingReplicas: (record.removingReplicas ?? before.removingReplicas) as readonly NodeId[],
    addingReplicas: (record.addingReplicas ?? before.addingReplicas) as readonly NodeId[],
    elr: (record.eligibleLeaderReplicas ?? before.elr) as readonly NodeId[],
    lastKnownElr: (record.lastKnownElr ?? before.lastKnownElr) as readonly NodeId[],
    leader: keepsLeader ? before.leader : record.leader as NodeId,
    leaderRecoveryState: record.leaderRecoveryState === -1
      ? before.leaderRecoveryState
      : record.leaderRecoveryState as LeaderRecoveryState,
    leaderEpoch: keepsLeader ? before.leaderEpoch : before.leaderEpoch + 1 as LeaderEpoch,
    partitionEpoch: before.partitionEpoch + 1,
    ...logStart !== undefined && { logStart },
    ...resetOffset !== undefined && { resetOffset },
  };
}

/** Returns one directory id per replica. Missing ids are filled with the zero id, which means "migrating". */
function directoriesOf(directories: readonly Uuid[], replicas: number): readonly Uuid[] {
  if (directories.length === replicas) return directories;
  return Array.from({ length: replicas }, (_, index) => directories[index] ?? ZERO_UUID);
}

function clearElrOf(topic: TopicDraft): void {
  topic.partitions.forEach((partition, index) => {
    if (partition.elr.length === 0 && partition.lastKnownElr.length === 0) return;
    topic.partitions[index] = {
      ...partition,
      elr: [],
      lastKnownElr: [],
      partitionEpoch: partition.partitionEpoch + 1,
    };
    topic.changed.add(index);
  });
}
