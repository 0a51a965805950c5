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

/** Fields in which real clients send null, although Kafka's definitions do not allow it. */
export const toleratedNulls: readonly string[] = [
  // librdkafka 2.6 to 2.8, if it has nothing to report.
  "PushTelemetryRequest.metrics",
];

const fullLogDirs = "/** Sluice extension: the broker's log directories whose disk is nearly full. */";
const machine = "/** Sluice extension: an id of the machine that the broker runs on; empty if unknown. */";

/** The short form of a share partition's state. */
const checkpoint = [
  "/** Sluice extension: if set, state batches list only unfinished records (coordinator/share/types.ts). */",
  'checkpoint: struct("0+", {',
  '  endOffset: int64("0+"),',
  '  dueMs: int64("0+"),',
  '  dueOffset: int64("0+"),',
  '}, { nullable: "0+", default: null, tag: OWN_TAGS }),',
];
const epochs = [
  "/** Sluice extension: the latest leader epochs of the state's log (coordinator/share/shorter_log.ts). */",
  'epochs: array("0+", { epoch: int32("0+"), startOffset: int64("0+") }, { tag: OWN_TAGS + 1 }),',
];
const retryAt = [
  "/** Sluice extension: when a worker or an operator wants the next delivery, in Unix milliseconds; or -1. */",
  'retryAtMs: int64("0+", { default: -1, tag: OWN_TAGS }),',
];
const acknowledgement = [
  "/** Sluice extension: why the consumer releases or rejects these records; copied to dead letters. */",
  'reason: string("0+", { nullable: "0+", default: null, tag: OWN_TAGS }),',
  "/** For a release: the pause before the next delivery; -1 for the group's back-off. */",
  'retryAfterMs: int32("0+", { default: -1, tag: OWN_TAGS + 1 }),',
  "/** For a release: true if the consumer has not used the records, so that the delivery does not count. */",
  'isUnused: bool("0+", { tag: OWN_TAGS + 2 }),',
];
const storedEpoch = [
  "/** Sluice extension: the session epoch up to which the acknowledgements of earlier requests are stored. */",
  'storedEpoch: int32("0+", { tag: OWN_TAGS + 1 }),',
];

const logStart = [
  "/** Sluice extension: a leader's log start offset, and the leader epoch at that offset; null for no news. */",
  'logStart: struct("0+", {',
  '  offset: int64("0+"),',
  '  leaderEpoch: int32("0+"),',
  '}, { nullable: "0+", default: null, tag: OWN_TAGS }),',
];

/** The fields that only nodes of Sluice know, by the path of the structure that they end. */
export const ownFields: Readonly<Record<string, readonly string[]>> = {
  "ShareFetchRequest.topics.partitions.acknowledgementBatches": acknowledgement,
  "ShareAcknowledgeRequest.topics.partitions.acknowledgementBatches": acknowledgement,
  ShareFetchRequest: [
    "/** Sluice extension: asks for the own fields of the response. */",
    'isSluiceWorker: bool("0+", { tag: OWN_TAGS }),',
    "/** Sluice extension: the worker goes on with its locks at the next leader of a partition. */",
    'followsLocks: bool("0+", { tag: OWN_TAGS + 1 }),',
    "/** Sluice extension: asks for `storedEpoch` in a later response, once these acknowledgements are stored. */",
    'wantsStoredEpoch: bool("0+", { tag: OWN_TAGS + 2 }),',
  ],
  ShareFetchResponse: [
    "/** Sluice extension: true if the broker acts on `retryAfterMs` and `isUnused`. */",
    'knowsSluiceWorkers: bool("0+", { tag: OWN_TAGS }),',
    "/** Sluice extension: true if the broker acts on `followsLocks`. */",
    'handsLocksOver: bool("0+", { tag: OWN_TAGS + 1 }),',
  ],
  "ShareFetchResponse.responses.partitions": [
    "/** Sluice extension: unfinished records that were deleted since a worker was last told. */",
    'deletedRecords: int64("0+", { tag: OWN_TAGS }),',
    ...storedEpoch,
  ],
  "ShareAcknowledgeResponse.responses.partitions": storedEpoch,
  DefaultPrincipalData: [
    "/** Sluice extension: the authenticated user who impersonates this one, for the audit log. */",
    'via: struct("0+", {',
    '  name: string("0+"),',
    '  host: string("0+"),',
    '}, { nullable: "0+", default: null, tag: OWN_TAGS }),',
  ],
  MetadataRequest: [
    "/** Sluice extension: asks for `clockMs`. */",
    'wantsClock: bool("9+", { tag: OWN_TAGS }),',
  ],
  MetadataResponse: [
    "/** Sluice extension: the broker's time in Unix milliseconds, from which delays count; 0 unless requested. */",
    'clockMs: int64("9+", { tag: OWN_TAGS }),',
  ],
  "ReadShareGroupStateRequest.topics.partitions": [
    "/** Sluice extension: the leader's log. The state forgets the offsets that the log has lost. */",
    'log: struct("0+", {',
    '  endOffset: int64("0+"),',
    '  epochs: array("0+", {',
    '    epoch: int32("0+"),',
    '    startOffset: int64("0+"),',
    "  }),",
    '}, { nullable: "0+", default: null, tag: OWN_TAGS }),',
  ],
  "ReadShareGroupStateResponse.results.partitions": checkpoint,
  "WriteShareGroupStateRequest.topics.partitions": checkpoint,
  ShareSnapshotValue: [...checkpoint, ...epochs],
  "ReadShareGroupStateResponse.results.partitions.stateBatches": retryAt,
  "WriteShareGroupStateRequest.topics.partitions.stateBatches": retryAt,
  "ShareSnapshotValue.stateBatches": retryAt,
  "ShareUpdateValue.stateBatches": retryAt,
  FetchRequest: [
    "/** Sluice extension: a node that fetches the metadata log also asks for the keys that sign gossip. */",
    'wantsGossipKeys: bool("12+", { default: false, tag: OWN_TAGS }),',
    "/** Sluice extension: a repair fetch for one damaged partition. Any replica serves it, up to its log end. */",
    'isRepair: bool("12+", { default: false, tag: OWN_TAGS + 1 }),',
    "/** Sluice extension: an empty fetch that ends the wait of this session, whose follower has more to ask. */",
    'wakesSessionId: int32("12+", { default: 0, tag: OWN_TAGS + 2 }),',
    "/** Sluice extension: the sender of a repair fetch, if it was moved away and wants to delete its log. */",
    'leavingId: int32("12+", { default: -1, tag: OWN_TAGS + 3 }),',
  ],
  "FetchRequest.topics.partitions": [
    "/** Sluice extension: how far the follower's log is compacted, if that is beyond its end. */",
    'compactedTo: int64("12+", { tag: OWN_TAGS }),',
    "/** Sluice extension: the follower is replacing its old segments, and must not join the ISR yet. */",
    'isStale: bool("12+", { default: false, tag: OWN_TAGS + 1 }),',
    "/** Sluice extension: the follower has waited for its disk before this fetch. */",
    'isDiskBehind: bool("12+", { default: false, tag: OWN_TAGS + 2 }),',
  ],
  "FetchResponse.responses.partitions": [
    "/** Sluice extension: how far the log is compacted, for a replica that reads compacted records. */",
    'compaction: struct("12+", {',
    '  compactedTo: int64("12+"),',
    '  deletionsEnd: int64("12+"),',
    '}, { nullable: "12+", default: null, tag: OWN_TAGS }),',
  ],
  FetchResponse: [
    "/** Sluice extension: the keys for gossip messages. Nodes sign with the first key and accept all keys. */",
    'gossipKeys: arrayOf(bytes, "12+", { optional: true, tag: OWN_TAGS }),',
    "/** Sluice extension: the responding replica's log end offset for a repair fetch; -1 for other fetches. */",
    'logEndOffset: int64("12+", { default: -1, tag: OWN_TAGS + 1 }),',
    "/** If this replica lacks the records at the fetch offset, the end offset of that gap; otherwise -1. */",
    'missingTo: int64("12+", { default: -1, tag: OWN_TAGS + 2 }),',
    "/** For a repair fetch: compaction may have removed tombstones and transaction markers below this offset. */",
    'deletionsEnd: int64("12+", { tag: OWN_TAGS + 4 }),',
    "/** For a repair fetch: an operator has accepted the loss of the record at the fetch offset. */",
    'isLossAccepted: bool("12+", { default: false, tag: OWN_TAGS + 5 }),',
    "/** For a repair fetch: the responding replica lacks records, and nobody has accepted their loss. */",
    'lacksRecords: bool("12+", { default: false, tag: OWN_TAGS + 6 }),',
    "/** For a repair fetch with `leavingId`: the offsets whose loss an operator has accepted. */",
    'acceptedLosses: array("12+", {',
    '  from: int64("12+"),',
    '  to: int64("12+"),',
    '}, { nullable: "12+", default: null, tag: OWN_TAGS + 7 }),',
    "/** For a repair fetch: the leader epochs in the responding replica's log. */",
    'epochs: array("12+", {',
    '  epoch: int32("12+"),',
    '  startOffset: int64("12+"),',
    '}, { nullable: "12+", default: null, tag: OWN_TAGS + 3 }),',
  ],
  AlterReplicaLogDirsRequest: [
    "/** Sluice extension: the partitions whose missing records an operator accepts as lost. */",
    'acceptedLosses: array("2+", {',
    '  name: string("2+"),',
    '  partitions: arrayOf(int32, "2+"),',
    "}, { optional: true, tag: OWN_TAGS }),",
  ],
  DescribeLogDirsRequest: [
    "/** Sluice extension: asks for storage details of each replica, such as its segment count and offsets. */",
    'storage: bool("2+", { tag: OWN_TAGS }),',
    "/** Asks for the stray folders of each log directory: folders with logs that no partition uses. */",
    'strays: bool("2+", { tag: OWN_TAGS + 9 }),',
  ],
  "DescribeLogDirsResponse.results.topics.partitions": [
    'segmentCount: int32("2+", { tag: OWN_TAGS, default: -1 }),',
    'logStartOffset: int64("2+", { tag: OWN_TAGS + 1, default: -1 }),',
    'logEndOffset: int64("2+", { tag: OWN_TAGS + 2, default: -1 }),',
    "/** The sizes of the compacted and the not yet compacted part of the log; -1 without compaction. */",
    'cleanBytes: int64("2+", { tag: OWN_TAGS + 3, default: -1 }),',
    'dirtyBytes: int64("2+", { tag: OWN_TAGS + 4, default: -1 }),',
    "/** The recent traffic in both directions. */",
    'bytesPerSecond: int64("2+", { tag: OWN_TAGS + 5, default: -1 }),',
    "/** The bytes in remote storage, and the bytes not yet copied there; -1 without remote storage. */",
    'remoteSize: int64("2+", { tag: OWN_TAGS + 6, default: -1 }),',
    'remoteCopyLag: int64("2+", { tag: OWN_TAGS + 7, default: -1 }),',
    "/** Why remote storage fails; empty when it does not. */",
    'remoteFailure: string("2+", { default: "", tag: OWN_TAGS + 8 }),',
    "/** The offset at which the replica began to lead from an older copy of its log; -1 if it did not. */",
    'restoredAt: int64("2+", { tag: OWN_TAGS + 10, default: -1 }),',
    "/** Why the log is offline; empty when it is not. */",
    'logFailure: string("2+", { default: "", tag: OWN_TAGS + 11 }),',
    "/** The offsets that the replica lacks: they wait for a repair, or no copy exists. */",
    'damage: array("2+", {',
    '  startOffset: int64("2+"),',
    '  endOffset: int64("2+"),',
    '  isLost: bool("2+"),',
    "}, { optional: true, tag: OWN_TAGS + 9 }),",
  ],
  "DescribeLogDirsResponse.results": [
    "/** Sluice extension: true if syncing this directory's disk takes longer than log.dir.slow.ms. */",
    'isSlow: bool("2+", { tag: OWN_TAGS }),',
    "/** Sluice extension: true if writers have recently had to wait for this directory's disk. */",
    'isSaturated: bool("2+", { tag: OWN_TAGS + 1 }),',
    "/** On request: the folders with logs that no partition uses. */",
    'strays: arrayOf(string, "2+", { optional: true, tag: OWN_TAGS + 9 }),',
    "/** If the request sets `storage`: the replicas whose logs cannot be opened. */",
    'unopened: array("2+", {',
    '  topic: string("2+"),',
    '  partition: int32("2+"),',
    '  reason: string("2+"),',
    "}, { optional: true, tag: OWN_TAGS + 2 }),",
  ],
  "AssignReplicasToDirsRequest.directories.topics.partitions": [
    "/** Sluice extension: true if the replica is reported as lost because its log cannot be opened. */",
    'isUnopened: bool("0+", { tag: OWN_TAGS }),',
    "/** The current leader epoch if this replica has never had a log; otherwise -1. */",
    'emptyInEpoch: int32("0+", { default: -1, tag: OWN_TAGS + 1 }),',
  ],
  ApiVersionsRequest: [
    "/** Sluice extension: the client understands `unavailableReason`. */",
    'acceptsReason: bool("3+", { tag: OWN_TAGS }),',
  ],
  ApiVersionsResponse: [
    "/** Sluice extension: why the node does not serve clients yet; empty if it does. */",
    'unavailableReason: string("3+", { default: "", tag: OWN_TAGS }),',
  ],
  DescribeLogDirsResponse: [
    "/** Sluice extension: the broker's time in Unix milliseconds if the request sets `storage`; otherwise 0. */",
    'clockMs: int64("2+", { tag: OWN_TAGS }),',
    "/** The broker's version and commit if the request sets `storage`; otherwise empty. */",
    'build: string("2+", { default: "", tag: OWN_TAGS + 1 }),',
  ],
  "DescribeQuorumResponse.replicaState": [
    "/** Sluice extension: true if the node was removed from the cluster. Only an operator can let it rejoin. */",
    'isRemoved: bool("0+", { tag: OWN_TAGS }),',
  ],
  "StreamsGroupDescribeResponse.groups": [
    "/** Sluice extension: the reasons why the application cannot run, which Kafka tells only to the members. */",
    'problems: arrayOf(string, "0+", { optional: true, tag: OWN_TAGS }),',
  ],
  DescribeClusterRequest: [
    "/** Sluice extension: asks for the `machine` field of each broker, to see which brokers share a machine. */",
    'machines: bool("2+", { tag: OWN_TAGS }),',
  ],
  "DescribeClusterResponse.brokers": [
    "/** Sluice extension: an id of the machine that the broker runs on; empty if unknown or not requested. */",
    'machine: string("2+", { default: "", tag: OWN_TAGS }),',
  ],
  BrokerRegistrationRequest: [
    machine,
    'machine: string("0+", { default: "", tag: OWN_TAGS }),',
    "/** Sluice extension: true if the node is new or started with --join. It may then reuse a removed node id. */",
    'joins: bool("0+", { tag: OWN_TAGS + 1 }),',
    "/** Sluice extension: true if the broker has no id, and wants the one that is registered with its address. */",
    'wantsFormerId: bool("0+", { tag: OWN_TAGS + 2 }),',
  ],
  BrokerRegistrationResponse: [
    "/** Sluice extension: the id with which the broker must register instead; otherwise -1. */",
    'formerId: int32("0+", { default: -1, tag: OWN_TAGS }),',
  ],
  BrokerHeartbeatRequest: [
    "/** Sluice extension: log directories on nearly full disks. Other brokers should lead the partitions there. */",
    'fullLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS }),',
    "/** Directories on slow disks: other brokers should lead their partitions. */",
    'slowLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS + 1 }),',
    "/** The size and traffic of each partition that the broker leads. Sent only if the controller asks. */",
    'loads: array("0+", {',
    '  topicId: uuid("0+"),',
    '  partitions: array("0+", {',
    '    partitionIndex: int32("0+"),',
    '    sizeBytes: int64("0+"),',
    "    /** The leader's traffic in both directions. */",
    '    bytesPerSecond: int64("0+"),',
    "  }),",
    '}, { nullable: "0+", default: null, tag: OWN_TAGS + 2 }),',
    "/** Sluice extension: true if the broker sends a heartbeat as soon as it has applied a change of a topic. */",
    'confirmsChanges: bool("0+", { tag: OWN_TAGS + 3 }),',
    "/** Controller terms saved for remote storage but missing from the metadata; null without remote storage. */",
    'storeTerms: arrayOf(string, "0+", { nullable: "0+", default: null, tag: OWN_TAGS + 7 }),',
    "/** The broker's defaults of the topic configs that decide which records it keeps. */",
    'topicDefaults: array("0+", {',
    '  name: string("0+"),',
    '  value: string("0+"),',
    '}, { nullable: "0+", default: null, tag: OWN_TAGS + 8 }),',
    "/** The size of the disk of each working log directory. Sent together with `loads`. */",
    'disks: array("0+", {',
    '  directoryId: uuid("0+"),',
    '  totalBytes: int64("0+"),',
    '}, { nullable: "0+", default: null, tag: OWN_TAGS + 9 }),',
  ],
  BrokerHeartbeatResponse: [
    "/** Sluice extension: asks the broker to send partition sizes and traffic (`loads`) in its next heartbeat. */",
    'tellLoads: bool("0+", { tag: OWN_TAGS }),',
  ],
  UnregisterBrokerRequest: [
    "/** Sluice extension: if true, the node (broker or controller) cannot rejoin until an operator allows it. */",
    'staysOut: bool("0+", { tag: OWN_TAGS }),',
  ],
  ControllerRegistrationRequest: [
    "/** Sluice extension: true if the node is new or started with --join. It may then reuse a removed node id. */",
    'joins: bool("0+", { tag: OWN_TAGS }),',
  ],
  "AlterPartitionRequest.topics.partitions": logStart,
  PartitionRecord: logStart,
  PartitionChangeRecord: logStart,
  RegisterBrokerRecord: [
    fullLogDirs,
    'fullLogDirs: arrayOf(uuid, "0+", { optional: true, tag: OWN_TAGS }),',
    "/** Sluice extension: the broker epoch of the last clean shutdown, kept until the broker is unfenced; or -1. */",
    'inheritedEpoch: int64("0+", { default: -1, tag: OWN_TAGS + 1 }),',
    machine,
    'machine: string("0+", { default: "", tag: OWN_TAGS + 2 }),',
  ],
  BrokerRegistrationChangeRecord: [
    fullLogDirs,
    'fullLogDirs: arrayOf(uuid, "0+", { nullable: "0+", default: null, tag: OWN_TAGS }),',
  ],
};
