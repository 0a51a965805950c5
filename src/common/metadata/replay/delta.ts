/**
 * Applies metadata records to an image. A delta collects the changes of one batch, so that each changed part of the
 * image is copied only once. The result is the next image and the list of changes.
 *
 * The delta throws if a record contradicts the image, such as a change to an unknown topic. Continuing would spread
 * wrong metadata.
 */

import { assert, unreachable } from "../../core/assert.ts";
import { DecodeError } from "../../core/errors.ts";
import { type LeaderEpoch, type NodeId, nodeId, type Offset } from "../../core/ids.ts";
import { applyBrokerChange, brokerFromRecord, controllerFromRecord } from "./apply_brokers.ts";
import { ConfigsDelta } from "./apply_configs.ts";
import { TopicsDelta } from "./apply_topics.ts";
import type { MetadataChange } from "../change.ts";
import { SUPPORTED_FEATURES } from "../features.ts";
import { type BrokerImage, type ControllerImage, type MetadataImage, quotaKey, scramKey } from "../image.ts";
import type { MetadataRecord, RecordOf } from "../record_codec.ts";
import type { ClientQuotaRecord } from "../records.ts";

/** A record about the registration of a broker. */
type BrokerRecord = RecordOf<
  | "RegisterBrokerRecord"
  | "UnregisterBrokerRecord"
  | "BrokerRegistrationChangeRecord"
  | "FenceBrokerRecord"
  | "UnfenceBrokerRecord"
>;

/** Where a record is in the log. */
export interface RecordPosition {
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
