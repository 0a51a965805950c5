/**
 * The cluster metadata at one offset of the metadata log. An image is immutable, so brokers and controllers can read
 * and keep it without locks. A delta (delta.ts) creates the next image, which shares all unchanged parts with the
 * previous one.
 */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import { type LeaderEpoch, NO_EPOCH, NO_NODE, type NodeId, type Offset, type Uuid } from "../core/ids.ts";
import { type FeatureRange, METADATA_VERSION, MetadataVersion } from "./features.ts";
import { PersistentMap } from "./persistent_map.ts";
import type {
  AccessControlEntryRecord,
  DelegationTokenRecord,
  UserScramCredentialRecord,
} from "./records.ts";

/**
 * An address on which a broker or controller listens. `securityProtocol` is Kafka's id: 0 is PLAINTEXT and 1 is SSL; 2
 * and 3 are the same with SASL.
 */
export interface EndpointImage {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly securityProtocol: number;
}

/** A registered broker (KIP-631). */
export interface BrokerImage {
  readonly id: NodeId;
  /**
   * The broker epoch. It is the offset of the broker's registration record in the metadata log. Every registration
   * writes a new record, and therefore gets a new epoch.
   */
  readonly epoch: number;
  /** A random id of the broker's process. */
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  /** A fenced broker leads no partitions and is hidden from clients. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  /** The ids of the broker's online log directories, sorted (KIP-858). */
  readonly logDirs: readonly Uuid[];
  /** Directories that get no new replicas (KIP-1066). */
  readonly cordonedLogDirs: readonly Uuid[];
  /**
   * The directories whose disk is nearly full. The controller avoids making a replica in such a directory the leader or
   * an ISR member, unless no other replica is available.
   */
  readonly fullLogDirs: readonly Uuid[];
  /**
   * The epoch of the broker's previous process. It is set if the current process proved at registration that no records
   * were lost in the restart. It is -1 otherwise, and after the broker is unfenced.
   *
   * The field is needed if the current process exits before it learns its own epoch. The next process then reports the
   * older epoch as its previous epoch, and the controller can still recognize that epoch.
   */
  readonly inheritedEpoch: number;
  /**
   * Identifies the machine. All brokers on one machine have the same value, whatever their addresses; empty if unknown.
   */
  readonly machine: string;
}

/** A registered controller (KIP-919). */
export interface ControllerImage {
  readonly id: NodeId;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: ReadonlyMap<string, FeatureRange>;
}

/**
 * 0 means that the leader's log is complete. 1 means that the log may lack acknowledged records, because the leader
 * came from an unclean election (KIP-704).
 */
export type LeaderRecoveryState = 0 | 1;

export interface PartitionImage {
  /** Broker ids in the order of preference: the first is the preferred leader. */
  readonly replicas: readonly NodeId[];
  /** The log directory of each replica, at the same index (KIP-858). */
  readonly directories: readonly Uuid[];
  readonly isr: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  /**
   * The eligible leader replicas (KIP-966). They are no longer in sync, but they have all records up to the high
   * watermark.
   */
  readonly elr: readonly NodeId[];
  /**
   * The last known leader, recorded when the ISR becomes empty; elected if no replica is eligible (KIP-966). If that
   * leader has restarted with an older copy of its directory, the other replicas follow it in the list.
   */
  readonly lastKnownElr: readonly NodeId[];
  /** The id of the leader; -1 if there is none. */
  readonly leader: NodeId;
  readonly leaderRecoveryState: LeaderRecoveryState;
  readonly leaderEpoch: LeaderEpoch;
  /** Increases with every change of the partition's metadata. */
  readonly partitionEpoch: number;
  /** The start of the log, as a leader has reported it last. */
  readonly logStart?: LogStart;
  /** The offset below which the last reset of a test cluster has removed all records. */
  readonly resetOffset?: number;
}

export interface LogStart {
  readonly offset: number;
  /** The leader epoch at that offset. No deleted record has a later one. */
  readonly leaderEpoch: number;
}

export interface TopicImage {
  readonly id: Uuid;
  readonly name: string;
  /** The partitions, indexed by partition number. */
  readonly partitions: readonly PartitionImage[];
}

export interface TopicsImage {
  readonly byName: PersistentMap<string, TopicImage>;
  readonly byId: PersistentMap<Uuid, TopicImage>;
}

export interface ConfigResource {
  /** One of {@link ConfigResourceType}. */
  readonly type: number;
  /** The resource's name. For the type BROKER, an empty name means the defaults for all brokers. */
  readonly name: string;
}

/** The key of a resource in {@link MetadataImage.configs}. */
export type ConfigResourceKey = string;

export function configResourceKey(type: number, name: string): ConfigResourceKey {
  return `${type}:${name}`;
}

export function parseConfigResourceKey(key: ConfigResourceKey): ConfigResource {
  const colon = key.indexOf(":");
  return { type: Number(key.slice(0, colon)), name: key.slice(colon + 1) };
}

/** One client quota entity, such as user "alice" with any client id, and its limits. */
export interface ClientQuotaImage {
  /** The parts of the entity, sorted by type. A null name means the default entity of that type. */
  readonly entity: readonly { readonly entityType: string; readonly entityName: string | null }[];
  readonly limits: ReadonlyMap<string, number>;
}

/** Returns the key of `entity` in {@link MetadataImage.clientQuotas}. The entity's parts must be sorted by type. */
export function quotaKey(entity: ClientQuotaImage["entity"]): string {
  return JSON.stringify(entity.map((part) => [part.entityType, part.entityName]));
}

/**
 * Returns the key of a credential in {@link MetadataImage.scramCredentials}. A user may have one credential per
 * mechanism.
 */
export function scramKey(user: string, mechanism: number): string {
  return `${mechanism}:${user}`;
}

export interface MetadataImage {
  /** The cluster's id, from meta.properties; it is not in the log. */
  readonly clusterId: string;
  /** The offset of the last record in this image; -1 for none. */
  readonly offset: Offset;
  readonly epoch: LeaderEpoch;
  /** The timestamp of the last record's batch, in Unix milliseconds. */
  readonly timestampMs: number;
  /** Finalized feature levels (KIP-584). */
  readonly features: ReadonlyMap<string, number>;
  /** The registered brokers, in ascending order of id. */
  readonly brokers: ReadonlyMap<NodeId, BrokerImage>;
  /** The registered controllers, in ascending order of id. */
  readonly controllers: ReadonlyMap<NodeId, ControllerImage>;
  readonly topics: TopicsImage;
  /** The settings of each resource, by {@link configResourceKey}, without defaults. */
  readonly configs: PersistentMap<ConfigResourceKey, ReadonlyMap<string, string>>;
  /** The client quotas, keyed by {@link quotaKey}. */
  readonly clientQuotas: PersistentMap<string, ClientQuotaImage>;
  /** The first producer id that was never assigned. */
  readonly nextProducerId: number;
  readonly acls: PersistentMap<Uuid, AccessControlEntryRecord>;
  /** The SCRAM credentials, keyed by {@link scramKey}. */
  readonly scramCredentials: PersistentMap<string, UserScramCredentialRecord>;
  readonly delegationTokens: PersistentMap<string, DelegationTokenRecord>;
}

/** The image before the first record. */
export function emptyImage(clusterId: string): MetadataImage {
  return {
    clusterId,
    offset: -1 as Offset,
    epoch: NO_EPOCH,
    timestampMs: -1,
    features: new Map(),
    brokers: new Map(),
    controllers: new Map(),
    topics: { byName: PersistentMap.empty(), byId: PersistentMap.empty() },
    configs: PersistentMap.empty(),
    clientQuotas: PersistentMap.empty(),
    nextProducerId: 0,
    acls: PersistentMap.empty(),
    scramCredentials: PersistentMap.empty(),
    delegationTokens: PersistentMap.empty(),
  };
}

/** Returns the finalized metadata.version. If none is finalized yet, returns the oldest supported version. */
export function metadataVersionOf(image: MetadataImage): number {
  return image.features.get(METADATA_VERSION) ?? MetadataVersion.V3_3_IV3;
}

const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

/** The settings of a resource; empty when there are none. */
export function configsOf(image: MetadataImage, type: number, name: string): ReadonlyMap<string, string> {
  return image.configs.get(configResourceKey(type, name)) ?? NO_CONFIGS;
}

export function topicConfigs(image: MetadataImage, topic: string): ReadonlyMap<string, string> {
  return configsOf(image, ConfigResourceType.TOPIC, topic);
}

/** Returns the dynamic configs of one broker. Without `brokerId`, returns the dynamic defaults for all brokers. */
export function brokerConfigs(image: MetadataImage, brokerId?: number): ReadonlyMap<string, string> {
  return configsOf(image, ConfigResourceType.BROKER, brokerId === undefined ? "" : String(brokerId));
}

/** Whether a broker is registered and not fenced: it may lead and is visible to clients. */
export function isAlive(image: MetadataImage, id: NodeId): boolean {
  return id !== NO_NODE && image.brokers.get(id)?.fenced === false;
}

/** The ids of the brokers for which {@link isAlive} holds. */
export function aliveBrokerIds(image: MetadataImage): NodeId[] {
  return [...image.brokers.keys()].filter((id) => isAlive(image, id));
}

/** Lookups in a metadata image, for the layers that do not know the image's type. */
export function lookupsOf({ topics, configs }: MetadataImage) {
  return {
    topicName: (id: string) => topics.byId.get(id as Uuid)?.name,
    configs: (resourceType: number, name: string) => configs.get(configResourceKey(resourceType, name)),
  };
}
