/**
 * Applies metadata records to an image. A delta collects the changes of one batch, so that each changed part of the
 * image is copied only once. The result is the next image and the list of changes.
 *
 * The delta throws if a record contradicts the image, such as a change to an unknown topic. Continuing would spread
 * wrong metadata.
 */

import { ConfigResourceType } from "../../protocol/config_resources.ts";
import { assert, unreachable } from "../../core/assert.ts";
import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import { getOrCreate } from "../../core/collections/maps.ts";
import { DecodeError } from "../../core/errors.ts";
import { type LeaderEpoch, type NodeId, nodeId, type Offset, type Uuid } from "../../core/ids.ts";
import type { MetadataChange, TopicChange } from "../change.ts";
import { type FeatureRange, SUPPORTED_FEATURES } from "../features.ts";
import {
  type BrokerImage,
  type ConfigResource,
  type ConfigResourceKey,
  configResourceKey,
  type ControllerImage,
  type LeaderRecoveryState,
  type MetadataImage,
  parseConfigResourceKey,
  type PartitionImage,
  quotaKey,
  scramKey,
  type TopicImage,
  type TopicsImage,
} from "../image.ts";
import type { MetadataRecord, RecordOf } from "../record_codec.ts";
import type {
  ClientQuotaRecord,
  ConfigRecord,
  PartitionChangeRecord,
  PartitionRecord,
  RegisterBrokerRecord,
  RegisterControllerRecord,
  TopicRecord,
} from "../records.ts";

/** A record about the registration of a broker. */
type BrokerRecord = RecordOf<
  | "RegisterBrokerRecord"
  | "UnregisterBrokerRecord"
  | "BrokerRegistrationChangeRecord"
  | "FenceBrokerRecord"
  | "UnfenceBrokerRecord"
>;

/** Where a record is in the log. */
interface RecordPosition {
  readonly offset: Offset;
  readonly epoch: LeaderEpoch;
  readonly timestampMs: number;
}

/** The changes to one image. Use it once: replay records, then {@link apply}. */
export class MetadataDelta {
  readonly base: MetadataImage;
  readonly #topics: TopicsDelta;
  readonly #configs: ConfigsDelta;
  readonly #quotas;
  readonly #acls;
  readonly #scram;
  readonly #tokens;
  #features: Map<string, number> | null = null;
  #brokers: Map<NodeId, BrokerImage> | null = null;
  #controllers: Map<NodeId, ControllerImage> | null = null;
  #nextProducerId: number;
  readonly #changedBrokers = new Set<NodeId>();
  readonly #changedControllers = new Set<NodeId>();

  constructor(base: MetadataImage) {
    this.base = base;
    this.#topics = new TopicsDelta(base.topics);
    this.#configs = new ConfigsDelta(base.configs);
    this.#quotas = base.clientQuotas.edit();
    this.#acls = base.acls.edit();
    this.#scram = base.scramCredentials.edit();
    this.#tokens = base.delegationTokens.edit();
    this.#nextProducerId = base.nextProducerId;
  }

  replay(record: MetadataRecord): void {
    switch (record.type) {
      case "TopicRecord":
        return this.#topics.createTopic(record.data);
      case "PartitionRecord":
        return this.#topics.setPartition(record.data);
      case "PartitionChangeRecord":
        return this.#topics.changePartition(record.data);
      case "RemoveTopicRecord":
        return this.#configs.removeTopic(this.#topics.removeTopic(record.data.topicId));
      case "ClearElrRecord":
        return this.#topics.clearElr(record.data.topicName);
      case "ConfigRecord":
        return this.#configs.set(record.data);
      case "FeatureLevelRecord":
        return this.#setFeature(record.data.name, record.data.featureLevel);
      case "ClientQuotaRecord":
        return this.#setQuota(record.data);
      case "ProducerIdsRecord":
        this.#nextProducerId = record.data.nextProducerId;
        return;
      case "RegisterBrokerRecord":
      case "UnregisterBrokerRecord":
      case "BrokerRegistrationChangeRecord":
      case "FenceBrokerRecord":
      case "UnfenceBrokerRecord":
        return this.#replayBroker(record);
      case "RegisterControllerRecord":
        return this.#setController(nodeId(record.data.controllerId), controllerFromRecord(record.data));
      case "UnregisterControllerRecord":
        return this.#setController(nodeId(record.data.controllerId), null);
      case "AccessControlEntryRecord":
        return void this.#acls.set(record.data.id, record.data);
      case "RemoveAccessControlEntryRecord":
        return void this.#acls.delete(record.data.id);
      case "UserScramCredentialRecord":
        return void this.#scram.set(scramKey(record.data.name, record.data.mechanism), record.data);
      case "RemoveUserScramCredentialRecord":
        return void this.#scram.delete(scramKey(record.data.name, record.data.mechanism));
      case "DelegationTokenRecord":
        return void this.#tokens.set(record.data.tokenId, record.data);
      case "RemoveDelegationTokenRecord":
        return void this.#tokens.delete(record.data.tokenId);
      case "NoOpRecord":
      case "ZkMigrationStateRecord":
      // Transaction records change nothing here, because image_loader.ts handles them.
      case "BeginTransactionRecord":
      case "EndTransactionRecord":
      case "AbortTransactionRecord":
        return;
      default:
        return unreachable(record, "metadata record");
    }
  }

  /**
   * Returns the new image with all replayed records, and its difference from the base image. `last` is the log position
   * of the last record.
   */
  apply(last: RecordPosition): { readonly image: MetadataImage; readonly change: MetadataChange } {
    const { base } = this;
    const topics = this.#topics.apply();
    const configs = this.#configs.apply();
    const image: MetadataImage = {
      clusterId: base.clusterId,
      offset: last.offset,
      epoch: last.epoch,
      timestampMs: last.timestampMs,
      features: this.#features ?? base.features,
      brokers: this.#brokers === null ? base.brokers : sortedById(this.#brokers),
      controllers: this.#controllers === null ? base.controllers : sortedById(this.#controllers),
      topics: topics.image,
      configs: configs.image,
      clientQuotas: this.#quotas.build(),
      nextProducerId: this.#nextProducerId,
      acls: this.#acls.build(),
      scramCredentials: this.#scram.build(),
      delegationTokens: this.#tokens.build(),
    };
    const change: MetadataChange = {
      topics: topics.changes,
      configs: configs.changes,
      brokers: this.#changedBrokers,
      controllers: this.#changedControllers,
      features: this.#features !== null,
      clientQuotas: image.clientQuotas !== base.clientQuotas,
      producerIds: image.nextProducerId !== base.nextProducerId,
      security: image.acls !== base.acls || image.scramCredentials !== base.scramCredentials ||
        image.delegationTokens !== base.delegationTokens,
    };
    return { image, change };
  }

  /**
   * Sets a finalized feature level. Throws DecodeError for an unsupported level, because Sluice would misread the
   * records written at that level.
   */
  #setFeature(name: string, level: number): void {
    const max = SUPPORTED_FEATURES.get(name)?.max ?? 0;
    if (level > max) {
      throw new DecodeError(
        `the cluster uses ${name} level ${level}, but this version of Sluice supports only levels up to ` +
          `${max}; run a version of Sluice or Kafka that supports level ${level}`,
      );
    }
    this.#features ??= new Map(this.base.features);
    // Level 0 means that the feature is not finalized (KIP-1022), so its entry is removed.
    if (level === 0) this.#features.delete(name);
    else this.#features.set(name, level);
  }

  #setQuota(record: ClientQuotaRecord): void {
    const entity = [...record.entity].sort((a, b) => a.entityType < b.entityType ? -1 : 1);
    const key = quotaKey(entity);
    const limits = new Map(this.#quotas.get(key)?.limits);
    if (record.remove) limits.delete(record.key);
    else limits.set(record.key, record.value);
    if (limits.size === 0) this.#quotas.delete(key);
    else this.#quotas.set(key, { entity, limits });
  }

  #replayBroker(record: BrokerRecord): void {
    this.#brokers ??= new Map(this.base.brokers);
    const { brokerId, brokerEpoch: epoch } = "id" in record.data
      ? { brokerId: record.data.id, brokerEpoch: record.data.epoch }
      : record.data;
    const id = brokerId as NodeId;
    this.#changedBrokers.add(id);
    if (record.type === "RegisterBrokerRecord") {
      this.#brokers.set(id, brokerFromRecord(record.data));
      return;
    }
    const broker = this.#brokers.get(id);
    assert(broker !== undefined, `${record.type} names broker ${id}, which is not registered`);
    assert(
      broker.epoch === epoch,
      `${record.type} is for epoch ${epoch} of broker ${id}, which has ${broker.epoch}`,
    );
    if (record.type === "UnregisterBrokerRecord") this.#brokers.delete(id);
    else this.#brokers.set(id, applyBrokerChange(broker, record));
  }

  #setController(id: NodeId, controller: ControllerImage | null): void {
    this.#controllers ??= new Map(this.base.controllers);
    if (controller === null) this.#controllers.delete(id);
    else this.#controllers.set(id, controller);
    this.#changedControllers.add(id);
  }
}

function sortedById<V>(map: Map<NodeId, V>): ReadonlyMap<NodeId, V> {
  return new Map([...map].sort((a, b) => a[0] - b[0]));
}

// Applies records about topics and partitions, for `MetadataDelta`. Changes are collected in copies of the affected
// topics, so the base image stays unchanged. A record that contradicts the image throws.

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

class TopicsDelta {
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
    const hasLeftName = (draft?: TopicDraft) => draft !== undefined && (draft.removed || draft.name !== name);
    assert(
      other === undefined || hasLeftName(this.#drafts.get(other.id)),
      `topic ${name} is created but exists`,
    );
    this.#created.set(name, id);
    // An undeleted topic has its former id, which this delta may have removed.
    const before = this.#drafts.get(id)?.before ?? null;
    this.#drafts.set(id, { id, name, before, partitions: [], changed: new Set(), removed: false });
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
    for (const { id, name: lastName, before, partitions: last, removed } of this.#drafts.values()) {
      if (before === null || !removed && lastName === before.name) continue;
      const { name } = before;
      byName.delete(name);
      if (!removed) continue;
      byId.delete(id);
      changes.set(id, { id, name, before, after: null, last, partitions: [...before.partitions.keys()] });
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

// Applies records about the registrations of brokers and controllers (KIP-631, KIP-858, KIP-919, KIP-1066).

/** A metadata record that changes an existing broker registration. */
type BrokerChange = RecordOf<"BrokerRegistrationChangeRecord" | "FenceBrokerRecord" | "UnfenceBrokerRecord">;

function brokerFromRecord(record: RegisterBrokerRecord): BrokerImage {
  return {
    id: record.brokerId as NodeId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints,
    features: supportedFeatures(record.features),
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    logDirs: [...record.logDirs].sort(),
    cordonedLogDirs: record.cordonedLogDirs ?? [],
    fullLogDirs: record.fullLogDirs,
    inheritedEpoch: record.inheritedEpoch,
    machine: record.machine,
  };
}

function controllerFromRecord(record: RegisterControllerRecord): ControllerImage {
  return {
    id: record.controllerId as NodeId,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints,
    features: supportedFeatures(record.features),
  };
}

function supportedFeatures(
  features: RegisterBrokerRecord["features"],
): ReadonlyMap<string, FeatureRange> {
  return new Map(
    features.map((one) => [one.name, { min: one.minSupportedVersion, max: one.maxSupportedVersion }]),
  );
}

/**
 * Returns the broker's registration with `change` applied. In the flags of a change record, 1 means true, -1 false, and
 * 0 unchanged.
 */
function applyBrokerChange(broker: BrokerImage, change: BrokerChange): BrokerImage {
  switch (change.type) {
    case "FenceBrokerRecord":
      return { ...broker, fenced: true };
    case "UnfenceBrokerRecord":
      return { ...broker, fenced: false, inheritedEpoch: -1 };
    case "BrokerRegistrationChangeRecord": {
      const { fenced, inControlledShutdown, logDirs, cordonedLogDirs, fullLogDirs } = change.data;
      return {
        ...broker,
        fenced: fenced === 0 ? broker.fenced : fenced === 1,
        inControlledShutdown: inControlledShutdown === 0
          ? broker.inControlledShutdown
          : inControlledShutdown === 1,
        logDirs: logDirs.length === 0 ? broker.logDirs : [...logDirs].sort(),
        cordonedLogDirs: cordonedLogDirs ?? broker.cordonedLogDirs,
        fullLogDirs: fullLogDirs ?? broker.fullLogDirs,
        inheritedEpoch: fenced === -1 ? -1 : broker.inheritedEpoch,
      };
    }
  }
}

/** Applies ConfigRecords to the metadata. Each record sets or removes one config of one resource. */
class ConfigsDelta {
  readonly #base: MetadataImage["configs"];
  readonly #changed = new Map<ConfigResourceKey, Map<string, string>>();

  constructor(base: MetadataImage["configs"]) {
    this.#base = base;
  }

  /** Applies one ConfigRecord. A null value removes the setting, so that the default applies again. */
  set(record: ConfigRecord): void {
    const settings = this.#settings(configResourceKey(record.resourceType, record.resourceName));
    if (record.value === null) settings.delete(record.name);
    else settings.set(record.name, record.value);
  }

  /** Removes the settings of a deleted topic. */
  removeTopic(name: string): void {
    const key = configResourceKey(ConfigResourceType.TOPIC, name);
    if (this.#base.has(key) || this.#changed.has(key)) this.#settings(key).clear();
  }

  apply(): { readonly image: MetadataImage["configs"]; readonly changes: readonly ConfigResource[] } {
    if (this.#changed.size === 0) return { image: this.#base, changes: [] };
    const editor = this.#base.edit();
    for (const [key, settings] of this.#changed) {
      if (settings.size === 0) editor.delete(key);
      else editor.set(key, settings);
    }
    return { image: editor.build(), changes: [...this.#changed.keys()].map(parseConfigResourceKey) };
  }

  /** Returns the mutable settings of a resource. They are copied from the base image on first use. */
  #settings(key: ConfigResourceKey): Map<string, string> {
    return getOrCreate(this.#changed, key, () => new Map(this.#base.get(key)));
  }
}
