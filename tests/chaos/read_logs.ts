/** Reads everything that is in the partitions of a topic, as their leaders serve it. */

import assert from "node:assert/strict";
import { listTopics } from "../../src/client/admin/topics.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { batches } from "../../src/common/records/batch.ts";
import { recordsOf } from "../../src/common/records/record.ts";
import type { TestCluster } from "../harness/broker.ts";
import { becomes } from "../harness/eventually.ts";
import { tryFetch } from "../harness/requests.ts";
import type { Kept } from "./history.ts";

/** One log a partition. */
export async function readLogs(nodes: TestCluster, topic: string): Promise<Kept[][]> {
  const client = nodes.client();
  const partitionsOf = async () => (await listTopics(client, [topic]))[0]!.partitions;
  return await Promise.all((await partitionsOf()).map(async ({ index }) => {
    let kept: Kept[] | null = null;
    // A broker that has returned is given its leadership back a while later, perhaps just now.
    const isRead = async () => {
      const { leaderId } = (await partitionsOf())[index]!;
      kept = await readLog(nodes, leaderId, { topic, partition: index });
      return kept !== null;
    };
    await becomes(isRead, true);
    return kept!;
  }));
}

/** Null when the broker does not lead the partition, or no more. */
async function readLog(
  nodes: TestCluster,
  leaderId: number,
  place: { readonly topic: string; readonly partition: number },
): Promise<Kept[] | null> {
  using wire = await nodes.connect(leaderId);
  const kept: Kept[] = [];
  for (;;) {
    const { errorCode, records, highWatermark } = await tryFetch(wire, place, kept.length);
    if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return null;
    assert.equal(errorCode, 0);
    for (const batch of batches(records ?? new Uint8Array(0), { partialEnd: true })) {
      const { partitionLeaderEpoch: leaderEpoch, producerEpoch } = batch;
      for (const { offset, value } of recordsOf(batch)) {
        // A fetch from inside a batch returns all of it.
        if (offset < kept.length) continue;
        const { partition } = place;
        kept.push({ partition, offset, value: new TextDecoder().decode(value!), leaderEpoch, producerEpoch });
      }
    }
    if (kept.length >= highWatermark) return kept;
  }
}
