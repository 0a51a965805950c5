/** Which files hold the messages, and what is said at their heads: what they are for, and the KIPs that shaped them. */

/** The requests and responses of each API are in a file of their own. */
export const apiNotes: Readonly<Record<string, string>> = {
  Produce:
    "appends record batches to partitions. KIP-98 (idempotence), KIP-516 (topic ids from v13), KIP-951 (new leader in the response from v10).",
  Fetch:
    "reads record batches, waiting for enough of them; followers replicate with it too. KIP-227 (sessions), KIP-392 (rack), KIP-516 (topic ids from v13), KIP-595 (raft), KIP-903 (replica state). Nodes of Sluice that follow the metadata also get the keys of gossip.",
  ListOffsets:
    "finds offsets by timestamp, or the earliest, latest, local and tiered ones. KIP-79, KIP-207, KIP-405, KIP-734.",
  Metadata:
    "brokers, controller, topics and their leaders. Creates topics when asked and allowed. KIP-4, KIP-516.",
  OffsetCommit: "stores the committed offsets of a group. KIP-98, KIP-345, KIP-848.",
  OffsetFetch: "reads the committed offsets of groups. KIP-447 (requireStable), KIP-709 (batched), KIP-848.",
  FindCoordinator: "which broker owns a group, a transaction or a share partition. KIP-699 (batched).",
  JoinGroup: "becomes a member and begins a rebalance. KIP-62, KIP-345, KIP-394, KIP-800, KIP-814.",
  Heartbeat: "says that a member is alive. KIP-345.",
  LeaveGroup: "members leave. KIP-345 (batched), KIP-800 (reasons).",
  SyncGroup: "the leader hands in assignments, each member receives its own. KIP-345, KIP-559.",
  DescribeGroups: "state and members of groups. KIP-345, KIP-1043.",
  ListGroups: "all groups of a broker. KIP-518 (states), KIP-848 (types).",
  SaslHandshake: "chooses the SASL mechanism. KIP-43, KIP-152.",
  ApiVersions:
    "which APIs and versions a node speaks, and its features. KIP-35, KIP-511, KIP-584, KIP-1242. The response header is always v0.",
  CreateTopics: "KIP-4, KIP-525 (configs in the response), KIP-599 (quotas).",
  DeleteTopics: "by name, from v6 by id too. KIP-4, KIP-516, KIP-599.",
  DeleteRecords: "raises the log start offset of partitions. KIP-107.",
  InitProducerId: "gives a producer its id and epoch. KIP-98, KIP-360, KIP-890, KIP-939.",
  OffsetForLeaderEpoch: "where an epoch ended, to find divergence. KIP-101, KIP-279, KIP-320.",
  AddPartitionsToTxn: "brings partitions into a transaction. KIP-98, KIP-890 (batched between brokers).",
  AddOffsetsToTxn: "brings a group's offsets into a transaction. KIP-98, KIP-890.",
  EndTxn: "commits or aborts a transaction. KIP-98, KIP-890.",
  WriteTxnMarkers: "the coordinator writes commit or abort markers. KIP-98.",
  TxnOffsetCommit: "commits a group's offsets inside a transaction. KIP-98, KIP-447, KIP-890, KIP-1319.",
  DescribeAcls: "access rules that match a filter. KIP-140, KIP-290.",
  CreateAcls: "adds access rules. KIP-140, KIP-290.",
  DeleteAcls: "removes access rules that match filters. KIP-140, KIP-290.",
  DescribeConfigs: "configs of topics, brokers, groups and client metrics. KIP-133, KIP-226, KIP-569.",
  AlterConfigs: "replaces all dynamic configs of a resource. KIP-133.",
  AlterReplicaLogDirs: "moves replicas between log directories of a broker. KIP-113.",
  DescribeLogDirs:
    "log directories, their replicas and space. KIP-113, KIP-827, KIP-1066. Sluice also returns details about the storage of replicas on request.",
  SaslAuthenticate: "one step of a SASL exchange. KIP-152, KIP-368.",
  CreatePartitions: "grows topics. KIP-195.",
  CreateDelegationToken: "KIP-48, KIP-373.",
  RenewDelegationToken: "KIP-48.",
  ExpireDelegationToken: "KIP-48.",
  DescribeDelegationToken: "KIP-48, KIP-373.",
  DeleteGroups: "deletes empty groups. KIP-229, KIP-1331.",
  ElectLeaders: "preferred or unclean leader election. KIP-460.",
  IncrementalAlterConfigs: "sets, deletes, appends to and subtracts from configs. KIP-339.",
  AlterPartitionReassignments: "begins or cancels moves of replicas. KIP-455.",
  ListPartitionReassignments: "moves under way. KIP-455.",
  OffsetDelete: "forgets committed positions. KIP-496.",
  DescribeClientQuotas: "KIP-546.",
  AlterClientQuotas: "KIP-546.",
  DescribeUserScramCredentials: "KIP-554.",
  AlterUserScramCredentials: "KIP-554.",
  Vote: "a candidate asks for a vote, or with preVote whether it would get one. KIP-595, KIP-853, KIP-996.",
  BeginQuorumEpoch: "a new leader makes itself known. KIP-595, KIP-853.",
  EndQuorumEpoch: "a leader resigns and names successors. KIP-595, KIP-853.",
  DescribeQuorum: "leader, epoch, voters, observers and their progress. KIP-595, KIP-836, KIP-853.",
  AlterPartition: "a partition leader changes its ISR. KIP-497, KIP-704, KIP-841, KIP-903.",
  UpdateFeatures: "finalized feature levels. KIP-584, KIP-778.",
  Envelope: "a request forwarded to the controller with its principal. KIP-590.",
  FetchSnapshot: "a piece of a metadata snapshot. KIP-630, KIP-853.",
  DescribeCluster: "brokers or controllers of the cluster. KIP-700, KIP-919, KIP-1073.",
  DescribeProducers: "producer state of partitions. KIP-664.",
  BrokerRegistration: "a broker enters the cluster with a new incarnation. KIP-631, KIP-858, KIP-866.",
  BrokerHeartbeat:
    "a broker's lease; asks to be unfenced or to shut down. KIP-631, KIP-858, KIP-1066. Brokers of Sluice also report nearly full disks.",
  UnregisterBroker: "removes a broker for good. KIP-631.",
  DescribeTransactions: "state of transactions. KIP-664.",
  ListTransactions: "KIP-664, KIP-994, KIP-1152.",
  AllocateProducerIds: "a block of producer ids for a broker. KIP-730.",
  ConsumerGroupHeartbeat: "membership in the broker-side rebalance protocol. KIP-848.",
  ConsumerGroupDescribe: "consumer groups of KIP-848 with their assignments.",
  ControllerRegistration: "a controller makes its endpoints and features known. KIP-919.",
  GetTelemetrySubscriptions: "which client metrics are wanted. KIP-714.",
  PushTelemetry: "client metrics. KIP-714.",
  AssignReplicasToDirs: "which log directory holds which replica. KIP-858.",
  ListConfigResources: "resources that have configs of a type. KIP-714, KIP-1142.",
  DescribeTopicPartitions: "partitions of topics, page by page. KIP-966.",
  ShareGroupHeartbeat: "membership in a share group. KIP-932.",
  ShareGroupDescribe: "KIP-932.",
  ShareFetch: "acquires records for a share group member. KIP-932, KIP-1222.",
  ShareAcknowledge: "accepts, releases or rejects acquired records. KIP-932, KIP-1222.",
  AddRaftVoter: "a controller becomes a voter. KIP-853, KIP-1186.",
  RemoveRaftVoter: "a voter leaves the quorum. KIP-853.",
  UpdateRaftVoter: "a voter's endpoints and versions changed. KIP-853.",
  InitializeShareGroupState: "KIP-932.",
  ReadShareGroupState: "KIP-932.",
  WriteShareGroupState: "KIP-932.",
  DeleteShareGroupState: "KIP-932.",
  ReadShareGroupStateSummary: "KIP-932.",
  StreamsGroupHeartbeat: "membership in a streams group. KIP-1071, KIP-1331.",
  StreamsGroupDescribe: "KIP-1071, KIP-1331.",
  DescribeShareGroupOffsets: "KIP-932.",
  AlterShareGroupOffsets: "KIP-932.",
  DeleteShareGroupOffsets: "KIP-932.",
  StreamsGroupTopologyDescriptionUpdate: "a member describes its topology to the broker. KIP-1331.",
  UnregisterController: "forgets a controller that is gone. KIP-1312.",
};

/** APIs of brokers and controllers that a broker answers itself; it forwards the others to the controller (KIP-590). */
export const answeredByBrokers: ReadonlySet<string> = new Set([
  "Fetch",
  "SaslHandshake",
  "ApiVersions",
  "DescribeAcls",
  "DescribeConfigs",
  "SaslAuthenticate",
  "DescribeDelegationToken",
  "DescribeUserScramCredentials",
  "DescribeCluster",
]);

/** A file with messages of one kind. */
interface RecordFile {
  readonly path: string;
  /** What it says of itself. */
  readonly about: string;
  /** The names of its messages. */
  readonly names: RegExp;
}

/** Where all other messages are. */
export const recordFiles: readonly RecordFile[] = [
  {
    path: "src/common/protocol/header.ts",
    about: "The headers in front of every request and response (KIP-482 for the flexible ones).",
    names: /^Re\w+Header$/,
  },
  {
    path: "src/common/protocol/records/groups/consumer_group.ts",
    about: "Keys and values of `__consumer_offsets` for KIP-848 consumer groups.",
    names: /^ConsumerGroup\w+(Key|Value)$/,
  },
  {
    path: "src/common/protocol/records/groups/consumer_protocol.ts",
    about:
      'What group members send each other inside JoinGroup and SyncGroup: the "consumer" protocol type. KIP-429, KIP-792, KIP-881.',
    names: /^ConsumerProtocol/,
  },
  {
    path: "src/common/protocol/records/control.ts",
    about:
      "Control records: in transactional logs and in the metadata log. KIP-98, KIP-595, KIP-630, KIP-853.",
    names:
      /^(ControlRecordTypeSchema|EndTxnMarker|LeaderChangeMessage|Snapshot\w+Record|KRaftVersionRecord|VotersRecord)$/,
  },
  {
    path: "src/common/protocol/records/groups/offsets.ts",
    about: "Keys and values of `__consumer_offsets` for committed offsets and classic groups.",
    names: /^(GroupMetadata|LegacyOffsetCommit|OffsetCommit)(Key|Value)$/,
  },
  {
    path: "src/common/protocol/records/principal.ts",
    about:
      "Encodes the client of a forwarded request: the content of `requestPrincipal` in Envelope. KIP-590.",
    names: /^DefaultPrincipalData$/,
  },
  {
    path: "src/common/protocol/records/quorum_state.ts",
    about: "The `quorum-state` file of a KRaft node (KIP-595, KIP-853).",
    names: /^QuorumStateData$/,
  },
  {
    path: "src/common/protocol/records/groups/share_group.ts",
    about: "Keys and values of `__consumer_offsets` for share groups (KIP-932).",
    names: /^ShareGroup\w+(Key|Value)$/,
  },
  {
    path: "src/common/protocol/records/groups/share_state.ts",
    about: "Keys and values of `__share_group_state` (KIP-932).",
    names: /^Share(Snapshot|Update)(Key|Value)$/,
  },
  {
    path: "src/common/protocol/records/storage.ts",
    about:
      "Entries of `.txnindex`, producer snapshots, and the metadata of tiered segments (KIP-98, KIP-405).",
    names: /^(AbortedTxn|ProducerSnapshot|Remote\w+Record)$/,
  },
  {
    path: "src/common/protocol/records/groups/streams_group.ts",
    about: "Keys and values of `__consumer_offsets` for streams groups (KIP-1071).",
    names: /^StreamsGroup\w+(Key|Value)$/,
  },
  {
    path: "src/common/protocol/records/transaction.ts",
    about: "Keys and values of `__transaction_state` (KIP-98, KIP-890).",
    names: /^TransactionLog(Key|Value)$/,
  },
  {
    path: "src/common/metadata/records.ts",
    about: "The records of the metadata log `__cluster_metadata` (KIP-631 and its successors).",
    names: /Record$/,
  },
];
