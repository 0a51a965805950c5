/** The Kafka requests of `conditional_checks_test.ts`. */

import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { printExact } from "../../../src/common/core/text/exact_json.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { impersonate } from "../../../src/common/protocol/own/impersonate.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
  TransactionPermission,
} from "../../../src/common/security/acl/permissions.ts";
import { batch } from "../batches.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { alterClientQuotas } from "../../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { becomes } from "../eventually.ts";
import { createTopic } from "../requests.ts";
import { openTransaction } from "../open_transaction.ts";
import { requestOf } from "../request_values.ts";
import { internal, topologyOf } from "../streams_groups/thread.ts";
import { WireClient } from "../wire.ts";
import { allApis, DENIAL } from "./apis.ts";
import { type ConditionalCase, type Grant, SECRET, USER } from "./grants.ts";
import type { SecuredNodes } from "./secured_nodes.ts";
import { APPLICATIONS_TOPIC } from "../../../src/common/protocol/records/stream_applications.ts";

type Cases = Record<string, ConditionalCase>;

const apiNamed = (name: string) => allApis.find((one) => one.name === name)!;

async function connectAsUser({ address }: SecuredNodes): Promise<WireClient> {
  const client = await WireClient.connect(address);
  await client.send(impersonate, 0, { user: USER, host: address.host });
  return client;
}

/** Sends a request as the user, and returns the JSON of the response. */
async function ask(nodes: SecuredNodes, api: string, version: number, body: object): Promise<string> {
  using client = await connectAsUser(nodes);
  return printExact(await client.send(apiNamed(api), version, body as never));
}

/** Sends a follower's Fetch as the user, who has a quota that any request exceeds. */
async function fetchAsFollowerUnderQuota(nodes: SecuredNodes): Promise<string> {
  const setQuota = (remove: boolean) => {
    const entity = [{ entityType: "user", entityName: USER }];
    const entries = [{ entity, ops: [{ key: "request_percentage", value: 1e-9, remove }] }];
    return nodes.wire.send(alterClientQuotas, 1, { entries, validateOnly: false });
  };
  await setQuota(false);
  const response = await ask(nodes, "Fetch", 12, { replicaId: 99, maxWaitMs: 0, minBytes: 0, topics: [] });
  await setQuota(true);
  return response;
}

let names = 0;
/** A request that creates something needs a new name each time. */
const newName = () => `new-${names++}`;

const SECRET_TOPIC: readonly Grant[] = [[TopicPermission.DESCRIBE, SECRET]];
const CREATION: readonly Grant[] = [[ClusterPermission.CREATE], [TopicPermission.CREATE]];
const JOINING = {
  memberId: "AAAAAAAAAAAAAAAAAAABkQ",
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  topicPartitions: [],
};
const THREAD = {
  ...JOINING,
  endpointInformationEpoch: 0,
  processId: "p",
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
};

export async function kafkaCases(nodes: SecuredNodes): Promise<Cases> {
  return {
    "only a broker's Fetch is exempt from quotas": {
      denied: [[ClusterPermission.CLUSTER_ACTION]],
      send: () => fetchAsFollowerUnderQuota(nodes),
      shows: '"throttleTimeMs":0,',
    },
    "only a node is exempt from the policies of the cluster's own topics": {
      denied: [[ClusterPermission.CLUSTER_ACTION]],
      async send() {
        const policy = { [`topic.policy.${APPLICATIONS_TOPIC}`]: "segment.ms=1h.." };
        await nodes.admin.done("PATCH", "/cluster/configs", { configs: policy });
        const configs = [{ name: "segment.ms", configOperation: 0, value: "1000" }];
        const resources = [{
          resourceType: ConfigResourceType.TOPIC,
          resourceName: APPLICATIONS_TOPIC,
          configs,
        }];
        return await ask(nodes, "IncrementalAlterConfigs", 1, { resources, validateOnly: true });
      },
      shows: '"errorCode":0,',
    },
    "an optional read of broker configs is refused without a denial in the log": {
      denied: [[ClusterPermission.DESCRIBE_CONFIGS]],
      async send() {
        const from = nodes.log.length;
        const resources = [{
          resourceType: ConfigResourceType.BROKER,
          resourceName: "",
          configurationKeys: null,
        }];
        const response = await ask(nodes, "DescribeConfigs", 4, { resources, isOptional: true });
        return `${response}, ${
          nodes.log.slice(from).filter((line) => line.includes("denied")).length
        } denials`;
      },
      refusal: /Cluster authorization failed.*, 0 denials$/,
    },
    ...await groupCases(nodes),
    ...await shareOffsetCases(nodes),
    ...await topicCases(nodes),
    ...configCases(nodes),
    ...await ownApiCases(nodes),
    ...await ownFieldCases(nodes),
    ...faultCases(nodes),
  };
}

async function groupCases(nodes: SecuredNodes): Promise<Cases> {
  const cases: Cases = {};
  const topology = topologyOf({ sourceTopics: [SECRET] });
  for (const [type, version] of [["Consumer", 1], ["Share", 1], ["Streams", 0]] as const) {
    const describe = async () => {
      // The member joins each time, so that its session cannot expire.
      const join = { ...THREAD, groupId: type, subscribedTopicNames: [SECRET], topology };
      await nodes.wire.send(apiNamed(`${type}GroupHeartbeat`), version, join);
      return await ask(nodes, `${type}GroupDescribe`, version, {
        groupIds: [type],
        includeAuthorizedOperations: true,
      });
    };
    const shows = type === "Streams" ? SECRET : `"topicName":"${SECRET}"`;
    cases[`the topics of a ${type} group`] = { denied: SECRET_TOPIC, send: describe, shows };
    cases[`the authorized operations on a ${type} group`] = {
      denied: [[GroupPermission.DELETE]],
      send: describe,
      shows: '"authorizedOperations":3400',
    };
  }
  const { topicId } = await nodes.cluster.topic(SECRET);
  return {
    ...cases,
    "a subscription by pattern": {
      denied: SECRET_TOPIC,
      send: () =>
        ask(nodes, "ConsumerGroupHeartbeat", 1, {
          ...JOINING,
          groupId: newName(),
          subscribedTopicRegex: "top-.*",
        }),
      shows: topicId,
    },
    "the internal topics of a streams group": {
      denied: CREATION,
      send() {
        const topology = topologyOf({ sourceTopics: [SECRET], stateChangelogTopics: [internal(newName())] });
        return ask(nodes, "StreamsGroupHeartbeat", 0, { ...THREAD, groupId: newName(), topology });
      },
      refusal: /Unauthorized to CREATE/,
    },
  };
}

async function shareOffsetCases(nodes: SecuredNodes): Promise<Cases> {
  const groupId = "workers";
  await nodes.admin.done("POST", `/consumer-groups/${groupId}/reset`, {
    to: "earliest",
    topics: [{ topic: SECRET }],
    share: true,
  });
  const describe = (topics: unknown) =>
    ask(nodes, "DescribeShareGroupOffsets", 0, { groups: [{ groupId, topics }] });
  const topics = [{ topicName: SECRET, partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
  return {
    "all offsets of a share group": { denied: SECRET_TOPIC, send: () => describe(null), shows: SECRET },
    "one offset of a share group": {
      denied: SECRET_TOPIC,
      send: () => describe([{ topicName: SECRET, partitions: [0] }]),
      refusal: DENIAL,
    },
    "a change of a share group's offset": {
      denied: [[TopicPermission.READ]],
      send: () => ask(nodes, "AlterShareGroupOffsets", 0, { groupId, topics }),
      refusal: DENIAL,
    },
  };
}

async function topicCases(nodes: SecuredNodes): Promise<Cases> {
  const autoCreate = (name: string) =>
    ask(nodes, "Metadata", 9, { topics: [{ name }], allowAutoTopicCreation: true });
  const transactionalId = "open";
  const producer = await openTransaction(nodes.wire, SECRET, { transactionalId });
  return {
    "the automatic creation of a topic": {
      denied: CREATION,
      send: () => autoCreate(newName()),
      refusal: DENIAL,
    },
    "the automatic creation of a hidden topic": {
      denied: [[TopicPermission.DESCRIBE]],
      async send() {
        const name = newName();
        await autoCreate(name);
        return `${(await nodes.admin.ask("GET", `/topics/${name}`)).status}`;
      },
      shows: "200",
    },
    "the topics of a transaction": {
      denied: SECRET_TOPIC,
      send: () => ask(nodes, "DescribeTransactions", 0, { transactionalIds: [transactionalId] }),
      shows: SECRET,
    },
    "the list of transactions": {
      denied: [[TransactionPermission.DESCRIBE, SECRET]],
      send: () => ask(nodes, "ListTransactions", 0, { stateFilters: [], producerIdFilters: [] }),
      shows: SECRET,
    },
    "a Produce request that adds its partition to a transaction": {
      denied: [[TopicPermission.WRITE]],
      async send() {
        const name = newName();
        await nodes.createResources(name);
        const records = batch(["x"], { ...producer, baseSequence: 0, isTransactional: true });
        const topicData = [{ name, partitionData: [{ index: 0, records }] }];
        await ask(nodes, "Produce", 12, { transactionalId, acks: -1, timeoutMs: 30_000, topicData });
        const described = await ask(nodes, "DescribeTransactions", 0, {
          transactionalIds: [transactionalId],
        });
        return described.replace(`"${name}"`, "the new topic");
      },
      shows: "the new topic",
    },
    "a repair fetch": {
      denied: [[ClusterPermission.CLUSTER_ACTION]],
      send: () =>
        ask(nodes, "Fetch", 13, {
          ...requestOf(apiNamed("Fetch").request, 13, () => undefined),
          isRepair: true,
        }),
      refusal: DENIAL,
    },
  };
}

/** A broker handles these changes without the controller. */
function configCases(nodes: SecuredNodes): Cases {
  const changeOf = (resourceType: number, name: string, value: string): ConditionalCase => {
    const resources = [{ resourceType, resourceName: "1", configs: [{ name, value, configOperation: 0 }] }];
    return {
      denied: [[ClusterPermission.ALTER_CONFIGS]],
      send: () => ask(nodes, "IncrementalAlterConfigs", 1, { resources, validateOnly: true }),
      refusal: DENIAL,
    };
  };
  return {
    "the level of a logger": changeOf(8, "root", "INFO"),
    "a listener without a key": changeOf(4, "listeners", "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0"),
  };
}

async function ownApiCases(nodes: SecuredNodes): Promise<Cases> {
  const findSchema = (subject: string, schemaType: string) =>
    ask(nodes, "FindSchema", 0, { subject, schemaType, schema: encodeUtf8('"string"') });
  const fetchSource = () => ask(nodes, "FetchMirrorSource", 0, { topic: SECRET, partition: 0, offset: 0 });
  // The mirror reports the group "Consumer", because it has a member in this cluster.
  using source = await WireClient.connect(nodes.sourceAddress);
  await createTopic(source, "mirrored");
  await source.send(apiNamed("FindCoordinator"), 0, { key: "Consumer" });
  const topics = [{
    name: "mirrored",
    partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }],
  }];
  await becomes(async () => {
    const response = await source.send(offsetCommit, 9, { groupId: "Consumer", memberId: "", topics });
    return response.topics[0]!.partitions[0]!.errorCode;
  }, 0);
  await nodes.admin.done("POST", "/mirrors", { mirror: "m", source: nodes.source });
  return {
    "finding a schema": {
      denied: SECRET_TOPIC,
      send: () => findSchema(`${SECRET}-value`, ""),
      shows: "AVRO",
    },
    "registering a schema": {
      denied: [[TopicPermission.WRITE]],
      send: () => findSchema(newName(), "AVRO"),
      shows: "AVRO",
    },
    "a mirror's source without READ": {
      denied: [[TopicPermission.READ]],
      send: fetchSource,
      refusal: DENIAL,
    },
    "a mirror's source without ALTER": {
      denied: [[ClusterPermission.ALTER]],
      send: fetchSource,
      refusal: DENIAL,
    },
    "the groups in the status of a mirror": {
      denied: [[GroupPermission.DESCRIBE]],
      async send() {
        const join = { ...JOINING, groupId: "Consumer", subscribedTopicNames: ["mirrored"] };
        await nodes.wire.send(apiNamed("ConsumerGroupHeartbeat"), 1, join);
        return await ask(nodes, "DescribeMirrors", 0, { synchronize: true, sourceTimeoutMs: 10_000 });
      },
      shows: "Consumer",
    },
    "the name of a topic's mirror": {
      denied: [[ClusterPermission.DESCRIBE]],
      send: () => ask(nodes, "DescribeMirrors", 0, { ownersOf: ["mirrored"] }),
      shows: '"mirror":"m"',
    },
    "the partitions that the members of a group read": {
      denied: SECRET_TOPIC,
      async send() {
        using member = await WireClient.connect(nodes.address);
        const groupId = newName();
        const join = { ...JOINING, groupId, subscribedTopicNames: [SECRET] };
        await member.send(apiNamed("ConsumerGroupHeartbeat"), 1, join);
        const topics = [{
          topic: SECRET,
          partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }],
        }];
        await member.send(apiNamed("Fetch"), 12, { maxWaitMs: 0, minBytes: 0, topics });
        return await ask(nodes, "DescribeGroupActivity", 0, { groupIds: [groupId], maxAgeMs: 0 });
      },
      shows: `"topic":"${SECRET}"`,
    },
  };
}

/** Sluice adds these tagged fields to Kafka's requests. */
async function ownFieldCases(nodes: SecuredNodes): Promise<Cases> {
  const { admin } = nodes;
  await admin.done("PATCH", `/consumer-groups/${SECRET}/configs`, {
    configs: { "share.isolation.level": "read_committed" },
  });
  const listConfigs = () =>
    ask(nodes, "ListConfigResources", 1, { resourceTypes: [], onlyVisibleGroups: true });
  // An old record gives its group a lag.
  const timestamp = Date.now() - 3_600_000;
  await nodes.createResources("late");
  await admin.done("POST", "/topics/late/produce", { value: "job", timestamp });
  await admin.done("POST", "/consumer-groups/lagging/topics/late/partitions/0/commit", { offset: 1 });
  const findings = () => ask(nodes, "DescribeLogDirs", 2, { topics: [], wantsFindings: true });
  return {
    "whether all topics are visible": {
      denied: [[ClusterPermission.DESCRIBE]],
      send: () => ask(nodes, "Metadata", 9, { topics: [], wantsVisibility: true }),
      shows: '"visibleTopics":"all"',
    },
    "the comparison of a password": {
      denied: [[ClusterPermission.ALTER]],
      send: () =>
        ask(nodes, "DescribeUserScramCredentials", 0, {
          users: [{ name: "admin" }],
          storedKey: Uint8Array.of(1),
        }),
      refusal: /"salt":null/,
    },
    "the list of all resources with configs": {
      denied: [[ClusterPermission.DESCRIBE_CONFIGS]],
      send: listConfigs,
      refusal: new RegExp(`"errorCode":0,(?!.*"resourceType":${ConfigResourceType.TOPIC}})`),
    },
    "the list of groups with configs": {
      denied: [[ClusterPermission.DESCRIBE_CONFIGS], [GroupPermission.DESCRIBE_CONFIGS, SECRET]],
      send: listConfigs,
      shows: SECRET,
    },
    "the findings about a group": {
      denied: [[GroupPermission.DESCRIBE, "lagging"]],
      send: findings,
      shows: "lagging",
    },
    "the findings about a topic": {
      denied: SECRET_TOPIC,
      send() {
        nodes.stallCompaction(SECRET);
        return findings();
      },
      shows: `${SECRET}-0 cannot be compacted`,
    },
  };
}

function faultCases(nodes: SecuredNodes): Cases {
  async function listOffsetsUnderFault(skipsFaults: boolean): Promise<string> {
    const alter = (body: object) => nodes.wire.send(apiNamed("AlterFaults"), 0, body as never);
    await alter({
      action: "add",
      rule: { id: "denied", api: "list-offsets", topic: SECRET, error: "KAFKA_STORAGE_ERROR" },
    });
    using client = await connectAsUser(nodes);
    await client.send(apiNamed("ApiVersions"), 3, {
      clientSoftwareName: "test",
      clientSoftwareVersion: "1",
      skipsFaults,
    });
    const topics = [{ name: SECRET, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    const response = printExact(
      await client.send(apiNamed("ListOffsets"), 6, { replicaId: -1, isolationLevel: 0, topics }),
    );
    await alter({ action: "clear" });
    return response;
  }
  return {
    "the exemption from fault rules": {
      denied: [[ClusterPermission.ALTER]],
      send: () => listOffsetsUnderFault(true),
      shows: '"errorCode":0,',
    },
    "a fault rule for a hidden topic": {
      denied: SECRET_TOPIC,
      send: () => listOffsetsUnderFault(false),
      shows: `"errorCode":${ErrorCode.KAFKA_STORAGE_ERROR},`,
    },
  };
}

/** With test controls, a broker keeps no deleted topics. The registry's limit is small enough to reach. */
export const STORAGE_CONFIGS = { "test.controls.enable": false, "schema.registry.max.bytes": 100_000 };

/** The cases that need {@link STORAGE_CONFIGS}. */
export async function storageCases(nodes: SecuredNodes): Promise<Cases> {
  const { admin, cluster, user } = nodes;
  await nodes.createResources("removed");
  const [{ topicId }, secret] = [await cluster.topic("removed"), await cluster.topic(SECRET)];
  await admin.done("DELETE", "/topics/removed");
  const schemaOf = (bytes: number) =>
    JSON.stringify({ type: "record", name: "r", doc: "x".repeat(bytes), fields: [] });
  await admin.done("POST", "/subjects/large-value/versions", { schema: schemaOf(97_000) });
  const ofOthers = [[TopicPermission.WRITE, "large"]] as const;
  return {
    "the list of deleted topics": {
      denied: [[TopicPermission.DESCRIBE, "removed"]],
      send: () => ask(nodes, "DeletedTopics", 0, { action: "list" }),
      shows: '"name":"removed"',
    },
    "the note of a deleted topic": {
      denied: [[TopicPermission.READ, "removed"]],
      send: () => ask(nodes, "DeletedTopics", 0, { action: "describe", topicId }),
      refusal: DENIAL,
    },
    "the offsets of a deleted topic": {
      denied: [[GroupPermission.READ, "removed"]],
      send: () =>
        ask(nodes, "RestoreOffsets", 0, {
          groupId: "removed",
          topic: "removed",
          topicId,
          undeletedEpoch: 0,
          offsets: [],
        }),
      refusal: DENIAL,
    },
    "restored records": {
      denied: [[TopicPermission.WRITE]],
      send() {
        const place = { topicId: secret.topicId, partition: 0, startOffset: 0, offset: 0 };
        return ask(nodes, "RestoreRecords", 0, { ...place, records: new Uint8Array(0), isLast: false });
      },
      refusal: DENIAL,
    },
    "a user's share of a full registry, over Kafka": {
      denied: ofOthers,
      send: () =>
        ask(nodes, "FindSchema", 0, {
          subject: newName(),
          schemaType: "AVRO",
          schema: encodeUtf8(schemaOf(4_000)),
        }),
      shows: "The registry is full",
    },
    "a user's share of a full registry, over HTTP": {
      denied: ofOthers,
      async send() {
        const body = { schema: schemaOf(4_000) };
        return await (await user.request("POST", `/subjects/${newName()}/versions`, { body })).text();
      },
      shows: "The registry is full",
    },
  };
}
