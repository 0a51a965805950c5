/**
 * What the messages of Sluice have beyond Kafka's definitions. Kafka's nodes and clients skip the fields, because their
 * tags are unknown to them (KIP-482), and numbers are the same bytes whatever type they get here.
 */

/** Numbers of 64 bits that clients choose freely and read again, so that every digit counts. */
export const exactIntegers: readonly string[] = [
  "ConsumerGroupMetadataValue.metadataHash",
  "DescribeProducersResponse.producerId",
  "FetchResponse.producerId",
  "LegacyOffsetCommitValue.offset",
  "ListOffsetsRequest.timestamp",
  "ListOffsetsResponse.timestamp",
  "OffsetCommitRequest.committedOffset",
  "OffsetCommitValue.offset",
  "OffsetFetchResponse.committedOffset",
  "ShareGroupMetadataValue.metadataHash",
  "StreamsGroupMetadataValue.metadataHash",
  "TxnOffsetCommitRequest.committedOffset",
  "TxnOffsetCommitRequest.producerId",
  "WriteTxnMarkersRequest.producerId",
  "WriteTxnMarkersResponse.producerId",
];

const fullLogDirs = "/** Our own: directories whose disk is nearly full. */";
const machine = "/** Our own: the machine of the broker; empty when unknown. */";

/** The short form of a share partition's state. */
const checkpoint = [
  "/** Our own: the ranges list unfinished records instead of finished ones (coordinator/share/types.ts). */",
  'checkpoint: struct("0+", {',
  '  endOffset: int64("0+"),',
  '  dueMs: int64("0+"),',
  '  dueOffset: int64("0+"),',
  '}, { nullable: "0+", default: null, tag: OWN_TAGS }),',
];
const reason = [
  "/** Our own: why the worker releases or rejects these records, for their dead letters. */",
  'reason: string("0+", { nullable: "0+", default: null, tag: OWN_TAGS }),',
];

/** The fields that only nodes of Sluice know, by the path of the structure that they end. */
export const ownFields: Readonly<Record<string, readonly string[]>> = {
  "ShareFetchRequest.topics.partitions.acknowledgementBatches": reason,
  "ShareAcknowledgeRequest.topics.partitions.acknowledgementBatches": reason,
  "ReadShareGroupStateResponse.results.partitions": checkpoint,
  "WriteShareGroupStateRequest.topics.partitions": checkpoint,
  ShareSnapshotValue: checkpoint,
  FetchRequest: [
    "/** Our own: a node that follows the metadata also requests the keys of gossip. */",
    'wantsGossipKeys: bool("12+", { default: false, tag: OWN_TAGS }),',
    "/** Our own: a damaged replica requests batches of one partition from any replica, up to the log end offset. */",
    'isRepair: bool("12+", { default: false, tag: OWN_TAGS + 1 }),',
  ],
  FetchResponse: [
    "/** Our own: the first key signs; all are accepted. */",
    'gossipKeys: arrayOf(bytes, "12+", { optional: true, tag: OWN_TAGS }),',
    "/** Our own, for a repair: the log end offset of the replica; -1 in other responses. */",
    'logEndOffset: int64("12+", { default: -1, tag: OWN_TAGS + 1 }),',
    "/** The end of the missing records at the fetch offset; -1 when they are not missing. */",
    'missingTo: int64("12+", { default: -1, tag: OWN_TAGS + 2 }),',
    "/** The leader epochs of its log. */",
    'epochs: array("12+", {',
    '  epoch: int32("12+"),',
    '  startOffset: int64("12+"),',
    '}, { nullable: "12+", default: null, tag: OWN_TAGS + 3 }),',
  ],
  AlterReplicaLogDirsRequest: [
    "/** Our own: an operator accepts the loss of the records that these replicas lack. */",
    'acceptedLosses: array("2+", {',
    '  name: string("2+"),',
    '  partitions: arrayOf(int32, "2+"),',
    "}, { optional: true, tag: OWN_TAGS }),",
  ],
  DescribeLogDirsRequest: [
    "/** Our own: requests details about the storage of replicas. */",
    'storage: bool("2+", { tag: OWN_TAGS }),',
    "/** Requests the stray folders of each directory. */",
    'strays: bool("2+", { tag: OWN_TAGS + 9 }),',
  ],
  "DescribeLogDirsResponse.results.topics.partitions": [
    'segmentCount: int32("2+", { tag: OWN_TAGS, default: -1 }),',
    'logStartOffset: int64("2+", { tag: OWN_TAGS + 1, default: -1 }),',
    'logEndOffset: int64("2+", { tag: OWN_TAGS + 2, default: -1 }),',
    "/** The compacted part and the rest; -1 without compaction. */",
    'cleanBytes: int64("2+", { tag: OWN_TAGS + 3, default: -1 }),',
    'dirtyBytes: int64("2+", { tag: OWN_TAGS + 4, default: -1 }),',
    "/** The recent traffic in both directions. */",
    'bytesPerSecond: int64("2+", { tag: OWN_TAGS + 5, default: -1 }),',
    "/** In remote storage, and not there yet; -1 without it. */",
    'remoteSize: int64("2+", { tag: OWN_TAGS + 6, default: -1 }),',
    'remoteCopyLag: int64("2+", { tag: OWN_TAGS + 7, default: -1 }),',
    "/** Why remote storage fails; empty when it does not. */",
    'remoteFailure: string("2+", { default: "", tag: OWN_TAGS + 8 }),',
    "/** The offsets that the replica lacks: they wait for a repair, or no copy exists. */",
    'damage: array("2+", {',
    '  startOffset: int64("2+"),',
    '  endOffset: int64("2+"),',
    '  isLost: bool("2+"),',
    "}, { optional: true, tag: OWN_TAGS + 9 }),",
  ],
  "DescribeLogDirsResponse.results": [
    "/** Our own: a sync of the disk takes longer than log.dir.slow.ms. */",
    'isSlow: bool("2+", { tag: OWN_TAGS }),',
    "/** On request: the folders with logs that no partition uses. */",
    'strays: arrayOf(string, "2+", { optional: true, tag: OWN_TAGS + 9 }),',
  ],
  DescribeLogDirsResponse: [
    "/** Our own: the broker's clock in Unix milliseconds, when `storage` is requested; otherwise 0. */",
    'clockMs: int64("2+", { tag: OWN_TAGS }),',
  ],
  "DescribeQuorumResponse.replicaState": [
    "/** Our own: it was removed from the cluster, and joins again only on command. */",
    'isRemoved: bool("0+", { tag: OWN_TAGS }),',
  ],
  DescribeClusterRequest: [
    "/** Our own: requests which brokers share a machine. */",
    'machines: bool("2+", { tag: OWN_TAGS }),',
  ],
  "DescribeClusterResponse.brokers": [
    "/** Our own: brokers with the same value run on one machine; empty when unknown or not requested. */",
    'machine: string("2+", { default: "", tag: OWN_TAGS }),',
  ],
  BrokerRegistrationRequest: [
    machine,
    'machine: string("0+", { default: "", tag: OWN_TAGS }),',
    "/** Our own: it is new or was told to join, so it may join although its id was removed. */",
    'joins: bool("0+", { tag: OWN_TAGS + 1 }),',
  ],
  BrokerHeartbeatRequest: [
    "/** Our own: directories on nearly full disks: other brokers should lead their partitions. */",
    'fullLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS }),',
    "/** Directories on slow disks: other brokers should lead their partitions. */",
    'slowLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS + 1 }),',
    "/** The partitions that the broker leads, on request. */",
    'loads: array("0+", {',
    '  topicId: uuid("0+"),',
    '  partitions: array("0+", {',
    '    partitionIndex: int32("0+"),',
    '    sizeBytes: int64("0+"),',
    "    /** The leader's traffic in both directions. */",
    '    bytesPerSecond: int64("0+"),',
    "  }),",
    '}, { nullable: "0+", default: null, tag: OWN_TAGS + 2 }),',
    "/** The terms of remote storage that the broker knows and the metadata lack; null when it has no store. */",
    'storeTerms: arrayOf(string, "0+", { nullable: "0+", default: null, tag: OWN_TAGS + 7 }),',
  ],
  BrokerHeartbeatResponse: [
    "/** Our own: requests the loads in the next heartbeat. */",
    'tellLoads: bool("0+", { tag: OWN_TAGS }),',
  ],
  UnregisterBrokerRequest: [
    "/** Our own: the node, which may be only a controller, joins again only on command. */",
    'staysOut: bool("0+", { tag: OWN_TAGS }),',
  ],
  ControllerRegistrationRequest: [
    "/** Our own: as in BrokerRegistration. */",
    'joins: bool("0+", { tag: OWN_TAGS }),',
  ],
  RegisterBrokerRecord: [
    fullLogDirs,
    'fullLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS }),',
    "/** Our own: the epoch whose records this process had, until it knows its own epoch. */",
    'inheritedEpoch: int64("0+", { default: -1, tag: OWN_TAGS + 1 }),',
    machine,
    'machine: string("0+", { default: "", tag: OWN_TAGS + 2 }),',
  ],
  BrokerRegistrationChangeRecord: [
    fullLogDirs,
    'fullLogDirs: arrayOf(uuid, "0+", { nullable: "0+", default: null, tag: OWN_TAGS }),',
  ],
};
