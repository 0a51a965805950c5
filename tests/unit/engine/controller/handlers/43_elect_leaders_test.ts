/** Elections that cannot be say of which topic and partition, as kafka-leader-election prints it (KIP-460). */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { electLeaders } from "../../../../../src/common/protocol/messages/43_elect_leaders.ts";
import { World } from "../world.ts";

Deno.test("elect leaders: a nonexistent topic or partition gets an error", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const { replicaElectionResults } = await world.ask(electLeaders, {
    electionType: 0,
    topicPartitions: [{ topic: "t", partitions: [0, 7] }, { topic: "absent", partitions: [0] }],
  });
  assert.deepEqual(replicaElectionResults.map(({ partitionResult }) => partitionResult), [
    [
      {
        partitionId: 0,
        errorCode: ErrorCode.ELECTION_NOT_NEEDED,
        errorMessage: "Leader election not needed for topic partition.",
      },
      {
        partitionId: 7,
        errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        errorMessage: "No such partition as t-7",
      },
    ],
    [{
      partitionId: 0,
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      errorMessage: "No such topic as absent",
    }],
  ]);
  await world.controller.shutdown();
});
