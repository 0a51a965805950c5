/** What Kafka 4.4 decides where a request could be taken in more than one way: null, nothing, twice, not there. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { offsetDelete } from "../../../src/common/protocol/messages/47_offset_delete.ts";
import { describeQuorum } from "../../../src/common/protocol/messages/55_describe_quorum.ts";
import { describeTopicPartitions } from "../../../src/common/protocol/messages/75_describe_topic_partitions.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { createTopic, freshTopic } from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());
const TOPIC = 2;
const BROKER = 4;
const CLIENT_METRICS = 16;
const GROUP = 32;

async function describe(client: WireClient, resource: [number, string], keys: string[] | null) {
  const [resourceType, resourceName] = resource;
  const { results } = await client.send(describeConfigs, 4, {
    resources: [{ resourceType, resourceName, configurationKeys: keys }],
  });
  return results[0]!;
}

test("describe configs: an empty key list returns all keys, and an unnamed group or client metrics resource is INVALID_REQUEST", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic);
  const all = await describe(client, [TOPIC, topic], null);
  const empty = await describe(client, [TOPIC, topic], []);
  assert.ok(all.configs.length > 20);
  assert.equal(empty.configs.length, all.configs.length);
  for (const type of [GROUP, CLIENT_METRICS]) {
    assert.equal((await describe(client, [type, ""], null)).errorCode, ErrorCode.INVALID_REQUEST);
  }
  const { configs } = await describe(client, [BROKER, "1"], ["broker.id", "node.id"]);
  assert.deepEqual(configs.map(({ value }) => value), ["1", "1"]);
});

test("OffsetDelete reports unknown partitions, and DeleteGroups with an empty group id gets GROUP_ID_NOT_FOUND", async (client) => {
  const name = freshTopic();
  await createTopic(client, name);
  const groupId = freshTopic("group");
  await new GroupMember(client, groupId).untilCoordinated();
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }];
  await client.send(offsetCommit, 5, { groupId, memberId: "", topics: [{ name, partitions }] });
  const { topics } = await client.send(offsetDelete, 0, {
    groupId,
    topics: [
      { name, partitions: [{ partitionIndex: 0 }, { partitionIndex: 9 }] },
      { name: "nope", partitions: [{ partitionIndex: 0 }] },
    ],
  });
  const codes = topics.flatMap((topic) => topic.partitions.map((one) => one.errorCode));
  const missing = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  assert.deepEqual(codes.sort((a, b) => a - b), [ErrorCode.NONE, missing, missing]);
  const { results } = await client.send(deleteGroups, 2, { groupsNames: [""] });
  assert.equal(results[0]!.errorCode, ErrorCode.GROUP_ID_NOT_FOUND);
});

test("a duplicate partition in DeleteRecords gets one result, and a duplicate topic in DeleteTopics one INVALID_REQUEST", async (client) => {
  const name = freshTopic();
  await createTopic(client, name);
  const partitions = [{ partitionIndex: 0, offset: 0 }, { partitionIndex: 0, offset: 0 }];
  const deleted = await client.send(deleteRecords, 2, { topics: [{ name, partitions }], timeoutMs: 5000 });
  assert.equal(deleted.topics[0]!.partitions.length, 1);
  const { responses } = await client.send(deleteTopics, 5, { topicNames: [name, name], timeoutMs: 5000 });
  assert.deepEqual(responses.map(({ errorCode }) => errorCode), [ErrorCode.INVALID_REQUEST]);
});

test("metadata: a v11 request with a topic id gets INVALID_REQUEST, although the field exists since v10 (KIP-516)", async (client) => {
  const name = freshTopic();
  const topicId = await createTopic(client, name);
  const { topics } = await client.send(metadata, 11, {
    topics: [{ name, topicId }],
    allowAutoTopicCreation: false,
  });
  assert.deepEqual(topics.map(({ errorCode }) => errorCode), [ErrorCode.INVALID_REQUEST]);
});

test("describe topic partitions: a cursor with a negative partition index gets INVALID_REQUEST (KIP-966)", async (client) => {
  const name = freshTopic();
  await createTopic(client, name);
  const { topics } = await client.send(describeTopicPartitions, 0, {
    topics: [{ name }],
    responsePartitionLimit: 10,
    cursor: { topicName: name, partitionIndex: -1 },
  });
  assert.equal(topics[0]!.errorCode, ErrorCode.INVALID_REQUEST);
});

test("describe quorum: a topic other than the metadata topic gets a partition-level UNKNOWN_TOPIC_OR_PARTITION", async (client) => {
  const { errorCode, topics } = await client.send(describeQuorum, 2, {
    topics: [{ topicName: "x", partitions: [{ partitionIndex: 3 }] }],
  });
  assert.equal(errorCode, ErrorCode.NONE);
  assert.equal(topics[0]!.partitions[0]!.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

test("incremental alter configs: SET with a null value, an empty topic name or a static broker config is INVALID_REQUEST", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic);
  const wrong: [number, string, string, string | null][] = [
    [TOPIC, topic, "retention.ms", null],
    [TOPIC, "", "retention.ms", "5"],
    [BROKER, "1", "node.id", "5"],
  ];
  for (const [resourceType, resourceName, name, value] of wrong) {
    const { responses } = await client.send(incrementalAlterConfigs, 1, {
      resources: [{ resourceType, resourceName, configs: [{ name, configOperation: 0, value }] }],
      validateOnly: false,
    });
    assert.equal(responses[0]!.errorCode, ErrorCode.INVALID_REQUEST, `${name} of "${resourceName}"`);
  }
});
