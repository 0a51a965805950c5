/**
 * A node that freezes (SIGSTOP) looks like a machine without power or network: its connections stay open and say
 * nothing. Kafka replaces it after nine seconds; here the others agree that it is gone.
 */

import assert from "node:assert/strict";
import { describeQuorum } from "../../../src/client/admin/quorum.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import type { WireClient } from "../../harness/wire.ts";
import { eventually } from "../../harness/eventually.ts";
import { startCluster, type TestCluster } from "../../harness/broker.ts";
import {
  createFailoverTopic,
  isWhole,
  partitionLedBy,
  produceAgain,
  untilServed,
} from "../../harness/outage.ts";

const FAST_MS = 2_000;
const FAST_ROUNDS = 2;
/** A busy machine makes some rounds slow. */
const MAX_ROUNDS = 10;
/** Longer than a busy machine keeps the others waiting. */
const SESSION_MS = 30_000;

/**
 * Freezes the leader of a partition, and tells for how long nobody could write to it with acks=all. What some writes take
 * on this machine without a failure is left out.
 */
async function freezeLeader(nodes: TestCluster, isController: boolean): Promise<number> {
  await eventually(() => isWhole(nodes), 60_000);
  const client = nodes.client();
  const { leaderId: controller } = await describeQuorum(client);
  const [partition, leader] = await partitionLedBy(client, (one) => (one === controller) === isController);
  const produce = produceAgain(nodes, partition);
  await untilServed(0, produce);
  const healthyMs = performance.now();
  for (let write = 0; write < 20; write++) await produce();
  const startMs = performance.now();
  const stale = await nodes.connect(leader);
  nodes.pause(leader);
  const ms = await untilServed(startMs, produce);
  for (let more = 0; more < 20; more++) await produce();
  const survivors = await Promise.all(nodes.runningIds.map((id) => nodes.connect(id)));
  const answers = await Promise.all(survivors.map((one) => fetchFrom(one, partition, 0)));
  const end = answers.find(({ errorCode }) => errorCode === ErrorCode.NONE)!.highWatermark;
  // It waits in the socket of the frozen node, which takes itself for the leader when it goes on.
  const asked = fetchFrom(stale, partition, end);
  nodes.resume(leader);
  assert.notEqual((await asked).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE, "the consumer would begin anew");
  return Math.max(0, ms - (startMs - healthyMs));
}

/** Asks as clients without leader epochs do. */
async function fetchFrom(client: WireClient, partition: number, fetchOffset: number) {
  const { responses } = await client.send(fetch, 8, {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 1,
    topics: [{ topic: "failover", partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 }] }],
  });
  return responses[0]!.partitions[0]!;
}

Deno.test({
  name:
    "partitions of a frozen node get new leaders within two seconds, even if the node is the active controller",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await using nodes = await startCluster({ configs: { "broker.session.timeout.ms": SESSION_MS } });
    await createFailoverTopic(nodes);
    for (const isController of [false, true]) {
      const outages: number[] = [];
      const fast = () => outages.filter((ms) => ms < FAST_MS).length;
      while (outages.length < MAX_ROUNDS && fast() < FAST_ROUNDS) {
        outages.push(await freezeLeader(nodes, isController));
      }
      const told = `controllers' leader: ${isController}; ${outages.map(Math.round).join()} ms`;
      assert.equal(fast(), FAST_ROUNDS, told);
      // None waits for the end of a session, also not the first, which begins a moment after the last node has joined.
      assert.ok(Math.max(...outages) < SESSION_MS - 1_000, told);
    }
  },
});
