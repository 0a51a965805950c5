/**
 * When a topic is reported as created or deleted, every live broker agrees. The controller waits only two seconds for
 * the brokers, and a busy machine can stall for longer, so this test runs in simulated time.
 */

import assert from "node:assert/strict";
import type { ClientConnection } from "../../src/client/connection/connection.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { SINGLE_NODE, SmallCluster } from "./small_cluster.ts";

const ROUNDS = 25;
const IDS = [1, 2, 3];

async function errorAt(client: ClientConnection, name: string): Promise<number> {
  const { topics } = await client.send(metadata, { topics: [{ name }], allowAutoTopicCreation: false });
  return topics[0]!.errorCode;
}

Deno.test("a topic created or deleted through one broker is immediately reflected in the metadata of all three brokers", async () => {
  const nodes = IDS.map((id) => ({ ...SINGLE_NODE.nodes[0]!, id, host: `10.0.0.${id}` }));
  const small = new SmallCluster({}, { ...SINGLE_NODE, nodes, quorum: "named", replicationFactor: 3 });
  const clients = [await small.start(), await small.connect(1), await small.connect(2)];
  const assertEverywhere = async (name: string, expected: number) => {
    const seen = await small.until(Promise.all(clients.map((each) => errorAt(each, name))));
    assert.deepEqual(seen, clients.map(() => expected), name);
  };
  for (let round = 0; round < ROUNDS; round++) {
    const name = `topic-${round}`;
    const client = clients[round % clients.length]!;
    const created = await small.until(client.send(createTopics, {
      topics: [{ name, numPartitions: 3, replicationFactor: 3, assignments: [], configs: [] }],
      timeoutMs: 10_000,
    }));
    assert.equal(created.topics[0]!.errorCode, ErrorCode.NONE);
    await assertEverywhere(name, ErrorCode.NONE);
    await small.until(client.send(deleteTopics, { topicNames: [name], timeoutMs: 10_000 }, { version: 5 }));
    await assertEverywhere(name, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }
});
