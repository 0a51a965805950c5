/**
 * Kafka requests that succeed, for the APIs whose sample in the permission tests is missing or is refused on purpose.
 * Each one first creates the member, transaction or session that it needs.
 */

import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { aclsOf } from "../../../tests/harness/permissions/grants.ts";
import { StreamThread, topologyOf } from "../../../tests/harness/streams_groups/thread.ts";
import { openTransaction } from "../../../tests/harness/open_transaction.ts";
import type { CompanyCluster } from "./company_cluster.ts";

export interface SampleContext {
  readonly company: CompanyCluster;
  /** A new topic with one record, and a group with a commit. Node 1 is their leader and coordinator. */
  readonly name: string;
  readonly topicId: string;
  /** An unused group id, whose coordinator is node 1. */
  readonly groupId: string;
  /** Sends a request as the measured user, and throws if it is refused. */
  send<Response>(apiName: string, body: object): Promise<Response>;
}

/** Returns the fields that replace those of the permission tests' sample. */
type Prepare = (context: SampleContext) => object | Promise<object>;

const TIMEOUT_MS = 600_000;
const NO_BYTES = new Uint8Array(0);
const SCRAM_SHA_256 = 1;
const ACCEPT = 1;

/** Sends the sample of another API first. */
const after = (apiName: string, prepare: Prepare): Prepare => async (context) => {
  await context.send(apiName, await REQUEST_SAMPLES[apiName]!(context));
  return prepare(context);
};

/** A static member joins with one request. */
const classicJoin = ({ groupId }: SampleContext) => ({
  groupId,
  memberId: "",
  groupInstanceId: groupId,
  sessionTimeoutMs: TIMEOUT_MS,
  rebalanceTimeoutMs: TIMEOUT_MS,
  protocolType: "consumer",
  protocols: [{ name: "range", metadata: NO_BYTES }],
});

const classicMember: Prepare = async (context) => {
  const { memberId, generationId } = await context.send<{ memberId: string; generationId: number }>(
    "JoinGroup",
    classicJoin(context),
  );
  const member = { memberId, generationId, groupInstanceId: context.groupId };
  return {
    groupId: context.groupId,
    ...member,
    members: [member],
    assignments: [{ memberId, assignment: NO_BYTES }],
  };
};

const firstHeartbeat: Prepare = ({ groupId, name }) => ({
  groupId,
  memberId: name,
  memberEpoch: 0,
  rebalanceTimeoutMs: TIMEOUT_MS,
  subscribedTopicNames: [name],
  topicPartitions: [],
});

const groupIds: Prepare = ({ groupId }) => ({ groupIds: [groupId] });

async function transaction({ company, name }: SampleContext) {
  const transactionalId = await company.unusedName("transaction");
  return { transactionalId, ...await openTransaction(company.wire, name, { transactionalId }) };
}

const shareOffsets: Prepare = ({ groupId, name }) => ({
  groupId,
  topics: [{ topicName: name, partitions: [{ partitionIndex: 0, startOffset: 0 }] }],
});

const shareSession = (
  { groupId, name, topicId }: SampleContext,
  acknowledgementBatches: readonly object[],
) => ({
  groupId,
  memberId: name,
  topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
});

const shareState: Prepare = async ({ company, name, topicId }) => ({
  groupId: await company.shareGroupOnFirstNode(name, topicId),
  topics: [{
    topicId,
    partitions: [{ partition: 0, stateEpoch: 0, leaderEpoch: 0, startOffset: 0, stateBatches: [] }],
  }],
});

export const REQUEST_SAMPLES: Readonly<Record<string, Prepare>> = {
  ApiVersions: () => ({ clientSoftwareName: "sluice", clientSoftwareVersion: "1" }),
  Metadata: ({ name }) => ({ topics: [{ name }] }),
  DescribeTopicPartitions: ({ name }) => ({ topics: [{ name }] }),
  DeleteTopics: ({ name }) => ({ topics: [{ name }] }),
  DeleteRecords: ({ name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0, offset: 1 }] }] }),
  AlterPartitionReassignments: ({ name }) => ({
    topics: [{ name, partitions: [{ partitionIndex: 0, replicas: [1] }] }],
  }),
  async AlterReplicaLogDirs({ name, send }) {
    const { results } = await send<{ results: { logDir: string }[] }>("DescribeLogDirs", {});
    return { dirs: [{ path: results[0]!.logDir, topics: [{ name, partitions: [0] }] }] };
  },
  AlterConfigs: ({ name }) => ({
    resources: [{
      resourceType: ConfigResourceType.TOPIC,
      resourceName: name,
      configs: [{ name: "retention.ms", value: "-1" }],
    }],
    validateOnly: false,
  }),
  ElectLeaders: () => ({ topicPartitions: null }),
  UpdateFeatures: () => ({
    featureUpdates: [{ feature: "group.version", maxVersionLevel: 1, upgradeType: 1 }],
  }),
  CreateAcls: ({ name }) => ({
    creations: aclsOf([[TopicPermission.READ, name]], []).map((acl) => ({
      ...acl,
      resourcePatternType: acl.patternType,
    })),
  }),
  DescribeUserScramCredentials: () => ({ users: [{ name: "admin" }] }),
  AlterUserScramCredentials: ({ name }) => ({
    deletions: [],
    upsertions: [{
      name,
      mechanism: SCRAM_SHA_256,
      iterations: 4_096,
      salt: new Uint8Array(16),
      saltedPassword: new Uint8Array(32),
    }],
  }),
  FindSchema: ({ company }) => ({ subject: `${company.topics[0]}-value`, id: 1, schema: NO_BYTES }),
  ListConnections: () => ({}),
  DescribeMirrors: () => ({ name: null }),

  JoinGroup: classicJoin,
  SyncGroup: classicMember,
  Heartbeat: classicMember,
  LeaveGroup: classicMember,
  DeleteGroups: ({ name }) => ({ groupsNames: [name] }),
  OffsetDelete: ({ name }) => ({ groupId: name, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] }),
  ConsumerGroupHeartbeat: firstHeartbeat,
  ConsumerGroupDescribe: after("ConsumerGroupHeartbeat", groupIds),
  DescribeGroupActivity: after("ConsumerGroupHeartbeat", groupIds),
  StreamsGroupHeartbeat: ({ groupId, name }) =>
    new StreamThread({ groupId, memberId: name, topology: topologyOf({ sourceTopics: [name] }) }).request(),
  StreamsGroupDescribe: after("StreamsGroupHeartbeat", groupIds),

  AddPartitionsToTxn: async (context) => ({
    transactions: [{
      ...await transaction(context),
      verifyOnly: true,
      topics: [{ name: context.name, partitions: [0] }],
    }],
  }),
  AddOffsetsToTxn: transaction,
  TxnOffsetCommit: transaction,
  EndTxn: transaction,
  DescribeTransactions: async (context) => ({
    transactionalIds: [(await transaction(context)).transactionalId],
  }),
  WriteTxnMarkers: async ({ company, name }) => ({
    markers: [{
      ...await openTransaction(company.wire, name, { transactionalId: null }),
      transactionResult: false,
      topics: [{ name, partitionIndexes: [0] }],
      coordinatorEpoch: 0,
    }],
  }),

  ShareGroupHeartbeat: firstHeartbeat,
  ShareGroupDescribe: after("ShareGroupHeartbeat", groupIds),
  AlterShareGroupOffsets: shareOffsets,
  DeleteShareGroupOffsets: after("AlterShareGroupOffsets", shareOffsets),
  DescribeShareGroupOffsets: after(
    "AlterShareGroupOffsets",
    ({ groupId }) => ({ groups: [{ groupId, topics: null }] }),
  ),
  ShareFetch: after(
    "AlterShareGroupOffsets",
    (context) => ({ ...shareSession(context, []), maxRecords: 1, minBytes: 1, maxWaitMs: 5_000 }),
  ),
  ShareAcknowledge: after(
    "ShareFetch",
    (context) => shareSession(context, [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [ACCEPT] }]),
  ),
  ShareJobs: after(
    "ShareFetch",
    ({ groupId, topicId }) => ({ groupId, topicId, partition: 0, action: "list", offset: 0, states: [] }),
  ),
  InitializeShareGroupState: shareState,
  ReadShareGroupState: after("InitializeShareGroupState", shareState),
  WriteShareGroupState: after("InitializeShareGroupState", shareState),
  DeleteShareGroupState: after("InitializeShareGroupState", shareState),
  ReadShareGroupStateSummary: after("InitializeShareGroupState", shareState),
};
