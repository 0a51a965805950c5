/** The consumer protocol (KIP-848) over the wire: what the configs do, and how groups change from one protocol to the other. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { describeGroups } from "../../../src/common/protocol/messages/15_describe_groups.ts";
import { listGroups } from "../../../src/common/protocol/messages/16_list_groups.ts";
import { createAcls } from "../../../src/common/protocol/messages/30_create_acls.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import {
  consumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
} from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { GroupMember, subscriptionTo } from "../../harness/group_member.ts";
import { startNode } from "../../harness/node.ts";
import { createTopic, setConfigs } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";

const settings = {
  "group.consumer.min.session.timeout.ms": 100,
  "group.consumer.session.timeout.ms": 400,
  "group.consumer.min.heartbeat.interval.ms": 100,
  "group.consumer.heartbeat.interval.ms": 200,
  "group.consumer.max.size": 1,
  "group.consumer.assignors": "range",
  "group.consumer.assignment.interval.ms": 0,
};

const joining: Omit<ConsumerGroupHeartbeatRequest, "memberId"> = {
  groupId: "g",
  memberEpoch: 0,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames: ["t"],
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: [],
};

/** Has the offsets topic made, and stores a position of a group without members. */
async function commit(client: WireClient): Promise<void> {
  await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["g"] });
  const request = {
    groupId: "g",
    generationIdOrMemberEpoch: -1,
    memberId: "",
    groupInstanceId: null,
    topics: [{
      name: "t",
      partitions: [{
        partitionIndex: 0,
        committedOffset: 7,
        committedLeaderEpoch: -1,
        committedMetadata: "",
      }],
    }],
  };
  await becomes(
    async () => (await client.send(offsetCommit, 8, request)).topics[0]!.partitions[0]!.errorCode,
    0,
  );
}

/** Once the group has a coordinator. */
async function join(client: WireClient, memberId: string, overrides: Partial<typeof joining> = {}) {
  let response!: Awaited<ReturnType<typeof client.send<typeof consumerGroupHeartbeat>>>;
  await eventually(async () => {
    response = await client.send(consumerGroupHeartbeat, 1, { ...joining, memberId, ...overrides });
    assert.ok(
      ![ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS].includes(
        response.errorCode as never,
      ),
    );
  });
  return response;
}

Deno.test("a KIP-848 consumer group applies the configured heartbeat interval, maximum size and session timeout", async () => {
  await using node = await startNode(settings);
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t", { partitions: 2 });
  await commit(client);
  const first = await join(client, "one");
  assert.equal(first.errorCode, ErrorCode.NONE, first.errorMessage ?? "");
  assert.equal(first.heartbeatIntervalMs, 200);
  assert.deepEqual(first.assignment!.topicPartitions.map(({ partitions }) => partitions), [[0, 1]]);
  assert.equal((await join(client, "two")).errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  assert.equal(
    (await join(client, "two", { serverAssignor: "uniform" })).errorCode,
    ErrorCode.UNSUPPORTED_ASSIGNOR,
  );
  assert.equal(
    (await join(client, "two", { groupId: "h", subscribedTopicRegex: "(" })).errorCode,
    ErrorCode.INVALID_REGULAR_EXPRESSION,
  );
  // Its session ends, and there is room.
  await becomes(async () => (await join(client, "two")).errorCode, ErrorCode.NONE);

  await setConfigs(client, { group: "g" }, { "consumer.heartbeat.interval.ms": "300" });
  await becomes(async () => (await join(client, "two")).heartbeatIntervalMs, 300);
});

Deno.test("with group.coordinator.rebalance.protocols=classic, ConsumerGroupHeartbeat gets UNSUPPORTED_VERSION", async () => {
  await using node = await startNode({ "group.coordinator.rebalance.protocols": "classic" });
  using client = await WireClient.connect(node.address);
  assert.equal((await join(client, "one")).errorCode, ErrorCode.UNSUPPORTED_VERSION);
});

Deno.test("a KIP-848 member can join a non-empty classic group with group.consumer.migration.policy=upgrade, but not with disabled", async () => {
  for (
    const [policy, expected] of [
      ["disabled", ErrorCode.GROUP_ID_NOT_FOUND],
      ["upgrade", ErrorCode.NONE],
    ] as const
  ) {
    await using node = await startNode({
      ...settings,
      "group.consumer.max.size": 9,
      "group.consumer.migration.policy": policy,
    });
    using client = await WireClient.connect(node.address);
    await createTopic(client, "t", { partitions: 2 });
    await commit(client);
    await new GroupMember(client, "g").enter({
      protocols: [{ name: "range", metadata: subscriptionTo("t") }],
    });
    const answer = await join(client, "one");
    assert.equal(answer.errorCode, expected, answer.errorMessage ?? "");
  }
});

Deno.test("an empty group switches between the classic and consumer protocols when a member joins, and keeps its offsets", async () => {
  await using node = await startNode({ ...settings, "group.initial.rebalance.delay.ms": 0 });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t", { partitions: 2 });
  await commit(client);
  const committed = async () => {
    const request = { groupId: "g", topics: null, requireStable: false };
    return (await client.send(offsetFetch, 7, request)).topics![0]!.partitions[0]!.committedOffset;
  };
  const typeOf = async () => {
    const { groups } = await client.send(listGroups, 5, { statesFilter: [], typesFilter: [] });
    return groups.map(({ groupId, groupType, protocolType }) => [groupId, groupType, protocolType].join(" "));
  };
  assert.deepEqual(await typeOf(), ["g classic "]);
  assert.equal((await join(client, "one")).errorCode, ErrorCode.NONE);
  assert.deepEqual(await typeOf(), ["g consumer consumer"]);
  assert.equal(await committed(), 7);
  const [described] = (await client.send(describeGroups, 6, { groups: ["g"] })).groups;
  assert.deepEqual(
    [described!.errorCode, described!.errorMessage],
    [ErrorCode.GROUP_ID_NOT_FOUND, "Group g is not a classic group."],
  );
  const deleted = async () =>
    (await client.send(deleteGroups, 2, { groupsNames: ["g"] })).results[0]!.errorCode;
  assert.equal(await deleted(), ErrorCode.NON_EMPTY_GROUP);

  const joinClassic = async () => {
    const { errorCode, memberId } = await client.send(joinGroup, 3, {
      groupId: "g",
      sessionTimeoutMs: 6_000,
      rebalanceTimeoutMs: 6_000,
      memberId: "",
      groupInstanceId: null,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    });
    return [errorCode, memberId !== ""];
  };
  assert.deepEqual(await joinClassic(), [ErrorCode.INCONSISTENT_GROUP_PROTOCOL, false]);
  // The member is silent, and the group belongs to the classic protocol again.
  await becomes(async () => JSON.stringify(await joinClassic()), JSON.stringify([ErrorCode.NONE, true]));
  assert.deepEqual(await typeOf(), ["g classic consumer"]);
  assert.equal(await committed(), 7);
});

/** Lets a user read a topic: from then on only those may do anything with it whom a permission names. */
async function allow(client: WireClient, principal: string, topic: string): Promise<void> {
  const { results } = await client.send(createAcls, 3, {
    creations: [{
      resourceType: ResourceType.TOPIC,
      resourceName: topic,
      resourcePatternType: PatternType.LITERAL,
      principal,
      host: "*",
      operation: AclOperation.READ,
      permissionType: PermissionType.ALLOW,
    }],
  });
  assert.deepEqual(results.map(({ errorCode }) => errorCode), [ErrorCode.NONE]);
}

const changes = {
  "a topic that is created": (client: WireClient) => createTopic(client, "orders-2", { partitions: 1 }),
  "a topic that may be read": (client: WireClient) => allow(client, "User:ANONYMOUS", "hidden-orders-1"),
};

Deno.test("a regex subscription is assigned a topic that starts to match shortly after the regex was resolved", async () => {
  await Promise.all(
    Object.entries(changes).map(async ([what, change]) => {
      await using node = await startNode({
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": true,
      });
      using client = await WireClient.connect(node.address);
      await createTopic(client, "t", { partitions: 1 });
      for (const topic of ["orders-1", "hidden-orders-1"]) {
        await createTopic(client, topic, { partitions: 1 });
      }
      await allow(client, "User:bob", "hidden-orders-1");
      await commit(client);
      const pattern = { subscribedTopicNames: null, subscribedTopicRegex: ".*orders.*" };
      const first = await join(client, "one", pattern);
      assert.equal(first.assignment?.topicPartitions.length, 1, first.errorMessage ?? "");
      await change(client);
      await eventually(async () => {
        const { assignment } = await join(client, "one", pattern);
        assert.equal(assignment?.topicPartitions.length, 2, what);
      });
    }),
  );
});
