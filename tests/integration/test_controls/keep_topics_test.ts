/** `sluice cluster reset --keep-topics` empties the topics of applications that keep running. */

import assert from "node:assert/strict";
import { batch } from "../../harness/batches.ts";
import { commands } from "../../harness/command.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { startNodes } from "../../harness/node.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { produceTo, topicWith, tryFetch } from "../../harness/requests.ts";
import { ACCEPT, newQueue, send, ShareMember } from "../../harness/share_member.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { errorName, testBroker } from "./test_broker.ts";
import { batches } from "../../../src/common/records/batch.ts";
import { bootstrapOf, startBroker } from "../../harness/broker.ts";
import { WireClient } from "../../harness/wire.ts";

const { shared, test, fault, hits, lines, run, sluice } = testBroker({ "delete.topic.enable": false });

const reset = () => sluice("cluster reset --keep-topics --yes");

test("a member that is behind stays in its group, and continues with the next record", async (client) => {
  const topic = await topicWith(client);
  using member = await GroupMember.connect(shared.address, "billing");
  await member.enter(LONG_SESSION);
  await produceTo(client, { topic }, batch(["old"]));
  await openTransaction(client, topic, { transactionalId: "open" });
  await fault("heartbeat --error UNKNOWN_MEMBER_ID");
  await reset();
  assert.equal(await member.beat(), "NONE");
  assert.equal((await sluice(`consume ${topic} --exit`)).stdout, "");
  await produceTo(client, { topic }, batch(["new"]));
  assert.equal((await sluice(`consume ${topic} --exit --committed`)).stdout, "new\n");
  assert.match(new TextDecoder().decode((await tryFetch(client, { topic }, 0)).records!), /new/);
  // A later trim is a real loss again.
  await sluice(`topic trim ${topic} --before end`);
  assert.equal(errorName(await tryFetch(client, { topic }, 0)), "OFFSET_OUT_OF_RANGE");
});

test("a worker finishes its running job and gets the next one, and no job is reported as lost", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await member.join();
  await member.poll();
  await send(client, queue, 2);
  assert.deepEqual(await member.take(), ["0-1#1"]);
  await send(client, queue, 2);
  await reset();
  await send(client, queue, 2);
  assert.deepEqual(await member.take(), ["4-5#1"]);
  assert.equal(await member.acknowledge([[0, 1, ACCEPT]]), "NONE");
  assert.deepEqual(lines({ message: /deleted before/ }), []);
});

test("a reset that cannot delete the topics changes nothing", async (client) => {
  await topicWith(client);
  await fault("produce --lose-response");
  assert.match((await run("cluster reset --yes")).stderr, /delete\.topic\.enable/);
  assert.deepEqual(await hits(), [0]);
});

Deno.test("every replica of a compacted topic is emptied, and compaction still works", async () => {
  await using cluster = await startNodes(3, { "test.controls.enable": true });
  const command = commands(cluster.bootstrap).output;
  await command("topic create state -p 3 --replication-factor 3 -c cleanup.policy=compact");
  for (const partition of [0, 1, 2]) await command(`produce state -p ${partition} --key old`, "1\n2\n");
  await command("cluster reset --keep-topics --yes");
  const starts = cluster.nodes.flatMap((node) => node.replicas()).filter(({ topic }) => topic === "state")
    .map(({ log }) => log.logStartOffset);
  assert.deepEqual(starts, Array(9).fill(2));
  await command("produce state --key new", "3\n4\n");
  await command("topic clean state");
  assert.equal(await command("consume state --exit"), "4\n");
});

Deno.test("a consumer that is behind reaches the end and then the next record, also after a restart", async () => {
  await using broker = await startBroker({ configs: { "test.controls.enable": "true" } });
  const command = commands(bootstrapOf(broker.address)).output;
  /** The record count and next offset of each batch that a consumer at offset 2 gets. */
  const fetched = async () => {
    using client = await WireClient.connect(broker.address);
    const { records } = await tryFetch(client, { topic: "orders" }, 2);
    return Array.from(batches(records!), ({ recordsCount, nextOffset }) => [recordsCount, nextOffset]);
  };
  await command("produce orders", "1\n2\n3\n4\n5\n");
  await command("cluster reset --keep-topics --yes");
  assert.deepEqual(await fetched(), [[0, 5]]);
  await broker.stop();
  await broker.start();
  await command("produce orders --value new");
  assert.deepEqual(await fetched(), [[1, 6]]);
});

Deno.test("a REST consumer that is behind continues after a reset, but not after a trim", async () => {
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    configs: { "test.controls.enable": "true" },
  });
  const command = commands(bootstrapOf(broker.address)).output;
  const poll = async () => {
    const response = await fetch(`${broker.httpUrl}/topics/orders/partitions/0/consume?offset=1`);
    const { records, nextOffset } = await response.json();
    return [response.status, records?.length, nextOffset];
  };
  await command("produce orders", "1\n2\n3\n");
  await command("cluster reset --keep-topics --yes");
  assert.deepEqual(await poll(), [200, 0, 3]);
  await command("produce orders --value new");
  assert.deepEqual(await poll(), [200, 1, 4]);
  await command("topic trim orders --before end");
  assert.deepEqual(await poll(), [422, undefined, undefined]);
});
