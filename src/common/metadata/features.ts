/**
 * The features of Kafka 4.4, and the feature levels that Sluice supports (KIP-584). The metadata log holds the
 * finalized level of each feature. The feature `metadata.version` decides which record versions are written to that
 * log.
 */

export interface FeatureRange {
  readonly min: number;
  readonly max: number;
}

export const METADATA_VERSION = "metadata.version";
export const KRAFT_VERSION = "kraft.version";
export const TRANSACTION_VERSION = "transaction.version";
const GROUP_VERSION = "group.version";
export const ELIGIBLE_LEADER_REPLICAS_VERSION = "eligible.leader.replicas.version";
export const SHARE_VERSION = "share.version";
export const STREAMS_VERSION = "streams.version";

/** The `metadata.version` levels that this program distinguishes: "<release>-IV<n>". */
export const MetadataVersion = {
  /** The oldest level that Kafka 4 supports. */
  V3_3_IV3: 7,
  /** KIP-866: RegisterBrokerRecord gains isMigratingZkBroker. */
  V3_4_IV0: 8,
  /** KIP-900: SCRAM. */
  V3_5_IV2: 11,
  /** KIP-903: a shrinking ISR no longer raises the leader epoch. */
  V3_6_IV0: 12,
  /** KIP-868: transactions of metadata records. */
  V3_6_IV1: 13,
  /** KIP-900: delegation tokens. */
  V3_6_IV2: 14,
  /** KIP-919: controllers register. */
  V3_7_IV0: 15,
  /** KIP-858: assignment of replicas to log directories. */
  V3_7_IV2: 17,
  /** KIP-966: eligible leader replicas. */
  V4_0_IV1: 23,
  /** KIP-1166: Fetch 18. */
  V4_1_IV1: 27,
  /** KIP-1066: cordoned log directories. */
  V4_3_IV0: 30,
  /** Ranges of addresses (CIDR) as the host of an ACL. */
  V4_4_IV1: 32,
  /** KIP-1312: controllers can be unregistered. This is the latest level of Kafka 4.4. */
  V4_4_IV2: 33,
} as const;

/** The highest supported `metadata.version`, which is also the level that a new cluster starts with. */
export const LATEST_METADATA_VERSION: number = MetadataVersion.V4_4_IV2;

/** The levels that this program supports, by feature. */
export const SUPPORTED_FEATURES: ReadonlyMap<string, FeatureRange> = new Map([
  [ELIGIBLE_LEADER_REPLICAS_VERSION, { min: 0, max: 1 }],
  [GROUP_VERSION, { min: 0, max: 1 }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [METADATA_VERSION, { min: MetadataVersion.V3_3_IV3, max: LATEST_METADATA_VERSION }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
]);

/**
 * The feature levels of a new cluster. The values and their order match what Kafka 4.4 writes when it formats storage.
 */
export const BOOTSTRAP_FEATURES: readonly (readonly [name: string, level: number])[] = [
  [METADATA_VERSION, LATEST_METADATA_VERSION],
  [ELIGIBLE_LEADER_REPLICAS_VERSION, 1],
  [GROUP_VERSION, 1],
  [SHARE_VERSION, 2],
  [STREAMS_VERSION, 1],
  [TRANSACTION_VERSION, 2],
];

/**
 * The `metadata.version` levels that changed the format of the metadata log. A downgrade must not cross any of them
 * (KIP-778).
 */
const FORMAT_CHANGES: readonly number[] = [7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33];

/** Returns true if downgrading `metadata.version` from `from` to `to` could lose metadata. */
export function isLossyDowngrade(from: number, to: number): boolean {
  return FORMAT_CHANGES.some((level) => level > to && level <= from);
}

/** The metadata.version that a feature level requires. In Kafka 4.4, only one feature has such a requirement. */
export function requiredMetadataVersion(feature: string, level: number): number {
  return feature === ELIGIBLE_LEADER_REPLICAS_VERSION && level >= 1 ? MetadataVersion.V4_0_IV1 : 0;
}
