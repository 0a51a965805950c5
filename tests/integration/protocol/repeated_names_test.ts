/** Whoever names the same thing again and again is told of it once, so that an answer cannot outgrow what there is. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { describeGroups } from "../../../src/common/protocol/messages/15_describe_groups.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { describeProducers } from "../../../src/common/protocol/messages/61_describe_producers.ts";
import { describeTransactions } from "../../../src/common/protocol/messages/65_describe_transactions.ts";
import { consumerGroupDescribe } from "../../../src/common/protocol/messages/69_consumer_group_describe.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, freshTopic } from "../../harness/requests.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

/** `one` forty times, and then `other`. */
const repeated = <T, U>(one: T, other: U): (T | U)[] => [...Array.from({ length: 40 }, () => one), other];

test("repeated names: a group, transaction, config or partition named repeatedly in a describe request is described once", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic, { partitions: 2 });
  const names = repeated("one", "two");
  const classic = await client.send(describeGroups, 5, { groups: names });
  assert.deepEqual(classic.groups.map(({ groupId }) => groupId), ["one", "two"]);
  const consumer = await client.send(consumerGroupDescribe, 1, {
    groupIds: names,
    includeAuthorizedOperations: false,
  });
  assert.deepEqual(consumer.groups.map(({ groupId }) => groupId), ["one", "two"]);
  const { transactionStates } = await client.send(describeTransactions, 0, { transactionalIds: names });
  assert.deepEqual(transactionStates.map(({ transactionalId }) => transactionalId), ["one", "two"]);

  const configs = (...configurationKeys: string[]) => ({
    resourceType: 2,
    resourceName: topic,
    configurationKeys,
  });
  const { results } = await client.send(describeConfigs, 4, {
    resources: repeated(configs("retention.ms"), configs("segment.ms")),
  });
  assert.deepEqual(results.map((one) => one.configs.map(({ name }) => name)), [
    ["retention.ms"],
    ["segment.ms"],
  ]);

  const { topics } = await client.send(describeProducers, 0, {
    topics: repeated(
      { name: topic, partitionIndexes: repeated(0, 1) },
      { name: topic, partitionIndexes: [1] },
    ),
  });
  assert.deepEqual(topics.map((one) => one.partitions.map(({ partitionIndex }) => partitionIndex)), [
    [0, 1],
    [1],
  ]);
});

test("repeated names: OffsetFetch returns one result for a group, topic or partition that is requested repeatedly", async (client) => {
  const name = freshTopic();
  await createTopic(client, name, { partitions: 2 });
  const groupId = freshTopic("group");
  const position = { committedOffset: 7, committedMetadata: "seven" };
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, ...position }));
  const commit = { groupId, memberId: "", topics: [{ name, partitions }] };
  await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId] });
  await becomes(async () => {
    const { topics } = await client.send(offsetCommit, 9, commit);
    return topics[0]!.partitions[1]!.errorCode;
  }, ErrorCode.NONE);
  const asked = {
    groupId,
    topics: repeated({ name, partitionIndexes: repeated(1, 0) }, { name, partitionIndexes: [0] }),
  };
  const { groups } = await client.send(offsetFetch, 9, {
    groups: repeated(asked, { groupId, topics: null }),
  });
  assert.deepEqual(
    groups.map(({ topics }) =>
      topics.map((one) => one.partitions.map((at) => [at.partitionIndex, at.committedOffset, at.metadata]))
    ),
    [[[[1, 7, "seven"], [0, 7, "seven"]], [[0, 7, "seven"]]], [[[0, 7, "seven"], [1, 7, "seven"]]]],
  );
});
