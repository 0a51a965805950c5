/**
 * The members and offsets of share groups, and the share coordinator (KIP-932). Apache Kafka 4.4 passes these tests too,
 * with `SLUICE_TEST_BROKER` and the configs of `SHARE_CONFIGS`.
 */

import assert from "node:assert/strict";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { listGroups } from "../../../src/common/protocol/messages/16_list_groups.ts";
import { createPartitions } from "../../../src/common/protocol/messages/37_create_partitions.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import { shareGroupDescribe } from "../../../src/common/protocol/messages/77_share_group_describe.ts";
import { initializeShareGroupState } from "../../../src/common/protocol/messages/83_initialize_share_group_state.ts";
import { readShareGroupState } from "../../../src/common/protocol/messages/84_read_share_group_state.ts";
import { writeShareGroupState } from "../../../src/common/protocol/messages/85_write_share_group_state.ts";
import { deleteShareGroupState } from "../../../src/common/protocol/messages/86_delete_share_group_state.ts";
import { readShareGroupStateSummary } from "../../../src/common/protocol/messages/87_read_share_group_state_summary.ts";
import { describeShareGroupOffsets } from "../../../src/common/protocol/messages/90_describe_share_group_offsets.ts";
import { alterShareGroupOffsets } from "../../../src/common/protocol/messages/91_alter_share_group_offsets.ts";
import { deleteShareGroupOffsets } from "../../../src/common/protocol/messages/92_delete_share_group_offsets.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, freshTopic, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  nameOf,
  newQueue,
  progressOf,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker({ configs: SHARE_CONFIGS }));

async function describe(client: WireClient, groupId: string) {
  const { groups } = await client.send(shareGroupDescribe, 1, {
    groupIds: [groupId],
    includeAuthorizedOperations: false,
  });
  return groups[0]!;
}

/** The start offsets of all partitions of a group, in their order. */
async function startOffsets(client: WireClient, groupId: string): Promise<number[]> {
  const { groups } = await client.send(describeShareGroupOffsets, 1, { groups: [{ groupId, topics: null }] });
  return groups[0]!.topics.flatMap(({ partitions }) => partitions)
    .sort((one, other) => one.partitionIndex - other.partitionIndex).map(({ startOffset }) => startOffset);
}

test("a share group member is assigned partitions once they are initialized, and each change increments the member epoch", async (client) => {
  await newQueue(client);
  const [topic, groupId] = [freshTopic(), freshTopic("group")];
  const queue = { topic, groupId, topicId: await createTopic(client, topic, { partitions: 2 }) };
  const [one, two] = [new ShareMember(client, queue), new ShareMember(client, queue, "two")];
  const { memberEpoch, heartbeatIntervalMs, assignment } = await one.heartbeat();
  assert.deepEqual([memberEpoch, heartbeatIntervalMs, assignment], [2, 5000, { topicPartitions: [] }]);
  await one.join();
  assert.deepEqual([one.memberEpoch, one.assigned], [3, [0, 1]]);
  assert.equal((await one.heartbeat()).assignment, null);
  await two.join();
  await one.heartbeat();
  assert.deepEqual(
    [one.memberEpoch, two.memberEpoch, [...one.assigned, ...two.assigned].sort()],
    [4, 4, [
      0,
      1,
    ]],
  );

  const { members, groupState, groupEpoch, assignmentEpoch, assignorName } = await describe(client, groupId);
  assert.deepEqual([groupState, groupEpoch, assignmentEpoch, assignorName], ["Stable", 4, 4, "simple"]);
  const described = members.find(({ memberId }) => memberId === "one")!;
  assert.deepEqual([described.clientHost, described.subscribedTopicNames], ["/127.0.0.1", [topic]]);
  assert.deepEqual(described.assignment.topicPartitions, [
    { topicId: queue.topicId, topicName: topic, partitions: one.assigned },
  ]);

  assert.equal(
    nameOf((await one.heartbeat(3)).errorCode),
    "NONE",
    "the response with epoch 4 may have been lost",
  );
  for (const epoch of [2, 5]) {
    assert.equal(nameOf((await one.heartbeat(epoch)).errorCode), "FENCED_MEMBER_EPOCH");
  }
  assert.equal((await two.heartbeat(-1)).memberEpoch, -1);
  assert.equal(nameOf((await two.heartbeat(4)).errorCode), "UNKNOWN_MEMBER_ID");
  const topics = [{ name: topic, count: 3, assignments: null }];
  await client.send(createPartitions, 3, { topics, timeoutMs: 10_000, validateOnly: false });
  await becomes(async () => (await one.heartbeat(), String(one.assigned)), "0,1,2");
  assert.deepEqual(
    await startOffsets(client, groupId),
    [-1, -1, 0],
    "an added partition begins at its first record",
  );
  await one.heartbeat(one.memberEpoch, []);
  assert.deepEqual(one.assigned, []);
});

test("a share group member that sends no heartbeat within share.session.timeout.ms is removed", async (client) => {
  const queue = await newQueue(client);
  await setConfigs(
    client,
    { group: queue.groupId },
    { "share.session.timeout.ms": 300, "share.heartbeat.interval.ms": 50 },
  );
  await becomes(async () => (await new ShareMember(client, queue).heartbeat()).heartbeatIntervalMs, 50);
  await becomes(async () => (await describe(client, queue.groupId)).groupState, "Empty");
});

test("an invalid ShareGroupHeartbeat gets Kafka's error code and message, and another group type cannot use a share group's id", async (client) => {
  const queue = await newQueue(client);
  const errorOf = async (member: ShareMember, epoch: number, topics?: string[]) => {
    const { errorCode, errorMessage } = await member.heartbeat(epoch, topics);
    return `${nameOf(errorCode)}: ${errorMessage}`;
  };
  const member = new ShareMember(client, queue);
  const of = (groupId: string) => new ShareMember(client, { ...queue, groupId });
  assert.equal(
    await errorOf(member, 0, []),
    "INVALID_REQUEST: SubscribedTopicNames must be set in first request.",
  );
  assert.equal(await errorOf(member, -2), "INVALID_REQUEST: MemberEpoch is invalid.");
  assert.equal(await errorOf(of(" "), 0), "INVALID_REQUEST: GroupId can't be empty.");
  assert.equal(await errorOf(of("nobody"), 1), "GROUP_ID_NOT_FOUND: Share group nobody not found.");
  assert.equal(await errorOf(of("nobody"), -1), "GROUP_ID_NOT_FOUND: Group nobody not found.");
  const commit = async (groupId: string) => {
    const topics = [{
      name: queue.topic,
      partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }],
    }];
    const response = await client.send(offsetCommit, 9, { groupId, memberId: "", topics });
    return nameOf(response.topics[0]!.partitions[0]!.errorCode);
  };
  const classic = freshTopic("classic");
  assert.deepEqual([await commit(classic), await commit(queue.groupId)], ["NONE", "GROUP_ID_NOT_FOUND"]);
  assert.equal(await errorOf(of(classic), 0), `GROUP_ID_NOT_FOUND: Group ${classic} is not a share group.`);
  assert.equal(nameOf((await describe(client, classic)).errorCode), "GROUP_ID_NOT_FOUND");
  const { groups } = await client.send(listGroups, 5, { statesFilter: [], typesFilter: ["share"] });
  assert.deepEqual(groups.filter(({ groupId }) => [classic, queue.groupId].includes(groupId)), [
    { groupId: queue.groupId, protocolType: "share", groupState: "Empty", groupType: "share" },
  ]);
});

test("altering or deleting a share group's offsets, and deleting the group, succeed only while it is empty", async (client) => {
  const queue = await newQueue(client);
  const { groupId, topic: topicName } = queue;
  const member = new ShareMember(client, queue);
  const alter = async (startOffset: number, id = groupId) => {
    const partitions = [0, 9].map((partitionIndex) => ({ partitionIndex, startOffset }));
    const { errorCode, responses } = await client.send(alterShareGroupOffsets, 0, {
      groupId: id,
      topics: [{ topicName, partitions }],
    });
    return [errorCode, ...responses.flatMap((one) => one.partitions.map((each) => each.errorCode))].map(
      nameOf,
    );
  };
  const forget = async () => {
    const { errorCode, responses } = await client.send(deleteShareGroupOffsets, 0, {
      groupId,
      topics: [{ topicName }],
    });
    return nameOf(errorCode || responses[0]!.errorCode);
  };
  const remove = async () =>
    nameOf((await client.send(deleteGroups, 2, { groupsNames: [groupId] })).results[0]!.errorCode);
  await send(client, queue, 5);
  await member.join();
  assert.deepEqual(await member.take(), ["0-4#1"]);
  assert.deepEqual(
    [await alter(2), await forget(), await remove()],
    [["NON_EMPTY_GROUP"], "NON_EMPTY_GROUP", "NON_EMPTY_GROUP"],
  );
  await member.close([[0, 4, ACCEPT]]);
  await member.heartbeat(-1);
  assert.deepEqual(await alter(2), ["NONE", "NONE", "UNKNOWN_TOPIC_OR_PARTITION"]);
  assert.deepEqual(await progressOf(client, queue), [2, 3]);
  const other = { ...queue, groupId: freshTopic("new") };
  await alter(4, other.groupId);
  assert.deepEqual(await progressOf(client, other), [4, 1]);
  await becomes(async () => String(await startOffsets(client, other.groupId)), "4");

  assert.deepEqual([await forget(), await forget()], ["NONE", "UNKNOWN_TOPIC_OR_PARTITION"]);
  assert.deepEqual([await startOffsets(client, groupId), await progressOf(client, queue)], [[], [-1, -1]]);
  await alter(1);
  await becomes(async () => String(await startOffsets(client, groupId)), "1");
  assert.deepEqual(
    [await remove(), await remove(), await forget()],
    ["NONE", "GROUP_ID_NOT_FOUND", "GROUP_ID_NOT_FOUND"],
  );
  assert.deepEqual(await progressOf(client, queue), [-1, -1]);
});

test("the share coordinator merges written record states, and returns FENCED_STATE_EPOCH or FENCED_LEADER_EPOCH for old epochs", async (client) => {
  const { topicId } = await newQueue(client);
  const groupId = freshTopic("state");
  const about = <Fields>(fields: Fields) => ({
    groupId,
    topics: [{ topicId, partitions: [{ partition: 0, ...fields }] }],
  });
  const only = <Result>({ results }: { results: readonly { partitions: readonly Result[] }[] }) =>
    results[0]!.partitions[0]!;
  const read = async (leaderEpoch: number) =>
    only(await client.send(readShareGroupState, 0, about({ leaderEpoch })));
  const initialize = async (stateEpoch: number) =>
    nameOf(
      only(await client.send(initializeShareGroupState, 0, about({ stateEpoch, startOffset: 0 }))).errorCode,
    );
  const write = async (fields: object, ...batches: [number, number, number, number][]) => {
    const stateBatches = batches.map(([firstOffset, lastOffset, deliveryState, deliveryCount]) => (
      { firstOffset, lastOffset, deliveryState, deliveryCount }
    ));
    const request = about({ stateEpoch: 3, leaderEpoch: 2, startOffset: 0, stateBatches, ...fields });
    return nameOf(only(await client.send(writeShareGroupState, 1, request)).errorCode);
  };
  const locate = async (key: string) =>
    nameOf(
      (await client.send(findCoordinator, 6, { keyType: 2, coordinatorKeys: [key] })).coordinators[0]!
        .errorCode,
    );
  assert.deepEqual(
    [await locate(`${groupId}:${topicId}:0`), await locate(groupId)],
    ["NONE", "INVALID_REQUEST"],
  );
  await becomes(() => write({}), "INVALID_REQUEST");
  assert.deepEqual([await initialize(3), await initialize(2)], ["NONE", "FENCED_STATE_EPOCH"]);
  assert.equal(nameOf((await read(2)).errorCode), "NONE");
  assert.equal(nameOf((await read(1)).errorCode), "FENCED_LEADER_EPOCH");
  assert.deepEqual(
    [await write({ leaderEpoch: 1 }), await write({ stateEpoch: 2 })],
    ["FENCED_LEADER_EPOCH", "FENCED_STATE_EPOCH"],
  );
  await write({ startOffset: 2, deliveryCompleteCount: 4 }, [0, 5, 2, 1], [8, 9, 0, 2]);
  await write({ startOffset: 1, deliveryCompleteCount: 9 }, [4, 8, 0, 1], [9, 9, 4, 2]);
  const { startOffset, stateBatches } = await read(2);
  assert.deepEqual(
    [startOffset, ...stateBatches.map(({ retryAtMs: _, reason: __, ...ofKafka }) => Object.values(ofKafka))],
    [2, [2, 5, 2, 1], [6, 7, 0, 1], [8, 8, 0, 2], [9, 9, 4, 2]],
  );
  const summary = async () => {
    const found = only(await client.send(readShareGroupStateSummary, 1, about({ leaderEpoch: 0 })));
    return [found.stateEpoch, found.leaderEpoch, found.startOffset, found.deliveryCompleteCount];
  };
  // A summary starts at the first unfinished record.
  assert.deepEqual(await summary(), [3, 2, 6, 0]);
  await client.send(deleteShareGroupState, 0, about({}));
  assert.deepEqual(await summary(), [0, 0, -1, -1]);
});
