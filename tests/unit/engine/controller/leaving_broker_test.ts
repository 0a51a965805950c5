/** A broker that leaves gets no new replica, and takes none along (seed 7200705). */

import assert from "node:assert/strict";
import type { NodeId } from "../../../../src/common/core/ids.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { createPartitions } from "../../../../src/common/protocol/messages/37_create_partitions.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { unregisterBroker } from "../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { World } from "./world.ts";

Deno.test("assigning a new replica to a cordoned broker is refused, but its existing replicas may stay (KIP-1066, KAFKA-20832)", async () => {
  const world = await World.start();
  await world.addBroker(1);
  const epoch = await world.addBroker(2);
  await world.createTopic("t", { assignments: [[1], [2]] });
  await world.heartbeat(2, epoch, { isCordoned: true });
  const reassign = async (partitionIndex: number) => {
    const topics = [{ name: "t", partitions: [{ partitionIndex, replicas: [1, 2] }] }];
    return (await world.ask(alterPartitionReassignments, { topics })).responses[0]!.partitions[0]!;
  };
  const assignments = [{ partitionIndex: 0, brokerIds: [2] }];
  const created = await world.ask(createTopics, {
    topics: [{ name: "u", numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
  });
  const grown = await world.ask(createPartitions, {
    topics: [{ name: "t", count: 3, assignments: [{ brokerIds: [2] }] }],
    timeoutMs: 1000,
    validateOnly: false,
  });
  for (const { errorCode, errorMessage } of [created.topics[0]!, grown.results[0]!, await reassign(0)]) {
    assert.deepEqual(
      [errorCode, errorMessage],
      [
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        "The manual partition assignment includes broker 2, but all its log directories are cordoned.",
      ],
    );
  }
  assert.equal((await reassign(1)).errorCode, ErrorCode.NONE, "a replica that is there may stay");
  await world.heartbeat(2, epoch);
  assert.equal((await reassign(0)).errorCode, ErrorCode.NONE);
  await world.controller.shutdown();
});

Deno.test("permanent removal of a broker is refused while it has a replica of a partition that has a leader", async () => {
  const world = await World.start();
  const [first, second] = [await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]] });
  const remove = () => world.ask(unregisterBroker, { brokerId: 2, staysOut: true });
  await world.heartbeat(2, second, { wantFence: true });
  const { errorCode, errorMessage } = await remove();
  assert.deepEqual(
    [errorCode, errorMessage, world.controller.image.brokers.has(2 as NodeId)],
    [ErrorCode.INVALID_REPLICA_ASSIGNMENT, "Broker 2 still has a replica of t-0.", true],
  );
  // Nothing can be moved without a leader: the operator gives that replica up.
  await world.heartbeat(1, first, { wantFence: true });
  assert.equal((await remove()).errorCode, ErrorCode.NONE);
  await world.controller.shutdown();
});
