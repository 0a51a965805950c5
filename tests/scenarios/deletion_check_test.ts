/** What the simulator demands of DeleteRecords, step by step in a small cluster. */

import assert from "node:assert/strict";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { deleteRecords } from "../../src/common/protocol/messages/21_delete_records.ts";
import { DeletionCheck } from "../simulator/checks/deletion/deletion_check.ts";
import { batch } from "../harness/batches.ts";
import { SmallCluster } from "./small_cluster.ts";

Deno.test("the simulator's DeleteRecords check ignores a response from a leader that does not yet know it was deposed", async () => {
  const small = new SmallCluster();
  const { cluster, world } = small;
  const client = await small.start();
  const topicId = await small.createTopic(client, "t");
  const state = () => cluster.partition(topicId, 0);
  const record = { value: "v", timestamp: small.nowMs() };
  const records = batch(Array.from({ length: 10 }, () => record));
  const produced = await small.until(client.send(produce, {
    acks: -1,
    timeoutMs: 5000,
    topicData: [{ name: "t", topicId, partitionData: [{ index: 0, records }] }],
  }));
  assert.equal(produced.responses[0]?.partitionResponses[0]?.errorCode, 0);
  const deleteBelow = async (offset: number): Promise<number | undefined> => {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset }] }];
    const response = await small.until(client.send(deleteRecords, { topics, timeoutMs: 1000 }));
    return response.topics[0]?.partitions[0]?.errorCode;
  };

  small.setCut("10.0.0.2", true);
  await small.reach(() => state()?.isr.length === 1);
  assert.equal(await deleteBelow(5), 0, "nobody waits for a replica that is not alive");

  small.setCut("10.0.0.2", false);
  small.setCut("10.0.0.3", true);
  await small.reach(() => state()?.leader === 2);

  const [deposed, leading] = [3, 2].map((nodeId) =>
    new DeletionCheck(cluster, { topicId, index: 0, nodeId })
  );
  assert.equal(await deleteBelow(3), 0, "it has no way to know");
  const found = () => world.findings.first?.rule;
  deposed!.onDeletedBelow(3, world.findings);
  assert.equal(found(), undefined);
  leading!.onDeletedBelow(3, world.findings);
  assert.equal(found(), "records are deleted everywhere", "the same would be wrong of who leads");
});
