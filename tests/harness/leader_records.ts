/** Records of a cluster's topic through its leader, which changes when a node is slow for a moment. */

import assert from "node:assert/strict";
import { listTopics } from "../../src/client/admin/topics.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { batch } from "./batches.ts";
import type { TestCluster } from "./broker.ts";
import { eventually, until } from "./eventually.ts";
import { readAll, tryProduce } from "./requests.ts";
import type { WireClient } from "./wire.ts";

/** A connection to the leader of a topic's first partition. */
async function connectToLeader(nodes: TestCluster, topic: string): Promise<WireClient> {
  const [found] = await listTopics(nodes.client(), [topic]);
  return await nodes.connect(found!.partitions[0]!.leaderId);
}

/** What a broker answers that has not stored anything, because it does not lead (yet, or any more). */
const NOT_LEADING: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

/** Appends a record for each value to the first partition. */
export async function appendValues(
  nodes: TestCluster,
  topic: string,
  values: readonly string[],
): Promise<void> {
  let wire = await connectToLeader(nodes, topic);
  for (const value of values) {
    let answer = await tryProduce(wire, { topic }, batch([value]));
    await until(async () => {
      if (!NOT_LEADING.has(answer.errorCode)) return true;
      wire.close();
      wire = await connectToLeader(nodes, topic);
      answer = await tryProduce(wire, { topic }, batch([value]));
      return !NOT_LEADING.has(answer.errorCode);
    }, `a leader of ${topic}`);
    assert.equal(answer.errorCode, ErrorCode.NONE);
  }
  wire.close();
}

/** Waits until consumers can read exactly these values of the first partition. */
export async function untilValuesAre(
  nodes: TestCluster,
  topic: string,
  values: readonly string[],
): Promise<void> {
  await eventually(async () => {
    using wire = await connectToLeader(nodes, topic);
    const records = await readAll(wire, { topic });
    assert.deepEqual(records.map(({ value }) => new TextDecoder().decode(value!)), values);
  });
}
